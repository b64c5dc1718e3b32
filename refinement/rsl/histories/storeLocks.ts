/**
 * # Locks in the history of a store
 *
 * The store knows nothing of locks, so they appear in a history as ordinary messages. This module recognises them, so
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

/** Only servers send requests on behalf of a user, so no other call in a history has this prefix. */
export const LOCK_USER_PREFIX = 'lock ';

export interface LockCall {
  readonly type: 'lock' | 'isHeld' | 'attempt' | 'renewal';
  readonly key: Bytes;
  /** Whether the client holds the lock; absent without a reply. */
  readonly holds?: boolean | undefined;
  /** The token that the call returns or relies on. */
  readonly token?: number | undefined;
  /** The value that an attempt has written, if it found the lock free. */
  readonly written?: Bytes | undefined;
}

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
  if (rest.length > 0 || requests.length > 0) return undefined;
  return { type: 'isHeld', key: watch.key, holds: reply?.holds, token: watch.since };
}

/** The library sets the key if it is missing, renews it if it has the client's value, and reads the revision. */
function parseAttemptOrRenewal(
  requests: readonly BatchedRequest[],
  replies: readonly StoreReply[] | undefined,
): LockCall | undefined {
  const [status, renew, acquire, ...rest] = requests.toReversed();
  if (status?.type !== 'status' || renew?.type !== 'transaction' || rest.length > 0)
    return undefined;
  const [condition] = renew.conditions;
  if (condition?.type !== 'is' || renew.operations[0]?.type !== 'expire') return undefined;
  const { key, value } = condition;
  const type = acquire === undefined ? 'renewal' : 'attempt';
  if (replies === undefined) return { type, key };
  const [revision, renewed, acquired] = replies.toReversed();
  if (revision?.type !== 'status' || renewed?.type !== 'committed') return undefined;
  const { holds } = renewed;
  const token = holds && type === 'attempt' ? revision.revision : undefined;
  const written = acquired?.type === 'committed' && acquired.holds ? value : undefined;
  return { type, key, holds, token, written };
}

const MAX_SHOWN_KEY_LENGTH = 60;

export function showLockRequest({ type, key, token }: LockCall): string {
  const lock = `lock ${show(key, MAX_SHOWN_KEY_LENGTH)}`;
  if (type === 'isHeld') return `isHeld of ${lock} with token ${token}`;
  return { lock, attempt: `attempt to acquire ${lock}`, renewal: `renewal of ${lock}` }[type];
}

export function showLockReply({ type, holds, token }: LockCall): string {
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
  /** The successful attempts, by client and key. */
  readonly #attempts = new Map<string, TimedCall[]>();

  add(call: TimedCall, lock: LockCall | undefined): void {
    if (!lock?.holds || lock.token === undefined) return;
    this.#calls.set(call, lock);
    if (lock.type !== 'attempt') return;
    const name = nameOf(call, lock);
    const attempts = this.#attempts.get(name);
    if (attempts === undefined) this.#attempts.set(name, [call]);
    else attempts.push(call);
  }

  /** Checks that each lock call returned the token that the store issued to one of the attempts during that call. */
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

  /** Returns a conflict unless one of the attempts returned the call's token, or the history has no attempts. */
  #checkTokenIssued(
    attempts: readonly TimedCall[],
    call: TimedCall,
    lock: LockCall,
  ): CallConflict | undefined {
    const tokenOf = (attempt: TimedCall) => this.#calls.get(attempt)?.token;
    const latest = attempts.at(-1);
    if (latest === undefined || attempts.some((each) => tokenOf(each) === lock.token))
      return undefined;
    const details = tokenDetails(call, lock, tokenOf(latest));
    return {
      law: TOKEN_CLAUSE,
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
