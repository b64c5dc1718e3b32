import { describe, expect, test } from 'vitest';
import { type DescribedSystem, defineSystem } from '../../system/defineSystem.ts';
import { campaignAt } from '../../system/system.ts';
import { explainFailure } from '../campaign/explainFailure.ts';
import type { CampaignSettings } from '../campaign/settings.ts';
import { explore } from './breadthFirst.ts';
import { type FirstFound, firstStates } from './firstStates.ts';

/** What a campaign begins with, and the story of what is refused. */
async function begin(
  system: DescribedSystem<unknown>,
  settings: CampaignSettings = {},
): Promise<FirstFound & { readonly story?: readonly string[] }> {
  const protocol = campaignAt(system, 'protocol');
  const found = firstStates(await system.exploration(), protocol, { settings });
  if (found.failure === undefined) return found;
  const { story, refusal } = explainFailure(protocol, found.failure);
  expect(refusal?.clause).toBe(found.failure.refusal.clause);
  // Only the schedule leads there.
  expect(explainFailure(protocol, found.failure, true).refusal?.clause).toBe(refusal?.clause);
  return { ...found, story: story.map(({ host, action, clock }) => `${host} ${action} ${clock}`) };
}

/** Each host votes once, for the first that asks. */
const election = defineSystem({
  name: 'election',
  hosts: 3,
  settings: { keeps: ['vote', 'nothing'] },
  messages: { ask: {}, vote: {} },
  initial: () => ({ votedFor: '', votes: 0, leads: false }),
  durable: ({ settings }) => (settings.keeps === 'vote' ? ['votedFor', 'votes'] : []),
  actions: {
    stand: {
      after: 250,
      do({ state, me, others, send, update }) {
        if (state.votedFor !== '') return;
        update({ votedFor: me, votes: 1 });
        send(others, { type: 'ask' });
      },
    },
  },
  on: {
    ask({ state, from, send, update }) {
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

test('a vote that is not durable is refused, in as few steps as can be', async () => {
  const { failure, story } = await begin(election, { keeps: 'nothing' });
  expect(failure).toMatchObject({ level: 'protocol', config: { hosts: 3 }, length: 7 });
  expect(story).toEqual([
    'a stand 250',
    'b stand 250',
    'c ask undefined',
    'a vote undefined',
    'c restart undefined',
    'c ask undefined',
    'b vote undefined',
  ]);
});

test('of a right system all states are explored', async () => {
  const { explored, failure } = await begin(election);
  expect(failure).toBeUndefined();
  expect(explored).toMatchObject([
    { instance: 'election, 3 hosts, keeps vote', states: 38, complete: true },
  ]);
});

describe('what becomes of', () => {
  test('choices', async () => {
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
    const { failure } = await begin(dice);
    expect(failure?.schedule?.events).toEqual([
      { step: 'a', action: 'throw', choice: [2, 2], clock: 0 },
      { step: 'a', action: 'throw', choice: [2, 2], clock: 0 },
    ]);
  });

  test('timers: clocks read when they go off', async () => {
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
    expect((await begin(bomb)).story).toEqual(['a fuse 300']);
  });

  test('clocks that hosts read', async () => {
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
    const { failure, story } = await begin(late);
    expect(story).toEqual(['a wake 150']);
    expect(failure?.schedule?.events).toMatchObject([{ clock: 150, time: 150 }]);
  });

  test('hosts that depend on the order of elements: nothing, as campaigns allow that', async () => {
    const first = defineSystem({
      name: 'first',
      hosts: 1,
      messages: {},
      initial: () => ({ seen: new Set<string>(), first: '' }),
      actions: {
        see({ state, choose, update }) {
          update({ seen: new Set([...state.seen, choose(['x', 'y'])]) });
        },
        tell({ state, update }) {
          update({ first: [...state.seen][0] ?? '' });
        },
      },
      invariants: { 'something is seen before it is told': () => true },
    });
    const [instance] = (await first.exploration()).instances({});
    expect(instance && explore(instance.model()).counterexample).toBeDefined();
    const { explored, failure } = await begin(first);
    expect([explored[0]?.complete, failure]).toEqual([true, undefined]);
  });
});

test('a check in a test suite begins so, too', () => {
  const check = () => election.check({ settings: { keeps: 'nothing' }, runs: 1, steps: 1 });
  expect(check).toThrow(/in 7 events[\s\S]*✗ one host leads/);
});
