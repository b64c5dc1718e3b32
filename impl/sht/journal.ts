/**
 * # What a durable host writes down
 *
 * What a packet changes follows from the packet, so its record is the packet: every message with a
 * number that the host has not accepted yet, and every acknowledgement of one that it does not know to
 * be acknowledged. They are received again in their order, by the same code. An order may be declined
 * because of how the recipient was started, which only the connections tell; this is decided when the
 * order arrives, and its record says so.
 *
 * Of its own accord the host writes which order it hands on a piece of. What it only sends again needs
 * no record.
 */
import type { RecordParts } from '../framework/durable.ts';
import { endPoint } from '../framework/endPoints.ts';
import type { Io, Received } from '../framework/io.ts';
import { type Input, marshal, taggedUnion, u64 } from '../framework/marshal.ts';
import { numbersIn, parse } from './messages.ts';
import { delegate, type Moving } from './moving.ts';
import type { Processing } from './processing.ts';
import { type Receiving, receive } from './receiving.ts';

/** What a record begins with; the bytes of a packet follow. */
const HEADER = taggedUnion({
  packet: { src: endPoint },
  declinedOrder: { src: endPoint },
  delegation: { place: u64 },
});

/** What a host needs to encode packets. */
type Recording = Receiving & Pick<Processing, 'links'>;

/** What must be on disk before the host receives a packet; nothing if it would remember nothing. */
export function recordOf(h: Recording, packet: Received): RecordParts | undefined {
  const { src, bytes } = packet;
  const found = numbersIn(bytes);
  if (found === undefined) return undefined;
  const { accepted, acked } = h.peers.get(src) ?? h.stranger(src);
  // It may only come to be accepted if it is higher now: these numbers never fall.
  if (found.last <= accepted && found.arrived <= acked) return undefined;
  if (isMalformedFromHost(h, packet)) return undefined;
  const isDeclined = found.isOrder && isRefused(h, bytes);
  if (isDeclined) h.declinedOrders.add(bytes);
  return [marshal(HEADER, { type: isDeclined ? 'declinedOrder' : 'packet', src }), bytes];
}

/**
 * Recovery stops at such a packet, so it must not become a record. Packets of clients are written before they are parsed,
 * and recovery ignores a malformed one as the host did.
 */
const isMalformedFromHost = ({ constants }: Receiving, { src, bytes }: Received): boolean =>
  constants.hosts.has(src) && parse(bytes, constants.parameters.compatible) === undefined;

/** Whether the recipient of an order would not take the keys. */
function isRefused({ constants, links }: Recording, bytes: Uint8Array): boolean {
  const msg = parse(bytes, constants.parameters.compatible);
  return (
    msg?.type === 'single'
    && msg.content.type === 'shard'
    && links.isRefused(constants.hostNamed(msg.content.recipient))
  );
}

/** The record of the next piece of the order at a place. */
export const recordOfDelegation = (place: number): RecordParts => [
  marshal(HEADER, { type: 'delegation', place }),
];

/** Takes the step again that a record is of. Throws where it is none. */
export function redo(h: Receiving & Moving, record: Uint8Array): void {
  const input: Input = { bytes: record, at: 0 };
  const header = HEADER.read(input);
  const unparsable = (): RangeError =>
    new RangeError(`a record of ${record.length} bytes cannot be parsed as one of a hash table`);
  if (header === undefined) throw unparsable();
  if (header.type === 'delegation') {
    if (input.at < record.length) throw unparsable();
    if (header.place >= h.orders.length)
      throw new RangeError(`a record continues order ${header.place}, which no earlier record has`);
    delegate(h, silently(undefined), header.place);
    return;
  }
  const bytes = record.subarray(input.at);
  const packet = { src: header.src, bytes };
  if (numbersIn(bytes) === undefined || isMalformedFromHost(h, packet)) throw unparsable();
  if (header.type === 'declinedOrder') h.declinedOrders.add(bytes);
  receive(h, silently(packet));
}

/** Nothing is sent again: a peer that has not got it asks for it, or it is sent again in time. */
export const silently = (packet: Received | undefined): Io => ({
  receive: () => packet,
  readClock: () => 0,
  send() {},
});
