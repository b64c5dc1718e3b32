/**
 * # Concurrent calls share a request
 *
 * Replicas cache only a client's latest reply. So a request that writes is alone in flight, and no failure can lose its
 * reply. Calls that arrive meanwhile wait, and are then merged into the next request. Requests that only read may overlap,
 * because they can be repeated.
 *
 * The calls of one request are a *group*: `submit` queues them, `#startGroup` merges and sends them, and `#onReply`
 * splits the reply. Each call keeps its deadline and its signal. A request that was sent cannot be changed, so it is
 * abandoned only when no call needs it any more. `groupSizes.ts` decides how long a group may be.
 */

import type { ListNode } from '../../client/linkedList.ts';
import { Alarm } from '../../client/retry.ts';
import { WaitingRequests } from '../../client/waitingRequests.ts';
import { BACKLOGS, Probe } from '../../framework/probes.ts';
import { EndOfTurn, type Timers } from '../../framework/timers.ts';
import { REPORT_INTERVAL_MS } from '../../network/peers/progressReports.ts';
import { GroupSizes, MIN_GROUP_BYTES } from './groupSizes.ts';
import type { ReplyHandler, SessionRequest, WindowLimits } from './requestWindow.ts';
import { REQUEST_TIMEOUT_MS, type RslSession } from './session.ts';

/** A request of the service that executes several others in order. */
export interface MergedRequest {
  /** Returns false if the request cannot be added. */
  add(request: Uint8Array): boolean;
  /** The service stops once its replies exceed `maxReplyBytes`, and leaves out the remaining requests. */
  encode(readOnly: boolean, maxReplyBytes: number): Uint8Array;
  /** Returns copies of the replies to the first requests. The others have had no effect. */
  split(reply: Uint8Array): readonly Uint8Array[];
}

export interface Merger {
  /** `version` is the latest version of its requests that the service is known to execute. It may be too low. */
  begin(version: number): MergedRequest | undefined;
}

export interface Merging {
  /** Creates the merged request if this call is the first of a group. If absent, the call is sent alone. */
  readonly merger?: Merger | undefined;
  /** Calls keep their order only within a stream. By default, all calls of a client are one stream. */
  readonly stream?: object;
  /** True if the call need not keep its order, and its caller repeats it after a `FateUnknownError`. */
  readonly isIdempotent?: boolean | undefined;
  /** True if the call overtakes those that wait, and is sent even under overload, as the renewal of a lock must be. */
  readonly isUrgent?: boolean | undefined;
}

export interface QueuedCall
  extends Pick<
    SessionRequest,
    'waiter' | 'reads' | 'submittedAt' | 'deadline' | 'asked' | 'number' | 'inFlight'
  > {
  readonly bytes: Uint8Array;
  readonly merging: Merging;
  /** True if the call certainly changes nothing. */
  readonly isRepeatable: boolean;
  readonly isUrgent: boolean;
  /** Lowered whenever the service rejects a group with this call as a whole. */
  maxGroupSize: number;
  lostReplies: number;
  /** `undefined` while the call waits, and after it has been answered or abandoned. */
  group: Group | undefined;
  entry: ListNode<QueuedCall> | undefined;
}

interface Group {
  readonly request: SessionRequest;
  /** Includes those that have left the group. */
  readonly calls: readonly QueuedCall[];
  readonly merged: MergedRequest | undefined;
  readonly mayOverlap: boolean;
  /** True if no other group was in flight when it began. */
  readonly isFirst: boolean;
  /** True once the session has waited in vain for its reply. */
  isOverdue: boolean;
  openCalls: number;
}

/** A read fails if the replicas have discarded its reply this often. */
const MAX_LOST_REPLIES = 4;

/** A group may pass over this many calls of other streams. */
const MAX_SKIPPED_CALLS = 256;

/** Beyond this many groups in flight, further reads wait, unless they could not be merged anyway. */
const MAX_OVERLAPPING_GROUPS = 64;

/** A *burst* begins with a call on an empty queue. Until its first reply, only this many reads are in flight. */
const FIRST_READS = 1000;

/** A group of at most this many calls with a write after its first gets the largest limit for its reply. */
const FEW_CALLS = 16;

/** After this time without calls, the link and the values may be different. */
const IDLE_MS = 1000;

const MERGES = new Probe('storeServer', 'concurrent calls share a request');

/** A read that has lost a reply is repeated with no other request in flight, so that none can displace its reply. */
const mayOverlap = ({ isRepeatable, lostReplies }: QueuedCall): boolean =>
  isRepeatable && lostReplies === 0;

/**
 * True if the callers of all writes that cannot be repeated have left an overdue group. It would be resent only for the
 * other calls, which can be sent without it, and may never time out, like a wait for a lock. A read before such a write
 * keeps the group: if it were sent again, it might see that later write.
 */
function shouldDissolve({ calls }: Group): boolean {
  const lastWrite = calls.findLastIndex((call) => !call.isRepeatable && !call.merging.isIdempotent);
  const canLeave = ({ group, merging }: QueuedCall, index: number): boolean =>
    group === undefined || merging.isIdempotent === true || index > lastWrite;
  return lastWrite >= 0 && calls.every(canLeave);
}

export class MergingQueue {
  readonly #session: RslSession;
  readonly #timers: Timers;
  readonly #alarm: Alarm;
  readonly #waiting = new WaitingRequests<QueuedCall>();
  /** In flight, oldest first. */
  readonly #groups: Group[] = [];
  readonly #limits: WindowLimits;
  readonly #version: () => number;
  readonly #sizes = new GroupSizes();
  /** Sockets are written at the end of the turn anyway. Until then, callers that have just got replies make new calls. */
  readonly #sending: EndOfTurn;
  /** The latest merger that a call has supplied. It is used for calls without `merging`. */
  #merger: Merger | undefined;
  /** How many more reads may be sent before the first reply of a burst. */
  #firstReadsLeft = FIRST_READS;
  #repliedAt = Number.NEGATIVE_INFINITY;
  #isClosing = false;

  /** `version` returns the argument for {@link Merger.begin}. */
  constructor(session: RslSession, timers: Timers, limits: WindowLimits, version: () => number) {
    this.#session = session;
    this.#timers = timers;
    this.#limits = limits;
    this.#version = version;
    this.#sending = new EndOfTurn(timers, () => this.#send());
    session.onLateReply = () => this.#waiting.onLateReply(timers.now());
    this.#alarm = new Alarm(timers, () => this.#expire());
    BACKLOGS.emit(() => ({
      'calls that wait to be merged': this.#waiting.length,
      'merged requests in flight': this.#groups.length,
    }));
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0 && this.#groups.length === 0;
  }

  /** Queues a call. One without `merging` is queued only so that it does not overtake others, and is merged like them. */
  submit(
    bytes: Uint8Array,
    timeout: number,
    waiter: ReplyHandler,
    reads = false,
    merging?: Merging,
  ): QueuedCall {
    const submittedAt = this.#timers.now();
    const deadline = submittedAt + timeout;
    if (this.isEmpty && submittedAt - this.#repliedAt >= IDLE_MS) this.#sizes.restart();
    this.#merger = merging?.merger ?? this.#merger;
    const options = merging ?? { merger: this.#merger };
    const call: QueuedCall = {
      bytes: merging === undefined ? Buffer.from(bytes) : bytes,
      waiter,
      reads,
      submittedAt,
      deadline,
      asked: [],
      number: undefined,
      inFlight: 1,
      merging: options,
      isRepeatable: reads && merging !== undefined,
      isUrgent: merging?.isUrgent === true,
      maxGroupSize: options.merger === undefined ? 1 : Number.POSITIVE_INFINITY,
      lostReplies: 0,
      group: undefined,
      entry: undefined,
    };
    if (this.isEmpty) this.#firstReadsLeft = FIRST_READS;
    this.#waiting.add(call);
    this.#alarm.set(deadline);
    this.#sending.schedule();
    return call;
  }

  /** Drops a call. If its group is unsent, that and all later groups are formed again without it. */
  abandon(call: QueuedCall): void {
    const { group } = call;
    this.#waiting.delete(call);
    this.#sending.schedule();
    if (group === undefined) return;
    call.group = undefined;
    group.openCalls--;
    if (group.openCalls === 0) {
      this.#groups.splice(this.#groups.indexOf(group), 1);
      this.#session.abandon(group.request);
    } else if (group.request.asked.length === 0) {
      this.#withdrawFrom(this.#groups.indexOf(group));
    }
  }

  /** Sends the waiting writes, as far as the connection takes them at once. No reply is needed, so they may overlap. */
  close(): void {
    this.#isClosing = true;
    for (const call of this.#waiting.items) if (call.isRepeatable) this.#waiting.delete(call);
    // The session would let the writes wait for the reads in flight.
    if (this.#waiting.first && this.#groups[0]?.mayOverlap)
      for (const { request } of this.#groups.splice(0).reverse()) this.#session.abandon(request);
    this.#send();
    this.#waiting.clear();
    this.#groups.length = 0;
    this.#alarm.cancel();
  }

  #send(): void {
    const now = this.#timers.now();
    const [oldest] = this.#groups;
    if (oldest?.isOverdue && !this.#isClosing && shouldDissolve(oldest)) this.#dissolve(oldest);
    for (
      let next = this.#waiting.first;
      next && this.#mayStart(next.item);
      next = this.#waiting.first
    ) {
      if (!this.#waiting.shedIfLate(next.item, now)) this.#startGroup(next.item, now);
    }
  }

  #mayStart(call: QueuedCall): boolean {
    const [oldest] = this.#groups;
    if (oldest === undefined) return true;
    if (this.#isClosing) return this.#groups.at(-1)?.request.asked.length !== 0;
    if (!oldest.mayOverlap || !mayOverlap(call) || this.#firstReadsLeft <= 0) return false;
    if (this.#groups.length < MAX_OVERLAPPING_GROUPS) return true;
    // If each group has only one call, waiting would merge nothing.
    const maxCalls = Math.min(call.maxGroupSize, this.#sizes.readsPerGroup);
    return maxCalls === 1 && this.#groups.length < this.#limits.inFlight;
  }

  /** True if the next calls only read, so that their groups can overlap. */
  #areReadsNext(): boolean {
    if (this.#groups[0]?.mayOverlap) return true;
    let count = 0;
    for (let next = this.#waiting.first; next && count++ < FIRST_READS; next = next.after)
      if (!mayOverlap(next.item)) return false;
    return true;
  }

  /** Submits a group without a deadline: `#expire` applies that of each call. */
  #startGroup(first: QueuedCall, now: number): void {
    const overlaps = this.#areReadsNext();
    this.#waiting.delete(first);
    const mayMerge = this.#waiting.first !== undefined && first.maxGroupSize > 1;
    const candidate = mayMerge ? first.merging.merger?.begin(this.#version()) : undefined;
    const calls = candidate?.add(first.bytes)
      ? this.#fill(candidate, first, overlaps, now)
      : [first];
    const merged = MERGES.hitIf(calls.length > 1) ? candidate : undefined;
    const handler: ReplyHandler = {
      replied: (reply) => this.#onReply(group, reply),
      failed: () => this.#onOvertaken(group),
      onOverdue: () => this.#onOverdue(group),
    };
    const readOnly = calls.every((call) => call.isRepeatable);
    const bytes = merged?.encode(readOnly, this.#maxReplyBytes(calls, overlaps)) ?? first.bytes;
    const request = this.#session.submit(bytes, Infinity, handler, merged ? readOnly : first.reads);
    const group: Group = {
      request,
      calls,
      merged,
      mayOverlap: calls.every(mayOverlap),
      isFirst: this.#groups.length === 0,
      isOverdue: false,
      openCalls: calls.length,
    };
    this.#firstReadsLeft -= calls.length;
    this.#groups.push(group);
    for (const call of calls) {
      call.group = group;
      call.asked = request.asked;
      call.number = request.number;
      call.inFlight = calls.length;
    }
  }

  /** The limit for a group's reply. It is the largest while closing, when a write that is left out would be lost. */
  #maxReplyBytes(calls: readonly QueuedCall[], overlaps: boolean): number {
    const mayLeaveOutWrite = calls.findLastIndex((call) => !call.isRepeatable) > 0;
    const staysWhole = this.#isClosing || (calls.length <= FEW_CALLS && mayLeaveOutWrite);
    return staysWhole ? this.#sizes.largestReplyBytes : this.#sizes.maxReplyBytes(overlaps);
  }

  /** Moves waiting calls into a request that has the first one. Returns all its calls. */
  #fill(
    merged: MergedRequest,
    first: QueuedCall,
    overlaps: boolean,
    now: number,
  ): readonly QueuedCall[] {
    const maxBytes = Math.min(this.#sizes.maxRequestBytes(overlaps), this.#limits.inFlightBytes);
    const maxCalls = Math.min(first.maxGroupSize, overlaps ? this.#sizes.readsPerGroup : Infinity);
    const calls = [first];
    const blockedStreams = new Set<object | undefined>();
    let bytes = first.bytes.length;
    let skipped = 0;
    let next = this.#waiting.first;
    while (next !== undefined && calls.length < maxCalls && skipped < MAX_SKIPPED_CALLS) {
      const call = next.item;
      next = next.after;
      if (this.#waiting.shedIfLate(call, now)) continue;
      const { stream } = call.merging;
      const mayJoin =
        !blockedStreams.has(stream)
        && calls.length < call.maxGroupSize
        && this.#mayStart(call)
        && this.#waiting.mayJoin(call, calls.length, now)
        && !MIN_GROUP_BYTES.hitIf(bytes + call.bytes.length > maxBytes);
      if (mayJoin && merged.add(call.bytes)) {
        bytes += call.bytes.length;
        this.#waiting.delete(call);
        calls.push(call);
      } else {
        blockedStreams.add(stream);
        skipped++;
      }
    }
    return calls;
  }

  /** A numeric `reply` is the length of an unavailable one. Calls that the service left out are queued again. */
  #onReply(group: Group, reply: Uint8Array | number): void {
    const { calls, merged } = group;
    const mayRepeat = calls.every(
      (call) => call.isRepeatable && call.lostReplies < MAX_LOST_REPLIES,
    );
    // The oldest group's reply is lost if a later group is answered first (all are reads then), or it is unavailable.
    if (group !== this.#groups[0] || (typeof reply === 'number' && mayRepeat)) {
      this.#repeatReads();
      return;
    }
    const replies =
      merged && typeof reply !== 'number' ? merged.split(reply) : calls.map(() => reply);
    this.#measure(group, typeof reply === 'number' ? [] : (replies as readonly Uint8Array[]));
    if (replies.length === 0) {
      // The service has rejected the group as a whole. Halving it finds the call at fault in a few round trips.
      // Reads overlap, so they can all be sent singly at once.
      for (const call of calls)
        call.maxGroupSize = group.mayOverlap ? 1 : Math.ceil(calls.length / 2);
    }
    // Later groups must not overtake the calls that were left out, so they are queued again behind those.
    if (replies.length < calls.length) this.#withdrawFrom(1);
    this.#groups.shift();
    this.#requeue(calls.slice(replies.length));
    for (const [index, each] of replies.entries()) {
      const call = calls[index] as QueuedCall;
      if (call.group === undefined) continue;
      call.group = undefined;
      call.waiter.replied(each, merged !== undefined);
    }
    this.#sending.schedule();
  }

  #measure({ calls, request, isFirst, isOverdue }: Group, replies: readonly Uint8Array[]): void {
    const now = this.#timers.now();
    this.#repliedAt = now;
    this.#firstReadsLeft = Number.POSITIVE_INFINITY;
    if (now - request.sentAt >= REPORT_INTERVAL_MS) this.#waiting.onBusy(this.#session.busyAt);
    this.#waiting.onReply(request.sentAt, now, calls[0], calls.length);
    if (replies.length === 0) return;
    if (request.asked.length > 1) this.#sizes.forgetRoundTrip();
    let requestBytes = 0;
    for (let index = 0; index < replies.length; index++)
      requestBytes += calls[index]?.bytes.length ?? 0;
    const tookMs = isFirst && !isOverdue ? now - request.sentAt : undefined;
    this.#sizes.observe({ requestBytes, replies, isCut: replies.length < calls.length, tookMs });
  }

  #onOverdue(group: Group): void {
    group.isOverdue = true;
    this.#sizes.restartRates();
    this.#sending.schedule();
  }

  /** Abandons a request that was sent. Its reads are queued again, and its other callers repeat their calls. */
  #dissolve({ calls }: Group): void {
    const repeated = calls.filter(({ group, isRepeatable }) => group && !isRepeatable);
    for (const call of repeated) call.group = undefined;
    this.#withdrawFrom(0);
    for (const { waiter } of repeated) waiter.failed('overtaken');
  }

  /** A write is alone in flight, so it fails only if the servers have forgotten it. It must not be sent again. */
  #onOvertaken(group: Group): void {
    if (!this.#groups.includes(group)) return;
    const lastWrite = group.calls.findLastIndex((call) => !call.isRepeatable);
    // Nor can a read that precedes a write be repeated, because it might see that write.
    const failed = group.calls.slice(0, lastWrite + 1).filter((call) => call.group !== undefined);
    for (const call of failed) call.group = undefined;
    this.#repeatReads();
    for (const { waiter } of failed) waiter.failed('overtaken');
  }

  /** The reply of the oldest group is lost. Later reads must not see an earlier state, so they are repeated too. */
  #repeatReads(): void {
    for (const call of this.#groups[0]?.calls ?? []) call.lostReplies++;
    this.#withdrawFrom(0);
    this.#sending.schedule();
  }

  /** Dissolves the groups from this index on. They must be unsent, or their open calls must only read. */
  #withdrawFrom(index: number): void {
    for (const { request, calls } of this.#groups.splice(index).reverse()) {
      this.#session.abandon(request);
      this.#requeue(calls);
    }
  }

  #requeue(calls: readonly QueuedCall[]): void {
    for (const call of calls.toReversed()) {
      if (call.group === undefined) continue;
      call.group = undefined;
      call.asked = [];
      call.number = undefined;
      this.#waiting.addFirst(call);
    }
  }

  #expire(): void {
    const now = this.#timers.now();
    const inFlight = this.#groups.flatMap(({ calls }) => calls.filter(({ group }) => group));
    let nextDeadline = Number.POSITIVE_INFINITY;
    this.#waiting.onBusy(this.#session.busyAt);
    for (const call of [...inFlight, ...this.#waiting.items]) {
      if (!REQUEST_TIMEOUT_MS.hitIf(now >= call.deadline)) {
        nextDeadline = Math.min(nextDeadline, call.deadline);
        continue;
      }
      if (call.group) {
        this.#waiting.onTimeout(call, call.group.request.sentAt, now);
        this.#sizes.restartRates();
      }
      this.#session.counters.timeouts++;
      this.abandon(call);
      call.waiter.failed('timeout');
    }
    this.#alarm.set(Math.max(nextDeadline, now + this.#waiting.searchIntervalMs));
  }
}
