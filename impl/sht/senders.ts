/**
 * # Admission control
 *
 * The checks that a sender must pass before a host accepts its message.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ShtHostView } from './hostView.ts';
import type { Peer } from './peer.ts';

/** True if the sender is in the peer table or fits into it. Hosts are always admitted. */
export const canAdmit = (
  { constants, peers }: ShtHostView,
  src: EndPoint,
  peer: Peer | undefined,
): boolean =>
  peer !== undefined || peers.size < constants.parameters.maxPeers || constants.hosts.has(src);

/** True if the sender is below the limits on unacknowledged answers. Hosts are exempt. */
export function isWindowOpen(
  { constants }: ShtHostView,
  src: EndPoint,
  peer: Peer | undefined,
): boolean {
  const { maxUnacked, maxUnackedBytes } = constants.parameters;
  const { length } = peer?.unacked ?? [];
  if (length < maxUnacked && (peer?.unackedBytes ?? 0) < maxUnackedBytes) return true;
  return constants.hosts.has(src);
}
