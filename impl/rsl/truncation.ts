/** # When a replica truncates its log */
import type { Io } from '../framework/io.ts';
import { Limit } from '../framework/probes.ts';
import { type AcceptorContext, truncate } from './acceptor.ts';
import { beginTruncation } from './backgroundWrites.ts';
import { isSignificantProgress } from './constants.ts';
import type { Links } from './links.ts';
import { MAX_LOG_BYTES } from './proposer.ts';
import type { Transfers } from './transfers.ts';

interface TruncationContext extends AcceptorContext {
  readonly links: Links;
  readonly transfers: Transfers;
}

/** A log of at most this size is quick to send and re-propose. */
const SHORT_LOG_BYTES = new Limit(1024 * 1024, {
  name: 'shortLogBytes',
  scope: 'replica',
  small: [100, 1_000],
  goal: 'a log is truncated early because of its size',
});

/** A log above this size is truncated once per interval, or at once while data is in transit on a slow link. */
const TINY_LOG_BYTES = 32 * 1024;
const TRUNCATION_INTERVAL_MS = 1000;

/**
 * Unless the log is too large, it keeps the operations that this replica has not executed: without its own votes, it
 * might need a state transfer. Truncation costs a disk write, so a durable replica truncates less often while the log
 * is short. A long log slows failover, because a new leader receives and re-proposes all logs.
 */
export function shouldTruncate(r: TruncationContext): boolean {
  if (r.journal !== undefined && r.journal.truncation !== 'unsent') return false;
  const { quorumCheckpoint, logTruncationPoint, voteBytes } = r.acceptor;
  const operations = quorumCheckpoint - logTruncationPoint;
  if (voteBytes > MAX_LOG_BYTES.value / 2) return operations > 0;
  const { compatible } = r.constants.parameters;
  if (!compatible && r.executor.operationsComplete < quorumCheckpoint) return false;
  const isDue =
    r.transfers.isBlocking || r.links.now >= r.acceptor.truncatedAt + TRUNCATION_INTERVAL_MS;
  const isLong = SHORT_LOG_BYTES.isExceededBy(voteBytes) || (isDue && voteBytes > TINY_LOG_BYTES);
  const isEager = r.journal === undefined || isLong;
  return isEager ? operations > 0 : isSignificantProgress(operations, r);
}

/** Truncates the log. A durable replica first writes a record, in the background. */
export function startTruncation(r: TruncationContext, io: Io): string {
  r.acceptor.truncatedAt = r.links.now;
  return r.journal === undefined ? truncate(r) : beginTruncation(r, io);
}
