import { describe, expect, test } from 'vitest';
import { runBatch } from '../../campaign/batch.ts';
import { OTHERS_ARE_UP, rebooting } from '../../dev/testing/checkers/rebooting.ts';
import diskless from '../../examples/diskless.ts';
import { explore } from '../../explorer/engine/breadthFirst.ts';
import { exploreInstance } from '../../explorer/exploreInstance.ts';
import { explorationGaps } from '../../explorer/results/explorationGaps.ts';
import { summary } from '../../explorer/results/systemReport.ts';
import { fullClaim } from '../../induction/induction.ts';
import { search } from '../../induction/search.ts';
import { defineSystem } from '../defineSystem.ts';
import { campaignAt, type System } from '../system.ts';
import { downSetsOf } from './failureModel.ts';

const restricted = rebooting({ faults: { mayCrash: OTHERS_ARE_UP, restarts: 2 } });
const neverCrashing = rebooting({ faults: { mayCrash: () => false } });

const batch = (system: System, level?: 'impl' | 'protocol', settings = {}) =>
  runBatch(campaignAt(system, level), { seed: 1, runs: 40, options: { steps: 150, settings } });

const instanceOf = async (system: System, settings = {}) => {
  const [instance] = (await system.exploration?.())?.instances(settings) ?? [];
  if (instance === undefined) throw new Error('no instance');
  return instance;
};

describe.each(['impl', 'protocol'] as const)('a campaign at the level %s', (level) => {
  test('crashes only the hosts that `mayCrash` allows', () => {
    expect(batch(rebooting(), level).failure?.refusal.clause).toBe('at most one is down');
    const { failure, tally } = batch(rebooting({ faults: { mayCrash: OTHERS_ARE_UP } }), level);
    expect(failure).toBeUndefined();
    expect(tally.actions['restart']).toBeGreaterThan(2 * tally.behaviours);
  });

  test('reaches the limit of restarts, and does not exceed it', () => {
    const withBoots = (max: number) =>
      rebooting({
        faults: { restarts: 2 },
        invariants: { few: ({ hosts: [a, b] }) => a.state.boots + b?.state.boots <= max },
      });
    expect(batch(withBoots(4), level).failure).toBeUndefined();
    const events = batch(withBoots(3), level).failure?.schedule?.events;
    expect(events?.filter((event) => 'restart' in event)).toHaveLength(2);
  });

  test('replays no crash that the failure model rules out', () => {
    const { config, schedule = { events: [] } } = batch(rebooting(), level).failure ?? {};
    const replay = (system: System) =>
      campaignAt(system, level).behaviours(config).replay(schedule, { asWritten: true }).violation;
    expect(replay(rebooting())).toBeDefined();
    expect(replay(restricted)).toBeUndefined();
  });
});

test('a diskless protocol with clients passes only with its failure model, and a broken one does not', () => {
  const { description } = diskless;
  expect(batch(diskless).failure).toBeUndefined();
  const { faults: _, ...unrestricted } = description;
  expect(batch(defineSystem(unrestricted)).failure?.refusal.boundary).toBe('liveness');
  const forgetful = defineSystem({
    ...description,
    on: { ...description.on, recovered: ({ update }) => update({ status: 'ready' }) },
  });
  expect(batch(forgetful).failure?.refusal.clause).toMatch(/^one machine could have given/);
});

test('a check in which no host crashes is not green, and repeats the failure model', () => {
  restricted.check({ seed: 1, runs: 20, steps: 50 });
  expect(() => neverCrashing.check({ seed: 1, runs: 20, steps: 50 })).toThrow(
    /NOT GREEN.*a host was started again.*Failure model: a host crashes only if `faults.mayCrash` allows it\./s,
  );
});

test('the explorer obeys the failure model, repeats it, and needs a crash', async () => {
  const resultOf = async (system: System, settings = {}) =>
    exploreInstance(await instanceOf(system, settings), {});
  const gapsOf = async (system: System, settings = {}) =>
    explorationGaps([await resultOf(system, settings)], {
      notBegun: [],
      leftOut: 0,
      isInterrupted: false,
    });
  expect((await resultOf(rebooting())).found.counterexample).toBeDefined();
  const result = await resultOf(restricted);
  expect(result.found.complete).toBe(true);
  expect(summary([result])).toContain(
    'Failure model: a host crashes only if all others are up; a behaviour has at most 2 restarts.',
  );
  expect(await gapsOf(restricted)).toEqual([]);
  const once = rebooting({ faults: { restarts: 1 } });
  expect(await gapsOf(once, { from: 'a boot\na restarts' })).toEqual([]);
  expect(await gapsOf(neverCrashing, { from: 'a boot\n' })).toHaveLength(1);
  expect(await gapsOf(neverCrashing)).toMatchObject([
    { text: 'the failure model never let a host crash' },
  ]);
});

test('the deep search obeys the failure model, and continues a scenario', () => {
  const searchDeep = (system: System, settings = {}) =>
    campaignAt(system).searchDeep?.({ index: 0, seed: 1, randomSteps: 0, options: { settings } });
  expect(searchDeep(rebooting())?.failure?.refusal.clause).toBe('at most one is down');
  const from = 'a start\nb start\nclient1 sends write to a\ndeliver\nb restarts';
  for (const result of [searchDeep(restricted), searchDeep(diskless, { from })]) {
    expect(result?.failure).toBeUndefined();
    expect(result?.tally.steps).toBeGreaterThan(0);
    expect(result?.tally.gaps).toEqual({});
  }
});

test('induction tries only the restarts that the failure model allows', async () => {
  const findings = async (system: System) =>
    (await system.induction?.())?.use((models) =>
      search(models, fullClaim, { seed: 1, states: 200, enough: 1, strange: 0 }),
    );
  expect((await findings(rebooting()))?.counterexamples).toHaveLength(1);
  expect(await findings(restricted)).toMatchObject({
    counterexamples: [],
    actions: { restart: {} },
  });
});

test('induction does not restart a role without `durable`', async () => {
  const counter = {
    initial: () => ({ count: 0 }),
    actions: { add: ({ state, update }) => update({ count: state.count + 1 }) },
  };
  const findings = async (durable?: readonly never[]) => {
    const system = defineSystem({
      name: 'counters',
      packetInvariants: {},
      hosts: { stable: 1, volatile: 1 },
      messages: {},
      roles: (role) => ({
        stable: role({ ...counter, ...(durable && { durable }) }),
        volatile: role({ ...counter, durable: [] }),
      }),
      spec: {
        view: ({ roles }) => roles.stable[0].state.count,
        next: { 'it grows': (before, after) => after > before },
      },
    });
    return (await system.induction?.())?.use((models) =>
      search(models, fullClaim, { seed: 1, states: 200, enough: 1, strange: 0 }),
    );
  };
  expect((await findings([]))?.counterexamples).toHaveLength(1);
  expect((await findings())?.counterexamples).toEqual([]);
});

describe('--faults', () => {
  const noCrash = { faults: 'loss,duplication,delay,pause' };

  test('omits crashes in all phases, and excuses only the goals of crashes', () => {
    const options = { seed: 1, runs: 10, steps: 50, settings: noCrash };
    rebooting().check(options);
    const sometimes = { 'a second boot': ({ hosts }) => hosts[0].state.boots > 1 };
    expect(() => rebooting({ sometimes }).check(options)).toThrow(/NOT GREEN.*a second boot/s);
    expect(batch(rebooting(), 'impl', { faults: 'crash' }).failure).toBeDefined();
  });

  test('does not explore with faults that it omits', async () => {
    expect(explore((await instanceOf(rebooting(), noCrash)).model()).complete).toBe(true);
    await expect(instanceOf(rebooting(), { faults: 'crash,loss' })).rejects.toThrow(
      '--faults omits duplication, delay, pause',
    );
  });

  test('yields to a setting of that name', () => {
    const system = rebooting({ settings: { faults: [1, 2] } });
    expect(batch(system, 'protocol', { faults: 2 }).failure?.foundIn).toMatchObject({
      settings: { faults: 2 },
    });
  });
});

test.each([
  [{ faults: {} }, '`faults` needs `mayCrash`, `restarts` or `staysDown`'],
  [{ faults: { restarts: 0 } }, '`faults.restarts` must be a positive integer'],
  [{ faults: { restarts: 1, partitions: 1 } }, '`faults` has no `partitions`'],
  [{ faults: { mayCrash: true } }, '`faults.mayCrash` must be a function or an object'],
  [{ faults: { restarts: 1 }, durable: undefined }, 'write `durable: []`'],
])('%o is rejected', (parts, message) => {
  expect(() => rebooting(parts as never)).toThrow(message);
});

test('a condition that returns no boolean is an error, and does not forbid the crash', () => {
  const system = rebooting({ faults: { mayCrash: (() => undefined) as never } });
  expect(() => batch(system)).toThrow('`faults.mayCrash`: it returns');
});

test('a role that `staysDown` omits stays up, even if it is named like a method of every object', () => {
  const configuration = { hosts: ['a', 'b'], roles: { valueOf: ['a'], backup: ['b'] } };
  const { allows } = downSetsOf({ faults: { staysDown: { backup: 1 } } }, configuration);
  expect([allows([0]), allows([1])]).toEqual([false, true]);
});
