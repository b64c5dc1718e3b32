/** # Replicas that run in memory */
import type { ServiceClass } from '../../../../impl/apps/service.ts';
import { type Message, marshal, parse } from '../../../../impl/rsl/messages.ts';
import type { Parameters } from '../../../../impl/rsl/parameters.ts';
import { Replica, type ReplicaOptions } from '../../../../impl/rsl/replica.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { HostsInMemory } from '../hosts/hostsInMemory.ts';
import type { MemoryStorage } from '../hosts/memoryStorage.ts';

interface RunningOptions extends ReplicaOptions {
  readonly storage?: MemoryStorage | undefined;
}

export class RunningReplicas extends HostsInMemory<Replica> {
  readonly #parameters: Parameters;

  constructor(
    count: number,
    parameters: Parameters,
    service: ServiceClass,
    optionsOf: (id: EndPoint) => RunningOptions = () => ({}),
  ) {
    const ids = Array.from({ length: count }, (_, index) => `${(10 + index).toString(16)}0`);
    const create = (id: EndPoint) => new Replica(id, ids, parameters, service, optionsOf(id));
    super(ids, create, (id) => optionsOf(id).storage);
    this.#parameters = parameters;
  }

  /** Sends a replica a packet. */
  send(src: EndPoint, dst: EndPoint, msg: Message | Uint8Array): void {
    this.post(src, dst, msg instanceof Uint8Array ? msg : marshal(msg));
  }

  /** Returns and clears the messages sent to clients. */
  replies(): { readonly client: EndPoint; readonly src: EndPoint; readonly msg: Message }[] {
    return this.externalPackets.splice(0).map(({ src, dst, bytes }) => {
      const msg = parse(bytes, this.#parameters.compatible);
      if (msg === undefined) throw new RangeError('a replica sent a malformed message');
      return { client: dst, src, msg };
    });
  }
}
