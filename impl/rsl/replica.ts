/**
 * # The replica that runs
 *
 * All roles of one replica, and what makes them act. Woken by a packet, it receives it; otherwise
 * it takes the most urgent action of its own. What there is to do is known from what the roles keep
 * at hand: nothing is searched, and the clock is read only by actions that need it.
 *
 * Follows Impl/RSL/ReplicaModel.i.dfy of IronFleet; departs from it in that actions have no fixed
 * turns, and in that it sleeps when there is nothing to do.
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
import { Acceptor, truncate } from './acceptor.ts';
import { isSame } from './ballot.ts';
import type { Configuration } from './configuration.ts';
import { type Constants, constantsOf } from './constants.ts';
import { EarlyVotes } from './earlyVotes.ts';
import {
  changeView,
  Election,
  endEpoch,
  epochDeadline,
  handOver,
  leadAnew,
  mayChangeView,
  mayLeadAnew,
  maySuspectEarly,
  suspectEarly,
} from './election.ts';
import { decide, Executor, execute, mayDecide, mayExecute } from './executor.ts';
import {
  type HeartbeatContext,
  heartbeatTime,
  needsEarlyHeartbeat,
  sendHeartbeat,
} from './heartbeat.ts';
import { Journal } from './journal.ts';
import { Learner } from './learner.ts';
import { Membership, type MembershipOptions } from './membership.ts';
import { CASE_OFFSET, isRequest, READ_CASE } from './messages.ts';
import type { Parameters } from './parameters.ts';
import {
  batchTime,
  MAX_LOG_BYTES,
  mayStartPhase1,
  mayStartPhase2,
  mayTellChosen,
  nextProposal,
  Proposer,
  type Proposing,
  proposeBatch,
  startPhase1,
  startPhase2,
  tellChosen,
} from './proposer.ts';
import { giveUpReads, nextForReads, Reads } from './reads.ts';
import { messageIn, type Receiving, receive } from './receiving.ts';
import { isRemembered, Recovery, viewAfterRestart } from './recovery.ts';
import type { ReplicaState } from './replicaState.ts';
import { Gathering } from './requestQueue.ts';
import { Retry, retry, retryTime } from './retry.ts';
import type { Act } from './role.ts';
import { isSupply, prepareState } from './stateTransfer.ts';
import { type ReplicaSummary, summarize } from './summary.ts';
import { BackPressure } from './waiting.ts';
import {
  advertised,
  isNews,
  maySave,
  mayTakeCheckpoint,
  restoreWholeState,
  save,
  takeCheckpoint,
} from './wholeState.ts';

/** A log of at most this size is sent and proposed again within a moment. */
const SHORT_LOG_BYTES = 1024 * 1024;

/** Hears how a replica serves clients, and others. */
export type Observer = Receiving['observer'];

export interface ReplicaOptions {
  /** Stops reading from clients; without it, all are read from. */
  readonly flow?: FlowControl;
  readonly observer?: Observer;
  /** The longest message that other replicas take, in bytes; there is no limit unless given. */
  readonly longestMessage?: number;
  /** Where it writes what it must remember; without one it must not be started again. */
  readonly storage?: Storage | undefined;
  /** How members may change; otherwise the replicas are fixed. */
  readonly members?: MembershipOptions | undefined;
}

/** What a replica counts besides its actions, from its start. */
class Counters implements Readonly<Record<string, number>> {
  readonly [name: string]: number;
  /** Packets whose bytes are no message, and states that are none. */
  malformed = 0;
  uncalledFor = 0;
  answeredFromCache = 0;
  repliesTooLong = 0;
  writesRefused = 0;
  /** How often a client was made to wait because too much of it was waiting. */
  clientsHeld = 0;
}

export class Replica implements DurableHost, ReplicaState {
  readonly constants: Constants;
  readonly membership: Membership;
  readonly service: ServiceClass;
  readonly observer: Observer;
  readonly longestMessage: number;
  readonly flow: FlowControl;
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
  readonly preparedStates = new WeakMap<Uint8Array, Service>();
  readonly unwritten = new WeakSet<Uint8Array>();
  readonly journal: Journal | undefined;
  readonly #gathering = new Gathering();
  #recovery: Recovery | undefined;

  /** Throws a RangeError if `me` is no replica, or if it is to be both compatible and durable. */
  constructor(
    me: EndPoint,
    replicas: readonly EndPoint[],
    parameters: Parameters,
    service: ServiceClass,
    options: ReplicaOptions = {},
  ) {
    const { flow = NO_FLOW_CONTROL, observer = {}, storage, members } = options;
    const constants = constantsOf(me, replicas, parameters);
    if (storage !== undefined && parameters.compatible) {
      throw new RangeError('a replica that does only what the original does cannot be durable');
    }
    if (members !== undefined && parameters.compatible) {
      throw new RangeError('the members of a service of the original cannot change');
    }
    this.longestMessage = options.longestMessage ?? Number.POSITIVE_INFINITY;
    this.constants = constants;
    this.service = service;
    this.observer = observer;
    this.flow = flow;
    this.executor = new Executor(service.initialize(), storage !== undefined);
    this.membership = new Membership(constants, this.executor, flow, members);
    // How many votes will be enough is not known so early where members may change.
    this.earlyVotes = new EarlyVotes(flow, members === undefined ? constants.quorum : Infinity);
    this.backPressure = new BackPressure(this.#towardsClients(flow));
    this.reads = new Reads(this.backPressure);
    this.retry = new Retry(constants);
    this.proposer = new Proposer(constants);
    this.election = new Election(constants, this.backPressure);
    this.acceptor = new Acceptor(constants, this.membership);
    this.journal = storage && new Journal(storage, parameters);
  }

  step(io: Io, wake: WakeReason): string {
    if (wake === 'packet') return receive(this, io);
    const act = this.#urgent();
    return act === undefined ? this.#actInTime(io) : act(this, io);
  }

  nextDeadline(): number {
    if (this.#urgent() !== undefined) return Number.NEGATIVE_INFINITY;
    const { compatible } = this.constants.parameters;
    return Math.min(
      heartbeatTime(this),
      epochDeadline(this),
      compatible ? Number.POSITIVE_INFINITY : retryTime(this),
      batchTime(this),
      this.reads.round?.deadline ?? Number.POSITIVE_INFINITY,
    );
  }

  expectsMore(): boolean {
    return this.#gathering.goesOn(this);
  }

  leave(io: Io): string {
    return handOver(this, io);
  }

  snapshot(): ReplicaSummary {
    return summarize(this);
  }

  get leader(): EndPoint | undefined {
    return this.membership.replicas[this.election.view.proposer];
  }

  /** Whether it leads, and proposes. */
  get leads(): boolean {
    return isLeading(this);
  }

  /** Another replica would take a read for a request that waits for its place in the log. */
  isForLeader(request: Uint8Array): boolean {
    return request[CASE_OFFSET] === READ_CASE;
  }

  status(): ReplicaStatus {
    return statusOf(this);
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
    };
  }

  prepare({ bytes }: ReceivedPacket): Iterator<unknown> | undefined {
    return isSupply(bytes) ? prepareState(this, bytes) : undefined;
  }

  /** A leader proposes what clients ask for. */
  destinations({ bytes }: ReceivedPacket): readonly EndPoint[] {
    return this.proposer.phase === 2 && isRequest(bytes) ? this.membership.others : [];
  }

  recordOf({ src, bytes }: ReceivedPacket): RecordParts | undefined {
    if (this.journal === undefined || !isRemembered(this, bytes)) return undefined;
    if (!this.membership.places.has(src)) {
      if (this.membership.mayChange) this.unwritten.add(bytes);
      return undefined;
    }
    // Recovery stops at a record that it cannot parse, so a malformed packet must not become one.
    if (messageIn(this, bytes) === undefined) return undefined;
    if (isSupply(bytes)) this.retry.isStateOnItsWay = true;
    return [bytes];
  }

  restore(pieces: Iterable<Uint8Array>): void {
    restoreWholeState(this, pieces);
  }

  redo(record: Uint8Array): void {
    if (this.journal === undefined) throw new RangeError('only a durable replica has records');
    this.#recovery ??= new Recovery(this, this.journal);
    this.#recovery.redo(record);
  }

  restarted(): void {
    this.#recovery = undefined;
    this.election.view = viewAfterRestart(this);
    // What it did before was counted then.
    Object.assign(this.counters, new Counters());
  }

  broadcast(io: Io, bytes: Uint8Array): void {
    for (const replica of this.membership.recipients) io.send(replica, bytes);
  }

  noteProgress(): void {
    const { membership, acceptor } = this;
    if (!membership.mayChange) return;
    if (membership.refresh() || acceptor.isFarBehind) acceptor.updateQuorumCheckpoint();
  }

  /** Counts the clients that are held; another replica never is, whatever it asks for. */
  #towardsClients(flow: FlowControl): FlowControl {
    const { places } = this.membership;
    return {
      hold: (src) => {
        if (places.has(src)) return;
        this.counters.clientsHeld++;
        flow.hold(src);
      },
      release: (src) => flow.release(src),
    };
  }

  /** What is to be done at once. */
  #urgent(): Act<Replica> | undefined {
    if (mayChangeView(this)) return changeView;
    if (mayStartPhase1(this)) return startPhase1;
    if (mayStartPhase2(this) && !this.#executesFirst()) return startPhase2;
    if (mayExecute(this)) return execute;
    if (mayDecide(this)) return decide;
    const next = nextForReads(this) ?? nextProposal(this);
    if (next !== undefined) return next;
    if (mayLeadAnew(this)) return leadAnew;
    if (mayTakeCheckpoint(this)) return takeCheckpoint;
    if (maySave(this)) return save;
    if (this.#isToTruncate()) return truncate;
    if (maySuspectEarly(this)) return suspectEarly;
    return needsEarlyHeartbeat(this) ? sendHeartbeat : undefined;
  }

  /**
   * Where members change, a new leader executes first what it can. Otherwise it would propose again what
   * former members have decided, and replicas that still count their votes would have to begin anew.
   */
  #executesFirst(): boolean {
    return this.membership.mayChange && (mayExecute(this) || mayDecide(this));
  }

  /**
   * The log keeps what this replica has yet to execute, unless it becomes too long: without its own votes a replica may
   * have to copy the state of another. Writing down where the log begins takes time, so a durable one does it less often
   * while the log is short. A new leader is sent all logs, and proposes what they have again.
   */
  #isToTruncate(): boolean {
    const { quorumCheckpoint, logTruncationPoint, voteBytes } = this.acceptor;
    const operations = quorumCheckpoint - logTruncationPoint;
    if (voteBytes > MAX_LOG_BYTES / 2) return operations > 0;
    const { compatible } = this.constants.parameters;
    if (!compatible && this.executor.operationsComplete < quorumCheckpoint) return false;
    const isOften = this.journal === undefined || voteBytes > SHORT_LOG_BYTES;
    return isOften ? operations > 0 : isNews(operations, this);
  }

  /** Does what its time has come for. */
  #actInTime(io: Io): string {
    const now = io.readClock();
    if (now >= batchTime(this)) return proposeBatch(this, io, now);
    if (now >= heartbeatTime(this)) {
      return mayTellChosen(this) ? tellChosen(this, io) : sendHeartbeat(this, io, now);
    }
    if (this.reads.round && now >= this.reads.round.deadline) return giveUpReads(this);
    if (now >= epochDeadline(this)) return endEpoch(this, io, now);
    const { compatible } = this.constants.parameters;
    return !compatible && now >= retryTime(this) ? retry(this, io, now) : 'idle';
  }
}

export type ReplicaStatus = ReturnType<typeof statusOf>;

/** How a replica is doing. What administrators are told: by it they decide whether members may change. */
export function statusOf(r: Proposing) {
  const { constants, executor, election, membership } = r;
  const { last } = membership;
  return {
    place: constants.index,
    /** The next operation that it executes. */
    operation: executor.operationsComplete,
    /** All operations before this one are executed for good. */
    checkpoint: advertised(r),
    /** The place of the replica that leads the view. */
    leader: election.view.proposer,
    /** Whether it leads itself, and proposes. */
    leads: isLeading(r),
    /** The last configuration that it knows; missing while it is joining, or if replicas are fixed. */
    ...(last && { members: withoutFile(last) }),
  };
}

const isLeading = ({ proposer, election }: Proposing): boolean =>
  proposer.phase === 2 && isSame(election.view, proposer.maxBallotSent1a);

const withoutFile = ({ file: _, ...members }: Configuration): Omit<Configuration, 'file'> =>
  members;
