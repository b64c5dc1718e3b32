/**
 * # A search that covers every iteration order
 *
 * States that differ only in the order of a Set, a Map or a record are explored once, which saves up to n! states for
 * n elements. If a function reads that order, the result may be wrong either way. So where the search has merged such
 * states, a second one keeps them apart.
 */
import { showCount } from '../../../impl/support/counts.ts';
import { type Exploration, type ExploreOptions, explore } from './breadthFirst.ts';
import type { Model } from './model.ts';

/** The limit of the second search, unless a step is known to read the order. */
const MAX_ORDERED_STATES = 100_000;

interface AllOrdersResult<State, Label> {
  readonly model: Model<State, Label>;
  readonly found: Exploration<State, Label>;
  /** Whether liveness must be checked in the model that keeps order. */
  readonly keepsOrder: boolean;
  /** What was not checked, as a noun phrase. */
  readonly gap?: string;
}

export function exploreInAllOrders<State, Label>(
  modelOf: (keepsOrder: boolean) => Model<State, Label>,
  options: ExploreOptions,
  keepsOrder: boolean,
): AllOrdersResult<State, Label> {
  const model = modelOf(keepsOrder);
  const found = explore(model, options);
  const { iterationOrder } = model;
  if (keepsOrder || iterationOrder === undefined) return { model, found, keepsOrder };
  const { maxStates = Number.POSITIVE_INFINITY, maxSeconds = Number.POSITIVE_INFINITY } = options;
  const ordered = modelOf(true);
  const exact = explore(ordered, {
    ...options,
    maxStates: iterationOrder === 'read' ? maxStates : Math.min(maxStates, MAX_ORDERED_STATES),
    maxSeconds: maxSeconds - found.seconds,
  });
  const seconds = found.seconds + exact.seconds;
  const second = { model: ordered, found: { ...exact, seconds }, keepsOrder: true };
  // If a step reads the order, the first search is unsound, so only the second counts.
  if (iterationOrder === 'read' || exact.counterexample !== undefined) return second;
  const first = { model, found: { ...found, seconds } };
  if (exact.bounds.some(({ bound }) => bound !== 'constraint')) {
    const gap = `other orders of the elements of Sets, Maps and records, beyond the first ${showCount(exact.distinctStates)} states (--check-order)`;
    return { ...first, keepsOrder: false, gap };
  }
  // The first search has the counts that TLC has, so it is reported if the second agrees with it.
  return resultOf(model, found) === resultOf(ordered, exact)
    ? { ...first, keepsOrder: true }
    : second;
}

const resultOf = <State, Label>(
  { unmet }: Model<State, Label>,
  { counterexample, bounds, deadlocks, stuck }: Exploration<State, Label>,
): string =>
  JSON.stringify([!counterexample, bounds.map(({ bound }) => bound), deadlocks > 0, !stuck, unmet]);
