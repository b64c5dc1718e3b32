/**
 * # Checking that merging states is sound
 *
 * The search expands only one state per fingerprint, which is sound only if the others have the same successors. That
 * fails if a step depends on something that fingerprints omit: the order of elements, or data that a model's custom
 * fingerprint ignores. So for a sample of states, the successors are compared with those of reordered copies, and with
 * those of another state with the same fingerprint.
 */
import { show } from '../../../spec/framework/difference.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import {
  differenceOf,
  findOrderDependence,
  orderViolation,
  type ReorderingCopy,
} from './elementOrder.ts';
import { actionOf, type BehaviourStep, type Model } from './model.ts';

interface StepViolation<State, Label> {
  readonly violation: Violation;
  readonly step: BehaviourStep<State, Label>;
}

interface Step<State, Label> extends BehaviourStep<State, Label> {
  /** The fingerprint of the state that it leads to. */
  readonly digest: string;
}

/** The budget of steps for comparisons. It starts large enough to cover a small model, and grows with the search. */
const INITIAL_STEP_BUDGET = 2 ** 12;
const TRANSITIONS_PER_EXTRA_STEP = 64;

export class MergeChecker<State, Label> {
  readonly #model: Model<State, Label>;
  readonly #fingerprintOf: (state: State) => Fingerprint;
  #stepsUsed = 0;

  constructor(model: Model<State, Label>, fingerprintOf: (state: State) => Fingerprint) {
    this.#model = model;
    this.#fingerprintOf = fingerprintOf;
  }

  /** Finds a step that depends on the order of the state's elements. `transitions` is the search's count so far. */
  findOrderDependence(state: State, transitions: number): StepViolation<State, Label> | undefined {
    // States that are class instances consist of parts that their model checks itself.
    const mayHaveOrder = typeof state === 'object' && kindOf(state) !== undefined;
    if (!mayHaveOrder || !this.#mayCompare(transitions)) return undefined;
    const steps = this.#stepsFrom(state);
    const digest = this.#digestOf(state);
    const stepsFrom = (copy: ReorderingCopy) => {
      const other = copy(state);
      // A custom fingerprint may distinguish the copy.
      return this.#digestOf(other) === digest ? this.#stepsFrom(other) : steps;
    };
    const dependence = findOrderDependence(steps, stepsFrom, haveSameResult);
    if (dependence === undefined) return undefined;
    const { step, instead } = dependence;
    return { violation: orderViolation(step.action, instead && [step.state, instead.state]), step };
  }

  /** Given two states with the same fingerprint, finds a step that only one of them has. */
  findDifference(known: State, duplicate: State, transitions: number): Violation | undefined {
    const { fingerprint, isSame } = this.#model;
    // With the default fingerprint, such states differ only in the order of elements.
    if (fingerprint === undefined || known === duplicate || !this.#mayCompare(transitions))
      return undefined;
    if (isSame?.(known, duplicate)) return undefined;
    const left = this.#stepsFrom(known);
    const right = this.#stepsFrom(duplicate);
    const step = left.find(isNotIn(right)) ?? right.find(isNotIn(left));
    return step && differenceViolation(step.action, known, duplicate);
  }

  #mayCompare(transitions: number): boolean {
    return this.#stepsUsed < INITIAL_STEP_BUDGET + transitions / TRANSITIONS_PER_EXTRA_STEP;
  }

  /** The steps that lead to other states. */
  #stepsFrom(state: State): readonly Step<State, Label>[] {
    const steps: Step<State, Label>[] = [];
    const sourceDigest = this.#digestOf(state);
    this.#model.successors(state, (label, next) => {
      this.#stepsUsed++;
      const digest = this.#digestOf(next);
      const action = actionOf(this.#model, label);
      if (digest !== sourceDigest) steps.push({ action, label, state: next, digest });
    });
    return steps;
  }

  #digestOf(state: State): string {
    const { hi, lo } = this.#fingerprintOf(state);
    return `${hi | 0} ${lo | 0}`;
  }
}

const haveSameResult = (a: Step<unknown, unknown>, b: Step<unknown, unknown>): boolean =>
  a.digest === b.digest && a.action === b.action;

const isNotIn =
  (steps: readonly Step<unknown, unknown>[]) =>
  ({ digest }: Step<unknown, unknown>): boolean =>
    !steps.some((other) => other.digest === digest);

function differenceViolation(action: string, known: unknown, duplicate: unknown): Violation {
  const difference = differenceOf(known, duplicate);
  const where = difference
    ? `, which differ at ${difference.path || 'the top'}: ${show(difference.expected)} and ${show(difference.actual)}`
    : '';
  return {
    failed: 'states with the same fingerprint lead to the same states',
    because: [
      { failed: `${action} leads to the same from both of two such states${where}` },
      {
        failed:
          'one of them is explored for both:'
          + ' the fingerprint must cover all data that steps read, and a symmetry must rename every name',
      },
    ],
  };
}
