/** # Which packets a durable replica logs before it receives them */
import type { RecordParts } from '../framework/durable.ts';
import type { ReceivedPacket } from '../framework/io.ts';
import { u64 } from '../framework/marshal.ts';
import { backgroundRecord } from './backgroundWrites.ts';
import { isBackgroundWrite } from './messages.ts';
import { isForAcceptor, parsePacket, type ReceiveContext, senderIndex } from './receiving.ts';
import { isSupply } from './stateTransfer.ts';

/** Offset of the operation number in a snapshot message. */
const OPERATION_OFFSET = 24;

/** True if this message from another replica must be on disk before it is handled. */
function mustBeLogged(r: ReceiveContext, bytes: Uint8Array): boolean {
  if (isSupply(bytes)) {
    return (u64.read({ bytes, at: OPERATION_OFFSET }) ?? 0) > r.executor.operationsComplete;
  }
  return isForAcceptor(bytes);
}

/** Returns the record that must be on disk before the replica receives this packet, if any. */
export function recordOf(
  r: ReceiveContext,
  { src, bytes }: ReceivedPacket,
): RecordParts | undefined {
  if (r.journal === undefined) return undefined;
  if (isBackgroundWrite(bytes) && src === r.constants.me) {
    return backgroundRecord(r, parsePacket(r, bytes));
  }
  if (!mustBeLogged(r, bytes)) return undefined;
  if (senderIndex(r, { src, bytes }) === undefined) {
    if (r.membership.mayChange) r.unwritten.add(bytes);
    return undefined;
  }
  // Recovery stops at a record that it cannot parse, so a malformed packet must not become one.
  const msg = parsePacket(r, bytes);
  if (msg === undefined) return undefined;
  if (msg.type === '2a') {
    r.journal.onProposalLogged(msg.operation);
    r.catchUp.highestLogged = Math.max(r.catchUp.highestLogged, msg.operation);
  }
  if (isSupply(bytes)) {
    r.retry.isSnapshotPending = true;
    r.journal.raiseVersion(r.policy?.versionOf?.(src));
  }
  return [bytes];
}
