/**
 * # Locks in the history of a store
 *
 * Locks are built from keys and queues, so they appear in a history as ordinary messages. This module recognises them, so
 * that a violation refers to the calls that the program made, and to their fencing tokens.
 *
 * | call | in the history |
 * | --- | --- |
 * | `lock` or `tryLock` | a `status` on behalf of the user `lock KEY`, whose revision is the token |
 * | `isHeld` | a batch without requests that watches the key since the token |
 * | an attempt to acquire the lock, or a renewal | the batch that the client library sends for it |
 */
import type { BatchedRequest, StoreReply, StoreRequest } from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { show } from '../../../spec/framework/difference.ts';
import { firstIndex } from '../../framework/firstIndex.ts';
import type { CallConflict, TimedCall } from '../../framework/linearizability.ts';
import {
  checkArrivalOrder,
  checkOneHolder,
  type LockCall,
  type TimedLockCall,
} from './storeLockOrder.ts';

/** Only servers send requests on behalf of a user, so no other call in a history has this prefix. */
export const LOCK_USER_PREFIX = 'lock ';

/** Recognises a lock call. Returns `undefined` for other calls. */
export function lockCallOf(request: StoreRequest, reply?: StoreReply): LockCall | undefined {
  if (request.type === 'as' && request.user.startsWith(LOCK_USER_PREFIX)) {
    const token = reply?.type === 'status' ? reply.revision : undefined;
    const key = request.user.slice(LOCK_USER_PREFIX.length);
    return { type: 'lock', key, holds: reply && token !== undefined, token };
  }
  if (request.type !== 'batch' || (reply !== undefined && reply.type !== 'batched'))
    return undefined;
  const { watched, requests } = request;
  const [watch, ...rest] = watched;
  if (watch === undefined) return parseAttemptOrRenewal(requests, reply?.replies);
  if (watch.type !== 'unchanged' || rest.length > 0 || requests.length > 0) return undefined;
  return { type: 'isHeld', key: watch.key, holds: reply?.holds, token: watch.since };
}

/**
 * The library joins the queue if it may wait, sets the key if it is missing, renews it if it has the client's value, and
 * reads the revision.
 */
function parseAttemptOrRenewal(
  requests: readonly BatchedRequest[],
  replies: readonly StoreReply[] | undefined,
): LockCall | undefined {
  const [status, renew, acquire, enqueue, ...rest] = requests.toReversed();
  if (enqueue !== undefined && enqueue.type !== 'enqueue') return undefined;
  if (status?.type !== 'status' || renew?.type !== 'transaction' || rest.length > 0)
    return undefined;
  const [condition] = renew.conditions;
  if (condition?.type !== 'is' || renew.operations[0]?.type !== 'expire') return undefined;
  const { key, value } = condition;
  const type = acquire === undefined ? 'renewal' : 'attempt';
  if (replies === undefined) return { type, key, value };
  const [revision, renewed, acquired, enqueued] = replies.toReversed();
  if (revision?.type !== 'status' || renewed?.type !== 'committed') return undefined;
  const { holds } = renewed;
  const token = holds && type === 'attempt' ? revision.revision : undefined;
  const written = acquired?.type === 'committed' && acquired.holds ? value : undefined;
  const queued =
    enqueued?.type === 'ticket'
      ? { ticket: enqueued.ticket, revision: revision.revision }
      : undefined;
  return { type, key, holds, token, written, value, queued };
}

const MAX_SHOWN_KEY_LENGTH = 60;

export function showLockRequest({ type, key, token }: LockCall): string {
  const lock = `lock ${show(key, MAX_SHOWN_KEY_LENGTH)}`;
  if (type === 'isHeld') return `isHeld of ${lock} with token ${token}`;
  return { lock, attempt: `attempt to acquire ${lock}`, renewal: `renewal of ${lock}` }[type];
}

export function showLockReply({ type, holds, token, queued }: LockCall): string {
  if (queued) return `waiting with ticket ${queued.ticket} at revision ${queued.revision}`;
  if (type === 'isHeld') return String(holds);
  if (type === 'renewal') return holds ? 'renewed' : 'lost';
  return holds ? `acquired with token ${token}` : 'not acquired';
}

/** Bounds, from the other calls of a history, on the revision at which a call acquired a lock. */
export interface TokenRange {
  readonly min: number;
  readonly max: number;
}

const TOKEN_CLAUSE = 'the fencing token of a lock is the revision at which it was acquired';

export class LockChecker {
  readonly #calls = new Map<TimedCall, LockCall>();
  /** The attempts that acquired the lock or joined its queue, by client and key. */
  readonly #attempts = new Map<string, TimedCall[]>();
  readonly #byKey = new Map<Bytes, TimedLockCall[]>();

  add(call: TimedCall, lock: LockCall | undefined): void {
    if (lock === undefined) return;
    const ofKey = this.#byKey.get(lock.key) ?? [];
    ofKey.push({ ...lock, call });
    this.#byKey.set(lock.key, ofKey);
    if (!lock.queued && (!lock.holds || lock.token === undefined)) return;
    this.#calls.set(call, lock);
    if (lock.type !== 'attempt') return;
    const name = nameOf(call, lock);
    const attempts = this.#attempts.get(name);
    if (attempts === undefined) this.#attempts.set(name, [call]);
    else attempts.push(call);
  }

  /**
   * Checks that each lock call returned a token that the store issued to one of the attempts during that call, and that
   * no call overtook a waiter.
   */
  check(): CallConflict | undefined {
    for (const attempts of this.#attempts.values())
      attempts.sort((a, b) => a.completed - b.completed);
    for (const [call, lock] of this.#calls) {
      if (lock.type !== 'lock') continue;
      const violation = this.#checkTokenIssued(
        this.#attemptsIn(call.invoked, call, lock),
        call,
        lock,
      );
      if (violation !== undefined) return violation;
    }
    return this.#checkEachLock(checkArrivalOrder);
  }

  /** Checks that holders do not overlap. The revisions explain an overlap better, so check them first. */
  checkExclusion(): CallConflict | undefined {
    return this.#checkEachLock(checkOneHolder);
  }

  #checkEachLock(check: typeof checkArrivalOrder): CallConflict | undefined {
    for (const [key, calls] of this.#byKey) {
      const conflict = check(calls);
      if (conflict) return { ...conflict, about: `the lock ${show(key, MAX_SHOWN_KEY_LENGTH)}` };
    }
    return undefined;
  }

  /**
   * Refines a conflict between revisions: if a wrong token explains it, adds the expected token. Call this after
   * `check`.
   */
  explain(
    violation: CallConflict,
    rangeOf: (call: TimedCall, lock: LockCall) => TokenRange,
  ): CallConflict {
    for (const call of violation.calls.toReversed()) {
      const lock = this.#calls.get(call);
      if (lock?.token === undefined) continue;
      if (lock.type === 'isHeld') {
        const wrongToken = this.#checkTokenIssued(
          this.#attemptsIn(Number.NEGATIVE_INFINITY, call, lock),
          call,
          lock,
        );
        if (wrongToken !== undefined) return wrongToken;
        continue;
      }
      const { min, max } = rangeOf(call, lock);
      if (min <= lock.token && lock.token <= max) continue;
      const expected =
        min === max ? min : lock.token < min ? `${min} or higher` : `${max} or lower`;
      return { ...violation, details: tokenDetails(call, lock, expected) };
    }
    return violation;
  }

  /** The client's attempts on this lock that completed between `from` and the end of the call. */
  #attemptsIn(from: number, call: TimedCall, lock: LockCall): readonly TimedCall[] {
    const attempts = this.#attempts.get(nameOf(call, lock)) ?? [];
    const endOf = (index: number): number => (attempts[index] as TimedCall).completed;
    return attempts.slice(
      firstIndex(attempts.length, (index) => endOf(index) >= from),
      firstIndex(attempts.length, (index) => endOf(index) > call.completed),
    );
  }

  /** Returns a conflict unless an attempt returned the call's token or queued before it, or there are no attempts. */
  #checkTokenIssued(
    attempts: readonly TimedCall[],
    call: TimedCall,
    lock: LockCall,
  ): CallConflict | undefined {
    const tokenOf = (attempt: TimedCall) => this.#calls.get(attempt)?.token;
    const queuedAt = (attempt: TimedCall) =>
      this.#calls.get(attempt)?.queued?.revision ?? Number.POSITIVE_INFINITY;
    const explainsToken = (attempt: TimedCall) =>
      tokenOf(attempt) === lock.token || queuedAt(attempt) < (lock.token ?? 0);
    const latest = attempts.at(-1);
    if (latest === undefined || attempts.some(explainsToken)) return undefined;
    const details = tokenDetails(
      call,
      lock,
      tokenOf(latest) ?? `${queuedAt(latest) + 1} or higher`,
    );
    return {
      clause: TOKEN_CLAUSE,
      about: `the lock ${show(lock.key, MAX_SHOWN_KEY_LENGTH)}`,
      calls: [latest, call],
      details,
    };
  }
}

const nameOf = ({ client }: TimedCall, { key }: LockCall): string =>
  `${client.length} ${client}${key}`;

const tokenDetails = ({ client }: TimedCall, { key, token }: LockCall, expected: unknown) => [
  `at        the fencing token that ${client} got for lock ${show(key, MAX_SHOWN_KEY_LENGTH)}`,
  `expected  ${expected}`,
  `actual    ${token}`,
];
