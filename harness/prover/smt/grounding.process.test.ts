// @module-tag deep
import { afterAll, expect, test } from 'vitest';
import { Random } from '../../simulator/random.ts';
import { Queries } from '../proof/queries.ts';
import { countWhere } from './counting.ts';
import { Grounder } from './grounder.ts';
import { Grounding } from './grounding.ts';
import { Model } from './model.ts';
import { openSolver } from './solver.ts';
import {
  add,
  and,
  apply,
  eq,
  exists,
  forall,
  implies,
  isBelow,
  le,
  not,
  or,
  variable,
} from './terms.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const size = apply({ name: 'size', sort: 'number', isNatural: true });
const me = apply({ name: 'me', sort: 'number' });
const RELATION = { name: 'relation', sort: 'boolean' };

function randomFormula(random: Random, terms, depth: number) {
  const within = (combine) => {
    const host = variable('number');
    return combine(
      host,
      isBelow(host, size),
      randomFormula(random, [...terms, host, host], depth - 1),
    );
  };
  const count = () => within((host, isHost, holds) => countWhere(host, and(isHost, holds)));
  const number = () => random.pick([count, count, () => size, () => random.below(4)])();
  const atoms = [
    () => apply(RELATION, [random.pick(terms), random.pick(terms)]),
    () => apply(RELATION, [add(random.pick(terms), 1), random.pick(terms)]),
    () => eq(random.pick(terms), random.pick(terms)),
  ];
  const part = () => randomFormula(random, terms, depth - 1);
  const compounds = [
    () => random.pick([and, or])(part(), not(part())),
    () => within((host, isHost, holds) => forall([host], implies(isHost, holds))),
    () => within((host, isHost, holds) => exists([host], and(isHost, holds))),
    () => random.pick([le, eq])(count(), number()),
    () => le(number(), add(count(), count())),
  ];
  return random.pick(depth === 0 ? atoms : compounds)();
}

test('what is true of up to six hosts is never refuted, and most of what is false is', {
  timeout: 600_000,
}, async () => {
  const queries = new Queries(solver);
  const statuses = { true: [], false: [] };
  for (let seed = 1; seed <= 60; seed++) {
    const random = new Random(seed);
    const hosts = Array.from({ length: 1 + random.below(6) }, (_, host) => host);
    const pairs = [...hosts, hosts.length].flatMap((a) => hosts.map((b) => [a, b]));
    const related = new Set(pairs.filter(() => random.happens(0.5)).map(String));
    const own = random.pick(hosts);
    const values = { size: hosts.length, me: own };
    const model = new Model(({ name }, args) => values[name] ?? related.has(`${args}`), hosts);
    const facts = and(
      eq(size, hosts.length),
      eq(me, own),
      ...pairs.map((pair) => eq(apply(RELATION, pair), related.has(`${pair}`))),
    );
    const formula = randomFormula(random, [me, 0], 2);
    const grounder = new Grounder({
      size,
      bound: size,
      constants: [],
      has: (host) => isBelow(host, size),
    });
    for (const each of [formula, not(formula)]) {
      const grounding = new Grounding(grounder, queries.open('random', 'proof'));
      const status = await grounding
        .assume(and(facts, each))
        .solve({ depth: 5, rounds: 8, instances: 600 });
      statuses[`${model.holds(each)}`].push(status);
    }
  }
  expect(statuses.true).not.toContain('refuted');
  expect(statuses.false.filter((status) => status === 'refuted').length).toBeGreaterThan(30);
});
