/** # Mutations of the proposer: leadership, proposals and batching */

import { compareBallots } from '../../../../protocol/rsl/ballot.ts';
import type { Batch, Message, Promise1b, Vote } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import {
  both,
  changes,
  disables,
  dropsClause,
  editsGuard,
  editsSent,
  editsState,
  misreads,
  misreadsState,
  skipsUpdate,
  stepMisreadsState,
} from '../../../simulator/mutation/protocolChanges.ts';
import { hasLaterVote } from '../goals.ts';
import { PROPOSE } from '../voteRouting.ts';
import {
  killedBy,
  mutationGroup,
  type RslChange,
  STUCK,
  UNSTABLE_LEADERS,
  withCampaign,
  withParameters,
  withQuorum,
} from './builders.ts';

const proposerWith = (
  names: string,
  change: (after: Replica['proposer'], before: Replica) => object,
): RslChange =>
  editsState(names, ({ proposer }, before) => ({
    proposer: { ...proposer, ...change(proposer, before) },
  }));

export const startsPhase2At = (operation: (r: Replica) => number): RslChange =>
  proposerWith('startPhase2', (_, before) => ({ nextOperation: operation(before) }));

/** The votes for the next operation that the leader's promises report. */
export const reportedVotes = ({
  proposer: { received1bs, nextOperation },
}: Replica): readonly Vote[] =>
  [...received1bs.values()].flatMap(({ votes }) => votes.get(nextOperation) ?? []);

export const lowestOf = (votes: readonly Vote[]): Vote | undefined =>
  votes.toSorted((a, b) => compareBallots(a.ballot, b.ballot))[0];

/** Proposes this value instead, if there is one, and remembers it. */
export const proposes = (value: (r: Replica) => Batch | undefined): RslChange =>
  changes(PROPOSE, {
    step: (r, _, original) => {
      const { state, sends } = original();
      const batch = value(r);
      if (batch === undefined) return { state, sends };
      const proposed = new Map(state.proposer.proposed).set(r.proposer.nextOperation, batch);
      return {
        state: { ...state, proposer: { ...state.proposer, proposed } },
        sends: sends.map((packet) => ({ ...packet, msg: { ...packet.msg, batch } as Message })),
      };
    },
  });

/** Considers only one of the promises that report a vote for the next operation. */
const adopts = (
  choose: (withVote: readonly (readonly [string, Promise1b])[]) => number,
): RslChange =>
  stepMisreadsState('proposeVoted', ({ proposer }) => {
    const { received1bs, nextOperation } = proposer;
    const withVote = [...received1bs].filter(([, { votes }]) => votes.has(nextOperation));
    const chosen = withVote.at(choose(withVote));
    return { proposer: { ...proposer, received1bs: new Map(chosen && [chosen]) } };
  });

const INVENTED: Batch = [{ client: 'client9', seqno: 9, request: 'x' }];

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
const leadershipMutations = [
  ...mutationGroup(killedBy('R5'), {
    'proposes when one fewer than a quorum has promised': misreadsState(
      `startPhase2 ${PROPOSE}`,
      (r) => withQuorum(r, (quorum) => quorum - 1),
    ),
  }),
  ...mutationGroup(killedBy('R21'), {
    'counts the promises of an earlier ballot of its own': skipsUpdate(
      'startPhase1',
      'proposer',
      'received1bs',
    ),
    'counts a promise that comes twice as two': both(
      dropsClause('collectPromise', 'it is the first promise from its sender'),
      editsState('collectPromise', ({ proposer }, before, packet) => {
        const { received1bs } = before.proposer;
        const src = packet?.src ?? '';
        const promise = packet && proposer.received1bs.get(packet.src);
        if (promise === undefined || !received1bs.has(src)) return {};
        const duplicated = new Map(received1bs).set(`${src}${received1bs.size}`, promise);
        return { proposer: { ...proposer, received1bs: duplicated } };
      }),
    ),
  }),
  ...mutationGroup(killedBy('R16'), {
    'does not truncate its log as those who promise have': skipsUpdate(
      'collectPromise',
      'acceptor',
    ),
  }),
  ...mutationGroup(
    withCampaign(STUCK, { hosts: 3, compatible: false, settings: { viewTimeout: 25 } }),
    {
      'goes on leading when its view is over': both(
        skipsUpdate('changeView onHeartbeat', 'proposer', 'phase', 'requestQueue'),
        dropsClause(PROPOSE, 'its view is the current view'),
      ),
    },
  ),
  ...mutationGroup(withCampaign(STUCK, { hosts: 1, compatible: false }), {
    'proposes only what it is asked while it leads, not what has waited': proposerWith(
      'startPhase1',
      () => ({ requestQueue: [] }),
    ),
  }),
];

const proposalMutations = [
  ...mutationGroup(killedBy('R5', UNSTABLE_LEADERS), {
    'adopts the vote of the lowest ballot': proposes((r) => lowestOf(reportedVotes(r))?.batch),
    'adopts the first vote that it finds': adopts(() => 0),
    'adopts the last vote that it finds': adopts(() => -1),
  }),
  ...mutationGroup(killedBy('R5'), {
    'proposes nothing where a promise tells of a vote': proposes((r) =>
      reportedVotes(r).length > 0 ? [] : undefined,
    ),
  }),
  ...mutationGroup(killedBy('R27'), {
    'proposes an invented request': proposes((r) => lowestOf(reportedVotes(r))?.batch ?? INVENTED),
  }),
  ...mutationGroup(killedBy('R5 R34'), {
    'begins at the first operation, whatever promises are silent about': both(
      startsPhase2At(() => 0),
      dropsClause(PROPOSE, 'every promise covers the operation'),
    ),
    'begins at the first operation': startsPhase2At(() => 0),
    // Such a leader may be unable to propose anything, though no reply is ever wrong.
    'a new leader begins where it has executed': startsPhase2At(
      ({ executor }) => executor.operationsComplete,
    ),
    'a new leader that is behind begins where it has executed': startsPhase2At(
      ({ acceptor, executor }) =>
        Math.min(acceptor.logTruncationPoint, executor.operationsComplete),
    ),
    'begins one operation too late': startsPhase2At(
      ({ acceptor }) => acceptor.logTruncationPoint + 1,
    ),
    'leaves out every other operation': proposerWith(PROPOSE, ({ nextOperation }) => ({
      nextOperation: nextOperation + 1,
    })),
  }),
  ...mutationGroup(killedBy('R15'), {
    'proposes one operation beyond the window': misreadsState(PROPOSE, (r) =>
      withParameters(r, ({ maxLogLength }) => ({ maxLogLength: maxLogLength + 1 })),
    ),
  }),
  ...mutationGroup(killedBy('R3 R4 R5'), {
    'proposes twice for an operation': skipsUpdate(PROPOSE, 'proposer', 'nextOperation'),
    'proposes again, this time nothing': editsSent('repeat2a', (msg) =>
      msg.type === '2a' ? { ...msg, batch: [] } : msg,
    ),
    'proposes again in a new ballot what it proposed in an old one': skipsUpdate(
      'startPhase1 changeView onHeartbeat',
      'proposer',
      'proposed',
    ),
  }),
  ...mutationGroup(killedBy('R18'), {
    'asks again for promises, of the next ballot': editsSent('repeat1a', (msg) =>
      msg.type === '1a' ? { ...msg, ballot: { ...msg.ballot, seqno: msg.ballot.seqno + 1 } } : msg,
    ),
  }),
  ...mutationGroup(STUCK, { 'waits for a full batch': disables('startBatchTimer') }),
  ...mutationGroup(
    withCampaign(STUCK, {
      hosts: 4,
      compatible: true,
      settings: { batch: 8, batchDelay: 0, window: 7, viewTimeout: 100, clients: 3 },
    }),
    {
      'never fills a gap': both(
        disables('fillGap'),
        editsGuard('proposeBatch', (r, _, isEnabled) => isEnabled && !hasLaterVote(r)),
      ),
    },
  ),
];

const compatible = false;
const FEW_BYTES = { compatible, settings: { batchBytes: 20 } };

const batchAsIf = (change: Parameters<typeof withParameters>[1]): RslChange =>
  misreadsState('proposeBatch', (r) => withParameters(r, change));

const batchMutations = [
  ...mutationGroup(killedBy(['R30', ...STUCK.clauses]), {
    'batch: has more requests than it may': batchAsIf(({ maxBatchSize }) => ({
      maxBatchSize: maxBatchSize + 1,
    })),
  }),
  ...mutationGroup(killedBy('R30', FEW_BYTES), {
    'batch: may have any number of bytes': batchAsIf(() => ({
      maxBatchBytes: Number.POSITIVE_INFINITY,
    })),
    'batch: has the request that is too much': misreadsState('proposeBatch', (r) =>
      withParameters(r, ({ maxBatchBytes }) => ({
        maxBatchBytes:
          maxBatchBytes + Math.max(...r.proposer.requestQueue.map((each) => each.request.length)),
      })),
    ),
  }),
  ...mutationGroup(
    killedBy('R30', {
      compatible,
      settings: { application: 'counter', batchBytes: 15, clients: 6 },
    }),
    {
      'batch: has one byte too many': batchAsIf(({ maxBatchBytes }) => ({
        maxBatchBytes: maxBatchBytes + 1,
      })),
    },
  ),
  ...mutationGroup(
    withCampaign(STUCK, { compatible, settings: { application: 'counter', batchBytes: 7 } }),
    {
      'batch: never has a request that is too long alone': editsGuard(
        'proposeBatch',
        ({ proposer, constants }, _, isEnabled) =>
          isEnabled
          && (proposer.requestQueue[0]?.request.length ?? 0) <= constants.parameters.maxBatchBytes,
      ),
    },
  ),
];

const queueMutations = mutationGroup(killedBy('R27'), {
  'queues a request under another number': misreads('receiveRequest', ({ msg }) =>
    msg.type === 'request' ? { msg: { ...msg, seqno: msg.seqno + 1 } } : {},
  ),
  'queues a request as its own': misreads('receiveRequest', (_, { constants }) => ({
    src: constants.me,
  })),
  'proposes a request under an invented number': misreadsState('proposeBatch', ({ proposer }) => ({
    proposer: {
      ...proposer,
      requestQueue: proposer.requestQueue.map((each) => ({ ...each, seqno: 99 })),
    },
  })),
});

export const proposer = [
  ...leadershipMutations,
  ...proposalMutations,
  ...batchMutations,
  ...queueMutations,
];
