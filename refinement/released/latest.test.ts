import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Log } from '../../spec/framework/log.ts';
import { Latest } from './latest.ts';

/** Generates logs that each extend an earlier log, or a copy of one. */
const logs = fc.array(fc.tuple(fc.nat(), fc.nat(3), fc.boolean()), { maxLength: 30 }).map((all) => {
  const pool: Log<readonly [name: string]>[] = [Log.of(), Log.of(['0'], ['1'])];
  for (const [parent, name, copies] of all) {
    const log = pool[parent % pool.length] ?? Log.of();
    pool.push((copies ? Log.of(...log) : log).append([`${name}`]));
  }
  return pool;
});

test('returns the last item with a name, whichever log was queried before', () => {
  fc.assert(
    fc.property(logs, fc.infiniteStream(fc.nat()), (pool, order) => {
      const latest = new Latest<readonly [name: string]>(([name]) => name);
      for (let round = 0; round < 60; round++) {
        const log = pool[order.next().value % pool.length] ?? Log.of();
        for (const name of ['0', '1', '2', '3', '4']) {
          expect(latest.in(log, [name])).toBe([...log].findLast(([each]) => each === name));
        }
      }
    }),
    { numRuns: 200 },
  );
});
