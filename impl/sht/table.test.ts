import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Bound, KEY_INF, KEY_ZERO, type Key } from './messages.ts';
import { PackedEntries } from './packedEntries.ts';
import { Table } from './table.ts';

const MAX_KEY = KEY_INF - 1n;

/** A naive reference model of the table. */
class Model {
  readonly map = new Map<Key, string>();

  within(low: Bound, high: Bound): (readonly [Key, string])[] {
    const inside = [...this.map].filter(([key]) => low <= key && key < high);
    return inside.sort(([a], [b]) => (a < b ? -1 : 1));
  }
}

/** Encodes entries as in a message, and reads them back packed. */
function packed(entries: readonly (readonly [Key, string])[]): PackedEntries {
  const parts = entries.map(([k, v]) => {
    const bytes = Buffer.alloc(16 + v.length, v.length > 0 ? `${'-'.repeat(16)}${v}` : 0);
    bytes.writeBigUInt64BE(k, 0);
    bytes.writeBigUInt64BE(BigInt(v.length), 8);
    return bytes;
  });
  const input = { bytes: Buffer.concat([Buffer.alloc(3), ...parts]), at: 3 };
  const read = PackedEntries.read(input, entries.length);
  if (read === undefined || input.at !== input.bytes.length) throw new Error('cannot be read');
  expect([...read]).toEqual(entries);
  return read;
}

test('truncated packed entries are rejected', () => {
  const bytes = Buffer.alloc(40);
  bytes.writeBigUInt64BE(5n, 8);
  expect(PackedEntries.read({ bytes: bytes.subarray(0, 21), at: 0 }, 1)?.length).toBe(1);
  for (const [end, count] of [
    [20, 1],
    [15, 1],
    [36, 2],
  ] as const) {
    expect(PackedEntries.read({ bytes: bytes.subarray(0, end), at: 0 }, count)).toBeUndefined();
  }
  bytes.writeBigUInt64BE(2n ** 32n, 8);
  expect(PackedEntries.read({ bytes, at: 0 }, 1)).toBeUndefined();
});

/** A small set of keys. Some differ only in their low halves, others in their high halves. */
test('packed entries know whether their keys ascend', () => {
  const keys = fc.array(fc.constantFrom(0n, 1n, 2n, 1n << 32n, (1n << 32n) + 1n, 2n << 32n), {
    maxLength: 3,
  });
  fc.assert(
    fc.property(keys, (all) => {
      const isAscending = all.every((each, index) => index === 0 || all[index - 1] < each);
      expect(packed(all.map((each) => [each, ''])).isAscending).toBe(isAscending);
    }),
    { numRuns: 500 },
  );
});

const key = fc
  .tuple(fc.nat(3), fc.nat(40))
  .map(([half, rest]) => (BigInt(half) << 32n) + BigInt(rest) * 0x0600_0000n)
  .chain((base) => fc.constantFrom(base, base + 1n, MAX_KEY - base));
const bound: fc.Arbitrary<Bound> = fc.oneof(key, fc.constantFrom(KEY_ZERO, KEY_INF));
const value = fc.string({ maxLength: 5 });

type Operation = (table: Table, model: Model) => void;
const operation: fc.Arbitrary<Operation> = fc.oneof(
  fc.tuple(key, value).map(
    ([k, v]): Operation =>
      (table, { map }) => {
        table.set(k, v);
        map.set(k, v);
      },
  ),
  // A run of ascending or descending keys, so that blocks fill and split.
  fc.tuple(key, fc.nat(700), fc.boolean()).map(
    ([k, count, isAscending]): Operation =>
      (table, { map }) => {
        for (let step = 0n; step < count; step++) {
          const next = BigInt.asUintN(64, k + (isAscending ? step : -step) * 0x1000_0001n);
          table.set(next, `${step}`);
          map.set(next, `${step}`);
        }
      },
  ),
  // A delegation, which may overlap existing keys.
  fc.tuple(key, fc.nat(700), fc.constantFrom(1n, 0x100n, 0x1000_0001n), fc.boolean()).map(
    ([k, count, distance, clears]): Operation =>
      (table, model) => {
        const keys = Array.from({ length: count }, (_, step) => k + BigInt(step) * distance);
        const entries = keys
          .filter((each) => each <= MAX_KEY)
          .map((each) => [each, `p${each}`] as const);
        if (clears) {
          table.clear(k, KEY_INF);
          for (const [each] of model.within(k, KEY_INF)) model.map.delete(each);
        }
        table.add(packed(entries));
        for (const [each, v] of entries) model.map.set(each, v);
      },
  ),
  key.map(
    (k): Operation =>
      (table, { map }) => {
        table.delete(k);
        map.delete(k);
      },
  ),
  fc.nat(5).map(
    (keptResidue): Operation =>
      (table, model) => {
        for (const [index, [k]] of model.within(KEY_ZERO, KEY_INF).entries()) {
          if (index % 6 === keptResidue) continue;
          table.delete(k);
          model.map.delete(k);
        }
      },
  ),
  fc.tuple(bound, bound).map(
    ([low, high]): Operation =>
      (table, model) => {
        table.clear(low, high);
        for (const [k] of model.within(low, high)) model.map.delete(k);
      },
  ),
);

test('a table behaves like an ordered map under any sequence of operations', () => {
  fc.assert(
    fc.property(
      fc.array(operation, { maxLength: 12 }),
      key,
      bound,
      bound,
      (operations, k, low, high) => {
        const [table, model] = [new Table(), new Model()];
        for (const apply of operations) {
          apply(table, model);
          expect(table.size).toBe(model.map.size);
          expect(table.get(k)).toBe(model.map.get(k));
          const bytes = [...model.map.values()].reduce((sum, each) => sum + 64 + each.length, 0);
          expect(table.bytes).toBe(bytes);
        }
        const all = model.within(KEY_ZERO, KEY_INF);
        expect([...table]).toEqual(all);
        expect(all.filter(([each, expected]) => table.get(each) !== expected)).toEqual([]);
        const inside = model.within(low, high);
        expect([...table.within(low, high)]).toEqual(inside);
        expect(table.count(low, high)).toBe(inside.length);
      },
    ),
    { numRuns: 200 },
  );
});

const tableWithKeys = (count: number, valueAt: (index: number) => string): Table => {
  const table = new Table();
  for (let index = 0; index < count; index++) table.set(BigInt(index) * 10n, valueAt(index));
  return table;
};

test('a snapshot is unaffected by later operations', () => {
  fc.assert(
    fc.property(
      fc.array(operation, { maxLength: 8 }),
      fc.array(operation, { maxLength: 4 }),
      (operations, later) => {
        const [table, model] = [new Table(), new Model()];
        for (const each of operations) each(table, model);
        const before = model.within(KEY_ZERO, KEY_INF);
        const snapshots = [table.snapshot(), table.snapshot()];
        for (const each of later) each(table, model);
        for (const snapshot of snapshots) expect([...snapshot]).toEqual(before);
        expect([...table]).toEqual(model.within(KEY_ZERO, KEY_INF));
      },
    ),
    { numRuns: 200 },
  );
});

test('a prefix has at most maxKeys keys', () => {
  const table = tableWithKeys(1_000, () => 'ab');
  const keysOf = (low: Bound, high: Bound, maxKeys: number, maxBytes = Infinity) => {
    const { entries, next } = table.prefix(low, high, maxKeys, maxBytes);
    return [entries.map(([each]) => each), next];
  };
  expect(keysOf(KEY_ZERO, KEY_INF, 2)).toEqual([[0n, 10n], 20n]);
  expect(keysOf(5n, 40n, 3)).toEqual([[10n, 20n, 30n], undefined]);
  expect(keysOf(5n, 41n, 3)).toEqual([[10n, 20n, 30n], 40n]);
  expect(keysOf(11n, 19n, 3)).toEqual([[], undefined]);
  expect(table.prefix(KEY_ZERO, KEY_INF, 400, Infinity).entries.length).toBe(400);
});

test('a prefix has at most maxBytes bytes, but at least one key', () => {
  const table = tableWithKeys(5, (index) => 'x'.repeat(index));
  const count = (low: Bound, maxBytes: number): number =>
    table.prefix(low, KEY_INF, 9, maxBytes).entries.length;
  expect(count(0n, 0)).toBe(1);
  expect(count(0n, 2)).toBe(2);
  expect(count(0n, 3)).toBe(3);
  expect(count(40n, 1)).toBe(1);
  expect(count(30n, 6)).toBe(1);
  expect(count(30n, 7)).toBe(2);
});

test('keys are found by their ranks', () => {
  const table = tableWithKeys(1_000, () => '');
  expect(table.keysAtRanks([])).toEqual([]);
  expect(table.keysAtRanks([0, 1, 255, 256, 257, 512, 999])).toEqual([
    0n,
    10n,
    2_550n,
    2_560n,
    2_570n,
    5_120n,
    9_990n,
  ]);
  table.clear(100n, 9_900n);
  expect(table.keysAtRanks([9, 10, 19])).toEqual([90n, 9_900n, 9_990n]);
});
