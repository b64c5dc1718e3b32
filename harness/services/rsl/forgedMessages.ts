/**
 * # Forged messages to replicas
 *
 * Generates messages of every type with false contents. Numbers come from small ranges, so that they often match those
 * in use.
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Batch, Message, Vote } from '../../../protocol/rsl/messages.ts';
import type { Application } from '../../../spec/apps/application.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Random } from '../../simulator/random.ts';

/** The participants and the application that forged messages refer to. */
export interface RslForgeryContext {
  readonly replicas: readonly EndPoint[];
  readonly application: Application;
  /** The clients to impersonate. */
  readonly clients?: readonly EndPoint[];
  /** If true, generates only messages that can be encoded: no unsafe integers, and no `invalid` messages. */
  readonly inBytes?: boolean;
}

const MAX_SEQNO = 5;
const MAX_OPERATION = 8;

/** The probability of a number that no replica ever sends. */
const OUT_OF_RANGE_RATE = 0.1;
const LARGEST = Number.MAX_SAFE_INTEGER;
const HUGE = [LARGEST, 2 ** 53, 2 ** 64, Number.MAX_VALUE] as const;

const ZEROS = '\x00'.repeat(8);

const MESSAGE_TYPE_COUNT = 18;

export function forgedMessage(context: RslForgeryContext, random: Random): Message {
  const { replicas, application, inBytes = false } = context;
  const { clients = ['client1', 'client2', 'mallory'] } = context;
  const ballot = randomBallot(random, replicas.length, inBytes);
  const huge = inBytes ? LARGEST : random.pick(HUGE);
  const operation = random.happens(OUT_OF_RANGE_RATE) ? huge : random.below(MAX_OPERATION);
  const seqno = random.below(MAX_SEQNO);
  const batch = randomBatch(random, clients);
  switch (random.below(inBytes ? MESSAGE_TYPE_COUNT - 1 : MESSAGE_TYPE_COUNT)) {
    case 0:
      return { type: 'request', seqno, request: ZEROS, ...(seqno % 2 === 0 && { isRead: true }) };
    case 1:
      return { type: 'reply', seqno, reply: seqno % 2 === 0 ? 8 : ZEROS };
    case 2:
      return { type: '1a', ballot };
    case 3:
      return {
        type: '1b',
        ballot,
        logTruncationPoint: operation,
        votes: randomVotes(random, ballot, clients),
      };
    case 4:
      return {
        type: '2a',
        ballot,
        operation,
        batch,
        ...(seqno % 2 === 0 && { chosen: operation }),
      };
    case 5:
      return { type: '2b', ballot, operation, batch };
    case 6:
      return {
        type: 'heartbeat',
        view: ballot,
        suspicious: random.happens(0.5),
        checkpoint: operation,
      };
    case 7:
      return { type: 'startingPhase2', ballot, logTruncationPoint: operation };
    case 8:
      return { type: 'appStateRequest', ballot, operation };
    case 9: {
      const replyCache = random.happens(0.5) ? [] : undefined;
      const app = application.initial;
      return { type: 'appStateSupply', ballot, operation, app, replyCache };
    }
    case 10:
      return { type: random.pick(['voteRequest', 'checkpoint', 'truncate'] as const), operation };
    case 11: {
      const request = { client: random.pick(clients), seqno, request: ZEROS };
      return { type: 'passedRequest', request };
    }
    case 12:
      return { type: 'confirm', ballot, round: seqno };
    case 13:
      return { type: 'confirmed', ballot, round: seqno };
    case 14:
      return { type: 'accepted', ballot, operation };
    case 15:
      return { type: 'chosen', ballot, operation };
    case 16:
      return { type: 'decisions', decisions: [{ ballot, operation, batch }] };
    default:
      return { type: 'invalid' };
  }
}

/** Occasionally names a proposer that does not exist, or a huge sequence number. */
const randomBallot = (random: Random, replicas: number, inBytes: boolean): Ballot => ({
  seqno: random.happens(OUT_OF_RANGE_RATE)
    ? random.pick(inBytes ? [LARGEST] : HUGE)
    : random.below(4),
  proposer: random.happens(OUT_OF_RANGE_RATE)
    ? random.pick(inBytes ? [replicas, LARGEST] : [replicas, -1, 0.5, 2 ** 53])
    : random.below(replicas),
});

const randomBatch = (random: Random, clients: readonly EndPoint[]): Batch =>
  Array.from({ length: random.below(3) }, () => ({
    client: random.pick(clients),
    seqno: random.below(MAX_SEQNO),
    request: ZEROS,
  }));

const randomVotes = (
  random: Random,
  ballot: Ballot,
  clients: readonly EndPoint[],
): ReadonlyMap<number, Vote> =>
  new Map(
    Array.from({ length: random.below(3) }, () => [
      random.below(MAX_OPERATION),
      { ballot, batch: randomBatch(random, clients) },
    ]),
  );
