// @module-tag deep

import { afterAll, expect, test } from 'vitest';
import { commit } from '../../../dev/testing/prover/protocols/commit.ts';
import { election } from '../../../dev/testing/prover/protocols/election.ts';
import { lockServer } from '../../../dev/testing/prover/protocols/lockServer.ts';
import { paxos, paxosInvariants } from '../../../dev/testing/prover/protocols/paxos.ts';
import { ringLeader } from '../../../dev/testing/prover/protocols/ringLeader.ts';
import { toyConsensus } from '../../../dev/testing/prover/protocols/toyConsensus.ts';
import ring from '../../../examples/inductiveRing.ts';
import twoPhase from '../../../examples/twoPhase.ts';
import { compile as compileSystem } from '../../../models/compile/compile.ts';
import { resolveSettings } from '../../../models/compile/settings.ts';
import { defineSystem } from '../../../models/defineSystem.ts';
import { openProofSolver } from '../../verdict/proofSolver.ts';
import { proveParameterized } from '../induction.ts';
import { compile } from './source.ts';

const SLOW = { timeout: 900_000 };
const SEEDS = [0, 1, 2];
const solvers = await Promise.all(SEEDS.map((seed) => openProofSolver({ seed })));
afterAll(() => {
  for (const solver of solvers) solver.close();
});

function prove(description, { wrong = 'none', seed = 0, ...options } = {}) {
  const system = compileSystem(description);
  const settings = resolveSettings(system, 'wrong' in system.settings ? { wrong } : {});
  return proveParameterized(system, settings, {
    solver: solvers[seed],
    inference: 'first',
    ...options,
  });
}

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

for (const { name, description } of [
  lockServer,
  ringLeader,
  toyConsensus,
  election,
  commit,
  paxos,
]) {
  test.each(SEEDS)(`${name} is proved from its guarantee, with the seed %i`, SLOW, async (seed) => {
    const outcome = await prove(description, { seed });
    expect(outcome, outcome.message).toMatchObject({ leastHosts: description.roles ? 2 : 1 });
  });

  test.each(Object.keys(description.settings.wrong).slice(1))(
    `${name} is not proved with %s`,
    SLOW,
    async (wrong) => {
      expect(await prove(description, { wrong, effort: 0.1 })).toMatchObject({
        verdict: 'undecided',
        cause: 'solver',
      });
    },
  );
}

test.each([
  ['keys that move', movingKeys, undefined],
  ['two-phase commit with many transactions', twoPhaseGuarantees, undefined],
  ['a token ring', { ...ring.description, invariants: {}, packetInvariants: {} }, undefined],
  ['a quorum of two out of three hosts', vote, 3],
  ['a counter', counter(-1), 1],
])('%s is proved from its guarantee', SLOW, async (_, description, hosts) => {
  const outcome = await prove(description, { hosts });
  expect(outcome.verdict, outcome.message).toBe('proved');
});

test('a bug that no random behaviour reaches is not proved', SLOW, async () => {
  expect(await prove(counter(1_000), { hosts: 1 })).toMatchObject({ verdict: 'undecided' });
});

test.each([
  ['the lock server', lockServer.description, 12],
  ['Paxos', paxos.description, 15],
])('a small set of invariants for %s suffices without a search', SLOW, async (_, bare, most) => {
  const { inferred } = await prove(bare, { inference: 'small' });
  expect(inferred.length).toBeLessThanOrEqual(most);
  const pasted = { ...bare };
  for (const { table, name, source } of inferred)
    pasted[table] = { ...pasted[table], [name]: compile(source) };
  for (const seed of SEEDS)
    expect(await prove(pasted, { inference: undefined, seed })).toMatchObject({
      verdict: 'proved',
      inferred: [],
    });
});

test('the search is repeatable', SLOW, async () => {
  const { inferred } = await prove(lockServer.description);
  expect((await prove(lockServer.description)).inferred).toEqual(inferred);
});

const textbookPaxos = {
  ...paxos.description,
  ...paxosInvariants,
  invariants: { ...paxos.description.invariants, ...paxosInvariants.invariants },
};

test.each(SEEDS)(
  'Paxos is proved from its textbook invariants, with the seed %i',
  SLOW,
  async (seed) => {
    const outcome = await prove(textbookPaxos, { inference: undefined, seed });
    expect(outcome, outcome.message).toMatchObject({ verdict: 'proved', leastHosts: 1 });
  },
);

test('three promises do not suffice for its textbook invariants', SLOW, async () => {
  const outcome = await prove(textbookPaxos, { inference: undefined, wrong: 'three-promises' });
  expect(outcome.message).toContain('no proof of "a proposal from the ballot of a decision on');
});

test('the search ends at its limit', SLOW, async () => {
  const { message } = await prove(lockServer.description, { effort: 0.005 });
  expect(message).toContain('has reached its limit');
});
