/**
 * # Hosts that run in memory
 *
 * The hosts of a service and a network between them in one process, with a clock that goes only
 * when it is told to. Every packet travels as bytes, in the order in which it was sent, unless the
 * test loses it. Packets for others than hosts are kept for the test to look at.
 *
 * Nothing checks these hosts, so a test may put them into any state and tell them anything. Hosts that
 * only hear what is true belong into the simulator's world, which checks each of their steps.
 */
import type { DurableHost } from '../../impl/framework/durable.ts';
import type { Host, Io, ReceivedPacket, WakeReason } from '../../impl/framework/io.ts';
import { OrderedIo } from '../../impl/framework/orderedIo.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { MemoryStorage } from './memoryStorage.ts';

/** A packet in flight. */
export interface Travelling extends ReceivedPacket {
  readonly dst: EndPoint;
}

/** More steps than this in one instant never end. */
const MAX_STEPS = 100_000;

export class HostsInMemory<Running extends Host> {
  now = 0;
  readonly ids: EndPoint[] = [];
  readonly hosts: Running[] = [];
  /** Packets for others than hosts. */
  readonly outside: Travelling[] = [];
  /** All steps that were taken. */
  readonly taken: { readonly host: EndPoint; readonly action: string }[] = [];
  /** Which packets are lost. */
  isLost: (packet: Travelling) => boolean = () => false;
  /** The packets that each host has not received. */
  readonly inboxes: ReceivedPacket[][] = [];
  readonly #create: (id: EndPoint) => Running;
  readonly #storageOf: (id: EndPoint) => MemoryStorage | undefined;

  /** Where hosts are durable, `storageOf` tells what each writes into. */
  constructor(
    ids: readonly EndPoint[],
    create: (id: EndPoint) => Running,
    storageOf: (id: EndPoint) => MemoryStorage | undefined = () => undefined,
  ) {
    this.#create = create;
    this.#storageOf = storageOf;
    for (const id of ids) this.add(id, create(id));
  }

  /** Starts one more host. */
  protected add(id: EndPoint, host: Running): void {
    this.ids.push(id);
    this.hosts.push(host);
    this.inboxes.push([]);
  }

  /** Stops a host and starts it again with what its storage has; its inbox is lost. */
  restart(place: number): Running {
    const id = this.ids[place] ?? '';
    const restarted = this.#create(id);
    this.#storageOf(id)?.recover(restarted as Running & DurableHost);
    this.hosts[place] = restarted;
    this.inboxes[place] = [];
    return restarted;
  }

  /** A packet arrives at once. What a durable host must not forget of it is written down before. */
  post(src: EndPoint, dst: EndPoint, bytes: Uint8Array): void {
    const packet = { src, dst, bytes };
    if (this.isLost(packet)) return;
    const place = this.ids.indexOf(dst);
    if (place < 0) {
      this.outside.push(packet);
      return;
    }
    const storage = this.#storageOf(dst);
    const record = storage && (this.hosts[place] as Running & DurableHost).recordOf(packet);
    if (record !== undefined) storage?.write(record);
    this.inboxes[place]?.push(packet);
  }

  /** One host takes one step, seen by `watch`; returns the action. */
  step(place = 0, wake?: WakeReason, watch = (io: Io): Io => io): string {
    const host = this.hosts[place] as Running;
    const inbox = this.inboxes[place] ?? [];
    const network: Io = {
      receive: () => inbox.shift(),
      readClock: () => this.now,
      send: (dst, bytes) => this.post(this.ids[place] ?? '', dst, bytes),
    };
    const isWoken = inbox.length > 0 ? 'packet' : 'deadline';
    const action = host.step(new OrderedIo(watch(network)), wake ?? isWoken);
    this.taken.push({ host: this.ids[place] ?? '', action });
    return action;
  }

  /** Whether a host has a reason to take a step now. */
  isAwake(place: number): boolean {
    const waiting = this.inboxes[place]?.length ?? 0;
    return waiting > 0 || (this.hosts[place]?.nextDeadline() ?? 0) <= this.now;
  }

  /** All hosts, or those at some places, do all that there is to do in this instant; gives the actions. */
  settle(places: readonly number[] = [...this.hosts.keys()]): string[] {
    const actions: string[] = [];
    while (actions.length < MAX_STEPS) {
      const place = places.find((each) => this.isAwake(each));
      if (place === undefined) return actions;
      actions.push(this.step(place));
    }
    throw new RangeError('the hosts never come to rest');
  }

  /** Time passes, a millisecond at a time, and hosts do what there is to do in each. */
  pass(milliseconds: number, places?: readonly number[]): void {
    for (let passed = 0; passed < milliseconds; passed++) {
      this.now++;
      this.settle(places);
    }
  }

  /** How often each action was taken, by all or by one. */
  count(action: string, place?: number): number {
    const host = place === undefined ? undefined : this.ids[place];
    return this.taken.filter(
      (step) => step.action === action && (host === undefined || host === step.host),
    ).length;
  }
}
