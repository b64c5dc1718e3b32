/**
 * # The replica implementation
 *
 * Combines all roles of one replica, and schedules their actions. When woken by a packet, the replica handles it.
 * Otherwise it takes the enabled action with the highest priority. Guards use values that the roles maintain
 * incrementally, so nothing is searched, and only actions that need the clock read it.
 *
 * Follows Impl/RSL/ReplicaModel.i.dfy of IronFleet; departs from it in that actions are not scheduled round-robin, and
 * in that it sleeps when idle.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service, ServiceClass } from '../apps/service.ts';
import { snapshotOf } from '../apps/snapshots.ts';
import type { DurableHost, RecordParts, Storage } from '../framework/durable.ts';
import {
  type FlowControl,
  type Io,
  NO_FLOW_CONTROL,
  type ReceivedPacket,
  type ServiceState,
  type WakeReason,
} from '../framework/io.ts';
import { Limit, Tap } from '../framework/probes.ts';
import { dropRequests, mayDropRequests, mustHoldBackRequests } from './abandonment.ts';
import { Acceptor, truncate } from './acceptor.ts';
import {
  backgroundRecord,
  beginCheckpoint,
  beginTruncation,
  mayBeginCheckpoint,
} from './backgroundWrites.ts';
import { CatchUp, fetchTime, requestDecisions } from './catchUp.ts';
import type { MemberConfiguration } from './configuration.ts';
import { type Constants, constantsOf } from './constants.ts';
import { distrustReason, hasDiverged, withoutReplies } from './distrust.ts';
import { EarlyVotes } from './earlyVotes.ts';
import { Election, endEpoch, epochDeadline, isLeading, leadAnew, mayLeadAnew } from './election.ts';
import { decide, Executor, execute, mayDecide, mayExecute } from './executor.ts';
import {
  changeView,
  followPromise,
  handOver,
  mayChangeView,
  mayFollowPromise,
  mayResetEpoch,
  maySuspectEarly,
  mayYieldLeadership,
  resetEpoch,
  staleSuspector,
  suspectEarly,
  transferLeadership,
  transferObstacle,
  withdrawSuspicion,
  yieldLeadership,
} from './failover.ts';
import {
  Forwarding,
  forwardPending,
  mayForward,
  mustTakeOverReplies,
  takeOverReplies,
} from './forwarding.ts';
import {
  expediteHeartbeat,
  type HeartbeatContext,
  heartbeatTime,
  needsEarlyHeartbeat,
  sendHeartbeat,
  updateLinks,
} from './heartbeat.ts';
import { Journal, type JournalOptions } from './journal.ts';
import type { Lag } from './lag.ts';
import { Learner } from './learner.ts';
import { Links } from './links.ts';
import { Membership, type MembershipOptions } from './membership.ts';
import {
  CASE_OFFSET,
  FORWARDED_CASE,
  isBackgroundWrite,
  isRequest,
  READ_CASE,
} from './messages.ts';
import type { Parameters } from './parameters.ts';
import { BackPressure } from './pendingRequests.ts';
import type { ReplicaPolicy } from './policy.ts';
import {
  announceChosen,
  BatchLinger,
  batchTime,
  MAX_LOG_BYTES,
  mayAnnounceChosen,
  mayStartPhase1,
  mayStartPhase2,
  nextProposal,
  Proposer,
  type ProposerContext,
  proposeBatch,
  startPhase1,
  startPhase2,
} from './proposer.ts';
import { notReadyReason, Readiness } from './readiness.ts';
import { giveUpReads, nextReadAction, Reads, roundDeadline } from './reads.ts';
import { parsePacket, type ReceiveContext, receive, senderIndex } from './receiving.ts';
import { mustBeLogged, Recovery, viewAfterRestart } from './recovery.ts';
import { ReplayCheck, type ReplayOptions } from './replayCheck.ts';
import type { ReplicaState } from './replicaState.ts';
import { Retry, retry, retryTime } from './retry.ts';
import type { ReplicaAction } from './roleContext.ts';
import {
  isSignificantProgress,
  maySaveSnapshot,
  restoreSnapshot,
  saveSnapshot,
  stableCheckpoint,
} from './snapshot.ts';
import { isSupply, prepareState } from './stateTransfer.ts';
import { type ReplicaSummary, summarize } from './summary.ts';
import { identityOf, priorityOf, seqnoOf } from './traffic.ts';
import { Transfers } from './transfers.ts';

/** A log of at most this size is quick to send and re-propose. */
const SHORT_LOG_BYTES = new Limit(1024 * 1024, {
  name: 'shortLogBytes',
  scope: 'replica',
  small: [100, 1_000],
  goal: 'a log is truncated early because of its size',
});

/** The same over a slow link. A longer log is truncated after this time, or at once while data waits for a link. */
const TINY_LOG_BYTES = 32 * 1024;
const TRUNCATION_INTERVAL_MS = 1000;

/** Callbacks for requests, replies, leadership and failed state transfers. */
export type ReplicaObserver = ReceiveContext['observer'] & {
  /** If present, an exception of the service fails only its request. Otherwise it stops the replica. */
  requestFailed?(failure: Error): void;
};

export interface ReplicaOptions {
  /** Flow control, to pause reading from clients. By default, no client is paused. */
  readonly flow?: FlowControl;
  readonly observer?: ReplicaObserver;
  /** The longest message that other replicas accept, in bytes. Default: unlimited. */
  readonly longestMessage?: number;
  /** Durable storage. A replica without it must never be restarted. */
  readonly storage?: Storage | undefined;
  /** Enables dynamic membership. By default, membership is fixed. */
  readonly members?: MembershipOptions | undefined;
  /** For a durable service whose code may change between starts. By default, its log is replayed unchecked. */
  readonly replay?: (ReplayOptions & JournalOptions) | undefined;
}

/** Events since the replica started, other than its actions. */
class Counters implements Readonly<Record<string, number>> {
  readonly [name: string]: number;
  /** Packets and snapshots that cannot be parsed. */
  malformed = 0;
  /** Packets other than requests that were ignored, as when their sender is not a member. */
  uncalledFor = 0;
  /** Repeated requests that were answered from the reply cache. */
  answeredFromCache = 0;
  /** Replies that were too long to be sent. */
  repliesTooLong = 0;
  /** Writes rejected because the store was full. */
  writesRefused = 0;
  /** How often a client was paused by back-pressure. */
  clientsHeld = 0;
  /** Requests on which your own service threw an exception. */
  requestsFailed = 0;
}

const ACTION_NAMES =
  `adoptState announceChosen answerFromCache answerReads beginCheckpoint beginTruncation changeView
  collectConfirmation collectPromise completeCheckpoint completeTruncation confirm decide dropRequests
  execute expediteHeartbeat fillGap followPromise forwardPending giveUpReads handOver idle ignore
  leadAnew learn learnAccepted nominate noteProgress onChosen onHeartbeat promise proposeBatch
  proposeVoted receiveDecisions receivePassed receiveRead receiveRequest repeat1a repeat2a
  repeatPromise repeatVotes requestDecisions requestSnapshot requestState requestVotes resetEpoch
  sendHeartbeat startBatchTimer startEpoch startPhase1 startPhase2 startRound supplyDecisions
  supplyState suspect suspectEarly takeCheckpoint takeOverReplies truncateLog vote withdrawSuspicion`.split(
    /\s+/,
  );

export class Replica implements DurableHost, ReplicaState {
  readonly constants: Constants;
  readonly membership: Membership;
  readonly service: ServiceClass;
  readonly observer: ReplicaObserver;
  readonly longestMessage: number;
  readonly flow: FlowControl;
  readonly policy: ReplicaPolicy = {};
  readonly actionNames: readonly string[] = ACTION_NAMES;
  readonly counters = new Counters();
  readonly backPressure: BackPressure;
  nextHeartbeat = 0;
  told: HeartbeatContext['told'];
  readonly retry: Retry;
  readonly proposer: Proposer;
  readonly election: Election;
  readonly acceptor: Acceptor;
  readonly learner = new Learner();
  readonly earlyVotes: EarlyVotes;
  readonly executor: Executor;
  readonly reads: Reads;
  readonly links: Links;
  readonly transfers = new Transfers();
  readonly lags: (Lag | undefined)[] = [];
  readonly catchUp: CatchUp;
  readonly forwarding = new Forwarding();
  readonly readiness = new Readiness();
  successor: number | undefined;
  yieldedAt: number | undefined;
  readonly preparedStates = new WeakMap<Uint8Array, Service>();
  readonly unwritten = new WeakSet<Uint8Array>();
  readonly journal: Journal | undefined;
  readonly #batchLinger = new BatchLinger();
  readonly replayCheck: ReplayCheck | undefined;
  #recovery: Recovery | undefined;
  /** The running time of the latest truncation. */
  #truncatedAt = 0;

  /** Throws a RangeError if `me` is not a replica, or if compatible mode is combined with `storage` or `members`. */
  constructor(
    me: EndPoint,
    replicas: readonly EndPoint[],
    parameters: Parameters,
    service: ServiceClass,
    options: ReplicaOptions = {},
  ) {
    const { flow = NO_FLOW_CONTROL, observer = {}, storage, members, replay } = options;
    const constants = constantsOf(me, replicas, parameters);
    if (storage !== undefined && parameters.compatible) {
      throw new RangeError('a replica in compatible mode cannot be durable');
    }
    if (members !== undefined && parameters.compatible) {
      throw new RangeError('the members cannot change in compatible mode');
    }
    this.longestMessage = options.longestMessage ?? Number.POSITIVE_INFINITY;
    this.constants = constants;
    this.service = service;
    this.observer = observer;
    this.flow = flow;
    this.executor = new Executor(service.initialize(), storage !== undefined);
    this.membership = new Membership(constants, this.executor, flow, members);
    // With dynamic membership, the quorum size of future operations is unknown.
    this.earlyVotes = new EarlyVotes(flow, members === undefined ? constants.quorum : Infinity);
    this.backPressure = new BackPressure(this.#clientFlowControl(flow));
    this.reads = new Reads(this.backPressure);
    this.retry = new Retry(constants);
    this.links = new Links(constants, this.membership, flow, () => {
      this.retry.failedTries = 0;
    });
    this.catchUp = new CatchUp(parameters);
    this.proposer = new Proposer(constants);
    this.election = new Election(constants, this.backPressure);
    this.acceptor = new Acceptor(constants, this.membership);
    this.journal = storage && new Journal(storage, parameters, replay);
    this.replayCheck = storage && replay && new ReplayCheck(this, replay);
  }

  step(network: Io, wake: WakeReason): string {
    const io = hasDiverged(this) ? withoutReplies(this, network) : network;
    if (wake === 'packet') return receive(this, io);
    const action = this.#urgentAction();
    return action === undefined ? this.#runTimedAction(io) : action(this, io);
  }

  nextDeadline(): number {
    if (this.#urgentAction() !== undefined) return Number.NEGATIVE_INFINITY;
    const { compatible } = this.constants.parameters;
    return Math.min(
      heartbeatTime(this),
      this.#epochTime(),
      compatible ? Number.POSITIVE_INFINITY : retryTime(this),
      batchTime(this),
      roundDeadline(this),
      this.links.deadline,
      fetchTime(this),
    );
  }

  expectsMore(): boolean {
    return this.#batchLinger.shouldPollAgain(this);
  }

  leave(io: Io): string {
    return handOver(this, io);
  }

  get lastStep(): (() => string) | undefined {
    return this.journal?.hasChecksums ? this.#saveState : undefined;
  }

  readonly #saveState = (): string => this.replayCheck?.saveState() ?? 'idle';

  transferLeadership(successor: EndPoint): string | undefined {
    const index = this.membership.indices.get(successor) ?? -1;
    const obstacle = transferObstacle(this, index);
    if (obstacle === undefined) this.successor = index;
    return obstacle;
  }

  /** Absent in compatible mode, where a replica has no failure detector. */
  get notReadyReason(): (() => string | undefined) | undefined {
    return this.constants.parameters.compatible
      ? undefined
      : () => distrustReason(this) ?? notReadyReason(this);
  }

  get unreachable(): readonly EndPoint[] {
    const { others, indices } = this.membership;
    return others.filter((other) => !this.links.works(indices.get(other) ?? -1));
  }

  get pendingCheckpoint(): number | undefined {
    return this.journal?.pendingCheckpoint?.operation;
  }

  get forwarded(): ReadonlyMap<EndPoint, number> {
    return this.forwarding.forwarded;
  }

  snapshot(): ReplicaSummary {
    return summarize(this);
  }

  get leader(): EndPoint | undefined {
    return this.membership.replicas[this.election.view.proposer];
  }

  /** True if this replica is the leader, in phase 2. */
  get leads(): boolean {
    return isLeading(this);
  }

  /** Reads are for the leader only: a follower would treat one as a pending request for the log. */
  isForLeader(request: Uint8Array): boolean {
    return request[CASE_OFFSET] === READ_CASE;
  }

  carriesRequest(message: Uint8Array): boolean {
    return isRequest(message) || message[CASE_OFFSET] === FORWARDED_CASE;
  }

  status(): ReplicaStatus {
    return statusOf(this);
  }

  backupRefusal(): string | undefined {
    return distrustReason(this);
  }

  backup(): ServiceState {
    const { operation, leads } = this.status();
    return { operation, leads, pieces: snapshotOf(this.executor.app) };
  }

  get amounts() {
    const { operation, checkpoint, leads } = this.status();
    const { usedBytes } = this.executor.app;
    return {
      operation,
      checkpoint,
      leads: Number(leads),
      ...(usedBytes !== undefined && Number.isFinite(usedBytes) && { storeBytes: usedBytes }),
      requestsQueued: this.proposer.requestQueue.length,
      votesKept: this.acceptor.votes.size,
      repliesKept: this.executor.replyCache.size,
      ...(!this.constants.parameters.compatible && {
        sinceProgressSeconds: (this.links.now - this.readiness.progressAt) / 1000,
        roundTripSeconds: this.links.roundTripMs / 1000,
      }),
    };
  }

  prepare({ bytes }: ReceivedPacket): Iterator<unknown> | undefined {
    return isSupply(bytes) ? prepareState(this, bytes) : undefined;
  }

  /** A leader will send a client's request on to the other members, in a proposal, unless it is a read or a retry. */
  destinations({ src, bytes }: ReceivedPacket): readonly EndPoint[] {
    const msg =
      this.proposer.phase === 2 && isRequest(bytes) ? parsePacket(this, bytes) : undefined;
    if (msg?.type !== 'request' || msg.isRead) return [];
    const queued = this.proposer.highestRequested.get(src) ?? -1;
    const executed = this.executor.replyCache.get(src)?.seqno ?? -1;
    return msg.seqno > Math.max(queued, executed) ? this.membership.others : [];
  }

  readonly priorityOf = priorityOf;
  readonly identityOf = identityOf;
  readonly seqnoOf = seqnoOf;
  /** The client of a forwarded request may have given up meanwhile. */
  readonly prefersLossToDelay = true;

  get backlogBytes(): number {
    return this.backPressure.total;
  }

  get isSaturated(): (() => boolean) | undefined {
    return this.policy.isSaturated;
  }

  estimateReply(message: Uint8Array): number {
    const msg = isRequest(message) ? parsePacket(this, message) : undefined;
    return (msg?.type === 'request' && this.executor.app.estimateReply?.(msg.request)) || 0;
  }

  get owedReplyBytes(): number {
    return this.reads.replyBytes + this.election.waiting.replyBytes;
  }

  isWaitingForData(client: EndPoint, isDelayed: boolean): boolean {
    return this.transfers.isBlocking && (isDelayed || this.election.waiting.has(client));
  }

  abandon(client: EndPoint, below: number): void {
    if (!this.constants.parameters.compatible) this.election.waiting.abandon(client, below);
  }

  recordOf(packet: ReceivedPacket): RecordParts | undefined {
    const record = this.#recordOf(packet);
    if (record !== undefined) this.links.disk.onLogged(packet.bytes, this.links.now);
    return record;
  }

  #recordOf({ src, bytes }: ReceivedPacket): RecordParts | undefined {
    if (this.journal === undefined) return undefined;
    if (isBackgroundWrite(bytes) && src === this.constants.me) {
      return backgroundRecord(this, parsePacket(this, bytes));
    }
    if (!mustBeLogged(this, bytes)) return undefined;
    if (senderIndex(this, { src, bytes }) === undefined) {
      if (this.membership.mayChange) this.unwritten.add(bytes);
      return undefined;
    }
    // Recovery stops at a record that it cannot parse, so a malformed packet must not become one.
    const msg = parsePacket(this, bytes);
    if (msg === undefined) return undefined;
    if (msg.type === '2a') {
      this.journal.onProposalLogged(msg.operation);
      this.catchUp.highestLogged = Math.max(this.catchUp.highestLogged, msg.operation);
    }
    if (isSupply(bytes)) {
      this.retry.isSnapshotPending = true;
      this.journal.raiseVersion(this.policy.versionOf?.(src));
    }
    return [bytes];
  }

  restore(chunks: Iterable<Uint8Array>): void {
    if (this.replayCheck === undefined) restoreSnapshot(this, chunks);
    else this.replayCheck.restore(chunks);
  }

  redo(record: Uint8Array): void {
    if (this.journal === undefined) throw new RangeError('only a durable replica has records');
    this.#recovery ??= new Recovery(this, this.journal, this.replayCheck);
    this.#recovery.redo(record);
  }

  checkRecovered(): void {
    this.replayCheck?.finish();
  }

  restarted(): void {
    this.#recovery = undefined;
    this.election.view = viewAfterRestart(this);
    // Replayed events were already counted before the restart.
    Object.assign(this.counters, new Counters());
  }

  broadcast(io: Io, bytes: Uint8Array): void {
    for (const replica of this.membership.recipients) io.send(replica, bytes);
  }

  onRequestFailed(failure: Error): void {
    this.counters.requestsFailed++;
    if (this.#recovery && this.replayCheck) this.replayCheck.onException(failure);
    else if (this.observer.requestFailed) this.observer.requestFailed(failure);
    else throw failure;
  }

  noteProgress(): void {
    const { membership, acceptor } = this;
    if (!membership.mayChange) return;
    if (membership.refresh() || acceptor.isFarBehind) acceptor.updateQuorumCheckpoint();
  }

  /** Wraps `flow` to count paused clients, and never to pause another replica. */
  #clientFlowControl(flow: FlowControl): FlowControl {
    const { indices } = this.membership;
    return {
      hold: (src) => {
        if (indices.has(src)) return;
        this.counters.clientsHeld++;
        flow.hold(src);
      },
      release: (src) => flow.release(src),
    };
  }

  /** Returns the highest-priority action that is due immediately, if any. */
  #urgentAction(): ReplicaAction<Replica> | undefined {
    if (this.replayCheck?.hasUnsavedAcceptance) return this.#saveState;
    if (staleSuspector(this) !== undefined) return withdrawSuspicion;
    if (mayChangeView(this)) return changeView;
    if (mayFollowPromise(this)) return followPromise;
    if (this.successor !== undefined) return transferLeadership;
    if (mayDropRequests(this)) return dropRequests;
    if (mayStartPhase1(this)) return startPhase1;
    if (mayStartPhase2(this) && !this.#mustExecuteFirst()) return startPhase2;
    if (mayExecute(this)) return execute;
    if (mayDecide(this)) return decide;
    if (mayYieldLeadership(this)) return yieldLeadership;
    const next = nextReadAction(this) ?? nextProposal(this);
    if (next !== undefined) return next;
    if (this.policy.isPaused?.(this.constants.me) && mayAnnounceChosen(this)) return announceEarly;
    if (mayLeadAnew(this)) return leadAnew;
    if (maySaveSnapshot(this)) return saveSnapshot;
    if (mayBeginCheckpoint(this)) return beginCheckpoint;
    if (this.#shouldTruncate()) return this.#truncate;
    if (mayResetEpoch(this)) return resetEpoch;
    if (mayForward(this)) return forwardPending;
    if (maySuspectEarly(this)) return suspectEarly;
    return needsEarlyHeartbeat(this) ? sendHeartbeat : undefined;
  }

  /**
   * With dynamic membership, a new leader executes all it can before phase 2. Otherwise it would re-propose operations
   * that former members decided, and replicas still counting those votes would have to start over.
   */
  #mustExecuteFirst(): boolean {
    return this.membership.mayChange && (mayExecute(this) || mayDecide(this));
  }

  /**
   * Unless the log is too large, it keeps the operations that this replica has not executed: without its own votes, it
   * might need a state transfer. Truncation costs a disk write, so a durable replica truncates less often while the log
   * is short. A long log slows failover, because a new leader receives and re-proposes all logs.
   */
  #shouldTruncate(): boolean {
    if (this.journal !== undefined && this.journal.truncation !== 'unsent') return false;
    const { quorumCheckpoint, logTruncationPoint, voteBytes } = this.acceptor;
    const operations = quorumCheckpoint - logTruncationPoint;
    if (voteBytes > MAX_LOG_BYTES.value / 2) return operations > 0;
    const { compatible } = this.constants.parameters;
    if (!compatible && this.executor.operationsComplete < quorumCheckpoint) return false;
    const isDue =
      this.transfers.isBlocking || this.links.now >= this.#truncatedAt + TRUNCATION_INTERVAL_MS;
    const isLong = SHORT_LOG_BYTES.isExceededBy(voteBytes) || (isDue && voteBytes > TINY_LOG_BYTES);
    const isEager = this.journal === undefined || isLong;
    return isEager ? operations > 0 : isSignificantProgress(operations, this);
  }

  readonly #truncate = (r: Replica, io: Io): string => {
    this.#truncatedAt = this.links.now;
    return this.journal === undefined ? truncate(r) : beginTruncation(r, io);
  };

  #epochTime(): number {
    return mustHoldBackRequests(this) ? Number.POSITIVE_INFINITY : epochDeadline(this);
  }

  /** Runs the first action whose timer has expired. */
  #runTimedAction(io: Io): string {
    const now = io.readClock();
    if (now >= batchTime(this)) return proposeBatch(this, io, now);
    updateLinks(this, now);
    // What follows from the links comes first, so that the next heartbeat announces it.
    if (this.#urgentAction() !== undefined) return 'idle';
    if (now >= heartbeatTime(this)) {
      if (now < this.nextHeartbeat) return expediteHeartbeat(this, now);
      return mayAnnounceChosen(this) ? announceChosen(this, io) : sendHeartbeat(this, io, now);
    }
    if (now >= roundDeadline(this)) return giveUpReads(this);
    if (now >= fetchTime(this)) return requestDecisions(this, io, now);
    if (now >= this.#epochTime()) {
      return mustTakeOverReplies(this) ? takeOverReplies(this) : endEpoch(this, io, now);
    }
    const { compatible } = this.constants.parameters;
    return !compatible && now >= retryTime(this) ? retry(this, io, now) : 'idle';
  }
}

/** Before the leader pauses, so that its followers reach the same operation and pause at the same time. */
function announceEarly(r: Replica, io: Io): string {
  io.readClock();
  return announceChosen(r, io);
}

export type ReplicaStatus = ReturnType<typeof statusOf>;

/** A replica's status. Administrators use it to decide whether the members can be changed. */
export function statusOf(r: ProposerContext) {
  const { constants, executor, election, membership } = r;
  const { last } = membership;
  return {
    place: constants.index,
    /** The next operation that it executes. */
    operation: executor.operationsComplete,
    /** All operations before this one are executed, and stay so after a restart. */
    checkpoint: stableCheckpoint(r),
    /** The index of the current view's leader. */
    leader: election.view.proposer,
    /** True if this replica is the leader, in phase 2. */
    leads: isLeading(r),
    /** The latest known configuration. Absent while the replica is joining, or if membership is fixed. */
    ...(last && { members: withoutFile(last) }),
  };
}

const withoutFile = ({
  file: _,
  ...members
}: MemberConfiguration): Omit<MemberConfiguration, 'file'> => members;

/** A server has created its host. */
export const REPLICA_CREATED = new Tap<
  [replica: Replica, args: Readonly<ConstructorParameters<typeof Replica>>, service: string]
>('replicaCreated');
