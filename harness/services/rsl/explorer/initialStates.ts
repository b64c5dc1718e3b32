/**
 * # Initial states of instances
 *
 * An *instance* is a bounded model for the explorer. Each exported setup scripts the steps that lead to its initial
 * state: `run.act` and `run.receive` make the replica at an index take the named actions. `run.end` selects the sent
 * packets that may still arrive. All other packets are lost.
 */
import { type Ballot, FIRST_VIEW, isSame } from '../../../../protocol/rsl/ballot.ts';
import type { MembershipOptions } from '../../../../protocol/rsl/configuration.ts';
import { encodeCommand, type MembershipCommand } from '../../../../protocol/rsl/membership.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { RslGhost } from '../../../../refinement/rsl/ghost.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import type { State as Service } from '../../../../spec/replication/service.ts';
import type { InitialSystemState } from '../../../explorer/hosts/systemModel.ts';
import { namesOf } from '../../../simulator/names.ts';
import { ballotsOf, type InstanceSize, replicasOf } from './instance.ts';
import type { SetupRun } from './setupRun.ts';

export type RslSetupRun = SetupRun<Replica, Message, RslGhost, Service>;
export type RslInitialState = InitialSystemState<Replica, Message, RslGhost>;

type PacketFilter = (packet: Packet<Message>) => boolean;

/** The client that sends only to the replica at this index. `CLIENT` sends to all replicas. */
const clientOf = (index: number): EndPoint => `c${index}`;
const CLIENT = 'client';

/** The client whose unanswered request makes replicas suspect their leaders. */
const IMPATIENT = 'impatient';

const hasType =
  (...types: readonly Message['type'][]): PacketFilter =>
  ({ msg }) =>
    types.includes(msg.type);

const isRequest: PacketFilter = ({ src, msg }) => msg.type === 'request' && src !== IMPATIENT;

const suspects =
  (view: Ballot): PacketFilter =>
  ({ msg }) =>
    msg.type === 'heartbeat' && msg.suspicious && isSame(msg.view, view);

/** Matches a heartbeat to `dst` that announces this view without suspecting its leader. */
const announcesView =
  (dst: EndPoint | undefined, view: Ballot): PacketFilter =>
  (packet) =>
    packet.dst === dst
    && packet.msg.type === 'heartbeat'
    && !packet.msg.suspicious
    && isSame(packet.msg.view, view);

/** Matches heartbeats that announce one of the views to its own leader. */
const announcesToLeaders =
  (size: InstanceSize, views: readonly Ballot[]): PacketFilter =>
  (packet) =>
    views.some((view) => announcesView(replicasOf(size)[view.proposer], view)(packet));

/** Matches the announcements of the views that each leader has after its first. */
const announcesLaterViews = (size: InstanceSize): PacketFilter =>
  announcesToLeaders(size, ballotsOf(size).slice(size.replicas));

const leaderCount = ({ replicas, ballots }: InstanceSize): number => Math.min(replicas, ballots);

/** Makes a replica wait for a request through a full epoch. */
function makeRequestOverdue(run: RslSetupRun, size: InstanceSize, index: number): void {
  const dst = replicasOf(size)[index] as EndPoint;
  run.send({ src: IMPATIENT, dst, msg: { type: 'request', seqno: 0, request: IMPATIENT } });
  run.receive(index, 'receiveRequest', ({ src }) => src === IMPATIENT);
  run.act(index, 'startEpoch');
}

/**
 * Moves every replica through all views of the instance, and has the first replica announce each view. Then all restart
 * with empty state, and each leader receives the announcement of its own first view.
 */
function advanceThroughViews(run: RslSetupRun, size: InstanceSize): void {
  const indexes = [...replicasOf(size).keys()];
  const views = ballotsOf(size);
  for (const index of indexes) makeRequestOverdue(run, size, index);
  for (const view of views) {
    run.act(0, 'sendHeartbeat');
    if (view === views.at(-1)) break;
    for (const index of indexes) run.act(index, 'suspect', 'sendHeartbeat');
    for (const index of indexes) {
      run.receive(index, 'onHeartbeat', suspects(view));
      run.act(index, 'changeView');
    }
  }
  for (const index of indexes) run.restart(index);
  for (let index = 1; index < leaderCount(size); index++) {
    const isOwnView = announcesView(replicasOf(size)[index], views[index] as Ballot);
    run.receive(index, 'onHeartbeat', isOwnView);
  }
}

function sendRequests(
  run: RslSetupRun,
  size: InstanceSize,
  index: number,
  client: EndPoint,
  requests = size.operations,
): void {
  const dst = replicasOf(size)[index] as EndPoint;
  for (let seqno = 1; seqno <= requests; seqno++) {
    const msg: Message = { type: 'request', seqno, request: `${client}#${seqno}` };
    run.send({ src: client, dst, msg });
  }
}

const receiveRequests = (run: RslSetupRun, index: number): void =>
  run.receive(index, 'receiveRequest', isRequest);

/** Makes the first replica leader, with promises from these acceptors. */
function electFirstReplica(run: RslSetupRun, acceptors: readonly number[]): void {
  run.act(0, 'startPhase1');
  for (const index of acceptors) run.receive(index, 'promise', hasType('1a'));
  run.receive(0, 'collectPromise', hasType('1b'));
  run.act(0, 'startPhase2');
}

/** The given replicas, led by the first, execute operation 0 and report it in heartbeats. */
function executeFirst(
  run: RslSetupRun,
  replicas: readonly number[],
  ...proposeActions: readonly string[]
): void {
  electFirstReplica(run, replicas);
  run.act(0, ...(proposeActions.length > 0 ? proposeActions : ['proposeBatch']));
  for (const index of replicas) run.receive(index, 'vote', hasType('2a'));
  for (const index of replicas) {
    run.receive(index, 'learn', hasType('2b'));
    run.act(index, 'decide', 'execute', 'sendHeartbeat');
  }
}

/** The replicas receive each other's heartbeats and truncate their logs. */
function truncateLogs(run: RslSetupRun, replicas: readonly number[]): void {
  for (const index of replicas) {
    run.receive(index, 'onHeartbeat', hasType('heartbeat'));
    run.act(index, 'truncateLog');
  }
}

/** Each leader is in its first view and has requests of its own to propose. */
export function leadersWithRequests(run: RslSetupRun, size: InstanceSize): RslInitialState {
  advanceThroughViews(run, size);
  for (let index = 0; index < leaderCount(size); index++) {
    sendRequests(run, size, index, clientOf(index));
    receiveRequests(run, index);
  }
  return run.end(announcesLaterViews(size));
}

/** Like `leadersWithRequests`, but view announcements and requests may arrive again after a restart. */
export function leadersToRestart(run: RslSetupRun, size: InstanceSize): RslInitialState {
  leadersWithRequests(run, size);
  const isAnnouncement = announcesToLeaders(size, ballotsOf(size));
  return run.end((packet) => isRequest(packet) || isAnnouncement(packet));
}

/** The first leader has requests to propose. Each other leader may receive one request at any time. */
export function leadersWithLateRequests(run: RslSetupRun, size: InstanceSize): RslInitialState {
  advanceThroughViews(run, size);
  for (let index = 0; index < leaderCount(size); index++) {
    sendRequests(run, size, index, clientOf(index), index === 0 ? size.operations : 1);
  }
  receiveRequests(run, 0);
  const isLate: PacketFilter = (packet) => isRequest(packet) && packet.src !== clientOf(0);
  const isAnnouncement = announcesLaterViews(size);
  return run.end((packet) => isLate(packet) || isAnnouncement(packet));
}

/**
 * The first leader has proposed all operations, and no replica has voted yet. Each other leader also has the client's
 * first request, so that request may be decided twice.
 */
export function leaderHasProposed(run: RslSetupRun, size: InstanceSize): RslInitialState {
  advanceThroughViews(run, size);
  for (let index = 0; index < leaderCount(size); index++) {
    sendRequests(run, size, index, clientOf(0), index === 0 ? size.operations : 1);
    receiveRequests(run, index);
  }
  electFirstReplica(run, [...replicasOf(size).keys()]);
  for (let operation = 0; operation < size.operations; operation++) {
    run.act(0, 'proposeBatch');
  }
  const isAnnouncement = announcesLaterViews(size);
  return run.end((packet) => hasType('2a')(packet) || isAnnouncement(packet));
}

/**
 * All but the last replica have executed operation 0 under the first leader, and reported it. The last replica missed
 * it and has requested the leader's state. The window allows another operation only when operation 0 is settled. With
 * more ballots, the proposer of the last one is about to lead: the second replica, or with three ballots the third,
 * which lags.
 */
export function laggingReplica(run: RslSetupRun, size: InstanceSize): RslInitialState {
  const last = size.replicas - 1;
  const others = [...replicasOf(size).keys()].slice(0, -1);
  sendRequests(run, size, 0, clientOf(0));
  receiveRequests(run, 0);
  executeFirst(run, others);
  run.receive(last, 'onHeartbeat', hasType('heartbeat'));
  run.act(last, 'noteProgress', 'requestVotes', 'requestSnapshot');
  if (size.ballots > 1) advanceToLastView(run, size);
  const isAhead: PacketFilter = ({ msg }) =>
    msg.type === 'heartbeat' && msg.checkpoint > 0 && !msg.suspicious;
  return run.end((packet) => isAhead(packet) || hasType('appStateRequest')(packet));
}

/**
 * All have promised the first leader, which has requests and has proposed nothing. If there are more ballots,
 * the next leader is about to begin, and has a request of another client.
 */
export function leaderWithPromises(run: RslSetupRun, size: InstanceSize): RslInitialState {
  sendRequests(run, size, 0, clientOf(0));
  receiveRequests(run, 0);
  electFirstReplica(run, [...replicasOf(size).keys()]);
  if (size.ballots > 1) advanceToLastView(run, size);
  return run.end(() => false);
}

const ADMINISTRATOR = 'admin';

/** Two replicas, and one that joins them. */
export const MEMBERS: MembershipOptions = { founders: 2, administrators: [ADMINISTRATOR] };

/** Sends a membership command from the administrator to a replica, and delivers it. */
function submitCommand(
  run: RslSetupRun,
  size: InstanceSize,
  index: number,
  command: Omit<MembershipCommand, 'file'>,
): void {
  const dst = replicasOf(size)[index] as EndPoint;
  const msg: Message = {
    type: 'request',
    seqno: command.after + 1,
    request: encodeCommand({ ...command, file: '' }),
  };
  run.send({ src: ADMINISTRATOR, dst, msg });
  run.receive(index, 'receiveRequest', (packet) => packet.msg === msg);
}

/**
 * The third replica has joined as a learner and has the founders' state. The founders have voted that it replaces the
 * first. No replica has learned that decision yet, and the second is about to lead.
 */
export function pendingReplacement(run: RslSetupRun, size: InstanceSize): RslInitialState {
  const first = 0;
  const second = 1;
  const third = 2;
  const founders = [first, second];
  submitCommand(run, size, first, { after: 0, voters: founders, learners: [third] });
  executeFirst(run, founders);
  truncateLogs(run, founders);
  run.receive(third, 'onHeartbeat', hasType('heartbeat'));
  run.act(third, 'noteProgress', 'requestVotes', 'requestSnapshot');
  run.receive(first, 'supplyState', hasType('appStateRequest'));
  run.receive(third, 'adoptState', hasType('appStateSupply'));
  submitCommand(run, size, first, { after: 1, voters: [second, third], learners: [] });
  run.act(first, 'proposeBatch');
  const isLatest: PacketFilter = ({ msg }) => 'operation' in msg && msg.operation === 1;
  const isProposed: PacketFilter = (packet) => hasType('2a')(packet) && isLatest(packet);
  for (const index of founders) run.receive(index, 'vote', isProposed);
  makeRequestOverdue(run, size, second);
  makeRequestOverdue(run, size, first);
  for (const index of founders) run.act(index, 'suspect', 'sendHeartbeat');
  run.receive(second, 'onHeartbeat', suspects(FIRST_VIEW));
  run.act(second, 'changeView');
  return run.end((packet) => hasType('2b')(packet) && isLatest(packet));
}

/** Has the other replicas suspect each leader in turn, until the leader of the last view has entered it. */
function advanceToLastView(run: RslSetupRun, size: InstanceSize): void {
  const allBut = (leader: number) => [...replicasOf(size).keys()].filter((each) => each !== leader);
  const last = size.ballots - 1;
  for (const [leader, view] of ballotsOf(size).slice(0, last).entries()) {
    for (const index of allBut(leader)) {
      // Each replica needs an overdue request once: replica 0 after it has led, the others in the first view.
      if (leader === 0 || index === 0) makeRequestOverdue(run, size, index);
      run.act(index, 'suspect', 'sendHeartbeat');
    }
    const next = leader + 1;
    for (const index of next === last ? [next] : allBut(next)) {
      run.receive(index, 'onHeartbeat', suspects(view));
      run.act(index, 'changeView');
    }
  }
}

/**
 * All but the last replica have executed operation 0, exchanged checkpoints and truncated their logs. The second
 * replica is about to lead, and the client may send it the same request again. Uses only actions of the original
 * protocol.
 */
export function compatibleAfterTruncation(run: RslSetupRun, size: InstanceSize): RslInitialState {
  const others = [...replicasOf(size).keys()].slice(0, -1);
  sendRequests(run, size, 0, clientOf(0), 1);
  receiveRequests(run, 0);
  executeFirst(run, others, 'startBatchTimer', 'proposeBatch');
  truncateLogs(run, others);
  advanceToLastView(run, size);
  sendRequests(run, size, 1, clientOf(0), 1);
  const second = replicasOf(size)[1];
  return run.end((packet) => isRequest(packet) && packet.dst === second);
}

/**
 * The first leader has proposed all operations. Its first proposal is lost, and it has voted for the others. All
 * replicas are in the view of the second leader, which has no requests.
 */
export function logWithGap(run: RslSetupRun, size: InstanceSize): RslInitialState {
  advanceThroughViews(run, size);
  sendRequests(run, size, 0, clientOf(0));
  receiveRequests(run, 0);
  electFirstReplica(run, [...replicasOf(size).keys()]);
  for (let operation = 0; operation < size.operations; operation++) {
    run.act(0, 'proposeBatch');
  }
  run.receive(0, 'vote', ({ msg }) => msg.type === '2a' && msg.operation > 0);
  run.receive(0, 'onHeartbeat', announcesView(replicasOf(size)[0], ballotsOf(size)[1] as Ballot));
  return run.end(() => false);
}

/** Every replica has a request that has been pending for a full epoch. */
export function allRequestsOverdue(run: RslSetupRun, size: InstanceSize): RslInitialState {
  for (const index of replicasOf(size).keys()) makeRequestOverdue(run, size, index);
  return run.end(() => false);
}

/** A client has sent its requests to all replicas, and nothing else has happened. */
export function requestsSent(run: RslSetupRun, size: InstanceSize): RslInitialState {
  for (const index of replicasOf(size).keys()) sendRequests(run, size, index, CLIENT);
  return run.end(isRequest);
}

const read = (dst: EndPoint | undefined, seqno: number): Packet<Message> => ({
  src: CLIENT,
  dst: dst ?? '',
  msg: { type: 'request', seqno, request: '?', isRead: true },
});

const LATER_READS = namesOf(2).map((dst) => read(dst, 2));

/** Once a majority has voted for an operation, the client reads from the first two replicas. */
export const readsAfterWrite = (states: readonly Replica[]): readonly Packet<Message>[] =>
  2 * states.filter(({ acceptor }) => acceptor.votes.size > 0).length > states.length
    ? LATER_READS
    : [];

/**
 * All have promised the first leader, which has proposed nothing, and a client reads from it. The second
 * replica is in its own view, and has a request of another client.
 */
export function leaderWithRead(run: RslSetupRun, size: InstanceSize): RslInitialState {
  advanceThroughViews(run, size);
  sendRequests(run, size, 1, clientOf(1));
  receiveRequests(run, 1);
  electFirstReplica(run, [...replicasOf(size).keys()]);
  run.send(read(replicasOf(size)[0], 1));
  return run.end(({ src }) => src === CLIENT);
}
