/**
 * # The packets that a host holds back
 *
 * A host may do to packets what the protocol's network may do. A packet that the protocol has sent, and the host has
 * not, is *unsent*. One that the host has received, and the protocol has not, is *deferred*. For the protocol both are
 * still in the network, which may deliver them later or lose them.
 *
 * | network | a host may send a packet | and handle one |
 * | --- | --- | --- |
 * | lossy | in any order, later, again, or never | likewise |
 * | in order | later or never, in the order of its channel | likewise |
 * | reliable | in the same step, once | in the step that receives it |
 *
 * One safe difference is a violation: to answer a packet with a repeat, without handling it. That is nearly always a
 * wrong reply that happens to equal an earlier one.
 */
import type { ChannelGuarantees } from '../../protocol/framework/described/network.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import { fingerprint } from '../../spec/framework/support/fingerprint.ts';
import { PacketSet } from './packetSet.ts';

/** Returns `undefined` for a packet on a lossy network. */
export type GuaranteesOf<Message> = (packet: Packet<Message>) => ChannelGuarantees | undefined;

/** Older packets count as lost. A server receives up to 512 packets between two of its spontaneous steps. */
export const MAX_HELD = 2_048;

/** The protocol may receive this many of the latest packets again, if the network may duplicate them. */
const MAX_HANDLED = 16;

/** Up to this many unsent packets, comparing each is faster than a fingerprint. */
const FEW_UNSENT = 16;

/** How the sends of a host's step compare with those of the protocol. */
export interface SendAccount<Message> {
  /** What the host has sent, and the network could not have delivered. */
  readonly extra: readonly Packet<Message>[];
  /** True if the host has repeated a packet of an earlier step. */
  readonly hasRepeats: boolean;
  /** What the host has not sent, and the network could not have lost. */
  readonly missing: readonly Packet<Message>[];
  /** The protocol's packets, of this step or an earlier one, that the host has now sent or can no longer send. */
  readonly settled: ReadonlySet<number>;
  /** Those of `settled` that it has not sent. Both hold indices into `unsent`, followed by the step's packets. */
  readonly overtaken: ReadonlySet<number>;
}

export const isBalanced = ({ extra, missing }: SendAccount<unknown>): boolean =>
  extra.length + missing.length === 0;

/** Appends to a list that keeps at least its last `max` items. Earlier items of the array itself never change. */
export function appended<Item>(list: Item[], item: Item, max: number): Item[] {
  return list.push(item) > max + max / 8 ? list.slice(-max) : list;
}

/** Returns the index of the last match from `start` on, or of the first, or else -1. */
function find<Item>(
  list: readonly Item[],
  start: number,
  matches: (item: Item, index: number) => boolean,
  isFirst = false,
): number {
  for (let offset = 0; start + offset < list.length; offset++) {
    const index = isFirst ? start + offset : list.length - 1 - offset;
    if (matches(list[index] as Item, index)) return index;
  }
  return -1;
}

export class HeldPackets<Message> {
  /** Oldest first. */
  unsent: readonly Packet<Message>[] = [];
  /** The packets that the protocol can still receive, oldest first. They include those of `keep`. */
  deferred: Packet<Message>[] = [];
  /** How many of the last deferred packets the host has probably queued. It has passed over the others. */
  waiting = 0;
  /** The latest packets that the protocol has received for good, and that the network may duplicate. */
  readonly handled: Packet<Message>[] = [];
  readonly #everUnsent = new PacketSet();
  readonly #kept = new WeakSet<Packet<Message>>();
  /** For each unsent reply to a kept packet, that packet. */
  readonly #causes = new WeakMap<Packet<Message>, Packet<Message>>();
  readonly #guaranteesOf: GuaranteesOf<Message>;
  /** True if the protocol has sent a packet in an earlier step. */
  readonly wasSent: (packet: Packet<Message>) => boolean;

  constructor(guaranteesOf: GuaranteesOf<Message>, wasSent: (packet: Packet<Message>) => boolean) {
    this.#guaranteesOf = guaranteesOf;
    this.wasSent = wasSent;
  }

  /** The deferred packets that the protocol has not received at all. */
  get ignored(): readonly Packet<Message>[] {
    return this.deferred.filter((packet) => !this.#kept.has(packet));
  }

  /** Returns a function that restores the current packets. Takes constant time: `deferred` only grows in place. */
  checkpoint(): () => void {
    const { unsent, deferred, waiting } = this;
    const { length } = deferred;
    return () => {
      this.unsent = unsent;
      this.deferred = deferred.slice(0, length);
      this.waiting = waiting;
    };
  }

  /** Compares the protocol's sends with the host's. Changes nothing. */
  account(
    expected: readonly Packet<Message>[],
    actual: readonly Packet<Message>[],
  ): SendAccount<Message> {
    const queue = expected.length === 0 ? this.unsent : [...this.unsent, ...expected];
    const settled = new Set<number>();
    const overtaken = new Set<number>();
    let hasRepeats = false;
    const extra = actual.filter((packet) => {
      const guarantees = this.#guaranteesOf(packet);
      const isSame = ({ dst, msg }: Packet<Message>, index: number): boolean =>
        dst === packet.dst && !(guarantees && settled.has(index)) && equal(msg, packet.msg);
      const index = find(queue, this.#firstCandidate(packet), isSame, guarantees?.isInOrder);
      hasRepeats ||= index < 0;
      if (index < 0) return guarantees !== undefined || !this.wasSent(packet);
      settled.add(index);
      for (let earlier = guarantees?.isInOrder ? index - 1 : -1; earlier >= 0; earlier--) {
        if (queue[earlier]?.dst !== packet.dst || settled.has(earlier)) continue;
        settled.add(earlier);
        overtaken.add(earlier);
      }
      return false;
    });
    const missing = expected.filter((packet, offset) => {
      const index = this.unsent.length + offset;
      const isSent = settled.has(index) && !overtaken.has(index);
      return !isSent && this.#guaranteesOf(packet)?.isReliable;
    });
    return { extra, hasRepeats, missing, settled, overtaken };
  }

  /** Unsent packets pile up in a long behaviour, so they are skipped if this one has never been among them. */
  #firstCandidate({ dst, msg }: Packet<Message>): number {
    const { length } = this.unsent;
    return length <= FEW_UNSENT || this.#everUnsent.has(fingerprint([dst, msg])) ? 0 : length;
  }

  /** Applies an account. Returns those of `expected` that remain unsent. */
  settle(
    expected: readonly Packet<Message>[],
    { settled, overtaken }: SendAccount<Message>,
  ): readonly Packet<Message>[] {
    const { unsent } = this;
    for (const index of settled) {
      const cause = !overtaken.has(index) && unsent[index] && this.#causes.get(unsent[index]);
      if (cause && this.deferred.includes(cause)) this.consume(cause);
    }
    const added = expected.filter((_, offset) => !settled.has(unsent.length + offset));
    for (const { dst, msg } of added) this.#everUnsent.add(fingerprint([dst, msg]));
    const isKept = settled.values().every((index) => index >= unsent.length);
    const kept = isKept ? unsent : unsent.filter((_, index) => !settled.has(index));
    this.unsent = [...kept, ...added].slice(-MAX_HELD);
    return added;
  }

  defer(packet: Packet<Message>, isWaiting = true): void {
    this.deferred = appended(this.deferred, packet, MAX_HELD);
    if (isWaiting) this.waiting++;
  }

  /**
   * Keeps a packet whose step has changed no state, so that the protocol can receive it again. On an ordered channel,
   * either that happens or the host sends the step's `replies`.
   */
  keep(packet: Packet<Message>, replies: readonly Packet<Message>[]): void {
    for (const reply of replies) this.#causes.set(reply, packet);
    this.#kept.add(packet);
    this.defer(packet, this.waiting > 0 || this.#guaranteesOf(packet) !== undefined);
  }

  /** True if the protocol cannot receive a packet without losing an earlier one, which the host may yet handle. */
  isBehind(packet: Packet<Message>): boolean {
    if (!this.#guaranteesOf(packet)?.isInOrder) return false;
    return this.deferred.some((each) => each.src === packet.src && !this.#kept.has(each));
  }

  /** Called when the protocol has received a packet for good. */
  consume(packet: Packet<Message>): void {
    const guarantees = this.#guaranteesOf(packet);
    if (this.deferred.length > 0 && guarantees?.isInOrder)
      this.deferred = this.after(this.deferred, packet);
    if (guarantees === undefined) this.noteHandled(packet);
  }

  noteHandled(packet: Packet<Message>): void {
    if (this.handled.push(packet) > MAX_HANDLED) this.handled.shift();
  }

  /** Called when the protocol has received these packets again; see `keep`. */
  withdrawReplies(packets: readonly Packet<Message>[]): void {
    if (!packets.some((packet) => this.#kept.has(packet))) return;
    this.unsent = this.unsent.filter((reply) => {
      const cause = this.#causes.get(reply);
      return cause === undefined || !packets.includes(cause);
    });
  }

  /** Returns the packets of `deferred` that the protocol can still receive after it has received this one. */
  after(deferred: Packet<Message>[], packet: Packet<Message>): Packet<Message>[] {
    const position = deferred.indexOf(packet);
    const isInOrder = this.#guaranteesOf(packet)?.isInOrder;
    const isGone = (each: Packet<Message>, index: number): boolean =>
      each === packet
      || (isInOrder === true && each.src === packet.src && (position < 0 || index < position));
    return deferred.filter((each, index) => !isGone(each, index));
  }
}
