/** # Mutations of the acceptor and the learner: promises, votes, log truncation and decisions */
import { recordCheckpoint, withLogFrom } from '../../../../protocol/rsl/acceptor.ts';
import { type Ballot, higherOf, isBelow, NO_BALLOT } from '../../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import {
  both,
  disables,
  dropsClause,
  editsSent,
  editsState,
  misreads,
  misreadsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import {
  killedBy,
  LEADER_CHANGES,
  mutationGroup,
  type RslChange,
  STUCK,
  withParameters,
  withQuorum,
} from './builders.ts';

/** Alters the 1b messages that the acceptor sends. */
const mutatePromise = (change: (promise: Message & { type: '1b' }) => object): RslChange =>
  editsSent('promise repeatPromise', (msg) =>
    msg.type === '1b' ? { ...msg, ...change(msg) } : msg,
  );

const acceptorWith = (
  names: string,
  change: (after: Replica['acceptor'], before: Replica, msg: Message | undefined) => object,
): RslChange =>
  editsState(names, ({ acceptor }, before, packet) => ({
    acceptor: { ...acceptor, ...change(acceptor, before, packet?.msg) },
  }));

/** The log entry for a vote on this proposal. */
const votesFor = (msg: Message | undefined) =>
  msg?.type === '2a' ? ([[msg.operation, msg]] as const) : [];

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
const promiseMutations = [
  ...mutationGroup(killedBy('R9'), {
    'promises and does not raise its promise': skipsUpdate('promise', 'acceptor', 'maxBallot'),
  }),
  ...mutationGroup(killedBy('R9 R10'), {
    'promises and tells no votes': mutatePromise(() => ({ votes: new Map() })),
    'promises and tells only its latest vote': mutatePromise(({ votes }) => ({
      votes: new Map([...votes].slice(-1)),
    })),
  }),
  ...mutationGroup(killedBy('R15'), {
    'promises and says that its log is truncated further than it is': mutatePromise(
      ({ logTruncationPoint }) => ({ logTruncationPoint: logTruncationPoint + 1 }),
    ),
  }),
];

const voteMutations = [
  ...mutationGroup(killedBy('R8 R13'), {
    'votes and does not raise its promise': skipsUpdate('vote', 'acceptor', 'maxBallot'),
  }),
  ...mutationGroup(killedBy(['R8', 'R9', 'R10', 'the specification allows the step']), {
    'votes below its promise and keeps it': both(
      dropsClause('vote', 'its ballot is not below the promise'),
      acceptorWith('vote', ({ maxBallot }, before) => ({
        maxBallot: higherOf(before.acceptor.maxBallot, maxBallot),
      })),
    ),
  }),
  ...mutationGroup(killedBy('R7 R8'), {
    'says that it has voted for nothing': editsSent('vote', (msg) =>
      msg.type === '2b' ? { ...msg, batch: [] } : msg,
    ),
    'repeats votes as if they were of the ballot promised': editsSent(
      'repeatVotes',
      (msg, { acceptor }) => (msg.type === '2b' ? { ...msg, ballot: acceptor.maxBallot } : msg),
    ),
  }),
  ...mutationGroup(killedBy('R8'), {
    'keeps its first vote for an operation': acceptorWith('vote', ({ votes }, { acceptor }) => ({
      votes: new Map(
        [...votes].map(([operation, vote]) => [operation, acceptor.votes.get(operation) ?? vote]),
      ),
    })),
    'keeps no votes': skipsUpdate('vote', 'acceptor', 'votes'),
  }),
];

const truncationMutations = [
  ...mutationGroup(killedBy('R8'), {
    'loses the vote at which its log is truncated': acceptorWith(
      'truncateLog',
      ({ votes, logTruncationPoint }) => ({
        votes: new Map([...votes].filter(([operation]) => operation > logTruncationPoint)),
      }),
    ),
  }),
  ...mutationGroup(killedBy('R15'), {
    'truncates its log where the furthest replica is': misreadsState('truncateLog', (r) =>
      withQuorum(r, () => 1),
    ),
    'truncates its log when one fewer than a quorum has come so far': misreadsState(
      'truncateLog',
      (r) => withQuorum(r, (quorum) => quorum - 1),
    ),
    'truncates its log one operation too far': acceptorWith('truncateLog', (acceptor) =>
      withLogFrom(acceptor, acceptor.logTruncationPoint + 1),
    ),
  }),
  ...mutationGroup(killedBy('R14 R15 R30'), {
    'forgets one operation too many when it votes beyond the window': misreadsState('vote', (r) =>
      withParameters(r, ({ maxLogLength }) => ({ maxLogLength: maxLogLength - 1 })),
    ),
    'does not truncate its log when it votes beyond the window': misreadsState('vote', (r) =>
      withParameters(r, () => ({ maxLogLength: Number.POSITIVE_INFINITY })),
    ),
    'remembers a vote for what it has truncated': acceptorWith('vote', ({ votes }, _, msg) => ({
      votes: new Map([...votes, ...votesFor(msg)]),
    })),
  }),
  ...mutationGroup(killedBy('R17'), {
    'takes what another says of its progress for its own as well': acceptorWith(
      'onHeartbeat',
      (acceptor, { constants }, msg) =>
        msg?.type === 'heartbeat'
          ? recordCheckpoint(acceptor, constants.index, msg.checkpoint)
          : acceptor,
    ),
  }),
  ...mutationGroup(STUCK, { 'never truncates its log': disables('truncateLog') }),
];

/** Alters each 2b message before the learner counts it. */
const mutateReceivedVote = (
  change: (vote: Message & { type: '2b' }, r: Replica) => object,
): RslChange =>
  misreads('learn', ({ msg }, r) =>
    msg.type === '2b' ? { msg: { ...msg, ...change(msg, r) } } : {},
  );

const mutateDecision = (change: object): RslChange =>
  editsState('decide', ({ executor }) => ({
    executor: {
      ...executor,
      decided: executor.decided && { ...executor.decided, ...change },
    },
  }));

const highest = (ballot: Ballot, { learner }: Replica): Ballot =>
  isBelow(ballot, learner.maxBallotSeen) ? learner.maxBallotSeen : ballot;

export const learner = [
  ...mutationGroup(killedBy('R23'), {
    'counts votes of different ballots together': editsState('learn', ({ learner }, before) => ({
      learner: { ...learner, tallies: new Map([...before.learner.tallies, ...learner.tallies]) },
    })),
    'counts a vote for the operation after': mutateReceivedVote(({ operation }) => ({
      operation: operation + 1,
    })),
    'counts the same voter twice': both(
      dropsClause('learn learnAccepted', 'the vote is not yet counted'),
      misreads('learn learnAccepted', ({ src, msg }, { learner, constants: { replicas } }) => {
        const { voters } = ('operation' in msg && learner.tallies.get(msg.operation)) || {};
        const index = replicas.indexOf(src);
        return { src: (voters?.has(index) && replicas[(index + 1) % replicas.length]) || src };
      }),
    ),
    'counts a vote for each replica': editsState('learn', ({ learner, constants }) => ({
      learner: {
        ...learner,
        tallies: new Map(
          [...learner.tallies].map(([operation, { batch }]) => [
            operation,
            { batch, voters: new Set(constants.replicas.keys()) },
          ]),
        ),
      },
    })),
  }),
  ...mutationGroup(killedBy('R23', LEADER_CHANGES), {
    'counts votes of a lower ballot as if they were of the highest': mutateReceivedVote(
      ({ ballot }, r) => ({
        ballot: highest(ballot, r),
      }),
    ),
  }),
  ...mutationGroup(killedBy('R24'), {
    'decides when one fewer than a quorum has voted': misreadsState('decide', (r) =>
      withQuorum(r, (quorum) => quorum - 1),
    ),
    'decides in no ballot': mutateDecision({ ballot: NO_BALLOT }),
    'decides on nothing': mutateDecision({ batch: [] }),
  }),
  ...mutationGroup(killedBy(['R24', ...STUCK.clauses]), {
    'decides the operation after before the one before it': misreadsState(
      'decide',
      ({ executor }) => ({
        executor: { ...executor, operationsComplete: executor.operationsComplete + 1 },
      }),
    ),
  }),
  ...mutationGroup(STUCK, { 'waits for the votes of more than all': disables('decide') }),
];

export const acceptor = [...promiseMutations, ...voteMutations, ...truncationMutations];
