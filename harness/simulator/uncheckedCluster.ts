/**
 * # A cluster whose steps are not checked
 *
 * A checked step costs time in proportion to the hosts' states. Without checks and disks, hosts can do the work that
 * brings a log to 10,000 entries. The only violation here is an exception of a host.
 */
import type { Host } from '../../impl/framework/host.ts';
import type { ReceivedPacket } from '../../impl/framework/io.ts';
import { HostAdapter } from '../../impl/framework/runningHost.ts';
import { Cluster } from './cluster.ts';
import { takeStep } from './hosts/simulatedIo.ts';

export class UncheckedCluster<Impl extends Host, State, Message, Ghost, Spec> extends Cluster<
  Impl,
  State,
  Message,
  Ghost,
  Spec
> {
  override observe(
    host: number,
    impl: Impl,
    received: ReceivedPacket | undefined,
    clock: number,
  ): boolean {
    const context = { host: this.names[host] ?? '', step: this.seen.steps++, clock };
    this.lastAction = takeStep(impl, this.io, received, context);
    return !this.io.hasQueuedPacket;
  }

  /** The state that the implementation exposes. */
  override stateOf(host: number): unknown {
    const impl = this.hosts[host];
    return impl instanceof HostAdapter ? impl.state : undefined;
  }

  protected override observeSent(): void {}

  override checkAll(): void {}

  override expect(): undefined {}
}
