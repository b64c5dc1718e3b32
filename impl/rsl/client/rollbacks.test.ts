import { expect, test } from 'vitest';
import { Rollbacks } from './rollbacks.ts';

/** The count after each handshake, which is a server's index and a letter for each of its starts. */
function countsAfter(...handshakes: readonly (readonly [number, string?])[]) {
  const rollbacks = new Rollbacks();
  return handshakes.map(([server, starts]) => {
    rollbacks.observe(server, starts?.split(''));
    return rollbacks.count;
  });
}

test('restarts are not rollbacks, even with a hello without starts in between', () => {
  expect(countsAfter([0, 'a'], [1, 'x'], [0, 'a'], [0], [0, 'abc'], [0, 'cd']).at(-1)).toBe(0);
});

test('a rollback counts once, however many servers show it', () => {
  expect(countsAfter([0, 'ab'], [1, 'xy'], [0], [0, 'ac'], [1, 'xz'], [1, 'xw'])).toEqual([
    0, 0, 0, 1, 1, 2,
  ]);
});
