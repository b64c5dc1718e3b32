import { expect, test } from 'vitest';
import { exploreDescription } from '../../dev/testing/checkers/exploreDescription.ts';

/** The first host sends three numbers to the others, which keep them in the order of their arrival. */
const delivery = (add, empty, holds, overrides = {}) => ({
  messages: { item: { n: 'number' } },
  initial: () => ({ items: empty }),
  actions: {
    emit({ me, hosts, others, send }) {
      if (me === hosts[0]) for (const n of [1, 2, 3]) send(others, { type: 'item', n });
    },
  },
  on: { item: ({ state, message, update }) => update({ items: add(state.items, message.n) }) },
  invariants: { holds: ({ hosts }) => holds(...hosts.slice(1).map(({ state }) => state.items)) },
  ...overrides,
});

const addToSet = (items, n) => new Set(items).add(n);

test.each([
  ['a Set', addToSet, new Set(), (items) => [...items]],
  ['a Map', (items, n) => new Map(items).set(n, true), new Map(), (items) => [...items.keys()]],
  ['a record', (items, n) => ({ ...items, [`k${n}`]: n }), {}, Object.values],
  ['a Set in a list', ([items], n) => [addToSet(items, n)], [new Set()], ([items]) => [...items]],
])('every order of %s is seen by an invariant', async (_, add, empty, list) => {
  for (const order of ['1,3,2', '2,1,3', '2,3,1', '3,1,2', '3,2,1']) {
    const { found } = await exploreDescription(
      delivery(add, empty, (items) => `${list(items)}` !== order),
    );
    expect(found.counterexample?.behaviour.steps, order).toHaveLength(4);
  }
});

test('an invariant can compare the orders of two hosts', async () => {
  const agree = (a, b) => a.size < 3 || b.size < 3 || `${[...a]}` === `${[...b]}`;
  expect(
    (await exploreDescription(delivery(addToSet, new Set(), agree, { hosts: 3 }))).verdict,
  ).toContain('REFUSED');
});

test('an update that only moves an element is kept', async () => {
  const moveToEnd = (items, n) => new Set([...[...items].filter((each) => each !== n), n]);
  const description = delivery(moveToEnd, new Set([1, 2, 3]), (items) => [...items][0] === 1);
  expect((await exploreDescription(description)).verdict).toContain('REFUSED');
});

test('states are counted without their orders, unless --check-order is given', async () => {
  const description = delivery(addToSet, new Set(), () => true);
  const { found, verdict } = await exploreDescription(description);
  expect([found.distinctStates, verdict]).toEqual([
    9,
    expect.stringContaining('the search was complete'),
  ]);
  expect((await exploreDescription(description, { keepOrder: true })).found.distinctStates).toBe(
    17,
  );
});

test('a step may read the order', async () => {
  const dropsOldest = (items, n) => new Set([...addToSet(items, n)].slice(-2));
  const { verdict } = await exploreDescription(
    delivery(dropsOldest, new Set(), (items) => items.size < 3),
  );
  expect(verdict).toContain('the search was complete');
});

test('the verdict reports orders that were not checked', async () => {
  const { verdict } = await exploreDescription(
    delivery(addToSet, new Set(), () => true),
    { maxStates: 12 },
  );
  expect(verdict).toContain('not checked: other orders of the elements of Sets');
});
