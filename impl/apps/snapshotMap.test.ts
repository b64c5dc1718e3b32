import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { LargeMap, SnapshotMap } from './snapshotMap.ts';

const KEY = fc.nat(20);

/** What is done to a map: snapshots are begun, read further and given up meanwhile. */
const ACTS = fc.array(
  fc.oneof(
    { weight: 6, arbitrary: fc.record({ type: fc.constant('set' as const), at: KEY }) },
    { weight: 4, arbitrary: fc.record({ type: fc.constant('delete' as const), at: KEY }) },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('begin' as const), at: KEY }) },
    { weight: 4, arbitrary: fc.record({ type: fc.constant('read' as const), at: KEY }) },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('return' as const), at: KEY }) },
  ),
  { maxLength: 200, size: 'max' },
);

const sorted = (entries: Iterable<readonly [number, number]>) =>
  [...entries].sort(([a], [b]) => a - b);

interface Reading {
  readonly expected: readonly (readonly [number, number])[];
  readonly rest: Iterator<readonly [number, number]>;
  readonly read: (readonly [number, number])[];
}

describe('a map with snapshots', () => {
  test('has what a map has, and each snapshot what the map had when it began', () => {
    fc.assert(
      fc.property(ACTS, (acts) => {
        const [map, tried] = [new Map<number, number>(), new SnapshotMap<number, number>()];
        const readings: Reading[] = [];
        const readFurther = (place: number) => {
          const reading = readings[place];
          if (reading === undefined) return;
          const { done, value } = reading.rest.next();
          if (!done) reading.read.push(value);
          else {
            readings.splice(place, 1);
            expect(sorted(reading.read)).toEqual(reading.expected);
          }
        };
        acts.forEach(({ type, at }, value) => {
          const place = at % Math.max(1, readings.length);
          if (type === 'set') {
            map.set(at, value);
            tried.set(at, value);
          } else if (type === 'delete') expect(tried.delete(at)).toBe(map.delete(at));
          else if (type === 'begin') {
            readings.push({ expected: sorted(map), rest: tried.snapshot(), read: [] });
          } else if (type === 'read') readFurther(place);
          else readings.splice(place, 1)[0]?.rest.return?.();
          expect(tried.size).toBe(map.size);
          expect([tried.get(at), tried.has(at)]).toEqual([map.get(at), map.has(at)]);
        });
        while (readings.length > 0) readFurther(0);
        expect([...tried.keys()].sort((a, b) => a - b)).toEqual(sorted(map).map(([key]) => key));
        for (let key = 0; key <= 20; key++) expect(tried.get(key)).toBe(map.get(key));
      }),
      { numRuns: 100 },
    );
  });
});

const CHANGES = fc.array(
  fc.oneof(
    fc.record({ type: fc.constant('set' as const), key: KEY, value: fc.nat() }),
    fc.record({ type: fc.constant('delete' as const), key: KEY, value: fc.constant(0) }),
  ),
  { maxLength: 100 },
);

describe('a large map', () => {
  test('has what a map of one part has, however small its parts', () => {
    fc.assert(
      fc.property(CHANGES, fc.integer({ min: 1, max: 8 }), (acts, part) => {
        const map = new Map<number, number>();
        const large = new LargeMap<number, number>(part);
        for (const { type, key, value } of acts) {
          if (type === 'delete') expect(large.delete(key)).toBe(map.delete(key));
          else {
            map.set(key, value);
            large.set(key, value);
          }
          expect(large.size).toBe(map.size);
        }
        expect([...large.keys()].sort()).toEqual([...map.keys()].sort());
        for (let key = 0; key <= 20; key++) {
          expect([large.get(key), large.has(key)]).toEqual([map.get(key), map.has(key)]);
        }
      }),
    );
  });

  test('has a value that is falsy, too', () => {
    const map = new LargeMap<string, string>(1);
    map.set('a', '');
    map.set('b', '1');
    expect([map.get('a'), map.get('b'), map.get('c')]).toEqual(['', '1', undefined]);
  });
});
