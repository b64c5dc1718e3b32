/**
 * # The order of elements
 *
 * Equality and fingerprints ignore the iteration order of Maps, Sets and records. The explorer merges equal states,
 * which is sound only if no step depends on that order. A step that picks the last vote it reads instead of the highest
 * does depend on it. So steps are repeated from a reordered copy, and must have the same results.
 */
import { type Difference, difference, show } from '../../../spec/framework/difference.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import { contentsOf } from '../../simulator/mutation/contents.ts';

type Permutation = <T>(items: readonly T[]) => readonly T[];

/** Returns a deep copy in which the elements of all Maps, Sets and records are permuted. */
export type ReorderingCopy = <T>(value: T) => T;

/** Copies are cached for the lifetime of their values, because a host's state is needed again for each packet. */
function copierFor(order: Permutation): ReorderingCopy {
  const cache = new WeakMap<object, unknown>();
  return <T>(value: T): T => {
    if (typeof value !== 'object' || value === null) return value;
    const copy = cache.get(value) ?? copyInOrder(value, order);
    cache.set(value, copy);
    return copy as T;
  };
}

const sameOrder = copierFor((items) => items);

/** Reversal swaps every pair of elements; rotation moves every element. */
const OTHER_ORDERS: readonly ReorderingCopy[] = [
  copierFor((items) => items.toReversed()),
  copierFor((items) => [...items.slice(1), ...items.slice(0, 1)]),
];

function copyInOrder(value: object, order: Permutation): unknown {
  const copies = new Map<unknown, unknown>();
  // The copy preserves shared references, for steps that compare identities.
  const copyOf = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    const copy = copies.get(part) ?? copyParts(part, order, copyOf);
    copies.set(part, copy);
    return copy;
  };
  return copyOf(value);
}

function copyParts(value: object, order: Permutation, copyOf: (part: unknown) => unknown): unknown {
  const contents = contentsOf(value);
  if (contents === undefined) return value;
  const entries = contents.hasNoOrder ? order(contents.entries) : contents.entries;
  return contents.make(entries.map(([key, part]) => [copyOf(key), copyOf(part)]));
}

/** A step that depends on the order of elements, and its counterpart in the other order, if any. */
export interface OrderDependence<Step> {
  readonly step: Step;
  readonly instead: Step | undefined;
}

/**
 * Finds a step that depends on the order of elements. `stepsFrom` computes the steps from copies of their inputs.
 * Differences and errors that also occur with a copy in the same order are due to object identity, and are ignored.
 */
export function findOrderDependence<Step extends { readonly action: string }>(
  steps: readonly Step[],
  stepsFrom: (copy: ReorderingCopy) => readonly Step[],
  haveSameResult: (a: Step, b: Step) => boolean,
): OrderDependence<Step> | undefined {
  const compareWith = (copy: ReorderingCopy): OrderDependence<Step> | undefined => {
    const others = listOrEmpty(() => stepsFrom(copy));
    const original = steps.filter((step) => !others.some((other) => haveSameResult(step, other)));
    const reordered = others.filter((other) => !steps.some((step) => haveSameResult(step, other)));
    const step = original[0] ?? reordered[0];
    if (step === undefined) return undefined;
    const instead =
      original.length > 0 ? reordered.find(({ action }) => action === step.action) : undefined;
    return { step, instead };
  };
  for (const copy of OTHER_ORDERS) {
    const dependence = compareWith(copy);
    if (dependence !== undefined && compareWith(sameOrder) === undefined) return dependence;
  }
  return undefined;
}

function listOrEmpty<T>(list: () => readonly T[]): readonly T[] {
  try {
    return list();
  } catch {
    return [];
  }
}

/** Returns the violation for an order-dependent step, optionally with its results in both orders. */
export const orderViolation = (
  action: string,
  results?: readonly [original: unknown, reordered: unknown],
): Violation => ({
  failed: `${action} does not depend on the order in which a Map, a Set or a record lists its elements`,
  because: [
    {
      failed: `from the same state with its elements in another order, ${
        results ? `it leads to the same ${formatDifference(...results)}` : 'it can be taken as well'
      }`,
    },
    {
      failed:
        'equal states are explored once:'
        + ' choose elements by comparing them, or keep what has an order in an array',
    },
  ],
});

/** For example `.winner, not to 0 here and 1 there`. */
function formatDifference(original: unknown, reordered: unknown): string {
  const mismatch = differenceOf(original, reordered);
  return mismatch === undefined
    ? 'state'
    : `${mismatch.path || 'state'}, not to ${show(mismatch.expected)} here and ${show(mismatch.actual)} there`;
}

/** Returns the first difference between two values, if both are plain data. */
export const differenceOf = (a: unknown, b: unknown): Difference | undefined =>
  listOrEmpty(() => [difference(a, b)])[0];
