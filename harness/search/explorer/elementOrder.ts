/**
 * # The order of elements
 *
 * Two values are equal, and have the same fingerprint, in whatever order their Maps, Sets and records list
 * what is in them. The explorer takes equal states for one, which is sound only if no step depends on
 * that order. A step that takes the last vote it reads instead of the highest does. So steps are
 * taken again from a copy in another order, and must lead to the same.
 */
import { type Difference, difference, show } from '../../../spec/framework/difference.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import { contentsOf } from '../../simulation/contents.ts';

type Order = <T>(items: readonly T[]) => readonly T[];

/** Gives a copy of a value whose Maps, Sets and records, at every depth, list their elements in some order. */
export type Copy = <T>(value: T) => T;

/** Copies are kept as long as their values: a host's state is asked for again with each packet. */
function copyIn(order: Order): Copy {
  const known = new WeakMap<object, unknown>();
  return <T>(value: T): T => {
    if (typeof value !== 'object' || value === null) return value;
    const copy = known.get(value) ?? copyInOrder(value, order);
    known.set(value, copy);
    return copy as T;
  };
}

const sameOrder = copyIn((items) => items);

/** The first changes which of any two elements comes first; the second moves every element. */
const OTHER_ORDERS: readonly Copy[] = [
  copyIn((items) => items.toReversed()),
  copyIn((items) => [...items.slice(1), ...items.slice(0, 1)]),
];

function copyInOrder(value: object, order: Order): unknown {
  const copies = new Map<unknown, unknown>();
  // What is one object in the value is one in the copy, for steps that compare identities.
  const copyOf = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    const copy = copies.get(part) ?? copyParts(part, order, copyOf);
    copies.set(part, copy);
    return copy;
  };
  return copyOf(value);
}

function copyParts(value: object, order: Order, copyOf: (part: unknown) => unknown): unknown {
  const contents = contentsOf(value);
  if (contents === undefined) return value;
  const entries = contents.hasNoOrder ? order(contents.entries) : contents.entries;
  return contents.make(entries.map(([key, part]) => [copyOf(key), copyOf(part)]));
}

/** A step that leads elsewhere in another order of elements, and the one that takes its place there, if any. */
export interface OrderDependence<Step> {
  readonly step: Step;
  readonly instead: Step | undefined;
}

/**
 * Finds a step that depends on the order of elements. `stepsFrom` takes the steps from copies of what they depend
 * on. Steps that differ, or cannot be computed, where only identities do, are no such steps.
 */
export function findOrderDependence<Step extends { readonly action: string }>(
  steps: readonly Step[],
  stepsFrom: (copy: Copy) => readonly Step[],
  leadToSame: (a: Step, b: Step) => boolean,
): OrderDependence<Step> | undefined {
  const compareWith = (copy: Copy): OrderDependence<Step> | undefined => {
    const others = attempt(() => stepsFrom(copy));
    const here = steps.filter((step) => !others.some((other) => leadToSame(step, other)));
    const there = others.filter((other) => !steps.some((step) => leadToSame(step, other)));
    const step = here[0] ?? there[0];
    if (step === undefined) return undefined;
    const instead =
      here.length > 0 ? there.find(({ action }) => action === step.action) : undefined;
    return { step, instead };
  };
  for (const copy of OTHER_ORDERS) {
    const found = compareWith(copy);
    if (found !== undefined && compareWith(sameOrder) === undefined) return found;
  }
  return undefined;
}

function attempt<T>(list: () => readonly T[]): readonly T[] {
  try {
    return list();
  } catch {
    return [];
  }
}

/** Why a step is refused that depends on the order of elements; with what it leads to in either. */
export const orderRefusal = (
  action: string,
  results?: readonly [here: unknown, there: unknown],
): Violation => ({
  failed: `${action} does not depend on the order in which a Map, a Set or a record lists its elements`,
  because: [
    {
      failed: `from the same state with its elements in another order, ${
        results ? `it leads to the same ${placeOf(...results)}` : 'it can be taken as well'
      }`,
    },
    {
      failed:
        'equal states are explored once:'
        + ' choose elements by comparing them, or keep what has an order in an array',
    },
  ],
});

/** Such as `.winner, and not to 0 here and 1 there`. */
function placeOf(here: unknown, there: unknown): string {
  const found = differenceOf(here, there);
  return found === undefined
    ? 'state'
    : `${found.path || 'state'}, not to ${show(found.expected)} here and ${show(found.actual)} there`;
}

/** The first place where two values differ, if both are data. */
export const differenceOf = (a: unknown, b: unknown): Difference | undefined =>
  attempt(() => [difference(a, b)])[0];
