/**
 * # Detecting code that never returns
 *
 * An infinite loop in a handler or an invariant would hang its thread. Interrupting such code needs a separate timer
 * for each call, which costs a tenth of a millisecond. So it is done only after a hang has been detected, or when there
 * is no other thread to detect one.
 */
import { createContext, Script } from 'node:vm';
import {
  type BoundaryViolation,
  HostViolation,
  type StepLocation,
  SystemViolation,
} from '../../../refinement/framework/violation.ts';
import type { Level } from '../simulatedLevel.ts';
import { endOutsideCalls } from './outsideCalls.ts';
import { currentThread, queuedMsOf, usageOf } from './processorTime.ts';

/** Thrown when a behaviour is aborted. */
export class Stopped extends Error {}

/** Thrown when a function does not return within its timeout. */
export class AttemptTimeoutError extends Error {}

const sandbox: { run: () => void } = { run: () => {} };
const context = createContext(sandbox);
const script = new Script('run()');

/** Returns the result of `run`. After `timeout` milliseconds, terminates it and throws {@link AttemptTimeoutError}. */
export function runWithTimeout<Result>(timeout: number, run: () => Result): Result {
  let result: readonly [Result] | undefined;
  sandbox.run = () => {
    result = [run()];
  };
  try {
    script.runInContext(context, { timeout, displayErrors: false });
  } catch (error) {
    if (Object(error).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    // Terminated code does not clean up after itself.
    endOutsideCalls();
  }
  if (result === undefined)
    throw new AttemptTimeoutError(`it had not returned after ${timeout} ms`);
  return result[0];
}

/** The number of steps so far, and the `performance.now()` at which the latest began. */
export interface WorkProgress {
  readonly steps: number;
  readonly at: number;
}

/** Thrown when a step has used too much processor time, or is blocked. */
export class NonTerminationError extends AttemptTimeoutError {}

/** A step counts as blocked if a retry uses less than this share of the extra time. */
const BLOCKED_SHARE = 0.01;

/**
 * Repeated attempts at the same deterministic work, doubling the timeout each time. Timeouts are in wall time, so a
 * single one proves nothing: the machine may be busy, or the process may have been suspended.
 */
export class TimedAttempts {
  readonly #maxStepMs: number;
  #timeoutMs: number;
  #previous: { readonly steps: number; readonly runnableMs: number } | undefined;

  constructor(timeoutMs: number) {
    this.#maxStepMs = timeoutMs / 2;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Runs one attempt. Throws {@link NonTerminationError} if a step hangs, or {@link AttemptTimeoutError} if another
   * attempt is needed.
   */
  run<Result>(work: () => Result, progress?: () => WorkProgress): Result {
    const thread = currentThread();
    const usedBefore = usageOf(thread).processorMs;
    const queuedBefore = queuedMsOf(thread);
    const startedAt = performance.now();
    try {
      return runWithTimeout(this.#timeoutMs, work);
    } catch (error) {
      if (error instanceof NonTerminationError || !(error instanceof AttemptTimeoutError))
        throw error;
      const { steps, at: stepStartedAt } = progress?.() ?? { steps: 0, at: startedAt };
      const usedMs = Math.min(
        usageOf(thread).processorMs - usedBefore,
        performance.now() - startedAt,
      );
      const runnableMs = usedMs + queuedMsOf(thread) - queuedBefore;
      // The steps before the latest used no more processor time than wall time.
      const isOverBudget = usedMs - Math.max(0, stepStartedAt - startedAt) > this.#maxStepMs;
      const isBlocked =
        this.#previous?.steps === steps
        && runnableMs - this.#previous.runnableMs < (BLOCKED_SHARE * this.#timeoutMs) / 2;
      this.#previous = { steps, runnableMs };
      this.#timeoutMs *= 2;
      throw isOverBudget || isBlocked ? new NonTerminationError(error.message) : error;
    }
  }
}

/**
 * Returns the result of `work`, which may be run several times. Throws {@link NonTerminationError} if it exceeds
 * `maxMs` of processor time.
 */
export const withinProcessorTime = <Result>(maxMs: number, work: () => Result): Result =>
  withHeartbeat(maxMs, () => work());

/**
 * Returns the result of `work`, which may be run several times. Throws {@link NonTerminationError} if it computes for
 * `maxMs` without polling its signal, which is aborted when `outer` is.
 */
export function withHeartbeat<Result>(
  maxMs: number,
  work: (signal: Pick<AbortSignal, 'aborted'>) => Result,
  outer?: Pick<AbortSignal, 'aborted'>,
): Result {
  for (const attempts = new TimedAttempts(2 * maxMs); ;) {
    const progress = { steps: 0, at: performance.now() };
    const signal = {
      get aborted() {
        progress.steps++;
        progress.at = performance.now();
        return outer?.aborted === true;
      },
    };
    try {
      return attempts.run(
        () => work(signal),
        () => progress,
      );
    } catch (error) {
      if (error instanceof NonTerminationError || !(error instanceof AttemptTimeoutError))
        throw error;
    }
  }
}

/** Thousands of times as long as a normal step. */
export const STEP_TIMEOUT_MS = 5_000;
/** The shorter timeout for a step that has hung before. */
export const RERUN_STEP_TIMEOUT_MS = 1_000;

const TERMINATION_CLAUSE = 'a step ends';

/** Builds the violation for a non-terminating step: B1 for an implementation, B3 for a protocol. */
export function nonTerminationViolation(level: Level, location: StepLocation): BoundaryViolation {
  const violation = new (level === 'impl' ? HostViolation : SystemViolation)(location, {
    failed: TERMINATION_CLAUSE,
  });
  violation.details = [
    '    It did not return. Look for a loop that never ends, in the host and in the checks that',
    '    run after its step.',
  ];
  return violation;
}

export const isTerminationClause = (clause: string | undefined): boolean =>
  clause === TERMINATION_CLAUSE;
