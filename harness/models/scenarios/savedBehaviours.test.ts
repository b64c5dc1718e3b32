import { expect, test } from 'vitest';
import { encode } from '../../../impl/framework/messageBytes.ts';
import { samplesOf } from '../../campaign/generation/runs.ts';
import viewstampedHost from '../../examples/viewstampedHost.ts';
import { defineSystem } from '../defineSystem.ts';
import { campaignAt } from '../system.ts';

test('the steps of a livelock after `heal` are folded', () => {
  const { scenarios } = defineSystem({
    name: 'busy',
    hosts: 1,
    messages: {},
    initial: () => ({ isOdd: false }),
    actions: { flip: ({ state, update }) => update({ isOdd: !state.isOdd }) },
    eventually: { never: () => false },
  });
  const { text } = scenarios.replay('a flip\nheal', {});
  expect(text).toContain('no time passes');
  expect(text.split('\n').length).toBeLessThan(100);
});

test('an implementation receives a packet that its description defers', () => {
  const messages = { ping: {} };
  const system = defineSystem({
    name: 'deaf',
    hosts: 2,
    network: 'in order',
    messages,
    initial: () => ({}),
    actions: { call: ({ next, send }) => send(next, { type: 'ping' }) },
    on: { ping: ({ defer }) => defer() },
    invariants: { holds: () => true },
    implementation: {
      create: ({ next }) => ({
        receive() {},
        act(world) {
          world.send(next, encode(messages, { type: 'ping' }));
          return 'call';
        },
      }),
      state: () => ({}),
    },
  });
  const scenario = 'a call\nb receives ping';
  system.replay(scenario);
  expect(() => system.replay(scenario, { level: 'protocol' })).toThrow('not possible');
});

test('the order of a set tells two packets apart, also if the line leaves a choice out', () => {
  const system = defineSystem({
    name: 'orders',
    hosts: 1,
    messages: { ping: { items: { set: 'number' } } },
    initial: () => ({ first: -1 }),
    actions: {
      call({ me, send }) {
        send(me, { type: 'ping', items: new Set([0, 1]) });
        send(me, { type: 'ping', items: new Set([1, 0]) });
      },
    },
    on: {
      ping: ({ message, choose, update }) => update({ first: [...message.items][choose([0])] }),
    },
    invariants: { holds: () => true },
  });
  system.replay('a call\na receives ping(items Set {1, 0}) from a\nexpect a(first 1)');
});

test("a saved behaviour has the implementation's own actions, and the client that audits it", () => {
  const campaign = campaignAt(viewstampedHost);
  const [{ config, plan }] = samplesOf(campaign.shapes({ steps: 20 }), { seed: 1, numRuns: 1 });
  const { schedule } = campaign.behaviours(config).run(plan, { schedule: true });
  const text = viewstampedHost.scenarios.save({ config, schedule, level: 'impl', module: 'a.ts' });
  expect(text).toMatch(/^\w batch/m);
  expect(text).toContain('client0 sends request');
});

test('an action that neither the description nor the implementation has is an error', () => {
  expect(() => viewstampedHost.replay('\na bath')).toThrow(/The implementation takes \w+ first/);
  expect(() => viewstampedHost.replay('\nimpossible a bath')).toThrow('there is no action "bath"');
});

test('a saved behaviour lets only those hosts die that may stay down', () => {
  const idle = { initial: () => ({}) };
  const system = defineSystem({
    name: 'stalled',
    hosts: { primary: 1, backup: 1 },
    messages: {},
    roles: (role) => ({ primary: role(idle), backup: role(idle) }),
    faults: { staysDown: { backup: 1 } },
    eventually: { never: () => false },
  });
  const saved = (silent: number) =>
    system.scenarios.save({
      config: { hosts: 2, settings: {} },
      schedule: { events: [], thenFair: { seed: 1, clocks: [0, 0], silent: [silent] } },
      level: 'protocol',
      module: 'a.ts',
    });
  expect(saved(0)).toMatch(/^heal 1$/m);
  expect(saved(1)).toMatch(/^heal 1 without backup$/m);
});

test('an implementation fires a timer that its description has not set', () => {
  const system = defineSystem({
    name: 'sleepy',
    hosts: 1,
    messages: {},
    initial: () => ({}),
    timers: { alarm() {}, other() {} },
    invariants: { holds: () => true },
    implementation: {
      create: () => ({ receive() {}, start: (world) => world.set('alarm', 10), timer() {} }),
      state: () => ({}),
    },
  });
  system.replay('\na alarm');
  expect(() => system.replay('\na other')).toThrow('No step is possible');
  expect(() => system.replay('\na alarm', { level: 'protocol' })).toThrow('No step is possible');
});
