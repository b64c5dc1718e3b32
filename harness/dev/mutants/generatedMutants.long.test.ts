// @module-tag deep
import { readdirSync, readFileSync } from 'node:fs';
import { parseAst } from 'vite';
import { describe, expect, test } from 'vitest';
import {
  callCount,
  forceCondition,
  isMutantActive,
  mutantsReachedBy,
  withMutant,
} from './activeMutant.ts';
import { instrument } from './generatedMutants.ts';

/** Compiles `(a, b, c) => code` with all its mutants. */
function instrumentedFunction(code: string) {
  const { source, mutants } = instrument('a.ts', `const f = (a, b, c) => ${code};`, 7);
  return {
    f: new Function('isMutantActive', 'forceCondition', `${source} return f;`)(
      isMutantActive,
      forceCondition,
    ),
    mutants,
  };
}

describe('generated mutants', () => {
  test.each([
    ['a comparison', 'a < b', false, [['a < b', '(a) <= (b)', true]]],
    [
      'a sum, and a number in it',
      'a + 1',
      3,
      [
        ['a + 1', '(a) - (1)', 1],
        ['1', '1 + 1', 4],
      ],
    ],
    ['a large integer', '5n', 5n, [['5n', '5n + 1n', 6n]]],
    ['a negation', '!a', false, [['!a', 'a', 2]]],
    ['a condition', 'a ? "x" : "y"', 'x', [['a', 'false', 'y']]],
    [
      'a condition of three parts, by leaving out each',
      'a && b && c',
      0,
      [
        ['c', '', true],
        ['b', '', 0],
        ['a', '', 0],
      ],
    ],
    ['a statement, by leaving it out', '(() => { a.x; })()', undefined, [['a.x;', '', undefined]]],
  ])('change %s, and nothing else', (_, code, original, mutated) => {
    const { f, mutants } = instrumentedFunction(code);
    const outcomes = mutants.map(({ id, was, is }) => [was, is, withMutant(id, () => f(2, 2, 0))]);
    expect(outcomes).toEqual(mutated);
    expect(f(2, 2, 0)).toBe(original);
  });

  test.each([
    ['a < b', ['a < b']],
    ['a < c', []],
    ['a && c', ['c']],
    ['c || a', ['a']],
    ['c ? a : b', []],
    ['a ?? b', ['a']],
    ['a && { b }', ['{ b }']],
    // A call may have side effects, so it is not evaluated a second time to check.
    ['a && b', ['b']],
    ['Math.abs(a) < c', ['Math.abs(a) < c']],
  ])('of %s are reached only where they make a difference', (code, expected) => {
    const { f, mutants } = instrumentedFunction(code);
    const reached = mutantsReachedBy(() => f(2, 2, 0));
    expect(mutants.filter(({ id }) => reached.includes(id)).map(({ was }) => was)).toEqual(
      expected,
    );
  });

  test('are named after the enclosing function or method', () => {
    const source = `class Log { #at = 0; add() { this.#at++; } }
      export const start = { guard: (n: number) => n > 2 };`;
    const { mutants } = instrument('a.ts', source, 0);
    const locations = mutants.map(({ line, within, was }) => [line, within, was]);
    expect(locations).toEqual([
      [1, 'Log.at', '0'],
      [1, 'Log.add', 'this.#at++;'],
      [2, 'start.guard', 'n > 2'],
      [2, 'start.guard', '2'],
    ]);
  });

  test.each(['impl', 'protocol'])('keep every module of %s/ syntactically valid', (folder) => {
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    for (const file of files.filter((name) => /(?<!\.test)\.ts$/.test(name))) {
      const { source } = instrument(file, readFileSync(`${folder}/${file}`, 'utf8'), 0);
      expect(() => parseAst(source, { lang: 'ts' }), file).not.toThrow();
    }
  });

  test('are aborted if they loop for ever', () => {
    const endless = () => {
      while (!isMutantActive(2));
    };
    expect(() => withMutant(1, endless)).toThrow('does not terminate');
  });

  test('are not aborted in a run that is just as long without them', () => {
    const calls = 21_000_000;
    const long = () => {
      for (let call = 0; call < calls; call++) isMutantActive(2);
    };
    expect(() => withMutant(1, long)).toThrow('does not terminate');
    mutantsReachedBy(long);
    expect(callCount()).toBe(calls);
    expect(() => withMutant(1, long, calls)).not.toThrow();
  });
});
