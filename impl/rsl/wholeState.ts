/**
 * # A replica's whole state on disk, and its checkpoints
 *
 * Everything that a durable replica must remember, in pieces: what the acceptor has promised and
 * voted for, the highest ballot that the proposer has started, the latest checkpoint with the replies
 * to clients, and with the members where these may change; and then the service's own pieces.
 */
import type { ServiceClass } from '../apps/service.ts';
import { restoreFrom, snapshotOf } from '../apps/snapshots.ts';
import { LONG_BYTES } from '../framework/allocate.ts';
import type { SnapshotChunk } from '../framework/durable.ts';
import { endPoint } from '../framework/endPoints.ts';
import {
  array,
  byteArray,
  type CodecValue,
  marshal,
  parse,
  taggedUnion,
  tuple,
  u64,
} from '../framework/marshal.ts';
import { inGroups, lengthPrefixed } from '../framework/snapshotChunks.ts';
import type { Acceptor } from './acceptor.ts';
import { BATCH, EMPTY_BATCH } from './batch.ts';
import { CONFIGURATIONS, type Configuration } from './configuration.ts';
import type { Executor } from './executor.ts';
import { BALLOT, type Ballot, parse as parseMessage } from './messages.ts';
import { RememberedReply, ReplyCache } from './replyCache.ts';
import type { Knowing } from './role.ts';

/** Replies go into one piece until it has this many bytes. */
const PIECE_BYTES = 256 * 1024;

const BYTES = byteArray(Number.POSITIVE_INFINITY);

const PIECE = taggedUnion({
  ballots: { started: BALLOT, promised: BALLOT, logTruncationPoint: u64 },
  vote: { operation: u64, ballot: BALLOT, batch: lengthPrefixed(BATCH) },
  /** Those served longest ago first; each as the message that tells it. */
  replies: { replies: array(tuple({ client: endPoint, message: BYTES })) },
  /** The last piece before those of the service. */
  executed: { operationsComplete: u64, maxBallotReflected: BALLOT },
  /** Only where members may change. */
  members: { configurations: CONFIGURATIONS },
});

type Piece = CodecValue<typeof PIECE>;

/** What is saved of a replica, and restored. */
export interface Saving extends Knowing {
  readonly executor: Executor;
  readonly acceptor: Acceptor;
  readonly proposer: { maxBallotSent1a: Ballot };
}

/** What must know of it when it is restored. */
interface Restoring extends Saving {
  readonly service: ServiceClass;
  noteProgress(): void;
}

/** The state as it is now, in pieces that are made when they are asked for. */
export function wholeStateOf({ executor, acceptor, proposer }: Saving): Iterator<SnapshotChunk> {
  const { operationsComplete, maxBallotReflected, configurations } = executor;
  const { maxBallot: promised, logTruncationPoint } = acceptor;
  const started = proposer.maxBallotSent1a;
  const votes = acceptor.votesFrom(logTruncationPoint);
  const replies = [...executor.replyCache];
  const app = snapshotOf(executor.app);
  const own = function* (): Generator<Piece> {
    yield { type: 'ballots', started, promised, logTruncationPoint };
    for (const [operation, vote] of votes) yield { type: 'vote', operation, ...vote };
    for (const some of inGroups(replies, PIECE_BYTES, ([, { message }]) => message.length)) {
      yield {
        type: 'replies',
        replies: some.map(([client, { message }]) => ({ client, message })),
      };
    }
    if (configurations !== undefined) yield { type: 'members', configurations };
    yield { type: 'executed', operationsComplete, maxBallotReflected };
  };
  const before = own();
  return {
    next() {
      const piece = before.next();
      return piece.done ? app.next() : { done: false, value: partsOf(piece.value) };
    },
    return: () => app.return?.() ?? { done: true, value: undefined },
  };
}

/** A long batch is not copied. */
function partsOf(piece: Piece): SnapshotChunk {
  if (piece.type !== 'vote' || piece.batch.bytes.length < LONG_BYTES) return marshal(PIECE, piece);
  const { bytes } = piece.batch;
  const start = marshal(PIECE, { ...piece, batch: EMPTY_BATCH });
  const length = marshal(u64, bytes.length);
  return [start.subarray(0, -length.length - EMPTY_BATCH.bytes.length), length, bytes];
}

/** Makes the replica what it was when these pieces were made. Throws where they are none. */
export function restoreWholeState(r: Restoring, pieces: Iterable<Uint8Array>): void {
  const { acceptor, proposer, executor, journal } = r;
  const rest = pieces[Symbol.iterator]();
  const replyCache = new ReplyCache();
  let configurations: readonly Configuration[] | undefined;
  for (;;) {
    const next = rest.next();
    const piece = next.done ? undefined : parse(PIECE, next.value);
    switch (piece?.type) {
      case 'ballots':
        proposer.maxBallotSent1a = piece.started;
        acceptor.maxBallot = piece.promised;
        acceptor.truncateLog(piece.logTruncationPoint);
        break;
      case 'vote': {
        const { operation, ballot, batch } = piece;
        acceptor.storeVote(operation, { ballot, batch });
        journal?.onVoted(operation, batch);
        break;
      }
      case 'replies':
        for (const { client, message } of piece.replies) {
          const reply = parseMessage(message, false);
          if (reply?.type !== 'reply') throw noState();
          replyCache.set(client, new RememberedReply(reply.seqno, reply.reply));
        }
        break;
      case 'members':
        configurations = piece.configurations;
        break;
      case 'executed':
        executor.app = restoreFrom(r.service, { [Symbol.iterator]: () => rest });
        executor.replyCache = replyCache;
        executor.operationsComplete = piece.operationsComplete;
        executor.maxBallotReflected = piece.maxBallotReflected;
        executor.checkpoint = piece.operationsComplete;
        if (configurations !== undefined) r.membership.adopt(configurations);
        r.noteProgress();
        journal?.forgetVotedBefore(piece.operationsComplete);
        return;
      default:
        throw noState();
    }
  }
}

const noState = (): RangeError => new RangeError('this is no state of a replica');

// Checkpoints. A durable replica tells others only how far it has come for good: up to its latest checkpoint. It
// takes one when it has come a good part of the window further, and when it has just told of an old one. When the
// storage has become long, it saves the state of the latest checkpoint as a whole.

/** How far a replica has come for good. */
export const advertised = ({ executor }: Pick<Knowing, 'executor'>): number =>
  executor.checkpoint ?? executor.operationsComplete;

/** Whether this number of operations is worth telling, or writing down, at once. */
export const isNews = (operations: number, { constants }: Pick<Knowing, 'constants'>): boolean =>
  operations >= constants.parameters.maxLogLength / 4;

export function mayTakeCheckpoint(r: Saving): boolean {
  const { journal, executor, acceptor, constants } = r;
  const { operationsComplete } = executor;
  if (journal === undefined || operationsComplete === executor.checkpoint) return false;
  const news = operationsComplete - (acceptor.lastCheckpointed[constants.index] ?? 0);
  return (
    (journal.announcedStaleCheckpoint || isNews(news, r) || journal.needsSnapshot)
    && journal.storage.isQuiet
  );
}

export function takeCheckpoint({ journal, executor }: Saving): string {
  const { operationsComplete, maxBallotReflected } = executor;
  journal?.writeCheckpoint(operationsComplete, maxBallotReflected);
  executor.checkpoint = operationsComplete;
  return 'takeCheckpoint';
}

/** Whether the whole state is to be saved; to be asked once there is a checkpoint of it. */
export const maySave = ({ journal }: Knowing): boolean =>
  journal?.needsSnapshot === true && journal.storage.isQuiet;

/** Begins to save the whole state. The protocol knows nothing of this. */
export function save(r: Saving): string {
  r.journal?.saveSnapshot(wholeStateOf(r), r.acceptor.votes);
  return 'idle';
}
