import { describe, expect, test } from 'vitest';
import { IDLE } from '../../protocol/framework/action.ts';
import { TICK } from '../../protocol/framework/described/discreteTime.ts';
import { IGNORE } from '../../protocol/framework/described/handlerProtocol.ts';
import {
  actionOfHandler,
  BUILT_IN_STEPS,
  handlerOfAction,
} from '../../protocol/framework/described/names.ts';
import { SAVES } from '../../refinement/framework/monitor.ts';
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import { LOSES } from '../explorer/described/describedModel.ts';
import { exploreInstance } from '../explorer/exploreInstance.ts';
import { CLIENT_SENDS, IGNORES } from '../explorer/hosts/hostSteps.ts';
import { instanceReport } from '../explorer/results/systemReport.ts';
import { decode, defineSystem, encode } from '../index.ts';
import { FORGE } from '../prover/systems/subject.ts';

const explored = async (description) =>
  exploreInstance(
    (await defineSystem({ name: 'api', ...description }).exploration()).instances({})[0],
    {},
  );

describe('the name of a handler', () => {
  const NAMES = ['retry', ...BUILT_IN_STEPS, 'constructor', 'toString'];

  test('never becomes that of a built-in step, or of another handler', () => {
    const builtIn = [RESTART, SAVES, IDLE, IGNORE, IGNORES, TICK, LOSES, CLIENT_SENDS, FORGE];
    const names = [...builtIn, ...builtIn.map(actionOfHandler)];
    const actions = names.map(actionOfHandler);
    expect(actions.filter((action) => builtIn.includes(action))).toEqual([]);
    expect(actions.map(handlerOfAction)).toEqual(names);
  });

  test.each(NAMES)('hides no livelock: %s', async (name) => {
    const { liveness } = await explored({
      hosts: 2,
      network: 'reliable',
      messages: { request: {}, [name]: {} },
      initial: () => ({ waits: false }),
      actions: {
        begin({ state, next, send, update }) {
          if (state.waits) return;
          update({ waits: true });
          send(next, { type: 'request' });
        },
      },
      on: {
        request: ({ from, send }) => send(from, { type: name }),
        [name]: ({ update }) => update({ waits: false }),
      },
      eventually: { 'one commits': () => false },
    });
    expect(liveness?.holds).toBe(false);
  });

  test.each(NAMES)('is no obstacle to an implementation: %s', (name) => {
    const messages = { ping: {} };
    const system = defineSystem({
      name: 'api',
      hosts: 2,
      messages,
      initial({ set }) {
        set(name, 50);
        return { isPinged: false };
      },
      timers: { [name]: ({ next, send }) => send(next, { type: 'ping' }) },
      on: { ping: ({ update }) => update({ isPinged: true }) },
      invariants: { 'it is a flag': ({ hosts }) => typeof hosts[0].state.isPinged === 'boolean' },
      sometimes: { [name]: ({ hosts }) => hosts[0].state.isPinged },
      implementation: {
        create: ({ next }) => ({
          isPinged: false,
          start: (world) => world.set(name, 50),
          timer: (_, world) => world.send(next, encode(messages, { type: 'ping' })),
          receive(_, bytes) {
            if (decode(messages, bytes)) this.isPinged = true;
          },
        }),
        state: ({ isPinged }) => ({ isPinged }),
      },
    });
    expect(() => system.check({ seed: 1, runs: 5, steps: 30 })).not.toThrow();
  });

  test.each([
    [{ messages: { ['__proto__']: {} } }, '`__proto__` cannot be a name'],
    [{ messages: { m: { valueOf: { optional: 'number' } } } }, 'cannot be optional'],
    [{ invariants: { 'each handler does its work': () => true } }, 'give yours another name'],
  ])('is rejected if JavaScript or a report gives it a meaning: %#', (parts, message) => {
    const description = {
      name: 'api',
      messages: {},
      initial: () => ({}),
      invariants: { any: () => true },
    };
    expect(() => defineSystem({ ...description, ...parts })).toThrow(message);
  });
});

test('`update` stores a record that differs only in the order of its keys', async () => {
  const { found } = await explored({
    hosts: 1,
    messages: {},
    initial: () => ({ cache: { old: 1, recent: 1 } }),
    actions: { touch: ({ update }) => update({ cache: { recent: 1, old: 1 } }) },
    invariants: {
      'the order stays': ({ hosts }) => Object.keys(hosts[0].state.cache)[0] === 'old',
    },
  });
  expect(found.counterexample).toBeDefined();
});

describe('a wrong argument is an error in the handler', () => {
  const reportOf = async (step) =>
    instanceReport(
      await explored({
        hosts: 1,
        strangers: true,
        messages: { vote: { term: 'number' } },
        initial: () => ({ n: 0 }),
        actions: { step },
        timers: { wake() {} },
        collects: ['vote'],
        invariants: { any: () => true },
      }),
    );
  const vote = { type: 'vote', term: 1 };

  test.each<[string, (turn) => void]>([
    ['it passes Set {1} to `choose`', ({ choose }) => choose(new Set([1]))],
    ['it passes "yes" to `choose`', ({ choose }) => choose('yes', 'no')],
    ['too many arguments to `choose`', ({ choose }) => choose([1], [2])],
    ['it passes a function to `update`', ({ update }) => update(() => ({ n: 1 }))],
    ['it passes nothing to `update`', ({ update }) => update()],
    ['to `update`; call it', ({ update }) => update(new Map([['n', 1]]))],
    ['too many arguments to `update`', ({ update }) => update({}, { n: 1 })],
    ['to undefined, and there is no such host', ({ send }) => send(undefined, vote)],
    ['to `send`; call it', ({ send }) => send([{ name: 'a' }], vote)],
    ['too many arguments to `send`', ({ me, send }) => send(me, vote, vote)],
    ['too many arguments to `set`', ({ set }) => set('wake', 150, 300)],
    ['too many arguments to `cancel`', ({ cancel }) => cancel('wake', 'wake')],
    ['by the field `trem`', ({ quorum }) => quorum(1, { type: 'vote', trem: 1 })],
    ['too many arguments to `quorum`', ({ quorum }) => quorum(1, vote, () => true)],
    ['has received no message', ({ defer }) => defer()],
  ])('%s', async (message, step) => {
    expect(await reportOf(step)).toContain(message);
  });

  test('but not the index that a callback gets', async () => {
    const report = await reportOf(({ cancel, update }) => {
      ['wake'].forEach(cancel);
      [{ n: 1 }].forEach(update);
    });
    expect(report).not.toContain('✗');
    expect(report).toContain('`quorum` sorts its messages by sender');
  });
});

test.each([
  [['busy', 'idle'], false],
  [['idle', 'idle'], true],
])('for liveness, a handler that chooses from %j may defer for ever', async (options, holds) => {
  const { liveness } = await explored({
    hosts: 1,
    network: 'reliable',
    messages: { job: {} },
    initial: () => ({ isSent: false, isDone: false }),
    actions: {
      submit({ state, me, send, update }) {
        if (!state.isSent) send(me, { type: 'job' });
        update({ isSent: true });
      },
    },
    on: {
      job({ choose, defer, update }) {
        update({ isDone: true });
        if (choose(options) === 'busy') defer();
      },
    },
    eventually: { 'the job is done': ({ hosts }) => hosts[0].state.isDone },
  });
  expect(liveness?.holds).toBe(holds);
});
