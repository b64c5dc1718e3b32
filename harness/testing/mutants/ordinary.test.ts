import { readdirSync, readFileSync } from 'node:fs';
import { parseAst } from 'vite';
import { describe, expect, test } from 'vitest';
import { fixedBy, isMade, reachedBy, withMistake } from './chosen.ts';
import { withOrdinaryMistakes } from './ordinary.ts';
import { isKnown, withSurvivors } from './survivors.ts';

/** A function of a, b and c that returns this code, with all its mistakes. */
function functionOf(code: string) {
  const { source, mistakes } = withOrdinaryMistakes('a.ts', `const f = (a, b, c) => ${code};`, 7);
  return { f: new Function('isMade', 'fixedBy', `${source} return f;`)(isMade, fixedBy), mistakes };
}

describe('ordinary mistakes', () => {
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
  ])('change %s, and nothing else', (_, code, right, wrong) => {
    const { f, mistakes } = functionOf(code);
    const outcomes = mistakes.map(({ id, was, is }) => [
      was,
      is,
      withMistake(id, () => f(2, 2, 0)),
    ]);
    expect(outcomes).toEqual(wrong);
    expect(f(2, 2, 0)).toBe(right);
  });

  test.each([
    ['a < b', ['a < b']],
    ['a < c', []],
    ['a && c', ['c']],
    ['c || a', ['a']],
    ['c ? a : b', []],
    ['a ?? b', ['a']],
    ['a && { b }', ['{ b }']],
    // A call may have an effect, so it is not made once more to find out.
    ['Math.abs(a) < c', ['Math.abs(a) < c']],
  ])('of %s are reached only where they make a difference', (code, expected) => {
    const { f, mistakes } = functionOf(code);
    const reached = reachedBy(() => f(2, 2, 0));
    expect(mistakes.filter(({ id }) => reached.includes(id)).map(({ was }) => was)).toEqual(
      expected,
    );
  });

  test('are named by the function or method that has them', () => {
    const source = `class Log { #at = 0; add() { this.#at++; } }
      export const start = { guard: (n: number) => n > 2 };`;
    const { mistakes } = withOrdinaryMistakes('a.ts', source, 0);
    const places = mistakes.map(({ line, within, was }) => [line, within, was]);
    expect(places).toEqual([
      [1, 'Log.at', '0'],
      [1, 'Log.add', 'this.#at++;'],
      [2, 'start.guard', 'n > 2'],
      [2, 'start.guard', '2'],
    ]);
  });

  test.each(['impl', 'protocol'])('leave every module of %s/ a program', (folder) => {
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    for (const file of files.filter((name) => /(?<!\.test)\.ts$/.test(name))) {
      const { source } = withOrdinaryMistakes(file, readFileSync(`${folder}/${file}`, 'utf8'), 0);
      expect(() => parseAst(source, { lang: 'ts' }), file).not.toThrow();
    }
  });

  test('that never end are ended', () => {
    const endless = () => {
      while (!isMade(2));
    };
    expect(() => withMistake(1, endless)).toThrow('goes on for ever');
  });
});

describe('mistakes that survive', () => {
  const source = 'export const isLate = (n: number) => n > 2;';
  const { mistakes } = withOrdinaryMistakes('a.ts', source, 0);
  const [comparison, number] = mistakes;
  const known = withSurvivors(['b.ts f: x'], ['a.ts'], [comparison]);

  test('are known by their code, whatever their line', () => {
    expect(known).toEqual(['a.ts isLate: n > 2 → (n) >= (2)', 'b.ts f: x']);
    const moved = withOrdinaryMistakes('a.ts', `\n\n${source}`, 0).mistakes;
    expect(moved.map((mistake) => isKnown(known, mistake))).toEqual([true, false]);
    expect(isKnown(known, { ...comparison, file: 'b.ts' })).toBe(false);
  });

  test('do not stand for others of their function that read the same', () => {
    const twice = withOrdinaryMistakes('a.ts', 'const pair = () => [0, 0];', 0).mistakes;
    const second = withSurvivors([], ['a.ts'], twice.slice(1));
    expect(twice.map((mistake) => isKnown(second, mistake))).toEqual([false, true]);
  });

  test('take the place of those that were known of the same files', () => {
    expect(withSurvivors(known, ['a.ts'], [number])).toEqual([
      'a.ts isLate: 2 → 2 + 1',
      'b.ts f: x',
    ]);
    expect(withSurvivors(known, ['a.ts'], [])).toEqual(['b.ts f: x']);
  });
});
