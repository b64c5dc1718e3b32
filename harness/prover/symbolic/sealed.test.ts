import { expect, test } from 'vitest';
import { identical } from '../../../refinement/framework/proof/facts.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { toySubject } from '../../dev/testing/prover/layered/toy.ts';
import { Annotations } from '../layered/annotations.ts';
import { withHooks } from '../layered/session.ts';
import { isTerm } from '../smt/terms.ts';
import { attempt, execute, Unsupported } from './context.ts';
import { havoc } from './encoding.ts';
import { interpret } from './heap.ts';
import { SEALED } from './sealed.ts';

const VALUES = [null, undefined, 0, 1, false, true, '', 'x', {}, { length: 1 }, [], [1]];

/** What the interpreter knows of the result for any two values. */
const resultOf = (program: object) =>
  withHooks(new Annotations(toySubject(), 'proof'), async () => {
    const { result, failures } = execute(() =>
      attempt(() => interpret(program, havoc(SEALED, 'a'), havoc(SEALED, 'b'))),
    );
    if (result instanceof Unsupported || failures.some(({ kind }) => kind === 'unsupported'))
      return 'refused';
    return isTerm(result) ? 'unknown' : result;
  });

test.each([
  (a, b) => a ?? b,
  (a, b) => a || b,
  (a, b) => a && b,
  (a, b) => a === b,
  (a, b) => a < b,
  (a, b) => Object.is(a, b),
  (a) => (a ? 1 : 0),
  (a) => a !== undefined,
  (a) => typeof a,
  (a) => a.length,
  (a) => a?.length,
  (a) => `${a}`,
  (a) => 'length' in a,
  (a) => ({ ...a }),
  (a) => [...a],
  (a = 0) => a,
  ({ length }) => length,
  (a) => Boolean(a),
  (a) => Array.isArray(a),
  (a) => Number.isSafeInteger(a),
  (a) => Object.keys(a),
  (a) => JSON.stringify({ a }),
  (a) => new Set([a]),
  (a) => new Set([0]).has(a),
  (a) => new Map([[0, 1]]).get(a),
  (a) => [null].includes(a),
  (a) => [a].indexOf(null),
  (a) => [a].filter((each) => each),
  (a) => [a].flat(),
  (a) => [0].concat(a),
  (a) => {
    switch (a) {
      case null:
        return 0;
      default:
        return 1;
    }
  },
])('%s inspects a sealed value', async (program) => {
  expect(await resultOf(program)).toBe('refused');
});

test.each([
  (a) => equal({ ...{ a } }?.a, a),
  (a, b) => identical([a, b].map((each) => ({ each })).at(-1), { each: b }),
  (a) => equal(new Map([[0, a]]).get(0), a),
  (a, b) => equal(a, b),
  (a, b) => identical(a, b),
  (a) => equal(a, null),
  (a) => equal({ a }, { a: {} }),
])('%s has a known result only if Node has one for all values', async (program) => {
  const results = new Set(VALUES.flatMap((a) => VALUES.map((b) => program(a, b))));
  expect(await resultOf(program)).toBe(results.size > 1 ? 'unknown' : [...results][0]);
});
