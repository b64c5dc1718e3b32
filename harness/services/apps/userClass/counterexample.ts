/** # Running one check on a sequence, and shrinking the sequence if it fails */
import { getHeapStatistics } from 'node:v8';
import { toBytes } from '../../../../refinement/framework/byteStrings.ts';
import { ApplicationViolation } from '../../../../refinement/framework/violation.ts';
import {
  AttemptTimeoutError,
  NonTerminationError,
  runWithTimeout,
  STEP_TIMEOUT_MS,
  TimedAttempts,
} from '../../../simulator/supervision/stepTimeout.ts';
import { INHERITED_NAMES } from './builtIns.ts';
import type { GuardedClass } from './guardedClass.ts';
import { RULES } from './rules.ts';
import type { ClassEvent, Sequence } from './transcript.ts';

export interface Counterexample<Event = ClassEvent> {
  readonly violation: ApplicationViolation;
  readonly events: readonly Event[];
}

/** Throws an ApplicationViolation if the sequence fails. */
export type Check = (events: Sequence) => unknown;

const INHERITED_NAME = new RegExp(INHERITED_NAMES.join('|'));
const HUGE_NUMBER = /\d{16}|\de\+?\d|Infinity/;

const hasRequestWith = (pattern: RegExp, events: Sequence): boolean =>
  events.some((event) => event.type === 'ask' && pattern.test(toBytes(event.request)));

const MEMORY_TIMEOUTS_MS = [200, 400, 800];
const MAX_GROWTH_BYTES = 128 * 2 ** 20;

/**
 * Returns the result of `run`. A loop up to a huge number in a request can exhaust the memory before it times out,
 * which would end the process. So such sequences first run with short timeouts, starting over each time. If one call
 * was slow and the heap grew much, that call counts as one that hangs.
 */
export function withinMemory<Result>(
  subject: GuardedClass,
  events: Sequence,
  run: () => Result,
): Result {
  const usedBytes = ({ used_heap_size, external_memory } = getHeapStatistics()) =>
    used_heap_size + external_memory;
  if (!hasRequestWith(HUGE_NUMBER, events)) return run();
  const limit = usedBytes() + MAX_GROWTH_BYTES;
  for (const timeoutMs of MEMORY_TIMEOUTS_MS) {
    try {
      return runWithTimeout(timeoutMs, run);
    } catch (error) {
      if (!(error instanceof AttemptTimeoutError)) throw error;
      const callMs = performance.now() - (subject.calledAt ?? performance.now());
      if (subject.step > 0 && callMs > timeoutMs / 2 && usedBytes() > limit)
        throw new NonTerminationError();
    }
  }
  return run();
}

/** Runs a check that calls these classes. A call that does not return is a violation, too. */
export function attempt(
  subjects: readonly GuardedClass[],
  check: Check,
  events: Sequence,
): Counterexample | undefined {
  const running = () => subjects.find(({ calledAt }) => calledAt !== undefined);
  for (const subject of subjects) subject.mayPollute = hasRequestWith(INHERITED_NAME, events);
  // A timeout may only mean that the machine is slow. So the check is repeated until it ends, or a call hangs.
  for (const attempts = new TimedAttempts(STEP_TIMEOUT_MS); ;) {
    for (const subject of subjects) {
      subject.calledAt = undefined;
      subject.environment.use();
    }
    const progress = () => ({
      steps: running()?.step ?? 0,
      at: running()?.calledAt ?? performance.now(),
    });
    try {
      attempts.run(() => check(events), progress);
      return undefined;
    } catch (error) {
      // `GuardedClass` undoes prototype pollution after each call, but not after a timeout or in a specification.
      for (const subject of subjects) subject.restoreBuiltIns();
      if (error instanceof ApplicationViolation) return { violation: error, events };
      if (!(error instanceof AttemptTimeoutError)) throw error;
      const subject = running();
      if (subject !== undefined && error instanceof NonTerminationError)
        return { violation: subject.violation(RULES.hangs), events: events.slice(0, subject.step) };
    }
  }
}

/** Runs the check, and removes events for as long as the same clause fails. */
export function shrunk<Event>(
  sequence: readonly Event[],
  check: (events: readonly Event[]) => Counterexample<Event> | undefined,
): Counterexample<Event> | undefined {
  let shortest = check(sequence);
  // Each further attempt would take as long as the timeout.
  if (shortest?.violation.clause === RULES.hangs.clause) return shortest;
  for (const size of [32, 8, 1, 1]) {
    for (let end = shortest?.events.length ?? 0; shortest !== undefined && end > 0; end -= size) {
      const from = Math.max(0, end - size);
      const shorter = check(shortest.events.toSpliced(from, end - from));
      if (shorter?.violation.clause === shortest.violation.clause) shortest = shorter;
    }
  }
  return shortest;
}
