import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { difference } from './difference.ts';
import { commonPrefixLength, equal, isPrefix } from './equal.ts';
import { concat, sharingLists } from './sharedList.ts';
import { deepFreeze } from './support/deepFreeze.ts';

const entries = (length, first = 0) =>
  Array.from({ length }, (_, index) => ({ id: first + index }));
const shared = (list, added = []) => sharingLists(() => concat(list, added));

const anyIndex = fc.oneof(fc.integer({ min: -700, max: 700 }), fc.constantFrom(0, 128, 256, 384));
const anyChange = fc.record({
  kind: fc.constantFrom('concat', 'concat', 'prefix', 'slice', 'mutate', 'freeze'),
  source: fc.nat(),
  a: anyIndex,
  b: anyIndex,
});

test('shared lists behave like arrays, and compare like them', async () => {
  const behavesAlike = (changes) => {
    const pairs = [[shared(entries(300)), entries(300)]];
    for (const { kind, source, a, b } of changes) {
      const change = (list, join) => {
        if (kind === 'concat') return join(list, entries(Math.abs(a), list.length + (b & 1)));
        if (kind === 'freeze') return deepFreeze(list);
        const copy = kind === 'slice' ? list.slice(a, b) : list.slice(0, a);
        if (kind === 'mutate') copy.splice(b, 1, { id: -1 });
        return copy;
      };
      const [list, plain] = pairs[source % pairs.length];
      const pair = [change(list, shared), change(plain, (x, y) => [...x, ...y])];
      pairs.push(pair);
      const read = (each) => [
        each.length,
        each[a],
        a in each,
        each.at(b),
        each.findLastIndex(({ id }) => id === a),
      ];
      expect(read(pair[0])).toEqual(read(pair[1]));
      for (const [other, otherPlain] of pairs) {
        const expected = commonPrefixLength(pair[1], otherPlain);
        expect(commonPrefixLength(pair[0], other)).toBe(expected);
        expect(commonPrefixLength(pair[1], other)).toBe(expected);
      }
    }
    for (const [list, plain] of pairs) {
      expect(JSON.stringify([list, Object.keys(list)])).toBe(
        JSON.stringify([plain, Object.keys(plain)]),
      );
    }
  };
  const anyChanges = fc.array(anyChange, { maxLength: 10 });
  await fc.assert(fc.property(anyChanges, behavesAlike), { numRuns: 100 });
});

test('outside the check of a trace, lists are plain', () => {
  expect(structuredClone(concat(entries(300), entries(1, 300)))).toEqual(entries(301));
});

test('a frozen shared list cannot be changed, nor can its items', () => {
  const list = deepFreeze(shared(deepFreeze(shared(entries(300))), entries(1)));
  expect(() => list.push({ id: 0 })).toThrow(TypeError);
  expect(() => Object.assign(list[300], { id: 1 })).toThrow('read only');
});

test.each([
  ['shared', shared],
  ['copied', (list, added) => [...list, ...added]],
])('comparing a growing log with a %s one reads each item a bounded number of times', (_, join) => {
  const readsFor = (length) => {
    let reads = 0;
    let recorded = [];
    let expected = [];
    for (let id = 0; id < length; id += 10) {
      const counting = entries(10, id).map((entry) => ({
        get id() {
          reads++;
          return entry.id;
        },
      }));
      recorded = deepFreeze(shared(recorded, counting));
      expected = deepFreeze(join(expected, entries(10, id)));
      expect(equal(expected, recorded)).toBe(true);
    }
    return reads;
  };
  expect(readsFor(5_000)).toBeLessThan(12 * readsFor(500));
});

test('an earlier comparison hides neither a different item nor a mutation', () => {
  const withBytes = () => deepFreeze(shared([{ bytes: Uint8Array.of(1) }], entries(400)));
  const one = withBytes();
  const other = withBytes();
  expect(isPrefix(one, other)).toBe(true);
  expect(difference(one, shared(other.with(200, { id: -1 })))?.path).toBe('[200].id');
  one[0].bytes[0] = 2;
  expect(isPrefix(one, other)).toBe(false);
});
