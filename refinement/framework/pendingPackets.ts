/**
 * # The recent packets of hosts that may still arrive
 *
 * A monitor checks invariants on the packets in flight, and on pairs of them. It sees only the steps of hosts, so it
 * treats a lost packet as delayed. If it cannot know which of several equal packets was received, it drops them all. So
 * the list may omit a packet in flight, but has none that is known to be gone. A *channel* is a pair of source and
 * destination.
 */
import type { ChannelGuarantees } from '../../protocol/framework/described/network.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';

/** Older packets are dropped, because the number of pairs is quadratic. */
export const MAX_PENDING_PACKETS = 32;

type Pair<Message> = readonly [first: Packet<Message>, second: Packet<Message>];

const shareChannel = (a: Packet<unknown>, b: Packet<unknown>): boolean =>
  a.src === b.src && a.dst === b.dst;

export class PendingPackets<Message> {
  /** Oldest first. */
  all: Packet<Message>[] = [];
  /** Undefined if the network duplicates packets, so that a received one may arrive again. */
  readonly #channels: ChannelGuarantees | undefined;

  constructor(channels: ChannelGuarantees | undefined) {
    this.#channels = channels;
  }

  /** Returns the packet's index in {@link all}, or undefined if it adds nothing to an earlier copy. */
  add(packet: Packet<Message>): number | undefined {
    if (this.#channels === undefined && this.#lastIndexOf(packet) >= 0) return undefined;
    if (this.all.length === MAX_PENDING_PACKETS) this.all.shift();
    return this.all.push(packet) - 1;
  }

  /** Removes the copies of a received packet and, if channels keep their order, all earlier packets of its channel. */
  receive(packet: Packet<Message>): void {
    if (this.#channels === undefined) return;
    const { isInOrder } = this.#channels;
    const last = this.#lastIndexOf(packet);
    const isGone = (each: Packet<Message>, index: number): boolean =>
      index <= last && shareChannel(each, packet) && (isInOrder || equal(each.msg, packet.msg));
    this.all = this.all.filter((each, index) => !isGone(each, index));
  }

  /** Yields the pairs of a packet with itself and earlier ones, in each order in which they may arrive. */
  *pairsOf(index: number): Generator<Pair<Message>> {
    const later = this.all[index] as Packet<Message>;
    if (this.#channels === undefined) yield [later, later];
    for (const earlier of this.all.slice(0, index)) {
      yield [earlier, later];
      if (!(this.#channels?.isInOrder && shareChannel(earlier, later))) yield [later, earlier];
    }
  }

  #lastIndexOf(packet: Packet<Message>): number {
    return this.all.findLastIndex(
      (each) => shareChannel(each, packet) && equal(each.msg, packet.msg),
    );
  }
}
