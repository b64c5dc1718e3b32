/**
 * # Substituting a packet
 *
 * When shrinking removes the event that sent a packet, another packet often serves its receiver as well: an earlier
 * heartbeat, or the vote of another host. DEMi matches messages in a similar way (Scott and others, 2016).
 */
import { equal } from '../../../spec/framework/equal.ts';
import type { SimWorld } from '../../simulator/world.ts';
import type { SimPacket } from '../../simulator/worldEvent.ts';

export interface WantedPacket<P> {
  readonly src: string;
  /** The payload that the event received in an earlier replay. */
  readonly payload: unknown;
  /** The packet that the event refers to now, if there is one. */
  readonly scheduled: P | undefined;
}

/**
 * Returns the packet of `inbox` that is most like the wanted one, or `undefined` if none has its type. It prefers the
 * same sender, then the same content, then the scheduled packet, and then the latest.
 */
export function substitutePacket<Payload, P extends SimPacket<Payload>>(
  world: Pick<SimWorld<Payload, P>, 'inFlight' | 'messageOf'>,
  inbox: readonly P[],
  { src, payload, scheduled }: WantedPacket<P>,
): P | undefined {
  const deliverable = inbox.filter((packet) => world.inFlight?.mayArrive(packet) !== false);
  const onLink = deliverable.filter((packet) => packet.src === src);
  const preferred = [...onLink, ...onLink.filter((packet) => packet === scheduled)];
  const same = preferred.findLast(({ msg }) => equal(msg, payload));
  if (same !== undefined) return same;
  const typeOf = (msg: Payload): unknown => Object(world.messageOf(msg)).type;
  const type = typeOf(payload as Payload);
  return [...deliverable, ...preferred].findLast(({ msg }) => typeOf(msg) === type);
}
