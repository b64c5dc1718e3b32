/** # Checks an observation, or a change of the view, against `spec.next` and the invariants */

import { UsageError } from '../../impl/support/usageError.ts';
import { checkOne } from '../../refinement/framework/viewRefinement.ts';
import { show } from '../../spec/framework/difference.ts';
import { isInstance } from '../../spec/framework/realms.ts';
import { deepFreeze } from '../../spec/framework/support/deepFreeze.ts';
import type { Violation } from '../../spec/framework/verdict.ts';
import { observationClause } from '../campaign/counterexamples/sourceLocation.ts';
import { callUserFunction } from '../models/compile/checkedFunctions.ts';
import { checkedTable } from '../models/compile/pureFunctions.ts';
import type { PurityCheck } from '../models/compile/purityCheck.ts';
import type { AnyProgramsDescription } from './description.ts';
import type { Observation, ProgramChecker } from './programChecker.ts';

/** Number of observations before a violation that are tested as possible causes. */
const MAX_LOOKBACK = 200;

/** The functions of the description get frozen arguments, and are checked to be pure. */
export class StateChecks {
  readonly names: readonly string[];
  readonly #next;
  readonly #invariants;

  constructor({ spec, invariants = {} }: AnyProgramsDescription, purity: PurityCheck) {
    const functions = Object.entries(invariants).flatMap(([sentence, each]) =>
      typeof each === 'function' ? [[sentence, each] as const] : [],
    );
    this.#next = checkedTable(purity, 'spec.next', spec?.next ?? {});
    this.#invariants = checkedTable(purity, 'invariants', Object.fromEntries(functions));
    this.names = Object.keys(this.#next);
  }

  #violatedInvariant(state: unknown): Violation | undefined {
    return Object.entries(this.#invariants)
      .map(([sentence, holds]) => checkOne(sentence, holds, state))
      .find(Boolean);
  }

  /**
   * Checks a change of the view against every predicate of `spec.next` and the invariants. Without `before`, checks
   * only the invariants.
   */
  checkChange(
    before: unknown,
    { value: after, program, time }: Observation,
  ): Violation | undefined {
    const violation = Object.entries(before === undefined ? {} : this.#next)
      // With a view these return booleans, and `checkOne` rejects anything else.
      .map(([sentence, holds]) =>
        checkOne(sentence, () => holds(before, after, { program, time }) as boolean),
      )
      .find(Boolean);
    return violation ?? this.#violatedInvariant(after);
  }

  /** Applies an observation. Returns the next state and the violation, if any. */
  apply(before: unknown, { name, value, program, time }: Observation) {
    const state = callUserFunction(`\`spec.next.${name}\``, () =>
      this.#next[name]?.(before, value, { program, time }),
    );
    if (state === false)
      return {
        violation: { failed: observationClause(name) },
      };
    if (
      state === undefined
      || isInstance(state, Promise)
      || (state === true && typeof before !== 'boolean')
    ) {
      throw new UsageError(
        `\`spec.next.${name}\` returned ${show(state)}, but must return the next state or false`,
      );
    }
    const violation = this.#violatedInvariant(state);
    return { state: deepFreeze(state), violation };
  }

  /**
   * Returns the steps of the observations without which `last` would be allowed. Falls back to the latest observation.
   */
  causesOf(last: Observation, { observations, states }: ProgramChecker): readonly number[] {
    const isNeeded = (omitted: number): boolean => {
      const rest = observations
        .slice(omitted + 1)
        .reduce((state, each) => this.apply(state, each).state ?? state, states[omitted]);
      return this.apply(rest, last).violation === undefined;
    };
    const needed = [...observations.keys()].slice(-MAX_LOOKBACK).filter((omitted) => {
      try {
        return isNeeded(omitted);
      } catch {
        // A specification may throw on a sequence of observations that no behaviour produces.
        return false;
      }
    });
    return (needed.length > 0 ? needed.slice(-2) : [observations.length - 1]).flatMap(
      (index) => observations[index]?.step ?? [],
    );
  }
}
