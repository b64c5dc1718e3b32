import { fc, test } from '@fast-check/vitest';
import { expect } from 'vitest';
import { equal } from '../../spec/framework/equal.ts';
import { NO_STORAGE } from './durable.ts';
import { StoredFields } from './storedFields.ts';

/** A durable field, on a disk that reads each snapshot as late as possible. */
function newDisk() {
  let snapshot = [];
  const disk = {
    ...NO_STORAGE,
    records: [],
    writes: 0,
    write([record]) {
      disk.writes++;
      disk.records.push(record);
    },
    save(chunks) {
      snapshot = chunks;
      disk.records = [];
    },
    recover() {
      snapshot = [...snapshot];
      const fields = new StoredFields(['data'], disk);
      for (const record of [...snapshot, ...disk.records]) fields.redo(record);
      return fields;
    },
  };
  return disk;
}

const range = (length: number) => Array.from({ length }, (_, index) => index);
const KEYS = [...range(12), 'a', '__proto__', 'constructor', '$map', Number.NaN];
const PRIMITIVES = [undefined, null, 0, -0, 1, Number.NaN, 'a', 1n];

/** Objects of all kinds. Each may contain only those before it, so there are aliases but no cycles. */
function newObjects() {
  const cell = { a: 0 };
  return [
    new Uint8Array(2),
    cell,
    Object.freeze({ a: Object.freeze([1]) }),
    Object.freeze({ cell }),
    Object.freeze({
      get a() {
        return Object.keys(cell).length;
      },
    }),
    [],
    Object.freeze(new Map()),
    new Set(range(12)),
    range(20).map((index) => ({ a: index % 3 })),
    Object.fromEntries(range(12).map((key) => [key, cell])),
    new Map(range(12).map((key) => [key, cell])),
  ];
}

function mutationsOf(target, index: number, value) {
  const key = KEYS[index % KEYS.length];
  if (target instanceof Uint8Array) return [() => target.fill(index)];
  if (target instanceof Map || target instanceof Set) {
    const put = (at) => (target instanceof Map ? target.set(at, value) : target.add(at));
    return [
      () => put(key),
      () => put(value),
      () => target.delete(key),
      () => target.delete(value),
      () => target.delete(key) && put(key),
    ];
  }
  if (!Array.isArray(target)) {
    const field = { value, enumerable: true, configurable: true };
    return [
      () => Reflect.defineProperty(target, key, field),
      () => Reflect.deleteProperty(target, key),
    ];
  }
  return [
    () => Reflect.set(target, index, value),
    () => target.splice(index, index % 5, value),
    () => target.push(value),
    () => target.shift(),
    () => target.reverse(),
  ];
}

const pick = (options, choice: number) => options[choice % options.length];
const choice = fc.noBias(fc.nat(1_000));
const step = fc.record({
  mutations: fc.array(fc.tuple(choice, choice, fc.nat(24), choice), { maxLength: 4 }),
  afterwards: fc.constantFrom('continue', 'check', 'snapshot', 'restart'),
});

test.prop([fc.array(step, { maxLength: 30, size: 'max' })])(
  'a step is written if and only if it changes the state, through any alias',
  (steps) => {
    const objects = newObjects();
    const state = { data: { ...objects } };
    const disk = newDisk();
    let fields = disk.recover();
    fields.write(state);
    for (const { mutations, afterwards } of steps) {
      const before = structuredClone(state);
      const { writes } = disk;
      for (const [target, kind, index, source] of mutations) {
        const value = pick([...PRIMITIVES, ...objects.slice(0, target % objects.length)], source);
        pick(mutationsOf(pick(objects, target), index, value), kind)();
      }
      disk.isLong = afterwards === 'snapshot';
      fields.write(state);
      expect(disk.writes - writes).toBe(equal(before, state) ? 0 : 1);
      if (afterwards === 'restart') fields = disk.recover();
      if (afterwards === 'check') expect(equal(disk.recover().copy, state)).toBe(true);
    }
    expect(equal(disk.recover().copy, state)).toBe(true);
  },
);

test('a change whose write failed is written by the next attempt', () => {
  const disk = newDisk();
  const fields = disk.recover();
  const { write } = disk;
  const data = [1];
  fields.write({ data });
  data.push(2);
  disk.write = () => {
    throw new Error('full');
  };
  expect(() => fields.write({ data })).toThrow('full');
  disk.write = write;
  fields.write({ data });
  expect(disk.recover().copy).toEqual({ data: [1, 2] });
});

test.each([
  ['map', (items) => new Map(items.entries())],
  ['record', (items) => ({ ...items })],
  ['list', (items) => items],
  ['set', (items) => new Set(items)],
])('the frozen items of a %s are read only once after a restart', (_, collect) => {
  let reads = 0;
  const get = (target, key) => {
    reads++;
    return target[key];
  };
  const items = range(20).map((id) => new Proxy(Object.freeze({ id }), { get }));
  const disk = newDisk();
  disk.recover().write({ data: collect(items) });
  const fields = disk.recover();
  fields.write({ data: collect(items) });
  reads = 0;
  fields.write({ data: collect([...items, 1]) });
  expect({ reads, writes: disk.writes }).toEqual({ reads: 0, writes: 2 });
});
