import { expect, test } from 'vitest';
import { allFunctions, functionsIn, keyOf } from './functions.ts';
import { covers, parseList, unreachedAmong } from './reasons.ts';

test('each entry of the list names a function', () => {
  const functions = allFunctions();
  expect(parseList().filter((entry) => !functions.some((each) => covers(entry, each)))).toEqual([]);
});

test('an entry needs a reason', () => {
  expect(() => parseList('# Why.\na/b f\n\na/c g')).toThrow('no reason for a/c g');
});

test('the outermost named functions that were not entered are unreached', () => {
  const functions = functionsIn(
    'a',
    `class Queue {
      get size() { const twice = () => 2; }
      #evict() { function inner() {} }
    }
    const HOOKS = { close: () => [].map(() => 1) };`,
  );
  const unreached = unreachedAmong(functions, new Set([keyOf('a', 2, 'get size')]));
  expect(unreached.map(({ name }) => name)).toEqual([
    'Queue.size.twice',
    'Queue.#evict',
    'HOOKS.close',
  ]);
});
