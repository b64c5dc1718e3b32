/**
 * # Snapshots of a durable replica
 *
 * A snapshot holds all durable state, in chunks: the acceptor's promise and votes, the proposer's highest ballot, the
 * latest checkpoint with its reply cache, and the configurations if membership is dynamic. The service's own chunks
 * follow.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service, ServiceClass } from '../apps/service.ts';
import { restoreFrom, snapshotOf } from '../apps/snapshots.ts';
import { LONG_BYTES } from '../framework/allocate.ts';
import type { Scratch, SnapshotChunk } from '../framework/durable.ts';
import { endPoint } from '../framework/endPoints.ts';
import {
  array,
  byteArray,
  type CodecValue,
  lengthPrefixed,
  marshal,
  parse,
  taggedUnion,
  tuple,
  u64,
} from '../framework/marshal.ts';
import { Limit } from '../framework/probes.ts';
import { inGroups } from '../framework/snapshotChunks.ts';
import type { Acceptor } from './acceptor.ts';
import { BATCH, EMPTY_BATCH } from './batch.ts';
import { CONFIGURATIONS, type MemberConfiguration } from './configuration.ts';
import type { Executor, ExecutorContext } from './executor.ts';
import { BALLOT, type Ballot, parse as parseMessage, type Vote } from './messages.ts';
import { EncodedReply, ReplyCache } from './replyCache.ts';
import type { RoleContext } from './roleContext.ts';

/** Target size of a chunk of cached replies. */
const CHUNK_BYTES = new Limit(256 * 1024, {
  name: 'replyChunkBytes',
  scope: 'replica',
  small: [20],
  goal: 'a snapshot has several chunks of replies',
});

const BYTES = byteArray(Number.POSITIVE_INFINITY);

const CHUNK = taggedUnion({
  ballots: { started: BALLOT, promised: BALLOT, logTruncationPoint: u64 },
  vote: { operation: u64, ballot: BALLOT, batch: lengthPrefixed(BATCH) },
  /** Encoded reply messages in LRU order, oldest first. */
  replies: { replies: array(tuple({ client: endPoint, message: BYTES })) },
  /** The last chunk before the service's own. */
  executed: { operationsComplete: u64, maxBallotReflected: BALLOT },
  /** Only with dynamic membership. */
  members: { configurations: CONFIGURATIONS },
  /** The highest tracked sequence number that the reply cache has evicted, if there is one. */
  forgotten: { seqno: u64 },
});

type Chunk = CodecValue<typeof CHUNK>;

/** The part of a replica that is saved and restored. */
export interface SnapshotContext extends RoleContext {
  readonly executor: Executor;
  readonly acceptor: Acceptor;
  readonly proposer: { maxBallotSent1a: Ballot };
}

/** Restoring also creates the service and refreshes the membership. */
interface RestoreContext extends SnapshotContext {
  readonly service: ServiceClass;
  noteProgress(): void;
}

/** Captures the current state. The chunks are encoded lazily. */
export const createSnapshot = (r: SnapshotContext): Iterator<SnapshotChunk> =>
  withAcceptorState(r, captureExecutor(r.executor));

/** Captures the part of a snapshot that belongs to a checkpoint. */
export function captureExecutor(executor: Executor): Iterator<SnapshotChunk> {
  const { operationsComplete, maxBallotReflected, forgotten, configurations } = executor;
  const captured = { operationsComplete, maxBallotReflected, forgotten, configurations };
  const replies = [...executor.replyCache];
  return prepend(executorChunks(replies, captured), snapshotOf(executor.app));
}

export type CaptureContext = Pick<ExecutorContext, 'journal' | 'executor' | 'observer'>;

/** A request may leave a state that the service cannot serialise, until a later one changes it. The log grows meanwhile. */
export function tryCapture(r: CaptureContext): Iterator<SnapshotChunk> | undefined {
  try {
    return captureExecutor(r.executor);
  } catch (error) {
    if (r.observer.snapshotFailed === undefined) throw error;
    r.observer.snapshotFailed(error);
    r.journal?.postponeSnapshot();
    return undefined;
  }
}

function* executorChunks(
  replies: readonly (readonly [EndPoint, EncodedReply])[],
  {
    operationsComplete,
    maxBallotReflected,
    forgotten,
    configurations,
  }: Pick<Executor, 'operationsComplete' | 'maxBallotReflected' | 'forgotten' | 'configurations'>,
): Generator<Chunk> {
  for (const group of inGroups(replies, CHUNK_BYTES.value, ([, { message }]) => message.length)) {
    yield {
      type: 'replies',
      replies: group.map(([client, { message }]) => ({ client, message })),
    };
    CHUNK_BYTES.hitIf(group.length < replies.length);
  }
  if (forgotten !== 0) yield { type: 'forgotten', seqno: forgotten };
  if (configurations !== undefined) yield { type: 'members', configurations };
  yield { type: 'executed', operationsComplete, maxBallotReflected };
}

/** Completes a snapshot with the current ballots and votes. */
function withAcceptorState(
  { acceptor, proposer }: SnapshotContext,
  checkpoint: Iterator<SnapshotChunk>,
): Iterator<SnapshotChunk> {
  const { maxBallot: promised, logTruncationPoint } = acceptor;
  const started = proposer.maxBallotSent1a;
  const votes = acceptor.votesFrom(logTruncationPoint);
  return prepend(
    acceptorChunks({ type: 'ballots', started, promised, logTruncationPoint }, votes),
    checkpoint,
  );
}

function* acceptorChunks(
  ballots: Chunk,
  votes: readonly (readonly [number, Vote])[],
): Generator<Chunk> {
  yield ballots;
  for (const [operation, vote] of votes) yield { type: 'vote', operation, ...vote };
}

const prepend = (
  chunks: Iterator<Chunk>,
  rest: Iterator<SnapshotChunk>,
): Iterator<SnapshotChunk> => ({
  next(scratch: Scratch) {
    const chunk = chunks.next();
    return chunk.done ? rest.next(scratch) : { done: false, value: encodeChunk(chunk.value) };
  },
  return: () => rest.return?.() ?? { done: true, value: undefined },
});

/** A long batch is not copied. */
function encodeChunk(chunk: Chunk): SnapshotChunk {
  if (chunk.type !== 'vote' || chunk.batch.bytes.length < LONG_BYTES.value)
    return marshal(CHUNK, chunk);
  const { bytes } = chunk.batch;
  const start = marshal(CHUNK, { ...chunk, batch: EMPTY_BATCH });
  const length = marshal(u64, bytes.length);
  return [start.subarray(0, -length.length - EMPTY_BATCH.bytes.length), length, bytes];
}

/** Restores the replica from a snapshot's chunks. `load` reads those of the service. Throws if they are malformed. */
export function restoreSnapshot(
  r: RestoreContext,
  chunks: Iterable<Uint8Array>,
  load = (state: Iterable<Uint8Array>): Service => restoreFrom(r.service, state),
): void {
  const { acceptor, proposer, executor, journal } = r;
  const rest = chunks[Symbol.iterator]();
  const replyCache = new ReplyCache();
  let configurations: readonly MemberConfiguration[] | undefined;
  for (;;) {
    const next = rest.next();
    const chunk = next.done ? undefined : parse(CHUNK, next.value);
    switch (chunk?.type) {
      case 'ballots':
        proposer.maxBallotSent1a = chunk.started;
        acceptor.maxBallot = chunk.promised;
        acceptor.truncateLog(chunk.logTruncationPoint);
        break;
      case 'vote': {
        const { operation, ballot, batch } = chunk;
        acceptor.storeVote(operation, { ballot, batch });
        journal?.onVoted(operation, batch);
        break;
      }
      case 'replies':
        for (const { client, message } of chunk.replies) {
          const reply = parseMessage(message, false);
          if (reply?.type !== 'reply') throw malformedSnapshot();
          replyCache.set(client, new EncodedReply(reply.seqno, reply.reply));
        }
        break;
      case 'forgotten':
        replyCache.forget(chunk.seqno);
        break;
      case 'members':
        configurations = chunk.configurations;
        break;
      case 'executed':
        executor.app = load({ [Symbol.iterator]: () => rest });
        executor.replyCache = replyCache;
        executor.operationsComplete = chunk.operationsComplete;
        executor.maxBallotReflected = chunk.maxBallotReflected;
        executor.checkpoint = chunk.operationsComplete;
        if (configurations !== undefined) r.membership.adopt(configurations);
        r.noteProgress();
        journal?.forgetVotedBefore(chunk.operationsComplete);
        return;
      default:
        throw malformedSnapshot();
    }
  }
}

const malformedSnapshot = (): RangeError => new RangeError('this is not a valid replica snapshot');

/** The progress that a replica may announce: its checkpoint if it is durable, or else all that it has executed. */
export const stableCheckpoint = ({ executor }: Pick<RoleContext, 'executor'>): number =>
  executor.checkpoint ?? executor.operationsComplete;

/** True if a snapshot is due, and the state of the latest checkpoint is at hand: captured, or still the current one. */
export const maySaveSnapshot = ({ journal, executor, policy }: RoleContext): boolean =>
  journal?.needsSnapshot === true
  && journal.pendingCheckpoint === undefined
  && (journal.captured !== undefined || executor.operationsComplete === executor.checkpoint)
  && journal.storage.isQuiet
  && policy?.isProvisional?.() !== true;

/** Starts saving a snapshot. For the protocol, this is a stuttering step. */
export function saveSnapshot(r: SnapshotContext & CaptureContext): string {
  const { journal } = r;
  if (journal === undefined) return 'idle';
  const captured = journal.captured ?? tryCapture(r);
  journal.captured = undefined;
  if (captured) journal.saveSnapshot(withAcceptorState(r, captured), r.acceptor.votes);
  return 'idle';
}
