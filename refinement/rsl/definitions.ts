/**
 * # What the invariants and the proof share
 *
 * These statements need no history, so the numbered invariants and `proof/knowledge.ts` use the same functions.
 */
import type { Operation, Promise1b } from '../../protocol/rsl/messages.ts';
import type { Proposer } from '../../protocol/rsl/proposerState.ts';
import { below } from './values.ts';

/** A promise reports only votes in lower ballots (R11). */
export const reportsOnlyLowerVotes = (promise: Promise1b): boolean =>
  [...promise.votes.values()].every(({ ballot }) => below(ballot, promise.ballot));

/** Every promise that a proposer has collected reports its votes from this operation on (R16, R34). */
export const promisesCover = ({ received1bs }: Proposer, operation: Operation): boolean =>
  [...received1bs.values()].every(({ logTruncationPoint }) => logTruncationPoint <= operation);
