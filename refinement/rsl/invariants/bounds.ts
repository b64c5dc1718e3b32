/**
 * # Bounds
 *
 * Every counter, collection and batch of a replica is bounded (R30). Each timer expires at most one period after the
 * clock reading with which it was set, so a replica with a correct clock never waits too long. Ballots are bounded
 * where they are first used; by R18 to R20 all others are at most as high.
 *
 * ## Departures from IronFleet
 *
 * Follows `Impl/RSL/{AcceptorState,ExecutorState,ElectionState}.i.dfy`, where integers have 64 bits, and
 * `Protocol/RSL/CommonProof/Constants.i.dfy`. The bounds of tallies, of timers, and of the bytes of batches and
 * replies are new.
 */
import type { Request } from '../../../protocol/rsl/messages.ts';
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import { CATCH_UP_COST, SNAPSHOT_GRACE } from '../../../spec/rsl/parameters.ts';
import {
  every,
  everyMessage,
  everyReplica,
  everyTimedStep,
  everyValue,
  type RslInvariants,
} from './terms.ts';

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

const isSameRequest = (a: Request, b: Request): boolean =>
  a.client === b.client && a.seqno === b.seqno;

/** The parts of a replica that have counters or timers. */
const COUNTERS = [
  'nextHeartbeat',
  'retry',
  'proposer',
  'election',
  'acceptor',
  'executor',
  'reads',
] as const;

export const bounds: RslInvariants = {
  /** Every counter, collection and batch of a replica is bounded. */
  R30: [
    every('acceptor', ({ votes }, { setting: { parameters } }) =>
      clause(
        'there are no more votes than operations in the window',
        votes.size <= parameters.maxLogLength,
      ),
    ),
    every('catchUp', ({ log, graceBytes }, { setting: { parameters } }) =>
      clause(
        'the catch-up log has at most maxCatchUpBytes bytes, or its limit after a snapshot',
        sum(
          log.map(
            ({ batch }) =>
              CATCH_UP_COST.decision
              + sum(batch.map(({ request }) => CATCH_UP_COST.request + request.length)),
          ),
        )
          <= (graceBytes > 0 ? SNAPSHOT_GRACE.limit : 1) * parameters.maxCatchUpBytes,
      ),
    ),
    everyValue(
      'executor',
      (executor) => executor,
      ({ replyCache, app }, { setting: { parameters, application } }) =>
        clause(
          'the reply cache has at most maxCachedReplies replies, unless the application needs more',
          replyCache.size <= parameters.maxCachedReplies
            || replyCache.size <= (application.minCachedReplies?.(app) ?? 0),
        )
        ?? clause(
          'the reply cache has at most maxCachedBytes bytes',
          sum(
            [...replyCache.values()].map(({ reply }) =>
              typeof reply === 'number' ? 0 : reply.length,
            ),
          ) <= parameters.maxCachedBytes,
        ),
      (a, b) => a.replyCache === b.replyCache,
    ),
    every('election', ({ receivedEarlier, receivedThisEpoch }, { setting: { parameters } }) => {
      const waiting = [...receivedEarlier, ...receivedThisEpoch];
      return (
        clause(
          'no waiting request is listed twice',
          waiting.every(
            (one, index) => waiting.findIndex((other) => isSameRequest(one, other)) === index,
          ),
        )
        ?? clause(
          'the number of waiting requests is within the limit',
          Math.max(receivedEarlier.length, receivedThisEpoch.length) <= parameters.maxInteger,
        )
      );
    }),
    // Compatible replicas count all votes.
    everyReplica(['learner', 'executor'], ({ learner, executor }, { setting: { parameters } }) =>
      forAll(parameters.compatible ? [] : learner.tallies.keys(), (operation) =>
        clause(
          'votes are counted less than two windows ahead',
          operation < executor.operationsComplete + 2 * parameters.maxLogLength,
        ),
      ),
    ),
    everyReplica(COUNTERS, (replica, { setting: { parameters } }) => {
      const { nextHeartbeat, retry, proposer, election, acceptor, executor, reads } = replica;
      const { maxInteger, baselineViewTimeout } = parameters;
      return (
        clause(
          'no ballot exceeds the greatest integer',
          Math.max(election.view.seqno, proposer.maxBallotSent1a.seqno) <= maxInteger,
        )
        ?? clause(
          'no operation exceeds the greatest integer',
          Math.max(
            proposer.nextOperation,
            acceptor.logTruncationPoint,
            executor.operationsComplete,
            executor.checkpoint?.operationsComplete ?? 0,
          ) <= maxInteger,
        )
        ?? clause(
          'no timer exceeds the greatest integer',
          Math.max(
            nextHeartbeat,
            retry.time,
            election.epochEnd,
            proposer.batchDeadline ?? 0,
            reads.round?.deadline ?? 0,
          ) <= maxInteger,
        )
        ?? clause('no round exceeds the greatest integer', reads.rounds <= maxInteger)
        ?? clause(
          'no epoch length exceeds the greatest integer, unless the first does',
          election.epochLength <= Math.max(maxInteger, baselineViewTimeout),
        )
      );
    }),
    everyTimedStep(
      ['nextHeartbeat', 'retry', 'proposer', 'election'],
      ({ before, step: { state: after } }, now, { setting: { parameters } }) => {
        const isWithinPeriod = (
          timer: number | undefined,
          old: number | undefined,
          period: number,
        ) =>
          timer === undefined
          || timer === old
          || timer <= Math.min(now + period, parameters.maxInteger);
        return (
          clause(
            'the next heartbeat is at most a period away',
            isWithinPeriod(after.nextHeartbeat, before.nextHeartbeat, parameters.heartbeatPeriod),
          )
          ?? clause(
            'the batch deadline is at most its delay away',
            isWithinPeriod(
              after.proposer.batchDeadline,
              before.proposer.batchDeadline,
              parameters.maxBatchDelay,
            ),
          )
          ?? clause(
            'the next retry is at most a period away',
            isWithinPeriod(after.retry.time, before.retry.time, parameters.retryPeriod),
          )
          ?? clause(
            'the epoch ends at most its length from now',
            isWithinPeriod(
              after.election.epochEnd,
              before.election.epochEnd,
              after.election.epochLength,
            ),
          )
        );
      },
    ),
    everyMessage(
      '2a',
      ({ batch, operation }, { setting: { parameters } }) =>
        clause('no batch has too many requests', batch.length <= parameters.maxBatchSize)
        ?? clause(
          'no batch has too many bytes, unless it is one request',
          batch.length <= 1
            || sum(batch.map(({ request }) => request.length)) <= parameters.maxBatchBytes,
        )
        ?? clause(
          'the operation after a proposed one is within the limit',
          operation < parameters.maxInteger,
        ),
    ),
    everyMessage('heartbeat', ({ view }, { setting: { parameters } }) =>
      clause('every view in a message is within the limit', view.seqno <= parameters.maxInteger),
    ),
  ],
};
