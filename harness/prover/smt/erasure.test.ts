import { expect, test } from 'vitest';
import { Random } from '../../simulator/random.ts';
import { COUNT, countWhere, definitionOf } from './counting.ts';
import { Erasure } from './erasure.ts';
import {
  and,
  apply,
  eq,
  exists,
  forall,
  implies,
  isBelow,
  isTerm,
  le,
  not,
  or,
  variable,
  withArgs,
} from './terms.ts';

const HOSTS = [0, 1, 2];
const RELATION = { name: 'relation', sort: 'boolean' };

function randomFormula(random: Random, terms, depth: number) {
  if (depth === 0)
    return apply(RELATION, [random.pick(terms.slice(-2)), random.pick(terms.slice(-3))]);
  const host = variable('number');
  const isHost = isBelow(host, HOSTS.length);
  const part = () => randomFormula(random, [...terms, host], depth - 1);
  const holds = random.pick([and, or])(part(), not(part()));
  const count = countWhere(host, and(isHost, holds));
  const isLookedUp = eq(host, random.pick(terms));
  return random.pick([
    forall([host], implies(isHost, holds)),
    exists([host], and(isHost, holds)),
    exists([host], and(isLookedUp, isHost, holds)),
    random.pick([le, eq])(count, random.below(3)),
    le(random.below(3), count),
  ]);
}

/** It renames no variable, so it shares no mistake with `forall` and `substitution`. */
function evaluate(x, related: ReadonlySet<string>, scope = new Map()) {
  if (!isTerm(x)) return x;
  if (x.operator === 'variable') return scope.get(x);
  const satisfying = ([bound, body]) =>
    HOSTS.filter((host) => evaluate(body, related, new Map(scope).set(bound, host))).length;
  if (x.operator === 'forall') return satisfying(x.args) === HOSTS.length;
  if (x.unknown === COUNT) return satisfying(definitionOf(x));
  const args = x.args.map((arg) => evaluate(arg, related, scope));
  return x.unknown === RELATION ? related.has(`${args}`) : withArgs(x, args);
}

test('erasure keeps the meaning of nested quantifiers and counts', () => {
  const pairs = HOSTS.flatMap((a) => HOSTS.map((b) => `${[a, b]}`));
  const seeds = Array.from({ length: 300 }, (_, index) => index + 1);
  const wrong = seeds.filter((seed) => {
    const random = new Random(seed);
    const related = new Set(pairs.filter(() => random.happens(0.5)));
    const formula = randomFormula(random, [0], 2 + (seed % 2));
    return evaluate(new Erasure().erase(formula), related) !== evaluate(formula, related);
  });
  expect(wrong).toEqual([]);
});
