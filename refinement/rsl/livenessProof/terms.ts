/** # The constants, predicates and lines that the files of RSL's proof of liveness share: start at `proof.ts` */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Operation } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Cause, Line, Proof } from '../../framework/liveness/proof.ts';
import { implies } from '../../framework/proof/facts.ts';
import {
  executed,
  hasRequest,
  havePromised,
  lastConfiguration,
  type RslLiveness,
  viewOf,
} from '../liveness.ts';
import type { History } from '../proof/history.ts';
import { atMost, same } from '../values.ts';

/** The constants that lines of the proof name. */
interface Named {
  /** The leader of the last view. */
  readonly leader: EndPoint;
  /** Any live replica. */
  readonly peer: EndPoint;
  /** The next four are parameters of lemmas: `replica` reaches the `ballot` or `target` that `source` has reached. */
  readonly replica: EndPoint;
  readonly source: EndPoint;
  readonly ballot: Ballot;
  readonly target: Operation;
  /** Exceeds the numbers of all ballots from the time before the assumptions hold. */
  readonly limit: number;
  /** No earlier leader proposes this operation, or a later one. */
  readonly firstNew: Operation;
  /** The operation at which a replica supposedly stops executing. */
  readonly stuck: Operation;
  /** The checkpoint that is supposedly a replica's last. */
  readonly lastSaved: Operation;
  /** The operation at which the leader supposedly stops proposing. */
  readonly next: Operation;
  /** All live replicas reach it. They stop there if it is before `since`, when the reply may be evicted. */
  readonly base: Operation;
  /** An operation that was never any replica's next one to execute, although some replica is beyond it. */
  readonly gap: Operation;
  /** The checkpoint that is being written. */
  readonly pending: Operation;
  /** The operation for which the leader proposes the client's request. */
  readonly slot: Operation;
  /** The leader would have to propose the queued request before this operation. */
  readonly latest: Operation;
  /** The state before this operation has the reply in its cache. */
  readonly cachedAt: Operation;
}

export type Constants = RslLiveness['constants'] & Named;

export interface Rsl extends RslLiveness {
  readonly history: History;
  readonly constants: Constants;
}

type Host = 'contact' | 'leader' | 'peer' | 'replica';

export const saved = (r: Replica): Operation =>
  r.executor.checkpoint?.operationsComplete ?? executed(r);

export const isFixed = (c: Constants): boolean => c.setting.members === undefined;

export const isElectedByLastMembers = (r: Replica, c: Constants): boolean =>
  implies(!isFixed(c), () => havePromised(lastConfiguration(r)?.voters, r, c));

export const isView = (ballot: Ballot, c: Constants): boolean => same(ballot, viewOf(c));
export const isAtMostView = (ballot: Ballot, c: Constants): boolean => atMost(ballot, viewOf(c));

export const HEARTBEAT: Cause<Rsl> = { fair: 'heartbeats', due: (r) => r.nextHeartbeat };
export const RETRY: Cause<Rsl> = { fair: 'retries', due: (r) => r.retry.time };
export const REQUEST: Cause<Rsl> = { assumption: 'keeps sending' };
export const endOfEpoch = (fair: string): Cause<Rsl> => ({ fair, due: (r) => r.election.epochEnd });

/** For `using`: these constants cite conditions of the safety proof, each by some words of its sentence. */
export const OWN_STATE = 'the state of the executor';
/** A *stranger* is a sender that is no replica. It never counts as a member: no configuration has its index, -1. */
export const NO_STRANGERS = [OWN_STATE];
export const ALL_CHECKPOINTS = ['a checkpoint for each replica'];
export const REPORTED_CHECKPOINTS = [...ALL_CHECKPOINTS, ...NO_STRANGERS];
export const EXECUTION = [OWN_STATE, 'holds a decision'];
/** Cited for a side effect: with any invariant of the history, the solver learns that majorities intersect. */
export const INTERSECTION = 'one set of voters';
export const AGREEMENT = ['a decided batch is chosen', '(R6)', '(R3)', INTERSECTION];
export const ONLY_PROPOSALS = ['(R12)', 'has a proposal (R7)', 'remembers only its proposals'];

export const noticesNoProgress = (at: Host): Line<Rsl> => ({
  at,
  eventually: ({ retry }, c) => isView(retry.view, c) && retry.operation === c.stuck,
  by: RETRY,
});

export const decidesAndExecutes = (at: Host): Proof<Rsl> => ({
  [`the ${at} decides the operation`]: {
    at,
    eventually: (r) => r.executor.decided !== undefined,
    by: { fair: 'decides' },
  },
  [`the ${at} executes the operation, so it has not stopped`]: {
    at,
    repeats: 'impossible',
    by: { fair: 'executes' },
  },
});

export const becomesOverdue = (at: Host, by: Cause<Rsl>): Proof<Rsl> => ({
  [`the ${at} keeps the request among its pending ones`]: {
    at,
    eventually: ({ election }, c) =>
      hasRequest(election.receivedEarlier, c) || hasRequest(election.receivedThisEpoch, c),
    by: REQUEST,
  },
  'an epoch ends, after which the request is overdue': {
    at,
    eventually: (r, c) => hasRequest(r.election.receivedEarlier, c),
    by,
  },
});
