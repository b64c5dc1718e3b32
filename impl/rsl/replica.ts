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
import type { Administration } from '../framework/administration.ts';
import type { DurableHost, RecordParts, Storage } from '../framework/durable.ts';
import {
  type FlowControl,
  type Io,
  NO_FLOW_CONTROL,
  type ReceivedPacket,
  type WakeReason,
} from '../framework/io.ts';
import { Tap } from '../framework/probes.ts';
import { dropRequests, mayDropRequests, mustHoldBackRequests } from './abandonment.ts';
import { Acceptor } from './acceptor.ts';
import { administrationOf } from './administration.ts';
import { beginCheckpoint, mayBeginCheckpoint } from './backgroundWrites.ts';
import { CatchUp, fetchTime, requestDecisions } from './catchUp.ts';
import { type Constants, constantsOf } from './constants.ts';
import { distrustReason, withoutReplies } from './distrust.ts';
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
import { Learner } from './learner.ts';
import { Links } from './links.ts';
import { Membership, type MembershipOptions } from './membership.ts';
import { recordOf } from './packetRecords.ts';
import type { Parameters } from './parameters.ts';
import { BackPressure } from './pendingRequests.ts';
import type { ReplicaPolicy } from './policy.ts';
import {
  announceChosen,
  BatchLinger,
  batchTime,
  mayAnnounceChosen,
  mayStartPhase1,
  mayStartPhase2,
  nextProposal,
  Proposer,
  proposeBatch,
  startPhase1,
  startPhase2,
} from './proposer.ts';
import { Readiness } from './readiness.ts';
import { giveUpReads, nextReadAction, Reads, roundDeadline } from './reads.ts';
import { type ReceiveContext, receive } from './receiving.ts';
import { Recovery, viewAfterRestart } from './recovery.ts';
import { ReplayCheck, type ReplayOptions } from './replayCheck.ts';
import type { ReplicaState } from './replicaState.ts';
import { Retry, retry, retryTime } from './retry.ts';
import type { ReplicaAction } from './roleContext.ts';
import { maySaveSnapshot, restoreSnapshot, saveSnapshot } from './snapshot.ts';
import { Counters, ReplicaStatus } from './status.ts';
import { type ReplicaSummary, summarize } from './summary.ts';
import { ReplicaTraffic } from './traffic.ts';
import { Transfers } from './transfers.ts';
import { shouldTruncate, startTruncation } from './truncation.ts';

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

export class Replica implements DurableHost, ReplicaState {
  readonly constants: Constants;
  readonly membership: Membership;
  readonly service: ServiceClass;
  readonly observer: ReplicaObserver;
  readonly longestMessage: number;
  readonly flow: FlowControl;
  readonly policy: ReplicaPolicy = {};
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
  readonly catchUp: CatchUp;
  readonly forwarding = new Forwarding();
  readonly readiness = new Readiness();
  readonly preparedStates = new WeakMap<Uint8Array, Service>();
  readonly unwritten = new WeakSet<Uint8Array>();
  readonly journal: Journal | undefined;
  readonly #batchLinger = new BatchLinger();
  readonly replayCheck: ReplayCheck | undefined;
  readonly scheduling = {
    expectsMore: () => this.#batchLinger.shouldPollAgain(this),
    leave: (io: Io) => handOver(this, io),
    lastStep: () => (this.journal?.hasChecksums ? this.#saveState : undefined),
  };
  readonly traffic: ReplicaTraffic = new ReplicaTraffic(this);
  readonly status: ReplicaStatus = new ReplicaStatus(this);
  readonly administration: Administration = administrationOf(this);
  #recovery: Recovery | undefined;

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
    const io = distrustReason(this) ? withoutReplies(this, network) : network;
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

  readonly #saveState = (): string => this.replayCheck?.saveState() ?? 'idle';

  get pendingCheckpoint(): number | undefined {
    return this.journal?.pendingCheckpoint?.operation;
  }

  get forwarded(): ReadonlyMap<EndPoint, number> {
    return this.forwarding.forwarded;
  }

  snapshot(): ReplicaSummary {
    return summarize(this);
  }

  /** True if this replica is the leader, in phase 2. */
  get leads(): boolean {
    return isLeading(this);
  }

  recordOf(packet: ReceivedPacket): RecordParts | undefined {
    const record = recordOf(this, packet);
    if (record !== undefined) this.links.disk.onLogged(packet.bytes, this.links.now);
    return record;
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
    this.retry.hasRestarted = true;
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
    if (this.replayCheck?.maySaveState) return this.#saveState;
    if (staleSuspector(this) !== undefined) return withdrawSuspicion;
    if (mayChangeView(this)) return changeView;
    if (mayFollowPromise(this)) return followPromise;
    if (this.election.successor !== undefined) return transferLeadership;
    if (mayDropRequests(this)) return dropRequests;
    if (mayStartPhase1(this)) return startPhase1;
    if (mayStartPhase2(this) && !this.#mustExecuteFirst()) return startPhase2;
    if (mayExecute(this)) return execute;
    if (mayDecide(this)) return decide;
    if (mayYieldLeadership(this)) return yieldLeadership;
    const next = nextReadAction(this) ?? nextProposal(this);
    if (next !== undefined) return next;
    const waitsForFollowers =
      this.policy.isPaused?.(this.constants.me) || this.policy.isInDoubt?.();
    if (waitsForFollowers && mayAnnounceChosen(this)) return announceEarly;
    if (mayLeadAnew(this)) return leadAnew;
    if (maySaveSnapshot(this)) return saveSnapshot;
    if (mayBeginCheckpoint(this)) return beginCheckpoint;
    if (shouldTruncate(this)) return startTruncation;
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

/**
 * Announces the chosen operations when the leader stops to compare its state or its replies, so that its followers reach
 * the same operation at once. It reads the clock only because the protocol's action does.
 */
function announceEarly(r: Replica, io: Io): string {
  io.readClock();
  return announceChosen(r, io);
}

/** A server has created its host. */
export const REPLICA_CREATED = new Tap<
  [replica: Replica, args: Readonly<ConstructorParameters<typeof Replica>>, service: string]
>('replicaCreated');
