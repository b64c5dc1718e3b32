// @module-tag deep

import { afterAll, expect, test } from 'vitest';
import inductiveRing from '../../examples/inductiveRing.ts';
import ring from '../../examples/ring.ts';
import twoPhase from '../../examples/twoPhase.ts';
import { compile as compileSystem } from '../../models/compile/compile.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import type { AnyDescription } from '../../models/describe/description.ts';
import { openSolver } from '../smt/solver.ts';
import { compile } from './source.ts';
import { suggest } from './suggest.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const suggestFor = (description: object, hosts: number, effort = 1) =>
  suggest(compileSystem(description as AnyDescription), [{ hosts, settings: {} }], {
    solver,
    effort,
  });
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

const vote = defineSystem({
  name: 'vote',
  messages: { vote: { side: ['left', 'right'] } },
  initial: () => ({ voted: '', decided: '' }),
  actions: {
    cast({ state, hosts, choose, send, update }) {
      if (state.voted !== '') return;
      const side = choose(['left', 'right']);
      update({ voted: side });
      send(hosts, { type: 'vote', side });
    },
    decide({ choose, quorum, update }) {
      const side = choose(['left', 'right']);
      quorum(2, { type: 'vote', side });
      update({ decided: side });
    },
  },
  collects: ['vote'],
  invariants: {
    agreement: ({ hosts }) =>
      ['left', 'right'].some((side) => hosts.every(({ state }) => state.decided !== side)),
  },
}).description;

const movingKeys = defineSystem({
  name: 'keys',
  network: 'reliable',
  messages: { move: { key: 'number' } },
  initial: ({ me, hosts }) => ({
    owned: new Set(me === hosts[0] ? [0, 1] : []),
    used: new Set<number>(),
  }),
  actions: {
    use({ state: { owned, used }, choose, update }) {
      if (owned.size > 0) update({ used: new Set(used).add(choose([...owned])) });
    },
    give({ state, next, choose, send, update }) {
      if (state.owned.size === 0) return;
      const key = choose([...state.owned]);
      const without = (keys) => new Set([...keys].filter((each) => each !== key));
      update({ owned: without(state.owned), used: without(state.used) });
      send(next, { type: 'move', key });
    },
  },
  on: {
    move: ({ state, message, update }) => update({ owned: new Set(state.owned).add(message.key) }),
  },
  invariants: {
    'one host uses a key': ({ hosts }) =>
      hosts.every((a) =>
        hosts.every((b) => a === b || [...a.state.used].every((key) => !b.state.used.has(key))),
      ),
  },
}).description;

const twoPhaseGuarantees = {
  ...twoPhase.description,
  invariants: Object.fromEntries(Object.entries(twoPhase.description.invariants).slice(0, 1)),
  packetInvariants: {},
};

test.each([
  ['the repaired ring', { ...inductiveRing.description, invariants: {}, packetInvariants: {} }],
  ['two-phase commit', twoPhaseGuarantees],
  ['a vote, by counting hosts', vote],
  ['moving keys, by their members and pairs of packets', movingKeys],
])('a few suggested invariants prove %s', async (_, description) => {
  const suggestion = await suggestFor(description, 3);
  if (!('source' in suggestion)) throw new Error(suggestion.message);
  const tables = Object.values(compile<AnyDescription>(`{${suggestion.source}}`));
  expect(tables.flatMap(Object.keys).length).toBeLessThanOrEqual(10);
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
  expect(await suggestFor(counter(-1), 1, 0.002)).toEqual(failure('limit. It tried clauses'));
});
