/**
 * # Checkpoints and truncation, written in the background
 *
 * A durable replica announces only progress that survives a crash: its latest *checkpoint*, a record of how far it has
 * executed. It begins one after executing a quarter of `maxLogLength` operations, after a heartbeat has announced less
 * than it has executed, or when a snapshot is due.
 *
 * To write a record without blocking, the replica sends itself a packet. The record joins the next batch of the
 * write-ahead queue, and the replica receives the packet once that is on disk.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { RecordParts } from '../framework/durable.ts';
import type { Io } from '../framework/io.ts';
import type { AcceptorContext } from './acceptor.ts';
import { isSignificantProgress } from './constants.ts';
import { encodeLocalRecord } from './journal.ts';
import { type Message, marshal } from './messages.ts';
import { type CaptureContext, tryCapture } from './snapshot.ts';

type CheckpointContext = AcceptorContext & CaptureContext;

/** A new checkpoint waits until all logged packets are received (`isQuiet`), so it can omit the batches of votes. */
export function mayBeginCheckpoint(r: CheckpointContext): boolean {
  const { journal, executor, acceptor, constants } = r;
  const { operationsComplete } = executor;
  if (journal === undefined || operationsComplete === executor.checkpoint) return false;
  if (journal.pendingCheckpoint !== undefined) return journal.pendingCheckpoint.write === 'unsent';
  const unannounced = operationsComplete - (acceptor.lastCheckpointed[constants.index] ?? 0);
  return (
    (journal.announcedStaleCheckpoint
      || isSignificantProgress(unannounced, r)
      || journal.needsSnapshot)
    && journal.captured === undefined
    && journal.storage.isQuiet
    && r.policy?.isInDoubt?.() !== true
  );
}

export function beginCheckpoint(r: CheckpointContext, io: Io): string {
  const { journal, executor, constants } = r;
  if (journal === undefined) return 'idle';
  let pending = journal.pendingCheckpoint;
  if (pending === undefined) {
    pending = journal.beginCheckpoint(executor.operationsComplete, executor.maxBallotReflected);
    if (journal.needsSnapshot) journal.captured = tryCapture(r);
  }
  pending.write = 'sent';
  io.send(constants.me, marshal({ type: 'checkpoint', operation: pending.operation }));
  return 'beginCheckpoint';
}

export function completeCheckpoint(
  { journal, executor, constants }: CheckpointContext,
  src: EndPoint,
  operation: number,
): string {
  if (src !== constants.me || journal?.pendingCheckpoint?.operation !== operation) return 'ignore';
  journal.completeCheckpoint(operation);
  executor.checkpoint = operation;
  return 'completeCheckpoint';
}

/** Begins to truncate the log up to the quorum's checkpoint. */
export function beginTruncation({ journal, acceptor, constants }: AcceptorContext, io: Io): string {
  if (journal === undefined) return 'idle';
  journal.truncation = 'sent';
  io.send(constants.me, marshal({ type: 'truncate', operation: acceptor.quorumCheckpoint }));
  return 'beginTruncation';
}

export function completeTruncation(
  { journal, acceptor, constants }: AcceptorContext,
  src: EndPoint,
  operation: number,
): string {
  if (src !== constants.me || journal === undefined) return 'ignore';
  journal.truncation = 'unsent';
  if (operation <= acceptor.logTruncationPoint) return 'ignore';
  acceptor.truncateLog(operation);
  return 'completeTruncation';
}

/** The record for a packet that the replica has sent to itself, or `undefined` if it is stale. */
export function backgroundRecord(
  { journal, acceptor }: AcceptorContext,
  msg: Message | undefined,
): RecordParts | undefined {
  if (journal === undefined) return undefined;
  if (msg?.type === 'truncate') {
    journal.truncation = 'logged';
    return encodeLocalRecord({ type: 'truncateLog', from: msg.operation });
  }
  const pending = journal.pendingCheckpoint;
  if (msg?.type !== 'checkpoint' || pending?.operation !== msg.operation) return undefined;
  pending.write = 'logged';
  return journal.checkpointRecord(pending, acceptor.maxBallot);
}
