/**
 * # Coverage goals of the replicated service
 *
 * A goal is a situation that some behaviour of a campaign must reach. It maps action names to predicates on their
 * steps, or is `false` if the configuration cannot reach it. A predicate that always returns false only records the
 * step for another predicate. In the goals' names, an *order* is an administrator's membership command.
 */
import { isDeepStrictEqual as equals } from 'node:util';
import { isSame, showBallot } from '../../../protocol/rsl/ballot.ts';
import {
  isRemoved,
  type MembershipCommand,
  parseCommand,
} from '../../../protocol/rsl/membership.ts';
import {
  type Accept2a,
  bytesOf,
  type MemberConfiguration,
  type Message,
  type Operation,
} from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { isSettled } from '../../../protocol/rsl/replyCache.ts';
import type { RslGhost } from '../../../refinement/rsl/ghost.ts';
import { encodeReply } from '../../../spec/apps/keyValueMessages.ts';
import type { GoalPredicates, GoalStep, StepGoals } from '../../campaign/coverage/goals.ts';
import { hasNoReads } from './clauses.ts';
import type { RslConfig } from './configuration.ts';
import { neverExceedsBatchBytes, oneRequestFillsBatch, WORKLOADS } from './requests.ts';

type Step = GoalStep<Replica, Message>;

const STORE_IS_FULL = encodeReply({ type: 'setFailure' });

/** A budget that no behaviour uses up, in bytes. */
const NEVER_FULL = 1024 * 1024;

/** Ordinary behaviours reach this many ballots. */
const TYPICAL_BALLOTS = 3;

const always = (): boolean => true;

type RslGoals = StepGoals<Replica, Message, RslGhost>;

/** The goals that a configuration can meet. */
export const goalsOf = (config: RslConfig): RslGoals => ({
  ...replyGoals(config),
  ...leaderGoals(config),
  ...(!(config.parameters.compatible || hasNoReads(config)) && READ_GOALS),
  ...(config.founders !== undefined && membershipGoals(config.founders)),
});

function replyGoals({ parameters, clients, application, stateBytes }: RslConfig): RslGoals {
  const { compatible, maxBatchSize, maxCachedReplies, maxCachedBytes } = parameters;
  const { shortest, longest } = WORKLOADS[application].replies;
  const cachedClients = Math.min(clients, maxCachedReplies);
  const allFit = cachedClients * longest <= maxCachedBytes;
  return {
    'several requests were executed as one operation': maxBatchSize > 1 && {
      execute: ({ before }) => batchOf(before).length > 1,
    },
    'a request that comes again was not executed again': !compatible && { execute: hasDuplicate },
    'a request that comes again was executed again': compatible && { execute: hasDuplicate },
    'a reply was forgotten to make room': maxCachedReplies < clients && {
      execute: ({ before, step: { state } }) =>
        before.executor.replyCache.size === maxCachedReplies
        && [...before.executor.replyCache.keys()].some(
          (client) => !state.executor.replyCache.has(client),
        ),
    },
    'only the length of a reply was kept to make room': !(
      allFit
      || cachedClients === 1
      || maxCachedBytes < shortest
    ) && {
      execute: ({ before, step: { state } }) =>
        [...before.executor.replyCache].some(
          ([client, { reply }]) =>
            typeof reply !== 'number'
            && state.executor.replyCache.get(client)?.reply === reply.length,
        ),
    },
    'who asked again was told only the length of the reply': !allFit && {
      answerFromCache: ({ step: { sends } }) =>
        sends.some(({ msg }) => msg.type === 'reply' && typeof msg.reply === 'number'),
    },
    'a key-value store was full': (stateBytes ?? NEVER_FULL) < NEVER_FULL && {
      execute: ({ step: { sends } }) =>
        sends.some(({ msg }) => msg.type === 'reply' && msg.reply === STORE_IS_FULL),
    },
  };
}

function leaderGoals({ parameters, replicas, application }: RslConfig): RslGoals {
  const { compatible, durable, maxBatchSize, maxLogLength } = parameters;
  const restarted = new Set<number>();
  let operations = 0;
  return {
    'the window was full while requests waited': {
      receiveRequest: isWindowFull,
      proposeBatch: isWindowFull,
    },
    // An operation is proposed only when those before its window are chosen and executed.
    'several operations took effect in one step': maxLogLength > 1 && {
      vote: (_, { history }) => {
        const before = operations;
        operations = history.length;
        return operations > before + 1;
      },
    },
    'a ballot beyond the third came to its second phase': {
      startPhase2: ({ before: { constants, proposer } }) => {
        const { seqno, proposer: leader } = proposer.maxBallotSent1a;
        return (seqno - 1) * constants.replicas.length + leader >= TYPICAL_BALLOTS;
      },
    },
    'a replica that had started again came to lead': durable && {
      restart: ({ before: { constants } }) => {
        restarted.add(constants.index);
        return false;
      },
      startPhase2: ({ before: { constants } }) => restarted.has(constants.index),
    },
    'a batch was cut because it would have had too many bytes': !(
      oneRequestFillsBatch(parameters) || neverExceedsBatchBytes(parameters, application)
    ) && {
      proposeBatch: ({ before: { proposer }, step: { state } }) => {
        const left = state.proposer.requestQueue.length;
        return left > 0 && proposer.requestQueue.length - left < maxBatchSize;
      },
    },
    'a request was proposed at once because nothing was under way': !(
      compatible || oneRequestFillsBatch(parameters)
    ) && {
      proposeBatch: (step) => isEagerProposal(step) && step.before.proposer.proposed.size === 0,
    },
    'another operation was in flight at once because as many requests waited': !(
      compatible
      || oneRequestFillsBatch(parameters)
      || parameters.maxLogLength === 1
    ) && {
      proposeBatch: (step) => isEagerProposal(step) && step.before.proposer.proposed.size > 0,
    },
    'a request was queued while its client had another in flight': !compatible && {
      receiveRequest: ({ step: { state } }) =>
        state.proposer.requestQueue.some(({ client }) => isInFlight(state, client)),
    },
    ...(!compatible && replicas > 1 && leaderVoteGoals()),
    'a heartbeat was sent before its time because there was news': !compatible && {
      sendHeartbeat: ({ before, now = Number.POSITIVE_INFINITY }) => now < before.nextHeartbeat,
    },
    'a leader handed over while it had proposals in flight': !compatible && {
      handOver: ({ before }) => before.proposer.proposed.size > 0,
    },
    'a leader handed over while requests were queued': !compatible && {
      handOver: ({ before }) => before.proposer.requestQueue.length > 0,
    },
    'a replica ended a view while it had no request from an earlier epoch': !compatible && {
      changeView: ({ before }) =>
        before.election.receivedEarlier.length === 0
        && !isRemoved(before, before.election.view.proposer),
    },
    'a leader queued a request that was passed on': !compatible
      && replicas > 1 && {
        receivePassed: ({ before, step: { state } }) =>
          state.proposer.requestQueue.length > before.proposer.requestQueue.length,
      },
  };
}

/** Goals for votes that are sent only to the leader. */
function leaderVoteGoals(): RslGoals {
  const counted = new Set<string>();
  const unannounced = new Set<Operation>();
  let latest: Accept2a | undefined;
  const propose: GoalPredicates<Replica, Message, RslGhost> = {
    proposeVoted: changesVoteRouting,
    proposeBatch: changesVoteRouting,
    fillGap: changesVoteRouting,
  };
  function changesVoteRouting({ step }: Step): boolean {
    const before = latest;
    latest = step.sends.map(({ msg }) => msg).find((msg) => msg.type === '2a');
    if (before === undefined || latest === undefined || !isSame(before.ballot, latest.ballot)) {
      return false;
    }
    return (before.chosen === undefined) !== (latest.chosen === undefined);
  }
  const recordAnnounced = ({ step: { state } }: Step): boolean => {
    for (const operation of unannounced)
      if (operation < state.learner.chosen.before) unannounced.delete(operation);
    return false;
  };
  return {
    'a replica decided by what the leader had said': {
      decide: ({ before }) => isDecidedByAnnouncement(before),
    },
    'votes to all and to the leader together made a quorum': {
      learnAccepted: ({ packet }) => {
        if (packet !== undefined) counted.add(instanceOf(packet.msg));
        return false;
      },
      learn: ({ packet, before, step: { state } }) =>
        packet !== undefined
        && counted.has(instanceOf(packet.msg))
        && votersOf(before, packet.msg) < before.constants.quorum
        && votersOf(state, packet.msg) >= before.constants.quorum,
    },
    'a leader changed where votes go': propose,
    'an operation that was chosen, which no leader had said, was proposed again': {
      learnAccepted: ({ packet }) => {
        if (packet?.msg.type === 'accepted') unannounced.add(packet.msg.operation);
        return false;
      },
      vote: recordAnnounced,
      onChosen: recordAnnounced,
      proposeVoted: ({ before: { proposer } }, ghost) =>
        unannounced.has(proposer.nextOperation)
        && ghost.operation(proposer.nextOperation).chosen !== undefined,
    },
  };
}

/** Whether a replica knows that the next operation is chosen, though it has counted no votes for it. */
const isDecidedByAnnouncement = ({
  learner: { tallies, chosen },
  executor: { operationsComplete: next },
}: Replica) => next < chosen.before && !tallies.has(next);

/** The ballot and the operation of a vote. */
const instanceOf = (msg: Message): string =>
  msg.type === '2b' || msg.type === 'accepted' ? `${showBallot(msg.ballot)} ${msg.operation}` : '';

const votersOf = ({ learner }: Replica, msg: Message): number =>
  (msg.type === '2b' && learner.tallies.get(msg.operation)?.voters.size) || 0;

/** Goals for the implementation level only, because protocol replicas have no disk and get no shutdown notice. */
export const implementationGoals = (config: RslConfig): RslGoals => ({
  ...durabilityGoals(config),
  ...longLifeGoals(config),
});

export const durabilityGoals = ({ parameters, replicas }: RslConfig): RslGoals => ({
  'a replica ignored a state that was beyond its checkpoint': parameters.durable
    && replicas > 1 && {
      ignore: ({ before: { executor, constants }, packet }) =>
        packet?.msg.type === 'appStateSupply'
        && constants.replicas.includes(packet.src)
        && packet.msg.operation > (executor.checkpoint?.operationsComplete ?? 0),
    },
});

/** A long-lived replica leads at least this many times. */
const MANY_TERMS = 3;

/** Goals for replicas that lead in turn. A term counts if another replica led before it, and a restart resets them. */
function longLifeGoals({ handOverEveryMs }: RslConfig): RslGoals {
  if (handOverEveryMs === undefined) return {};
  const terms = new Map<number, number>();
  let leader: number | undefined;
  const hasLedOften = ({ constants }: Replica) => (terms.get(constants.index) ?? 0) >= MANY_TERMS;
  const isEarlierRequest = ({ before, packet }: Step): boolean =>
    packet?.msg.type === 'request'
    && packet.msg.seqno < (before.executor.replyCache.get(packet.src)?.seqno ?? 0)
    && hasLedOften(before);
  return {
    'a replica led three times without a restart, and followed in between': {
      restart: ({ before }) => {
        terms.delete(before.constants.index);
        return false;
      },
      startPhase2: ({ before }) => {
        const { index } = before.constants;
        if (index !== leader) terms.set(index, (terms.get(index) ?? 0) + 1);
        leader = index;
        return hasLedOften(before);
      },
    },
    'a client repeated an earlier request to a replica that had led three times': {
      answerFromCache: isEarlierRequest,
      receiveRequest: isEarlierRequest,
      ignore: isEarlierRequest,
    },
  };
}

const READ_GOALS: RslGoals = {
  'one round served several reads': {
    answerReads: ({ before }) => (before.reads.round?.reads.length ?? 0) > 1,
  },
  'reads waited for an operation that was under way': {
    startRound: ({ step: { state } }) =>
      (state.reads.round?.operation ?? 0) > state.executor.operationsComplete,
  },
  'reads became ordinary requests': {
    giveUpReads: ({ before, step: { state } }) => state.election !== before.election,
  },
};

const membershipGoals = (founders: number): RslGoals => ({
  'a replica joined': { execute: changesMembers((before, after) => after.next > before.next) },
  'a replica was removed': {
    execute: changesMembers(
      (before, after) => without(membersOf(before), membersOf(after)).length > 0,
    ),
  },
  'a replica was replaced': {
    execute: changesMembers(
      ({ voters: before }, { voters: after }) =>
        without(before, after).length > 0 && without(after, before).length > 0,
    ),
  },
  'members changed twice': { execute: ({ step }) => membershipChanges(step.state) > 1 },
  'a replica that joined caught up': {
    adoptState: ({ before: { executor } }) => executor.configurations?.length === 0,
  },
  'a replica that joined came to lead': {
    startPhase2: ({ before: { constants } }) => constants.index >= founders,
  },
  'the view of a leader ended because it was removed': {
    changeView: ({ before }) => isRemoved(before, before.election.view.proposer),
  },
  'a leader asked new members for their promises': { leadAnew: always },
  'a leader filled the log up to a change': {
    fillGap: ({ before }) => !hasLaterVote(before),
  },
  'an order to take a removed replica back was refused': {
    execute: rejectsCommand(
      (last, command) =>
        command.after === last.number
        && membersOf(command).some(
          (index) => index < last.next && !membersOf(last).includes(index),
        ),
    ),
  },
  'an order came again after it was obeyed': {
    execute: rejectsCommand(isCommandFor),
  },
  'two administrators ordered different members at once': {
    execute: rejectsCommand(
      (last, command) => command.after === last.number - 1 && !isCommandFor(last, command),
    ),
  },
});

type Members = Pick<MemberConfiguration, 'voters' | 'learners'>;

const membersOf = ({ voters, learners }: Members): readonly number[] => [...voters, ...learners];

const without = (indexes: readonly number[], excluded: readonly number[]): readonly number[] =>
  indexes.filter((index) => !excluded.includes(index));

/** True if a step makes a membership change that satisfies the predicate. */
const changesMembers =
  (predicate: (before: MemberConfiguration, after: MemberConfiguration) => boolean) =>
  ({ before, step: { state } }: Step): boolean => {
    const [last, next] = [before, state].map(({ executor }) => executor.configurations?.at(-1));
    return last !== undefined && next !== undefined && last !== next && predicate(last, next);
  };

/** True if a step executes a command that satisfies the predicate, and the membership does not change. */
const rejectsCommand =
  (predicate: (last: MemberConfiguration, command: MembershipCommand) => boolean) =>
  ({ before, step: { state } }: Step): boolean => {
    const last = before.executor.configurations?.at(-1);
    if (last === undefined || last !== state.executor.configurations?.at(-1)) return false;
    return batchOf(before).some((request) => {
      const command = parseCommand(before.constants, request);
      return command !== undefined && predicate(last, command);
    });
  };

const isCommandFor = (
  { number, voters, learners }: MemberConfiguration,
  command: MembershipCommand,
): boolean =>
  command.after === number - 1 && equals([voters, learners], [command.voters, command.learners]);

const batchOf = ({ executor }: Replica) => executor.decided?.batch ?? [];

const hasDuplicate = ({ before }: Step): boolean =>
  batchOf(before).some(({ client, seqno }) => isSettled(before.executor.replyCache, client, seqno));

function isWindowFull({ step: { state } }: Step): boolean {
  const { constants, proposer, acceptor } = state;
  const end = acceptor.logTruncationPoint + constants.parameters.maxLogLength;
  return proposer.phase === 2 && proposer.requestQueue.length > 0 && proposer.nextOperation >= end;
}

/** Whether a leader has proposed a request of this client, and not yet executed it. */
export const isInFlight = ({ proposer }: Replica, client: string): boolean =>
  [...proposer.proposed.values()].some((batch) => batch.some((each) => each.client === client));

/** True if a promise reports a vote for an operation after the next one. */
export const hasLaterVote = ({ proposer: { received1bs, nextOperation } }: Replica): boolean =>
  [...received1bs.values()].some(({ votes }) => [...votes.keys()].some((op) => op > nextOperation));

/** True if a batch is proposed early, only because few requests are in flight. */
function isEagerProposal({
  before,
  now = Number.POSITIVE_INFINITY,
  step: { state },
}: Step): boolean {
  const { proposer, constants } = before;
  const { maxBatchSize, maxBatchBytes } = constants.parameters;
  const { requestQueue, batchDeadline } = proposer;
  const isFull = requestQueue.length >= maxBatchSize || bytesOf(requestQueue) >= maxBatchBytes;
  const isDue = batchDeadline !== undefined && now >= batchDeadline;
  const hasRemainder = state.proposer.requestQueue.length > 0;
  return !(isFull || isDue || hasRemainder || hasLaterVote(before));
}

/** How many times the members have changed, as far as a replica knows. */
const membershipChanges = ({ executor }: Replica): number =>
  executor.configurations?.at(-1)?.number ?? 0;
