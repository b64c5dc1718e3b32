import { expect, test } from 'vitest';
import {
  differenceAxiom,
  intersectionAxiom,
  periodAxiom,
  REMAINDER,
  remainderAxiom,
  sizeAxiom,
} from './counting.ts';
import { Model } from './model.ts';
import { apply } from './terms.ts';

const HOSTS = [0, 1, 2, 3, 4, 5];
const SETS = Array.from({ length: 2 ** HOSTS.length }, (_, bits) =>
  HOSTS.filter((host) => bits & (1 << host)),
);
const NAMED = [[], [0], [1, 1], [5, 0, 2], [6]];

const counted = (elements: readonly number[], named: readonly number[]) => ({
  rest: elements.filter((each) => !named.includes(each)).length,
  has: (value) => elements.includes(value),
});

test.each(NAMED.map((named) => [named]))(
  'the axioms hold of all sets of six hosts, naming %j',
  (named) => {
    const sets = SETS.map((elements) => counted(elements, named));
    const universes = HOSTS.map((last) => counted(HOSTS.slice(0, last + 1), named));
    const wrong = SETS.filter((elements, index) => {
      const a = sets[index];
      const hasOnlyItsSize = HOSTS.every(
        (size) => sizeAxiom(a, size, named) === (size === elements.length),
      );
      const hasWitnesses = (b) =>
        HOSTS.some((host) => differenceAxiom([a, b], host, named) === true)
        && universes.every((all) =>
          HOSTS.some((host) => intersectionAxiom([a, b, all], host, named) === true),
        );
      return !(hasOnlyItsSize && sets.every(hasWitnesses));
    });
    expect(wrong).toEqual([]);
  },
);

test('the axioms of remainders hold of small numbers', () => {
  const model = new Model((unknown, args, self) => unknown.read?.(new Map(), args, self));
  const numbers = Array.from({ length: 20 }, (_, index) => index - 6);
  const terms = numbers.flatMap((dividend) =>
    [-1, ...HOSTS, 6].map((divisor) => apply(REMAINDER, [dividend, divisor])),
  );
  const holds = (a) =>
    model.holds(remainderAxiom(a)) && terms.every((b) => model.holds(periodAxiom(a, b)));
  expect(terms.filter((term) => !holds(term)).map(({ args }) => args)).toEqual([]);
});
