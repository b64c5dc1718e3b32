/** # Sets of facts, as uninterpreted predicates */
import {
  and,
  apply,
  type Bool,
  type Expression,
  eq,
  not,
  or,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { areIdentical, leavesOf, valueFrom } from '../symbolic/encoding.ts';
import { all, type Items } from '../symbolic/items.ts';
import type { Type } from '../symbolic/types.ts';
import { type Item, renamed, type Value } from '../symbolic/values.ts';
import { partsOf } from '../symbolic/valueTypes.ts';

/** For the items that stand for a predicate, whether a fact satisfies it. That needs no quantifier. */
const predicates = new WeakMap<Item, (fact: Value) => Bool>();

/** Any set of facts of a type. */
export const anyFacts = (type: Type, name: string): Items =>
  partsOf(type).map((part) => {
    const predicate: Unknown = { name, sort: 'boolean', isTrigger: true, isFact: true };
    const variables: Term[] = [];
    const value = valueFrom(
      part,
      (_, sort) => variables[variables.push(variable(sort)) - 1] as Term,
    );
    // Within a union, the leaves of the other parts have default values.
    const isNormal = leavesOf(value, part).leaves.map((leaf, index) =>
      eq(leaf, variables[index] as Expression),
    );
    const guard = and(apply(predicate, variables), ...isNormal);
    // An item without a variable would be one element, at a known position.
    const item = {
      variables: variables.length > 0 ? variables : [variable('number')],
      value,
      guard,
    };
    predicates.set(item, (fact) => {
      const { leaves, hasType } = leavesOf(fact, part);
      return and(hasType, apply(predicate, leaves));
    });
    return item;
  });

export const hasFact = (facts: Items, fact: Value): Bool =>
  or(
    ...facts.map(
      (item) =>
        predicates.get(item)?.(fact)
        ?? not(all([item], ({ value }) => not(areIdentical(value, fact)))),
    ),
  );

/** The facts that are not among the others. */
export const factsBesides = (facts: Items, others: Items): Items =>
  facts
    .filter((item) => !others.includes(item))
    .map(renamed)
    .map((item) => ({
      ...item,
      count: undefined,
      guard: and(item.guard, not(hasFact(others, item.value))),
    }));
