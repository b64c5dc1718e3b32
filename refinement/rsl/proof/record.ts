/**
 * # What a step of a replica records
 *
 * The facts that a step adds to the history, read from its packets and from the replica's state before and after it. Recording a
 * fact again changes nothing, so retransmissions need no special case.
 */
import type { ExecutedState } from '../../../protocol/rsl/executor.ts';
import type { Message, Operation, Request } from '../../../protocol/rsl/messages.ts';
import type { Reads } from '../../../protocol/rsl/reads.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { implies, withFacts } from '../../framework/proof/facts.ts';
import type { HostStep } from '../../framework/proof/layeredProof.ts';
import type { Setting } from '../statement.ts';
import { replicatedStateOf } from '../survival.ts';
import { type Execution, type History, type Round, votersOf } from './history.ts';
import { isWithinLimit } from './paxos.ts';
import { entriesOf } from './stateMachine.ts';

type ReplicaStep = HostStep<Replica, Message>;

export const executionOf = (setting: Setting, e: ExecutedState): Execution => ({
  state: replicatedStateOf(setting, e),
  reflected: e.maxBallotReflected,
});

export const roundOf = ({ round, rounds }: Reads): Round | undefined =>
  round && { ballot: round.ballot, number: rounds, operation: round.operation, reads: round.reads };

/** One fact for each packet that yields one. */
const fromSends = <Fact>(
  { step }: ReplicaStep,
  factOf: (msg: Message) => Fact | false,
): readonly Fact[] =>
  step.sends.flatMap(({ msg }) => {
    const fact = factOf(msg);
    return fact === false ? [] : [fact];
  });

function receivedRequests({ packet }: ReplicaStep, onlyReads: boolean): readonly Request[] {
  if (packet?.msg.type !== 'request') return [];
  const { seqno, request, isRead } = packet.msg;
  const received = { client: packet.src, seqno, request };
  return isWithinLimit(received) && implies(onlyReads, isRead === true) ? [received] : [];
}

/** The operation that a step may vote for (it receives a `2a`) or propose (it moves `nextOperation`), if any. */
function operationOf({ before, packet, step: { state } }: ReplicaStep): Operation | undefined {
  if (packet?.msg.type === '2a') return packet.msg.operation;
  const { nextOperation } = before.proposer;
  return state.proposer.nextOperation === nextOperation ? undefined : nextOperation;
}

/** A replica may remember a proposal, vote for it and count that vote, all without a packet. */
function remembered(
  { constants, proposer, acceptor, learner }: Replica,
  operation: Operation | undefined,
): Pick<History, 'proposals' | 'votes'> {
  if (operation === undefined) return { proposals: [], votes: [] };
  const batch = proposer.proposed.get(operation);
  const vote = acceptor.votes.get(operation);
  const isCounted = learner.tallies.get(operation)?.voters.has(constants.index) === true;
  return {
    proposals: [
      ...(batch ? [{ ballot: proposer.maxBallotSent1a, operation, batch }] : []),
      ...(vote ? [{ ballot: vote.ballot, operation, batch: vote.batch }] : []),
    ],
    votes: [
      ...(vote ? [{ acceptor: constants.index, ballot: vote.ballot, operation }] : []),
      ...(isCounted
        ? [{ acceptor: constants.index, ballot: learner.maxBallotSeen, operation }]
        : []),
    ],
  };
}

/** The history after a replica has counted the voters of an operation. */
function withElectorate(h: History, { executor }: Replica, operation: Operation): History {
  const voters = votersOf(h.setting, executionOf(h.setting, executor).state, operation);
  return { ...h, electorates: withFacts(h.electorates, voters ? [{ operation, voters }] : []) };
}

function recordPaxos(h: History, replicaStep: ReplicaStep): History {
  const {
    before,
    step: { state },
  } = replicaStep;
  const { index: acceptor } = before.constants;
  const { decided, operationsComplete: operation } = state.executor;
  const own = remembered(state, operationOf(replicaStep));
  const proposals = fromSends(
    replicaStep,
    (msg) =>
      msg.type === '2a' && { ballot: msg.ballot, operation: msg.operation, batch: msg.batch },
  );
  const votes = fromSends(
    replicaStep,
    (msg) =>
      (msg.type === '2b' || msg.type === 'accepted') && {
        acceptor,
        ballot: msg.ballot,
        operation: msg.operation,
      },
  );
  const decides = before.executor.decided === undefined && decided !== undefined;
  return {
    ...h,
    requests: withFacts(h.requests, receivedRequests(replicaStep, false)),
    promises: withFacts(
      h.promises,
      fromSends(replicaStep, (msg) => msg.type === '1b' && { acceptor, ballot: msg.ballot }),
    ),
    proposals: withFacts(h.proposals, [...proposals, ...own.proposals]),
    votes: withFacts(h.votes, [...votes, ...own.votes]),
    decisions: withFacts(
      h.decisions,
      decides ? [{ ballot: decided.ballot, operation, batch: decided.batch }] : [],
    ),
  };
}

/** A state that a replica adopts or restores is in the history already. */
function recordExecution(h: History, { before, packet, step: { state } }: ReplicaStep): History {
  const { decided, operationsComplete } = before.executor;
  const executes = packet === undefined && state.executor.operationsComplete > operationsComplete;
  if (!executes || decided === undefined) return h;
  return {
    ...h,
    executions: withFacts(h.executions, [executionOf(h.setting, state.executor)]),
    log: withFacts(
      h.log,
      entriesOf(h, executionOf(h.setting, before.executor).state, decided.batch),
    ),
  };
}

function recordReads(h: History, replicaStep: ReplicaStep): History {
  const {
    before,
    step: { state, sends },
  } = replicaStep;
  const { index: acceptor } = before.constants;
  const earlier = roundOf(before.reads);
  const round = roundOf(state.reads);
  const begins = earlier === undefined && round !== undefined;
  // `answerReads` ends a round with replies. `giveUpReads` ends it, too, but sends nothing.
  const answers = earlier !== undefined && round === undefined && sends.length > 0;
  const confirmations = fromSends(
    replicaStep,
    (msg) => msg.type === 'confirmed' && { acceptor, ballot: msg.ballot, number: msg.round },
  );
  return {
    ...h,
    reads: withFacts(h.reads, receivedRequests(replicaStep, true)),
    rounds: withFacts(h.rounds, begins ? [round] : []),
    precedences: withFacts(
      h.precedences,
      begins ? h.decisions.map(({ operation }) => ({ round, operation })) : [],
    ),
    confirmations: withFacts(h.confirmations, confirmations),
    answers: withFacts(
      h.answers,
      answers ? [{ round: earlier, state: executionOf(h.setting, before.executor).state }] : [],
    ),
  };
}

/** A replica reports a checkpoint in a heartbeat. It may also count its own without a packet. */
function recordCheckpoints(h: History, replicaStep: ReplicaStep): History {
  const { before, packet, step } = replicaStep;
  const { index: replica } = before.constants;
  const ownOf = ({ acceptor }: Replica): Operation => acceptor.lastCheckpointed[replica] ?? 0;
  const counted =
    packet === undefined && ownOf(step.state) !== ownOf(before) ? [ownOf(step.state)] : [];
  const sent = fromSends(replicaStep, (msg) => msg.type === 'heartbeat' && msg.checkpoint);
  const reported = [...counted, ...sent]
    .filter((operation) => operation !== 0)
    .map((operation) => ({ replica, operation }));
  return { ...h, checkpoints: withFacts(h.checkpoints, reported) };
}

/**
 * Records the point that `truncateLog` applies at once, or `beginTruncation` sends to a background write. Steps that
 * receive a packet or propose are skipped: they may truncate a log, too, but rely on a point recorded earlier.
 */
function recordTruncation(h: History, replicaStep: ReplicaStep): History {
  const { before, packet, step } = replicaStep;
  if (packet !== undefined || operationOf(replicaStep) !== undefined) return h;
  const { logTruncationPoint } = step.state.acceptor;
  const [pending] = fromSends(replicaStep, (msg) => msg.type === 'truncate' && msg.operation);
  if (pending === undefined && logTruncationPoint === before.acceptor.logTruncationPoint) return h;
  const point = pending ?? logTruncationPoint;
  if (point <= h.truncatable) return h;
  return withElectorate({ ...h, truncatable: point }, before, point);
}

/** Adds the facts of a step. One that relies on a quorum also records which replicas it took for the voters. */
export function record(h: History, replicaStep: ReplicaStep): History {
  const {
    before,
    step: { state },
  } = replicaStep;
  const { nextOperation } = before.proposer;
  const truncated = recordTruncation(recordCheckpoints(h, replicaStep), replicaStep);
  // A round of reads follows only the decisions of earlier steps.
  const withReads = recordReads(truncated, replicaStep);
  const next = recordPaxos(recordExecution(withReads, replicaStep), replicaStep);
  const proposes = state.proposer.nextOperation !== nextOperation;
  if (proposes) return withElectorate(next, before, nextOperation);
  const decides = before.executor.decided === undefined && state.executor.decided !== undefined;
  const endsRound = before.reads.round !== undefined && state.reads.round === undefined;
  return decides || endsRound
    ? withElectorate(next, before, before.executor.operationsComplete)
    : next;
}
