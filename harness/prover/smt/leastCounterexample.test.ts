import { expect, test } from 'vitest';
import { Random } from '../../simulator/random.ts';
import { leastCounterexample } from './leastCounterexample.ts';
import { Model } from './model.ts';
import { and, apply, forall, implies, isBelow, le, subterms, variable } from './terms.ts';

const RANK = { name: 'rank', sort: 'number' } as const;
const IS_GOOD = { name: 'isGood', sort: 'boolean' } as const;
const SIZE = { name: 'size', sort: 'number' } as const;

/** Each host is good for all hosts whose rank is at most its own. */
function goal() {
  const x = variable('number');
  const y = variable('number');
  const areHosts = and(isBelow(x, apply(SIZE)), isBelow(y, apply(SIZE)));
  const isOrdered = le(apply(RANK, [y]), apply(RANK, [x]));
  return forall([x, y], implies(and(areHosts, isOrdered), apply(IS_GOOD, [x, y])));
}

test('with up to six hosts, it has just the counterexamples that are least or negative', () => {
  const formula = leastCounterexample(goal());
  const constants = subterms(formula).filter(({ unknown }) => unknown?.name === 'any');
  const random = new Random(1);
  for (let round = 0; round < 200; round++) {
    const hosts = Array.from({ length: 1 + random.below(6) }, (_, host) => host);
    const ranks = hosts.map(() => random.below(5) - 1);
    const pairs = hosts.flatMap((x) => hosts.map((y) => [x, y]));
    const good = new Set(pairs.filter(() => random.happens(0.8)).map(String));
    const bad = pairs.filter(([x, y]) => ranks[y] <= ranks[x] && !good.has(`${[x, y]}`));
    const isLeast = ([x]) => bad.every(([other]) => ranks[other] < 0 || ranks[other] >= ranks[x]);
    const satisfies = (values) =>
      new Model((unknown, args) => {
        if (unknown === RANK) return ranks[args[0]];
        if (unknown === IS_GOOD) return good.has(`${args}`);
        if (unknown === SIZE) return hosts.length;
        return values[constants.findIndex((each) => each.unknown === unknown)];
      }, hosts).holds(formula);
    expect(pairs.filter(satisfies)).toEqual(bad.filter(isLeast));
  }
});
