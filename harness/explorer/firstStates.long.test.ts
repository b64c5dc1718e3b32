import { describe, expect, test } from 'vitest';
import { explainFailure } from '../campaign/counterexamples/explainFailure.ts';
import type { CampaignSettings } from '../campaign/generation/settings.ts';
import { type DescribedSystem, defineSystem } from '../models/defineSystem.ts';
import { campaignAt } from '../models/system.ts';
import { explore } from './engine/breadthFirst.ts';
import { type FirstStatesResult, firstStates } from './firstStates.ts';

/** Runs a campaign's initial exploration, and lists the steps of any counterexample. */
async function exploreFirstStates(
  system: DescribedSystem<unknown>,
  settings: CampaignSettings = {},
): Promise<FirstStatesResult & { readonly steps?: readonly string[] }> {
  const protocol = campaignAt(system, 'protocol');
  const found = firstStates(await system.exploration(), protocol, { settings });
  if (found.failure === undefined) return found;
  const { transcript: steps, violation } = explainFailure(protocol, found.failure);
  expect(violation?.clause).toBe(found.failure.refusal.clause);
  // Only the schedule reproduces the violation.
  expect(explainFailure(protocol, found.failure, true).violation?.clause).toBe(violation?.clause);
  return { ...found, steps: steps.map(({ host, action, clock }) => `${host} ${action} ${clock}`) };
}

/** Each host votes once, for the first candidate that solicits its vote. */
const election = defineSystem({
  name: 'election',
  hosts: 3,
  settings: { keeps: ['vote', 'nothing'] },
  messages: { solicit: {}, vote: {} },
  initial: () => ({ votedFor: '', votes: 0, leads: false }),
  durable: ({ settings }) => (settings.keeps === 'vote' ? ['votedFor', 'votes'] : []),
  actions: {
    stand: {
      after: 250,
      do({ state, me, others, send, update }) {
        if (state.votedFor !== '') return;
        update({ votedFor: me, votes: 1 });
        send(others, { type: 'solicit' });
      },
    },
  },
  on: {
    solicit({ state, from, send, update }) {
      if (state.votedFor !== '' && state.votedFor !== from) return;
      update({ votedFor: from });
      send(from, { type: 'vote' });
    },
    vote({ state, me, update }) {
      if (state.votedFor === me && !state.leads) update({ leads: true });
    },
  },
  invariants: {
    'one host leads': ({ hosts }) => hosts.filter(({ state }) => state.leads).length < 2,
  },
});

test('a vote that is not durable yields a shortest counterexample', async () => {
  const { failure, steps } = await exploreFirstStates(election, { keeps: 'nothing' });
  expect(failure).toMatchObject({ level: 'protocol', config: { hosts: 3 }, length: 7 });
  expect(steps).toEqual([
    'a stand 250',
    'b stand 250',
    'c solicit undefined',
    'a vote undefined',
    'c restart undefined',
    'c solicit undefined',
    'b vote undefined',
  ]);
});

test('a correct system is explored completely', async () => {
  const { explored, failure } = await exploreFirstStates(election);
  expect(failure).toBeUndefined();
  expect(explored).toMatchObject([
    { instance: 'election, 3 hosts, keeps vote', states: 38, complete: true },
  ]);
});

describe('replay in the simulator', () => {
  test('preserves choices', async () => {
    const dice = defineSystem({
      name: 'dice',
      hosts: 1,
      messages: {},
      initial: () => ({ thrown: [0] }),
      actions: {
        throw({ state, choose, update }) {
          const pair = [choose([1, 2, 3]), choose([1, 2, 3])];
          if (state.thrown.length < 5) update({ thrown: [...state.thrown, ...pair] });
        },
      },
      invariants: {
        'no two pairs of threes': ({ hosts: [a] }) => !/3.3.3.3/.test(String(a.state.thrown)),
      },
    });
    const { failure } = await exploreFirstStates(dice);
    expect(failure?.schedule?.events).toEqual([
      { step: 'a', action: 'throw', choice: [2, 2], clock: 0 },
      { step: 'a', action: 'throw', choice: [2, 2], clock: 0 },
    ]);
  });

  test('advances clocks to when timers fire', async () => {
    const bomb = defineSystem({
      name: 'bomb',
      hosts: 1,
      messages: {},
      initial({ set }) {
        set('fuse', 300);
        return { exploded: false };
      },
      timers: { fuse: ({ update }) => update({ exploded: true }) },
      invariants: { 'nothing explodes': ({ hosts: [a] }) => !a.state.exploded },
    });
    expect((await exploreFirstStates(bomb)).steps).toEqual(['a fuse 300']);
  });

  test('preserves the clock readings of hosts', async () => {
    const late = defineSystem({
      name: 'late',
      hosts: 1,
      clocks: { drift: 0, tick: 50 },
      messages: {},
      initial: () => ({ isLate: false }),
      actions: {
        wake({ now, update }) {
          if (now > 100) update({ isLate: true });
        },
      },
      invariants: { 'a host wakes in time': ({ hosts: [a] }) => !a.state.isLate },
    });
    const { failure, steps } = await exploreFirstStates(late);
    expect(steps).toEqual(['a wake 150']);
    expect(failure?.schedule?.events).toMatchObject([{ clock: 150, time: 150 }]);
  });

  test('is not needed for order dependence, which campaigns allow', async () => {
    const first = defineSystem({
      name: 'first',
      hosts: 1,
      messages: {},
      initial: () => ({ seen: new Set<string>(), first: '' }),
      actions: {
        see({ state, choose, update }) {
          update({ seen: new Set([...state.seen, choose(['x', 'y'])]) });
        },
        pick({ state, update }) {
          update({ first: [...state.seen][0] ?? '' });
        },
      },
      invariants: { 'something is seen before it is picked': () => true },
    });
    const [instance] = (await first.exploration()).instances({});
    expect(instance && explore(instance.model()).counterexample).toBeDefined();
    const { explored, failure } = await exploreFirstStates(first);
    expect([explored[0]?.complete, failure]).toEqual([true, undefined]);
  });
});

test('`check` also starts with an exploration', () => {
  const check = () => election.check({ settings: { keeps: 'nothing' }, runs: 1, steps: 1 });
  expect(check).toThrow(/in 7 events[\s\S]*✗ one host leads/);
});
