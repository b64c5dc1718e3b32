import { expect, test } from 'vitest';
import { ROOT } from '../locks/calls.ts';
import { projected } from './projection.ts';

const LOCK = `${ROOT}lock/1`;
const executed = (revision, key) => ({ type: 'executed', change: { revision, type: 'set', key } });
const seen = (revision, key) => ({ ...executed(revision, key), type: 'change', watch: 'w' });
const library = (action, reply) => ({ request: { op: 'library', action }, reply });

test('leaves a history without other clients unchanged', () => {
  const history = { events: [executed(1, 'a'), seen(1, 'a')], calls: [] };
  expect(projected(history)).toBe(history);
});

test("removes other clients' changes, and numbers the rest consecutively", () => {
  const { events, calls } = projected({
    events: [executed(1, 'a'), executed(2, LOCK), executed(3, 'b'), seen(2, LOCK), seen(3, 'b')],
    calls: [
      library({ type: 'status' }, 3),
      library({ type: 'range', limit: 2 }, [['a'], [LOCK]]),
      { request: { op: 'redis', words: ['KEYS', '*'] }, reply: ['a', LOCK, '7'] },
    ],
  });
  expect(events).toEqual([executed(1, 'a'), executed(2, 'b'), seen(2, 'b')]);
  expect(calls).toMatchObject([
    library({ type: 'status' }, 2),
    library({ type: 'range', limit: 1 }, [['a']]),
    { reply: ['a'] },
  ]);
});

test('keeps a gap in a watch visible', () => {
  const changes = [executed(1, 'a'), executed(2, LOCK), executed(3, 'a'), executed(4, 'b')];
  const { events } = projected({ events: [...changes, seen(1, 'a'), seen(4, 'b')], calls: [] });
  expect(events.filter(({ type }) => type === 'change')).toEqual([seen(1, 'a'), seen(3, 'b')]);
});

test('closes the gap of revisions that a restore skips', () => {
  const skipped = { type: 'skipped', from: 1, to: 100 };
  const { events } = projected({
    events: [executed(1, 'a'), executed(2, 'b'), skipped, executed(101, 'a/n')],
    calls: [],
  });
  expect(events).toEqual([executed(1, 'a'), skipped, executed(2, 'a/n')]);
});
