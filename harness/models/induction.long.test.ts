// @module-tag deep
import { expect, test } from 'vitest';
import inductive from '../examples/inductiveRing.ts';
import ring from '../examples/ring.ts';
import { fullClaim } from '../induction/induction.ts';
import { search } from '../induction/search.ts';
import { defineSystem } from './defineSystem.ts';

async function checkInduction({ induction }) {
  return (await induction()).use((models) =>
    search(models, fullClaim, { seed: 1, states: 1_000, enough: 1, strange: 3 }),
  );
}

const { description } = inductive;

test('the invariants of the repaired ring are inductive', async () => {
  const { counterexamples, actions, distinct } = await checkInduction(inductive);
  expect(counterexamples).toEqual([]);
  expect(distinct).toBeGreaterThan(100);
  for (const name of ['pass', 'token', 'thanks']) expect(actions[name].changing).toBeGreaterThan(0);
});

const without = (table, name) =>
  Object.fromEntries(Object.entries(table).filter(([each]) => each !== name));
test.each([
  ...Object.keys(description.invariants).map((name) => ['invariants', name]),
  ...Object.keys(description.packetInvariants).map((name) => ['packetInvariants', name]),
])('in %s, "%s" is needed', async (part, name) => {
  const weaker = defineSystem({ ...description, [part]: without(description[part], name) });
  expect((await checkInduction(weaker)).counterexamples).toHaveLength(1);
});

test('the bug of the ring is a counterexample', async () => {
  const { counterexamples } = await checkInduction(
    defineSystem({ ...description, on: ring.description.on }),
  );
  expect(counterexamples).toHaveLength(1);
});

test('a handler that reads the clock of the process is a counterexample', async () => {
  const on = { ...description.on, thanks: () => void Date.now() };
  const { counterexamples } = await checkInduction(defineSystem({ ...description, on }));
  expect(JSON.stringify(counterexamples)).toContain('it must not call `Date.now`');
});

test('a system without packet invariants has no induction check', async () => {
  await expect(ring.induction()).rejects.toThrow('has no `packetInvariants`');
});
