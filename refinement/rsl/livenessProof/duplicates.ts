/**
 * # Why the last leader does not ignore a request as a duplicate for ever
 *
 * The *last leader* leads the view in which the live replicas finally stay. It ignores a request as a duplicate while
 * `highestRequested` has its sequence number. That entry remains until the leader has executed the proposal with the
 * request, or has adopted a later snapshot. `proposal.ts` uses the two partial proofs below, and `proof.ts` explains
 * how to read them.
 */
import type { Operation } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Proof } from '../../framework/liveness/proof.ts';
import { identical, ifDefined, implies } from '../../framework/proof/facts.ts';
import { executed, hasRequest, havePromised } from '../liveness.ts';
import { type History, votersOf } from '../proof/history.ts';
import { replicatedStateOf } from '../survival.ts';
import {
  AGREEMENT,
  type Constants,
  EXECUTION,
  isFixed,
  isView,
  OWN_STATE,
  type Rsl,
} from './terms.ts';

const leadsLastView = ({ proposer }: Replica, c: Constants): boolean =>
  proposer.phase !== 0 && isView(proposer.maxBallotSent1a, c);

/** Some replica has got beyond this operation, although none has ever had it as its next one to execute. */
const isSkipped = ({ executions }: History, operation: Operation): boolean =>
  executions.some(({ state }) => state.operation > operation)
  && executions.every(({ state }) => state.operation !== operation);

/** If members may change, the leader has promises from a majority of the voters of its next proposal. */
const isElectedForNext = (r: Replica, c: Constants): boolean =>
  implies(!isFixed(c), () =>
    havePromised(
      votersOf(c.setting, replicatedStateOf(c.setting, r.executor), r.proposer.nextOperation),
      r,
      c,
    ),
  );

const NO_GAPS = ['executed without gaps', ...EXECUTION];

/** Shows that the leader proposes no new batch for an operation that it has already executed. */
export const freshOperations: Proof<Rsl> = {
  'the replicas skip no operation for which one of them has counted a quorum': {
    at: 'leader',
    never: (_, __, h) =>
      h.electorates.some(({ operation }) => operation >= 0 && isSkipped(h, operation)),
    using: NO_GAPS,
    otherwise: {
      'some operation stays skipped': {
        at: 'leader',
        pick: 'gap',
        sort: 'number',
        among: (_, __, h) => h.electorates.map(({ operation }) => operation),
        suchThat: (_, c, h) => c.gap >= 0 && isSkipped(h, c.gap),
        using: NO_GAPS,
      },
      'a replica executes one operation at a time': {
        invariant: { history: (h, c) => implies(c.gap >= 0, () => !isSkipped(h, c.gap)) },
        using: EXECUTION,
      },
      'so that operation is not skipped': { at: 'leader', hence: 'impossible' },
    },
  },
  'if the leader has executed the operation that it proposes next, a promise reports a vote for it':
    {
      at: 'leader',
      always: true,
      hence: {
        state: (r, c, h) =>
          implies(
            r.proposer.phase === 2
              && leadsLastView(r, c)
              && isElectedForNext(r, c)
              && executed(r) > r.proposer.nextOperation
              && !isSkipped(h, r.proposer.nextOperation),
            () =>
              [...r.proposer.received1bs.values()].some(({ votes }) =>
                votes.has(r.proposer.nextOperation),
              ),
          ),
      },
      using: [
        OWN_STATE,
        'reflects decisions',
        'a decided batch is chosen',
        'named by a state',
        'name the same voters',
        '(R4, R18)',
        '(R21)',
        '(R16, R34)',
      ],
    },
};

/** True if the request that `highestRequested` has for the client, if any, is in the queue or in a proposal. */
function isRememberedRightly({ proposer: p }: Replica, { client }: Constants): boolean {
  const seqno = p.highestRequested.get(client);
  // The solver does not find a new proposal among the others, so the latest one is named.
  const latest = p.proposed.get(p.nextOperation - 1) ?? [];
  const batches = [p.requestQueue, latest, ...p.proposed.values()];
  return ifDefined(seqno, (seqno) => batches.some((batch) => hasRequest(batch, { client, seqno })));
}

export const duplicates: Proof<Rsl> = {
  'the proposals in flight lie between the executed operations and the next one': {
    invariant: {
      state: (r) =>
        [...r.proposer.proposed.keys()].every(
          (operation) =>
            r.proposer.phase === 2
            && executed(r) <= operation
            && operation < r.proposer.nextOperation,
        ),
    },
  },
  'by agreement, the leader decides the batches that it has proposed': {
    at: 'leader',
    always: true,
    hence: {
      state(r, c) {
        const { decided } = r.executor;
        const batch = r.proposer.proposed.get(executed(r));
        return implies(leadsLastView(r, c), () =>
          ifDefined(decided, (vote) =>
            ifDefined(batch, (proposed) => identical(proposed, vote.batch)),
          ),
        );
      },
    },
    using: [...AGREEMENT, 'holds a decision', 'remembers only its proposals'],
  },
  'the leader takes a request for a duplicate only while it is queued or in flight': {
    invariant: { state: (r, c) => implies(leadsLastView(r, c), () => isRememberedRightly(r, c)) },
  },
};
