/** # Running one check on a sequence, and shrinking the sequence if it fails */
import { ApplicationViolation } from '../../../../refinement/framework/violation.ts';
import {
  AttemptTimeoutError,
  NonTerminationError,
  STEP_TIMEOUT_MS,
  TimedAttempts,
} from '../../../simulation/supervision/stepTimeout.ts';
import type { GuardedClass } from './guardedClass.ts';
import { RULES } from './rules.ts';
import type { ClassEvent, Sequence } from './transcript.ts';

export interface Counterexample<Event = ClassEvent> {
  readonly refusal: ApplicationViolation;
  readonly events: readonly Event[];
}

/** Throws an ApplicationViolation if the sequence fails. */
export type Check = (events: Sequence) => unknown;

/** Runs a check that calls these classes. A call that does not return is a violation, too. */
export function attempt(
  subjects: readonly GuardedClass[],
  check: Check,
  events: Sequence,
): Counterexample | undefined {
  const running = () => subjects.find(({ calledAt }) => calledAt !== undefined);
  // A timeout may only mean that the machine is slow. So the check is repeated until it ends, or a call hangs.
  for (const attempts = new TimedAttempts(STEP_TIMEOUT_MS); ; ) {
    for (const subject of subjects) subject.calledAt = undefined;
    const progress = () => ({
      steps: running()?.step ?? 0,
      at: running()?.calledAt ?? performance.now(),
    });
    try {
      attempts.run(() => check(events), progress);
      return undefined;
    } catch (error) {
      if (error instanceof ApplicationViolation) return { refusal: error, events };
      if (!(error instanceof AttemptTimeoutError)) throw error;
      const subject = running();
      if (subject !== undefined && error instanceof NonTerminationError)
        return { refusal: subject.violation(RULES.hangs), events: events.slice(0, subject.step) };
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
  if (shortest?.refusal.clause === RULES.hangs.clause) return shortest;
  for (const size of [32, 8, 1, 1]) {
    for (let end = shortest?.events.length ?? 0; shortest !== undefined && end > 0; end -= size) {
      const from = Math.max(0, end - size);
      const shorter = check(shortest.events.toSpliced(from, end - from));
      if (shorter?.refusal.clause === shortest.refusal.clause) shortest = shorter;
    }
  }
  return shortest;
}
