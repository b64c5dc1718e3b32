/**
 * # Packets in flight in a network with delivery guarantees
 *
 * The world tracks them so that the guarantees hold however a behaviour is produced. Even in a shrunk schedule, a
 * packet arrives at most once, and in order if the network is ordered.
 */
import type { ChannelGuarantees } from '../../../protocol/framework/described/network.ts';
import type { Packet } from '../../../spec/framework/environment.ts';

type Link = Pick<Packet<unknown>, 'src' | 'dst'>;

export class InFlightPackets<P extends Packet<unknown>> implements ChannelGuarantees {
  readonly isReliable: boolean;
  readonly isInOrder: boolean;
  /** By source and destination, oldest first. */
  readonly #channels: ReadonlyMap<string, ReadonlyMap<string, P[]>>;

  constructor(hosts: readonly string[], { isReliable, isInOrder }: ChannelGuarantees) {
    this.isReliable = isReliable;
    this.isInOrder = isInOrder;
    this.#channels = new Map(hosts.map((src) => [src, new Map(hosts.map((dst) => [dst, []]))]));
  }

  /** Returns true if the guarantees apply to this link, that is, if both ends are hosts. */
  covers(link: Link): boolean {
    return this.#channelOf(link) !== undefined;
  }

  add(packet: P): void {
    this.#channelOf(packet)?.push(packet);
  }

  has(packet: P): boolean {
    return this.#channelOf(packet)?.includes(packet) === true;
  }

  /** Returns the packet to deliver when `packet` is due: itself, or the oldest of its channel in an ordered network. */
  packetToDeliver(packet: P): P {
    return (this.isInOrder ? this.#channelOf(packet)?.[0] : undefined) ?? packet;
  }

  mayArrive(packet: P): boolean {
    if (!this.covers(packet)) return true;
    return this.has(packet) && (!this.isReliable || this.packetToDeliver(packet) === packet);
  }

  /** Removes a delivered packet. In an ordered network, the earlier packets of its channel are lost. */
  arrived(packet: P): void {
    const channel = this.#channelOf(packet);
    if (this.isInOrder) channel?.splice(0, channel.indexOf(packet) + 1);
    else this.lose(packet);
  }

  lose(packet: P): void {
    const channel = this.#channelOf(packet);
    if (channel?.includes(packet)) channel.splice(channel.indexOf(packet), 1);
  }

  /** Called when the network heals. Returns the packets that must still arrive; the others are lost. */
  heal(): readonly P[] {
    const channels = [...this.#channels.values()].flatMap((from) => [...from.values()]);
    if (!this.isReliable) for (const channel of channels) channel.length = 0;
    return channels.flat();
  }

  #channelOf({ src, dst }: Link): P[] | undefined {
    return this.#channels.get(src)?.get(dst);
  }
}
