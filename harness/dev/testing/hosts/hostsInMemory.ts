/**
 * # Hosts that run in memory
 *
 * The hosts of a service and their network in one process, with a manual clock. Packets are delivered as bytes, in the
 * order sent, unless the test drops them. Packets addressed to non-hosts are recorded for the test.
 *
 * No monitor checks these hosts, so a test may put them in any state and send them any message. Tests that need no
 * forged states or messages should use the simulator, which checks every step.
 */
import type { DurableHost } from '../../../../impl/framework/durable.ts';
import type { Host } from '../../../../impl/framework/host.ts';
import type { Io, ReceivedPacket, WakeReason } from '../../../../impl/framework/io.ts';
import { OrderedIo } from '../../../../impl/framework/orderedIo.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import type { MemoryStorage } from './memoryStorage.ts';

export interface InFlightPacket extends ReceivedPacket {
  readonly dst: EndPoint;
}

/** More steps than this without time passing count as a livelock. */
const MAX_STEPS = 100_000;

export class HostsInMemory<H extends Host> {
  now = 0;
  readonly ids: EndPoint[] = [];
  readonly hosts: H[] = [];
  /** Packets addressed to non-hosts. */
  readonly externalPackets: InFlightPacket[] = [];
  /** All steps that were taken. */
  readonly steps: { readonly host: EndPoint; readonly action: string }[] = [];
  /** Return true to drop a packet. */
  isLost: (packet: InFlightPacket) => boolean = () => false;
  /** The packets that each host has not received. */
  readonly inboxes: ReceivedPacket[][] = [];
  readonly #create: (id: EndPoint) => H;
  readonly #storageOf: (id: EndPoint) => MemoryStorage | undefined;

  /** For durable hosts, `storageOf` returns each host's storage. */
  constructor(
    ids: readonly EndPoint[],
    create: (id: EndPoint) => H,
    storageOf: (id: EndPoint) => MemoryStorage | undefined = () => undefined,
  ) {
    this.#create = create;
    this.#storageOf = storageOf;
    for (const id of ids) this.add(id, create(id));
  }

  /** Starts one more host. */
  protected add(id: EndPoint, host: H): void {
    this.ids.push(id);
    this.hosts.push(host);
    this.inboxes.push([]);
  }

  /** Restarts a host from its storage. Its inbox is lost. */
  restart(index: number): H {
    const id = this.ids[index] ?? '';
    const restarted = this.#create(id);
    this.#storageOf(id)?.recover(restarted as H & DurableHost);
    this.hosts[index] = restarted;
    this.inboxes[index] = [];
    return restarted;
  }

  /**
   * Delivers a packet to an inbox immediately. For a durable host, first writes the packet's log record, if it has one.
   */
  post(src: EndPoint, dst: EndPoint, bytes: Uint8Array): void {
    const packet = { src, dst, bytes };
    if (this.isLost(packet)) return;
    const index = this.ids.indexOf(dst);
    if (index < 0) {
      this.externalPackets.push(packet);
      return;
    }
    const storage = this.#storageOf(dst);
    const record = storage && (this.hosts[index] as H & DurableHost).recordOf(packet);
    if (record !== undefined) storage?.write(record);
    this.inboxes[index]?.push(packet);
  }

  /** Makes one host take a step, and returns the action's name. `watch` can wrap the host's I/O. */
  step(index = 0, wake?: WakeReason, watch = (io: Io): Io => io): string {
    const host = this.hosts[index] as H;
    const inbox = this.inboxes[index] ?? [];
    const network: Io = {
      receive: () => inbox.shift(),
      readClock: () => this.now,
      send: (dst, bytes) => this.post(this.ids[index] ?? '', dst, bytes),
    };
    const defaultWake = inbox.length > 0 ? 'packet' : 'deadline';
    const action = host.step(new OrderedIo(watch(network)), wake ?? defaultWake);
    this.steps.push({ host: this.ids[index] ?? '', action });
    return action;
  }

  /** True if a host has a pending packet or an expired deadline. */
  isAwake(index: number): boolean {
    const waiting = this.inboxes[index]?.length ?? 0;
    return waiting > 0 || (this.hosts[index]?.nextDeadline() ?? 0) <= this.now;
  }

  /** Steps the given hosts (by default all) until they are idle, without advancing time. Returns the actions taken. */
  settle(indices: readonly number[] = [...this.hosts.keys()]): string[] {
    const actions: string[] = [];
    while (actions.length < MAX_STEPS) {
      const index = indices.find((each) => this.isAwake(each));
      if (index === undefined) return actions;
      actions.push(this.step(index));
    }
    throw new RangeError('the hosts never become idle');
  }

  /** Advances the clock one millisecond at a time, running the hosts until idle after each. */
  advance(milliseconds: number, indices?: readonly number[]): void {
    for (let passed = 0; passed < milliseconds; passed++) {
      this.now++;
      this.settle(indices);
    }
  }

  /** Returns how often `action` was taken, by all hosts or by the one at `index`. */
  count(action: string, index?: number): number {
    const host = index === undefined ? undefined : this.ids[index];
    return this.steps.filter(
      (step) => step.action === action && (host === undefined || host === step.host),
    ).length;
  }
}
