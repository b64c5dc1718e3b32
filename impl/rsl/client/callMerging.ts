/**
 * # Concurrent calls share a request
 *
 * Replicas cache only a client's latest reply. So a request that writes is alone in flight, and no failure can lose its
 * reply. Calls that arrive meanwhile wait, and are then merged into the next request. Requests that only read may overlap,
 * because they can be repeated.
 *
 * The calls of one request are a *group*: `submit` queues them, `#startGroup` merges and sends them, and `#onReply`
 * splits the reply. Each call keeps its deadline and its signal. A request that was sent cannot be changed, so it is
 * abandoned only with its last call.
 */

import type { ListNode } from '../../client/linkedList.ts';
import { Alarm } from '../../client/retry.ts';
import { WaitingRequests } from '../../client/waitingRequests.ts';
import { BACKLOGS, Probe } from '../../framework/probes.ts';
import { afterPromises, type Timers } from '../../framework/timers.ts';
import type { ReplyHandler, SessionRequest } from './requestWindow.ts';
import { REQUEST_TIMEOUT_MS, type RslSession } from './session.ts';

/** A request of the service that executes several others in order. */
export interface MergedRequest {
  /** Returns false if the request cannot be added. */
  add(request: Uint8Array): boolean;
  encode(): Uint8Array;
  /** Returns copies of the replies to the first requests. The others have had no effect. */
  split(reply: Uint8Array): readonly Uint8Array[];
}

export interface Merging {
  /** Begins a request that this call leads. If absent, the call is sent alone. */
  readonly merger?: { begin(): MergedRequest } | undefined;
  /** Calls keep their order only within a stream. By default, all calls of a client are one stream. */
  readonly stream?: object;
}

export interface QueuedCall
  extends Pick<
    SessionRequest,
    'waiter' | 'reads' | 'submittedAt' | 'deadline' | 'asked' | 'number'
  > {
  readonly bytes: Uint8Array;
  readonly merging: Merging;
  /** True if the call certainly changes nothing. */
  readonly isRepeatable: boolean;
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
  openCalls: number;
}

/** A read fails if the replicas have discarded its reply this often. */
const MAX_LOST_REPLIES = 4;

/** A group may pass over this many calls of other streams. */
const MAX_SKIPPED_CALLS = 256;

/** More reads wait, so that they are merged. */
const MAX_OVERLAPPING_GROUPS = 64;

const MERGES = new Probe('storeServer', 'concurrent calls share a request');

/** A read that has lost a reply is repeated with no other request in flight, so that none can displace its reply. */
const mayOverlap = ({ isRepeatable, lostReplies }: QueuedCall): boolean =>
  isRepeatable && lostReplies === 0;

export class MergingQueue {
  readonly #session: RslSession;
  readonly #timers: Timers;
  readonly #alarm: Alarm;
  readonly #waiting = new WaitingRequests<QueuedCall>();
  /** In flight, oldest first. */
  readonly #groups: Group[] = [];
  #isScheduled = false;

  constructor(session: RslSession, timers: Timers) {
    this.#session = session;
    this.#timers = timers;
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

  /** Queues a call. One without `merging` is sent alone, and is queued only so that it does not overtake others. */
  submit(
    bytes: Uint8Array,
    timeout: number,
    waiter: ReplyHandler,
    reads = false,
    merging?: Merging,
  ): QueuedCall {
    const submittedAt = this.#timers.now();
    const deadline = submittedAt + timeout;
    const call: QueuedCall = {
      bytes: merging === undefined ? Buffer.from(bytes) : bytes,
      waiter,
      reads,
      submittedAt,
      deadline,
      asked: [],
      number: undefined,
      merging: merging ?? {},
      isRepeatable: reads && merging !== undefined,
      maxGroupSize: merging?.merger === undefined ? 1 : Number.POSITIVE_INFINITY,
      lostReplies: 0,
      group: undefined,
      entry: undefined,
    };
    this.#waiting.add(call);
    this.#alarm.set(deadline);
    this.#schedule();
    return call;
  }

  /** Drops a call. If its group is unsent, that and all later groups are formed again without it. */
  abandon(call: QueuedCall): void {
    const { group } = call;
    this.#waiting.delete(call);
    this.#schedule();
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

  /** Sends the calls that only wait for the end of this turn, and drops the others. */
  close(): void {
    this.#send();
    this.#waiting.clear();
    this.#groups.length = 0;
    this.#alarm.cancel();
  }

  /** Sockets are written at the end of the turn anyway. Until then, callers that have just got replies make new calls. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    afterPromises(this.#timers, () => {
      this.#isScheduled = false;
      this.#send();
    });
  }

  #send(): void {
    const now = this.#timers.now();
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
    return oldest.mayOverlap && mayOverlap(call) && this.#groups.length < MAX_OVERLAPPING_GROUPS;
  }

  /** Submits a group without a deadline: `#expire` applies that of each call. */
  #startGroup(first: QueuedCall, now: number): void {
    this.#waiting.delete(first);
    const candidate =
      this.#waiting.first && first.maxGroupSize > 1 ? first.merging.merger?.begin() : undefined;
    const calls = candidate?.add(first.bytes) ? this.#fill(candidate, first, now) : [first];
    const merged = MERGES.hitIf(calls.length > 1) ? candidate : undefined;
    const handler: ReplyHandler = {
      replied: (reply) => this.#onReply(group, reply),
      failed: () => this.#onOvertaken(group),
    };
    const reads = calls.every((call) => call.reads);
    const request = this.#session.submit(merged?.encode() ?? first.bytes, Infinity, handler, reads);
    const group: Group = {
      request,
      calls,
      merged,
      mayOverlap: calls.every(mayOverlap),
      openCalls: calls.length,
    };
    this.#groups.push(group);
    for (const call of calls) {
      call.group = group;
      call.asked = request.asked;
      call.number = request.number;
    }
  }

  /** Moves waiting calls into a request that has the first one. Returns all its calls. */
  #fill(merged: MergedRequest, first: QueuedCall, now: number): readonly QueuedCall[] {
    const calls = [first];
    const blockedStreams = new Set<object | undefined>();
    let skipped = 0;
    let next = this.#waiting.first;
    while (next !== undefined && calls.length < first.maxGroupSize && skipped < MAX_SKIPPED_CALLS) {
      const call = next.item;
      next = next.after;
      if (this.#waiting.shedIfLate(call, now)) continue;
      const { stream } = call.merging;
      const mayJoin =
        !blockedStreams.has(stream) && calls.length < call.maxGroupSize && this.#mayStart(call);
      if (mayJoin && merged.add(call.bytes)) {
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
    const { calls, merged, request } = group;
    const mayRepeat = calls.every(
      (call) => call.isRepeatable && call.lostReplies < MAX_LOST_REPLIES,
    );
    // The oldest group's reply is lost if a later group is answered first (all are reads then), or it is unavailable.
    if (group !== this.#groups[0] || (typeof reply === 'number' && mayRepeat)) {
      this.#repeatReads();
      return;
    }
    this.#waiting.onReply(this.#timers.now() - request.sentAt);
    const replies =
      merged && typeof reply !== 'number' ? merged.split(reply) : calls.map(() => reply);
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
    this.#schedule();
  }

  #onOvertaken(group: Group): void {
    if (this.#groups.includes(group)) this.#repeatReads();
  }

  /** The reply of the oldest group is lost. Later reads must not see an earlier state, so they are repeated too. */
  #repeatReads(): void {
    for (const call of this.#groups[0]?.calls ?? []) call.lostReplies++;
    this.#withdrawFrom(0);
    this.#schedule();
  }

  /** Dissolves the groups from this index on. They must be unsent, or only read. */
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
      this.#waiting.addFirst(call);
    }
  }

  #expire(): void {
    const now = this.#timers.now();
    const inFlight = this.#groups.flatMap(({ calls }) => calls.filter(({ group }) => group));
    let nextDeadline = Number.POSITIVE_INFINITY;
    for (const call of [...inFlight, ...this.#waiting.items]) {
      if (!REQUEST_TIMEOUT_MS.hitIf(now >= call.deadline)) {
        nextDeadline = Math.min(nextDeadline, call.deadline);
        continue;
      }
      if (call.group) this.#waiting.onTimeout(call, call.group.request.sentAt, now);
      this.#session.counters.timeouts++;
      this.abandon(call);
      call.waiter.failed('timeout');
    }
    this.#alarm.set(Math.max(nextDeadline, now + this.#waiting.searchIntervalMs));
  }
}
