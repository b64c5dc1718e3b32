/**
 * # The audit of client libraries
 *
 * Faults must leave no damage in a client library. After healing, a client that is still open gets replies again, not
 * just errors. And a client without calls has no timers or traffic left.
 */
import type { RequestError } from '../../../impl/client/errors.ts';
import type { LivenessCheck } from '../liveness.ts';
import { HEALED_PAUSE_MS, MAX_TIMEOUT_MS, type SimulatedCaller } from './caller.ts';

export const SERVED_AGAIN = 'after faults, a client library that is still open gets replies again';
export const LIBRARY_IDLE = 'a client library without calls has no timers or traffic left';

/** Calls that an active caller makes together. Each needs a buffer of its own. */
export interface AuditRound {
  readonly caller: SimulatedCaller;
  readonly requests: readonly Uint8Array[];
  /** Added to violations, such as `whose owner is a0`. */
  readonly remark?: string;
}

export interface ServiceRules {
  /** The time limit for one attempt of a round, in milliseconds. */
  readonly bound: number;
  /** Returns true if a correct library may report this error, so that the call is repeated. `attempt` counts from 1. */
  mayFail?(error: RequestError, attempt: number): boolean;
}

/** Expects a reply to every request. Rounds run one at a time, so that no caller helps or displaces another. */
export function expectServedAgain(
  [round, ...later]: readonly AuditRound[],
  rules: ServiceRules,
  attempt = 1,
): LivenessCheck<never> {
  const check = { property: SERVED_AGAIN, bound: rules.bound + HEALED_PAUSE_MS, observe: () => {} };
  if (round === undefined) return { ...check, waitsFor: () => [] };
  const { caller, requests, remark } = round;
  const missing = [`the reply to ${caller.name}${remark === undefined ? '' : ` (${remark})`}`];
  caller.callNext(requests);
  return {
    ...check,
    waitsFor: () => (caller.isDone ? [] : missing),
    details: () => caller.formatPending(),
    after: () => {
      const failed = requests.flatMap((request) => {
        const error = caller.outcomeOf(request);
        return typeof error === 'object' ? { request, error } : [];
      });
      if (failed.length === 0) return expectServedAgain(later, rules);
      const wrong = failed.find(({ error }) => !rules.mayFail?.(error, attempt));
      if (wrong === undefined) {
        const retry = { ...round, requests: failed.map(({ request }) => request) };
        return expectServedAgain([retry, ...later], rules, attempt + 1);
      }
      return {
        ...check,
        failure: `${caller.formatRequest(wrong.request)} of ${caller.name} failed with ${wrong.error}`,
        waitsFor: () => missing,
        details: () => caller.formatEvents(),
      };
    },
  };
}

/**
 * Expects that the libraries become idle, closed ones too. `bound` is the time to finish
 * abandoned requests, and for the library's longest timer. The timer of a call may outlast the call.
 */
export function expectLibrariesIdle(
  callers: readonly SimulatedCaller[],
  bound: number,
): LivenessCheck<never> {
  const firstBusy = () => callers.find(({ activity }) => activity !== undefined);
  return {
    property: LIBRARY_IDLE,
    bound: bound + MAX_TIMEOUT_MS,
    observe: () => {},
    waitsFor: () => {
      const busy = firstBusy();
      return busy === undefined ? [] : [`the end of ${busy.name}'s ${busy.activity}`];
    },
    details: () => firstBusy()?.formatEvents() ?? [],
  };
}
