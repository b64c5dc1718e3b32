import { afterAll, expect, test } from 'vitest';
import inductiveRing from '../../examples/inductiveRing.ts';
import ring from '../../examples/ring.ts';
import twoPhase from '../../examples/twoPhase.ts';
import { defineSystem } from '../../system/defineSystem.ts';
import type { AnyDescription } from '../../system/description.ts';
import { openSolver } from '../smt/solver.ts';
import { compile } from './source.ts';
import { suggest } from './suggest.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const suggestFor = (description: object, hosts: number, effort = 1) =>
  suggest(description as AnyDescription, [{ hosts, settings: {} }], { solver, effort });
const failure = (text: string) => ({
  message: expect.stringContaining(text),
  hint: expect.any(String),
});

/** Counts in two fields. At `skipped`, one of them falls behind. */
const counter = (skipped: number, name = 'the fields never differ') =>
  defineSystem({
    name: 'counter',
    hosts: 1,
    messages: {},
    initial: () => ({ count: 0, copy: 0, hasDiffered: false }),
    actions: {
      add: ({ state: { count, copy }, update }) =>
        update({
          count: count + 1,
          copy: count === skipped ? copy : copy + 1,
          hasDiffered: count !== copy,
        }),
    },
    invariants: { [name]: ({ hosts }) => !hosts[0].state.hasDiffered },
  }).description;

test.each([
  ['the repaired ring', { ...inductiveRing.description, invariants: {}, packetInvariants: {} }],
  ['two-phase commit', twoPhase.description],
])('a few suggested invariants prove %s', async (_, description) => {
  const suggestion = await suggestFor(description, 3);
  if (!('source' in suggestion)) throw new Error(suggestion.message);
  const { invariants, packetInvariants } = compile<AnyDescription>(`{${suggestion.source}}`);
  expect(Object.keys({ ...invariants, ...packetInvariants }).length).toBeLessThanOrEqual(10);
  expect(suggestion.source.split('\n').length).toBeLessThan(90);
  expect(suggestion.source).not.toMatch(/'[abc]'|[3-9]/);
});

test('the ring with its bug gets no suggestion', async () => {
  expect(await suggestFor(ring.description, 3)).toEqual(failure('no invariant can help'));
});

test('a bug that no random behaviour reaches gets none either', async () => {
  expect(await suggestFor(counter(1_000_000), 1)).toEqual(failure('`add` at a from violating'));
});

test('the proof rejects clauses that suffice only for small collections', async () => {
  const { description } = defineSystem({
    name: 'list',
    hosts: 1,
    messages: {},
    initial: () => ({ list: [] as readonly number[] }),
    actions: {
      add: ({ state: { list }, update }) => update({ list: [...list, 0] }),
    },
    invariants: { 'the list is short': ({ hosts }) => hosts[0].state.list.length < 1_000 },
  });
  expect(await suggestFor(description, 1)).toEqual(failure('could not be proved'));
});

test('a suggestion is repeatable, and avoids the names that are taken', async () => {
  const name = 'each host has consistent `count` and `copy`';
  const suggestion = await suggestFor(counter(-1, name), 1);
  expect(suggestion).toEqual({ source: expect.stringContaining(`'${name} (2)'`) });
  expect(await suggestFor(counter(-1, name), 1)).toEqual(suggestion);
});

test('the search ends at its limit', async () => {
  expect(await suggestFor(counter(-1), 1, 0.002)).toEqual(failure('limit'));
});
