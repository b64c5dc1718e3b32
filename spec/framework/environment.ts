/**
 * # The environment
 *
 * The model of the outside world that all services share: end points, and packets between them. The network may lose,
 * delay, duplicate and reorder packets, but it does not forge them: the source of a packet is its sender.
 *
 * Follows `Common/Framework/Environment.s.dfy` of IronFleet.
 */

/**
 * The name of a host or a client. In a running service it is the SHA-256 of its public key, as 64 hexadecimal digits;
 * elsewhere it is any name.
 */
export type EndPoint = string;

/** A message from `src` to `dst`. */
export interface Packet<Message> {
  readonly src: EndPoint;
  readonly dst: EndPoint;
  readonly msg: Message;
}
