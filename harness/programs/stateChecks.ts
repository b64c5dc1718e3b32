/** # Checks an observation, or a change of the view, against `spec.next` and the invariants */
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { checkOne } from '../../refinement/framework/viewRefinement.ts';
import { show } from '../../spec/framework/difference.ts';
import { deepFreeze } from '../../spec/framework/support/deepFreeze.ts';
import type { Violation } from '../../spec/framework/verdict.ts';
import { observationClause } from '../search/campaign/sourceLocation.ts';
import { telling } from '../system/checkedFunctions.ts';
import { checkedTable } from '../system/pureFunctions.ts';
import type { PurityCheck } from '../system/purityCheck.ts';
import type { AnyPrograms } from './description.ts';
import type { Judge, Observation } from './judge.ts';

/** Of this many observations before a refused one it is found out whether they matter. */
const LOOKED_BACK = 200;

/** The functions of the description get frozen arguments, and are checked to be pure. */
export class StateChecks {
  /** The keys of `spec.next`. */
  readonly names: readonly string[];
  readonly #next;
  readonly #invariants;

  constructor({ spec, invariants = {} }: AnyPrograms, purity: PurityCheck) {
    const functions = Object.entries(invariants).flatMap(([sentence, each]) =>
      typeof each === 'function' ? [[sentence, each] as const] : [],
    );
    this.#next = checkedTable(purity, 'spec.next', spec?.next ?? {});
    this.#invariants = checkedTable(purity, 'invariants', Object.fromEntries(functions));
    this.names = Object.keys(this.#next);
  }

  #brokenInvariant(state: unknown): Violation | undefined {
    return Object.entries(this.#invariants)
      .map(([sentence, holds]) => checkOne(sentence, holds, state))
      .find(Boolean);
  }

  /** Every sentence must hold of a change. Without a state `before`, only the invariants are checked. */
  checkChange(
    before: unknown,
    { value: after, program, time }: Observation,
  ): Violation | undefined {
    const broken = Object.entries(before === undefined ? {} : this.#next)
      // With a view these return booleans, and `checkOne` refuses anything else.
      .map(([sentence, holds]) =>
        checkOne(sentence, () => holds(before, after, { program, time }) as boolean),
      )
      .find(Boolean);
    return broken ?? this.#brokenInvariant(after);
  }

  /** The state after an observation, and what is wrong with that. */
  after(before: unknown, { name, value, program, time }: Observation) {
    const state = telling(`\`spec.next.${name}\``, () =>
      this.#next[name]?.(before, value, { program, time }),
    );
    if (state === false)
      return {
        wrong: { failed: observationClause(name) },
      };
    if (
      state === undefined
      || state instanceof Promise
      || (state === true && typeof before !== 'boolean')
    ) {
      throw new UsageError(
        `\`spec.next.${name}\` gives ${show(state)}, and must give the next state or false`,
      );
    }
    const wrong = this.#brokenInvariant(state);
    return { state: deepFreeze(state), wrong };
  }

  /** The steps with observations without which this one would be allowed; if there is none, the latest. */
  neededFor(last: Observation, { observations, states }: Judge): readonly number[] {
    const isNeeded = (left: number): boolean => {
      const rest = observations
        .slice(left + 1)
        .reduce((state, each) => this.after(state, each).state ?? state, states[left]);
      return this.after(rest, last).wrong === undefined;
    };
    const needed = [...observations.keys()].slice(-LOOKED_BACK).filter((left) => {
      try {
        return isNeeded(left);
      } catch {
        // A specification need not be ready for observations that no behaviour has.
        return false;
      }
    });
    return (needed.length > 0 ? needed.slice(-2) : [observations.length - 1]).flatMap(
      (at) => observations[at]?.step ?? [],
    );
  }
}
