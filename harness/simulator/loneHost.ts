/**
 * # A lone host
 *
 * Four checks need no cluster: of the wire format (B0), of each step against the protocol (B1), of its atomicity (B2),
 * and of crash recovery (B5). A lone host starts normally, and receives invented packets whose numbers are near those
 * in its state, or far ahead. So it reaches ballot 2^32, or a quorum of 34, within a few steps.
 *
 * It runs as a cluster of one, whose peers send like clients. They obey no protocol, so there is no specification.
 */
import type { Host } from '../../impl/framework/host.ts';
import type { HostRefinement } from '../../refinement/framework/hostStep.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { Cluster } from './cluster.ts';
import { randomMachineFault } from './hosts/machine.ts';
import type { Random } from './random.ts';
import type { SimulatedService } from './service.ts';
import type { FramedPacket } from './worldEvent.ts';

export type InventedPacket<Message> = Omit<Packet<Message>, 'dst'>;

type LoneService<Impl extends Host, State, Message> = SimulatedService<
  Impl,
  State,
  Message,
  undefined,
  undefined
>;
type LoneCluster<Impl extends Host, State, Message> = Cluster<
  Impl,
  State,
  Message,
  undefined,
  undefined
>;

export interface LoneHost<Impl extends Host, State, Message>
  extends Pick<
    LoneService<Impl, State, Message>,
    'createHost' | 'createDurable' | 'hasPendingRequest' | 'snapshotOf'
  > {
  readonly me: EndPoint;
  /** Its protocol includes the peers. */
  readonly refinement: HostRefinement<Impl, State, Message>;
  encode(msg: Message): Uint8Array;
  /** Generates the next packets, which are delivered one after another. Those from the host itself are dropped. */
  invent(state: State, random: Random): readonly InventedPacket<Message>[];
}

/** Powers of two at which numbers change their representation. */
const EDGE_BITS = [8, 16, 31, 31, 32, 32, 48];
const MAX_BITS = 48;
const EDGE_RATE = 0.8;
const MAX_BELOW_EDGE = 6;

/** Returns a number at or just below one of those powers of two, or else one of any magnitude. */
export const farNumber = (random: Random): number =>
  random.happens(EDGE_RATE)
    ? 2 ** random.pick(EDGE_BITS) - random.below(MAX_BELOW_EDGE)
    : 1 + random.below(2 ** random.below(MAX_BITS));

const OFFSETS = [0, 0, 0, 0, 1, 1, -1, 2, -2, 5];

export const nearNumber = (random: Random, ...numbers: readonly number[]): number =>
  Math.max(0, random.pick(numbers) + random.pick(OFFSETS));

export const listOf = <T>(length: number, create: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => create(index));

const nothing = (): undefined => undefined;

const NO_SPECIFICATION = {
  begin: nothing,
  copy: nothing,
  act: nothing,
  hear: nothing,
  spec: nothing,
  init: nothing,
  next: nothing,
  correspondence: nothing,
  packetInvariants: {},
  pairInvariants: {},
  hostInvariants: {},
  stepInvariants: {},
  systemInvariants: {},
  sampledInvariants: {},
};

/** The service in which only the lone host runs. */
export function loneService<Impl extends Host, State, Message>({
  me,
  refinement,
  createHost,
  createDurable,
  hasPendingRequest,
  snapshotOf,
}: LoneHost<Impl, State, Message>): LoneService<Impl, State, Message> {
  const { protocol, read, readAsImpl, invalid, compare, decode, choiceOf } = refinement;
  return {
    name: protocol.name,
    refinement: {
      ...NO_SPECIFICATION,
      protocol: { ...protocol, hosts: [me] },
      read,
      readAsImpl,
      invalid,
      compare,
      ...(decode && { decode }),
      ...(choiceOf && { choiceOf }),
    },
    createHost,
    ...(createDurable && { createDurable, disks: DISKS }),
    ...(snapshotOf && { snapshotOf }),
    ...(hasPendingRequest && { hasPendingRequest }),
    roles: new Map(
      protocol.hosts.map((host) => [host, host === me ? 'lone host' : 'invented peer']),
    ),
    watch: () => ({ step: nothing, sometimes: () => ({}) }),
    never: [],
    showSpec: () => '',
  };
}

/** About the milliseconds since 1970. */
const MAX_FIRST_CLOCK = 2 ** 41;
const TICKS_MS = [1, 1, 10, 10, 100, 1_000];
/** The probabilities, per round, that the clock advances, that the machine fails, and that the host wakes too early. */
const TICK_RATE = 0.25;
const FAULT_RATE = 0.03;
const EARLY_WAKE_RATE = 0.03;
/** Candidates for the probability that the host takes a step that is due. A low one lets work queue up. */
const WAKE_RATES = [0.4, 0.8, 0.95];
/** The probability that a packet from the host to itself arrives. */
const LOOPBACK_RATE = 0.9;
/** A snapshot is nearly always due, and advances only in some rounds. So most steps change a state that is being saved. */
const DISKS = { snapshotAfterBytes: 200, chunkBytes: 256 };
const SAVING_RATE = 0.15;
const MAX_DISK_OPERATIONS = 100;

/** A host that is too busy to receive a queued packet within this many steps and disk operations is restarted. */
const MAX_TURNS = 500;

/** The lone host's index in its cluster. */
const HOST = 0;

/** Chooses the events of a lone host. */
export class LoneHostDriver<Impl extends Host, State, Message> {
  readonly #lone: LoneHost<Impl, State, Message>;
  readonly #world: LoneCluster<Impl, State, Message>;
  readonly #random: Random;
  readonly #wakeRate: number;
  /** The packets in flight from the host to itself. */
  readonly #loopback: FramedPacket[] = [];
  #clock: number;

  constructor(
    lone: LoneHost<Impl, State, Message>,
    world: LoneCluster<Impl, State, Message>,
    random: Random,
  ) {
    this.#lone = lone;
    this.#world = world;
    this.#random = random;
    this.#wakeRate = random.pick(WAKE_RATES);
    this.#clock = random.pick([0, Math.min(farNumber(random), MAX_FIRST_CLOCK)]);
  }

  /** Delivers a few invented packets, and lets the host and its disk work. Throws the first violation. */
  runRound(): void {
    const world = this.#world;
    const random = this.#random;
    const { me, invent, encode } = this.#lone;
    if (random.happens(TICK_RATE)) this.#clock += random.pick(TICKS_MS);
    for (const { src, msg } of invent(world.monitor.states[HOST] as State, random)) {
      if (src !== me) this.#step(world.send(src, me, encode(msg)));
    }
    const isDue = (): boolean => world.deadline(HOST) <= this.#clock;
    while (random.happens(isDue() ? this.#wakeRate : EARLY_WAKE_RATE)) this.#step(undefined);
    for (const packet of this.#loopback.splice(0)) {
      if (random.happens(LOOPBACK_RATE)) this.#step(packet);
    }
    const { machines } = world;
    if (machines === undefined) return;
    const operations = random.happens(SAVING_RATE) ? random.below(MAX_DISK_OPERATIONS) : 0;
    for (let left = operations; left > 0; left--) machines.work(HOST);
    if (!random.happens(FAULT_RATE)) return;
    const fault = randomMachineFault(random, false, machines.hasWritten(HOST));
    if (fault !== undefined) world.restart?.(HOST, fault);
  }

  /** Restarts a durable host once more, so that its last records are read too. */
  finish(): void {
    this.#world.restart?.(HOST);
    this.#world.checkAll();
  }

  /**
   * Wakes the host, and drives it and its disk until it has received all queued packets. So at most one packet is
   * logged and not yet received. A host may rely on the protocol's invariants for those; invented packets break them.
   */
  #step(packet: FramedPacket | undefined): void {
    const { machines, restart } = this.#world;
    this.#wake(packet);
    for (let turn = 0; machines?.hasPackets(HOST); turn++) {
      if (turn === MAX_TURNS) restart?.(HOST);
      else if (machines.isBusy(HOST)) machines.work(HOST);
      else {
        this.#clock++;
        this.#wake(undefined);
      }
    }
  }

  #wake(packet: FramedPacket | undefined): void {
    do {
      const sent = this.#world.step(HOST, packet, this.#clock) ?? [];
      this.#loopback.push(...sent.filter(({ dst }) => dst === this.#lone.me));
    } while (this.#world.needsRedelivery);
  }
}
