/**
 * # The simulated network
 *
 * Decides whether each packet is lost or duplicated, how long it takes, and whether its link is cut when it arrives. A
 * packet that a host sends to itself does not cross the network: it may be delayed, but is never lost.
 */
import { z } from '../../../impl/zod.ts';
import type { ChannelGuarantees } from '../../../protocol/framework/described/network.ts';
import type { Random } from '../random.ts';
import type { SimPacket } from '../worldEvent.ts';
import type { FaultCounts, FaultPlan } from './faults.ts';
import { diskDelay, linkDelay, type SteadyDelays } from './steadyDelays.ts';

/** A straggler takes up to this many times as long as other packets. */
const STRAGGLER_FACTOR = 100;
/**
 * Per-link multipliers of the loss rate, so that the same few hosts keep missing packets that others receive. No link
 * loses everything.
 */
const LOSS_FACTORS = [0, 1, 1, 4] as const;
const MAX_LOSS = 0.9;
/** How many packets strangers remember. */
const MAX_CAPTURED = 64;

/** A host that falls behind while the others work well. */
export const overloadedHost = z.strictObject({
  host: z.int().min(0),
  /** The share of packets from other hosts that it loses. */
  loss: z.number().min(0).max(1),
  /** Packets to itself, with which it starts background work, take up to this much longer. */
  delayMs: z.int().min(0),
});
export type OverloadedHost = Readonly<z.infer<typeof overloadedHost>>;

export class FaultyNetwork<P extends SimPacket<unknown>> {
  readonly links: LinkCuts;
  /** The packets that strangers have captured by eavesdropping. */
  readonly captured: P[] = [];
  overloaded: OverloadedHost | undefined;
  readonly #plan: FaultPlan;
  readonly #random: Random;
  readonly #faults: FaultCounts;
  readonly #indexOf: ReadonlyMap<string, number>;
  /** For each link, the share of packets that it loses. With `n` hosts, a link's index is `from * n + to`. */
  readonly #loss: readonly number[];
  /** For each link, the latest send time among the packets delivered so far. */
  readonly #latestSent: number[];

  constructor(names: readonly string[], plan: FaultPlan, random: Random, faults: FaultCounts) {
    this.links = new LinkCuts(names.length);
    this.#plan = plan;
    this.#random = random;
    this.#faults = faults;
    this.#indexOf = new Map(names.map((name, index) => [name, index]));
    this.#latestSent = new Array<number>(names.length ** 2).fill(0);
    this.#loss = this.#latestSent.map((_, link) => {
      const isLoopback = link % (names.length + 1) === 0;
      return isLoopback ? 0 : Math.min(plan.loss * random.pick(LOSS_FACTORS), MAX_LOSS);
    });
  }

  /** Returns the index of a packet's source, or `undefined` if it is not a host. */
  sourceOf({ src }: P): number | undefined {
    return this.#indexOf.get(src);
  }

  /** Returns the index of a packet's destination, or `undefined` if it is not a host. */
  destinationOf({ dst }: P): number | undefined {
    return this.#indexOf.get(dst);
  }

  /**
   * Returns the latency of each copy of a packet that is sent now, or an empty list if it is lost. `channels` has the
   * delivery guarantees for its link.
   */
  transmit(packet: P, channels?: ChannelGuarantees): readonly number[] {
    const { duplication, stranger } = this.#plan;
    if (stranger > 0 && this.captured.length < MAX_CAPTURED) this.captured.push(packet);
    if (!channels?.isReliable && this.#random.happens(this.#lossOf(packet))) {
      this.#faults['a packet was lost']++;
      return [];
    }
    const copies = [this.latency()];
    while (channels === undefined && this.#random.happens(duplication)) {
      this.#faults['a packet was repeated']++;
      copies.push(this.latency());
    }
    const { overloaded } = this;
    if (overloaded === undefined || packet.src !== packet.dst) return copies;
    if (overloaded.host !== this.destinationOf(packet)) return copies;
    return copies.map((latency) => latency + this.#random.below(overloaded.delayMs + 1));
  }

  #lossOf({ src, dst }: P): number {
    const from = this.#indexOf.get(src);
    const to = this.#indexOf.get(dst);
    if (from === undefined || to === undefined) return this.#plan.loss;
    if (to === this.overloaded?.host && from !== to) return this.overloaded.loss;
    return this.#loss[from * this.#indexOf.size + to] as number;
  }

  /** Samples the latency of a packet. */
  latency(): number {
    const { latency, straggling } = this.#plan;
    const base = this.#random.below(latency + 1);
    if (!this.#random.happens(straggling)) return base;
    this.#faults['a packet was late']++;
    return base + this.#random.below(STRAGGLER_FACTOR * (latency + 1));
  }

  /** Returns true if a packet that arrives now gets through to the host. */
  delivers({ src }: P, host: number, sentAt: number): boolean {
    const from = this.#indexOf.get(src);
    if (from === undefined) return true;
    const { links } = this;
    if (links.isCut(from, host) && !this.#random.happens(links.leak(from, host))) {
      this.#faults['a packet met a cut link']++;
      return false;
    }
    const link = from * this.#indexOf.size + host;
    if (sentAt < (this.#latestSent[link] as number)) this.#faults['a packet overtook another']++;
    else this.#latestSent[link] = sentAt;
    return true;
  }
}

/**
 * Tracks network partitions. Each direction of each link may be cut until some time. A cut may leak, that is, still
 * deliver a share of the packets.
 */
export class LinkCuts {
  readonly #count: number;
  readonly #cutUntil: number[];
  readonly #leak: number[];
  #anyCut = false;

  constructor(count: number) {
    this.#count = count;
    this.#cutUntil = new Array<number>(count * count).fill(0);
    this.#leak = new Array<number>(count * count).fill(0);
  }

  isCut(from: number, to: number): boolean {
    return this.#anyCut && (this.#cutUntil[from * this.#count + to] as number) > 0;
  }

  /** The share of packets that a cut in this direction still delivers. */
  leak(from: number, to: number): number {
    return this.#leak[from * this.#count + to] as number;
  }

  /** Cuts one direction of one link. */
  cut(from: number, to: number, until: number, leak = 0): void {
    this.#anyCut = true;
    this.#cutUntil[from * this.#count + to] = until;
    this.#leak[from * this.#count + to] = leak;
  }

  /** Cuts a host off from all others, both ways. */
  cutOff(host: number, until: number, leak = 0): void {
    for (let other = 0; other < this.#count; other++) {
      if (other === host) continue;
      this.cut(host, other, until, leak);
      this.cut(other, host, until, leak);
    }
  }

  /** Restores the links whose cuts have expired. */
  restoreExpired(now: number): void {
    if (!this.#anyCut) return;
    this.#anyCut = false;
    for (let link = 0; link < this.#cutUntil.length; link++) {
      if ((this.#cutUntil[link] as number) <= now) this.#cutUntil[link] = 0;
      else this.#anyCut = true;
    }
  }

  restoreAll(): void {
    this.#anyCut = false;
    this.#cutUntil.fill(0);
  }
}

/** Exclusive upper bounds on the latency after healing. */
const LATENCY_MS = 10;
const SLOW_LATENCY_MS = 100;
/** The share of healed networks that are slow. */
const SLOW_NETWORK_RATE = 0.2;

const ceilingOf = (delays: readonly number[]): number => Math.ceil(Math.max(...delays));

/**
 * A network that loses nothing and delivers in time. In a slow one, every packet has the maximum latency, which tests
 * the worst case more reliably than random latencies do. Steady delays replace both kinds.
 */
export class HealedNetwork {
  /** The exclusive upper bound on latency, in milliseconds. */
  readonly bound: number;
  /** The longest time of a disk operation. */
  readonly maxDiskMs: number;
  readonly #random: Random;
  readonly #steady: SteadyDelays | undefined;

  constructor(random: Random, steady?: SteadyDelays) {
    const bound = random.happens(SLOW_NETWORK_RATE) ? SLOW_LATENCY_MS : LATENCY_MS;
    this.bound = steady ? ceilingOf(steady.linkMs.map(ceilingOf)) + 1 : bound;
    this.maxDiskMs = steady ? ceilingOf(steady.diskMs) : 1;
    this.#steady = steady;
    this.#random = random;
  }

  /** Samples a latency. It is never 0, so that a storm of messages cannot make time stand still. */
  latency(from?: number, to?: number): number {
    if (this.#steady) return Math.ceil(linkDelay(this.#steady, from, to, this.#random.fraction()));
    return this.bound === SLOW_LATENCY_MS
      ? SLOW_LATENCY_MS - 1
      : 1 + this.#random.below(LATENCY_MS - 1);
  }

  /** Samples the time of a disk operation. */
  diskLatency(host: number): number {
    return this.#steady ? Math.ceil(diskDelay(this.#steady, host, this.#random.fraction())) : 1;
  }
}
