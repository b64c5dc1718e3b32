/**
 * # The write-ahead log records of a host
 *
 * A packet determines its own effect, so its record is the packet itself. The host logs every message with a sequence
 * number that it has not yet accepted, and every new acknowledgement. Recovery receives them again, in order, through
 * the same code. A shard command may be declined because of the recipient's options, which are known only from the
 * connection. That decision is made when the command arrives, and is stored in its record.
 *
 * When the host delegates a chunk, it logs which command the chunk belongs to. It also logs when it forgets clients
 * because of their budget. Retransmissions need no record.
 */
import type { RecordParts } from '../framework/durable.ts';
import { endPoint } from '../framework/endPoints.ts';
import type { Io, ReceivedPacket } from '../framework/io.ts';
import { marshal, type ReadCursor, taggedUnion, u64 } from '../framework/marshal.ts';
import { forgetClients } from './forgetting.ts';
import { parse, peekSeqnos } from './messages.ts';
import { delegate, type MovingHost } from './moving.ts';
import type { ProcessingHost } from './processing.ts';
import { type ReceivingHost, receive } from './receiving.ts';

/** The header of a record. In a packet's record, the packet's bytes follow. */
const HEADER = taggedUnion({
  packet: { src: endPoint },
  declinedOrder: { src: endPoint },
  delegation: { index: u64 },
  forgetting: {},
});

/** The part of a host that is needed to log packets. */
type LoggingHost = ReceivingHost & Pick<ProcessingHost, 'links'>;

/**
 * Returns the record that must be on disk before `packet` is received, or `undefined` if it changes no durable state.
 */
export function recordOf(h: LoggingHost, packet: ReceivedPacket): RecordParts | undefined {
  const { src, bytes } = packet;
  const seqnos = peekSeqnos(bytes);
  if (seqnos === undefined) return undefined;
  const { accepted, acked } = h.peers.get(src) ?? h.stranger(src);
  // `accepted` and `acked` never decrease, so a packet that is stale now is still stale when it is received.
  if (seqnos.last <= accepted && seqnos.arrived <= acked) return undefined;
  if (isMalformedFromHost(h, packet)) return undefined;
  const isDeclined = seqnos.isOrder && isRecipientIncompatible(h, bytes);
  if (isDeclined) h.declinedOrders.add(bytes);
  return [marshal(HEADER, { type: isDeclined ? 'declinedOrder' : 'packet', src }), bytes];
}

/**
 * Recovery stops at such a packet, so it must not become a record. Packets of clients are written before they are parsed,
 * and recovery ignores a malformed one as the host did.
 */
const isMalformedFromHost = (
  { constants }: ReceivingHost,
  { src, bytes }: ReceivedPacket,
): boolean =>
  constants.hosts.has(src) && parse(bytes, constants.parameters.compatible) === undefined;

/** True if `bytes` is a shard command whose recipient would reject the keys. */
function isRecipientIncompatible({ constants, links }: LoggingHost, bytes: Uint8Array): boolean {
  const msg = parse(bytes, constants.parameters.compatible);
  return (
    msg?.type === 'single'
    && msg.content.type === 'shard'
    && links.isRejected(constants.resolveAlias(msg.content.recipient))
  );
}

/** Returns the record for delegating the next chunk of the shard command at `index`. */
export const recordOfDelegation = (index: number): RecordParts => [
  marshal(HEADER, { type: 'delegation', index }),
];

export const recordOfForgetting = (): RecordParts => [marshal(HEADER, { type: 'forgetting' })];

/** Replays the step of a record. Throws a RangeError if the record is invalid. */
export function redo(h: ReceivingHost & MovingHost, record: Uint8Array): void {
  const input: ReadCursor = { bytes: record, at: 0 };
  const header = HEADER.read(input);
  const unparsable = (): RangeError =>
    new RangeError(`a record of ${record.length} bytes cannot be parsed as a hash table record`);
  if (header === undefined) throw unparsable();
  if (header.type === 'forgetting') {
    if (input.at < record.length) throw unparsable();
    forgetClients(h, Number.POSITIVE_INFINITY);
    return;
  }
  if (header.type === 'delegation') {
    if (input.at < record.length) throw unparsable();
    if (header.index >= h.orders.length)
      throw new RangeError(
        `a record continues shard command ${header.index}, which no earlier record has`,
      );
    delegate(h, replayIo(undefined), header.index);
    return;
  }
  const bytes = record.subarray(input.at);
  const packet = { src: header.src, bytes };
  if (peekSeqnos(bytes) === undefined || isMalformedFromHost(h, packet)) throw unparsable();
  if (header.type === 'declinedOrder') h.declinedOrders.add(bytes);
  receive(h, replayIo(packet));
}

/** Replay sends nothing. A lost message is resent later, when the peer retries or the resend timer fires. */
export const replayIo = (packet: ReceivedPacket | undefined): Io => ({
  receive: () => packet,
  readClock: () => 0,
  send() {},
});
