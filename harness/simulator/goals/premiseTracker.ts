/**
 * # Finds liveness properties that hold vacuously
 *
 * A property under `eventually` must become true after the faults end: `then` is the state at that moment, and `now` a
 * later one. `(now, then) => !then.isWaiting || now.isServed` requires nothing of a system that never waits. So each
 * property has a *premise*, which holds in a state if the property is false with that state as both `now` and `then`.
 * A premise that never holds is reported as a *gap*: something that the campaign has not checked.
 */
import { GoalTracker } from './goalTracker.ts';

type Condition<State> = (now: State, then: State) => boolean;

export function hasPremise<State>(condition: Condition<State>, state: State): boolean {
  try {
    return !condition(state, state);
  } catch {
    // A condition need not be defined before the faults end. The liveness check reports its errors.
    return false;
  }
}

const gapOf = (name: string): string =>
  `\`eventually\` "${name}" was true in every state, so its premise never held and no progress was checked`;

export class PremiseTracker<State> extends GoalTracker<[State]> {
  constructor(eventually: Readonly<Record<string, Condition<State>>>) {
    const premises = Object.entries(eventually).map(([name, condition]) => [
      gapOf(name),
      (state: State) => hasPremise(condition, state),
    ]);
    super(Object.fromEntries(premises));
  }

  /** For each property, keyed by the text of its gap: 1 if its premise has held, and otherwise 0. */
  get counts(): Record<string, number> {
    return Object.fromEntries(Object.entries(this.met).map(([gap, isMet]) => [gap, Number(isMet)]));
  }
}
