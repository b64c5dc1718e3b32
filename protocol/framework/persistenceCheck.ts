/**
 * # Checking `persists` declarations
 *
 * A protocol's `restart` defines which state survives a crash, and so implies which actions change durable state. Each
 * such action still declares `persists`, so that a reader sees which steps wait for the disk. This module checks the
 * declarations against actual steps.
 */
import { equal } from '../../spec/framework/equal.ts';
import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import type { LocalAction, Protocol } from './action.ts';

/** The parts of a protocol that are about restarts. */
type RestartDeclarations<State> = Pick<Protocol<State, never>, 'restart'> & {
  readonly actions: readonly Pick<LocalAction<never, never>, 'name' | 'persists'>[];
};

export class PersistenceCheck<State> {
  /** For each action that declares `persists`: whether one of its steps has changed durable state. */
  readonly seen: Record<string, boolean> = {};
  /** Absent if no action declares `persists`. */
  readonly #restart: ((state: State) => State) | undefined;

  constructor({ actions, restart }: RestartDeclarations<State>) {
    const persisting = actions.filter(({ persists }) => persists);
    if (restart === undefined || persisting.length === 0) return;
    this.#restart = restart;
    for (const { name } of persisting) this.seen[name] = false;
  }

  /** Reports a violation if a step changes durable state and its action does not declare `persists`. */
  check(action: string, before: State, after: State): Verdict {
    const restart = this.#restart;
    if (restart === undefined || before === after || this.seen[action]) return undefined;
    const changes = !equal(restart(before), restart(after));
    if (changes && action in this.seen) this.seen[action] = true;
    return clause(
      'an action that changes what a restart keeps declares it',
      !changes || action in this.seen,
    );
  }
}
