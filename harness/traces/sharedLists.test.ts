import { describe, expect, it } from 'vitest';
import { equal } from '../../spec/framework/equal.ts';
import { deepFreeze } from '../../spec/framework/support/deepFreeze.ts';
import { SharedLists } from './sharedLists.ts';

describe('sharing the lists of a recorded state', () => {
  it('compares only the new items of a growing log', () => {
    const lists = new SharedLists();
    let reads = 0;
    let expected: readonly unknown[] = [];
    let recorded: readonly unknown[] = [];
    for (let id = 0; id < 100; id++) {
      const entry = {
        get id() {
          reads++;
          return id;
        },
      };
      expected = deepFreeze([...expected, { id }]);
      recorded = [...recorded, entry];
      expect(Object(lists.share('a', { log: expected }, { log: recorded })).log).toBe(expected);
    }
    expect(reads).toBe(100);
  });

  it.each([
    ['an earlier item differs', [{ id: 7 }, { id: 2 }]],
    ['an item is missing', [{ id: 1 }]],
  ])('keeps the recorded list if %s', (_, log) => {
    const lists = new SharedLists();
    const expected = deepFreeze({ log: [{ id: 1 }, { id: 2 }] });
    lists.share('a', expected, { log: [{ id: 1 }, { id: 2 }] });
    expect(lists.share('a', expected, { log })).toEqual({ log });
  });

  it('does not hide a mutation', () => {
    const lists = new SharedLists();
    const bytes = Uint8Array.of(1);
    const expected = deepFreeze({ log: [{ bytes }] });
    const recorded = { log: [{ bytes: Uint8Array.of(1) }] };
    expect(equal(expected, lists.share('a', expected, recorded))).toBe(true);
    bytes[0] = 2;
    expect(equal(expected, lists.share('a', expected, recorded))).toBe(false);
  });
});
