// @module-tag deep

import { describe, expect, test } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import chain from '../examples/chain.ts';
import crdt from '../examples/crdt.ts';
import mutex from '../examples/mutex.ts';
import paxosCommit from '../examples/paxosCommit.ts';
import twoPhase from '../examples/twoPhase.ts';
import { DescribedModel } from '../explorer/described/describedModel.ts';
import { explore } from '../explorer/engine/breadthFirst.ts';
import { exploreInstance, hasCounterexample } from '../explorer/exploreInstance.ts';
import { firstStates } from '../explorer/firstStates.ts';
import { DescribedProtocol } from './compile/describedProtocol.ts';
import { defineSystem } from './defineSystem.ts';
import { smallSystemOf } from './explore/smallSystem.ts';
import { campaignAt } from './system.ts';

const exploreSystem = async (system, settings = {}, options = {}) =>
  exploreInstance((await system.exploration()).instances(settings)[0], options);

/** Runs only random behaviours, without a campaign's initial exploration. Returns the shrunk failure, if any. */
const failureOf = (system, options = {}, runs = 60) =>
  runBatch(campaignAt(system, 'protocol'), { options: { steps: 100, ...options }, seed: 1, runs })
    .failure;

/** Returns whether the explorer finds a violation, and whether random behaviours do. */
const verdicts = async (system) => [
  hasCounterexample(await exploreSystem(system)),
  failureOf(system) !== undefined,
];

const RELIABLE_IN_ORDER = ['reliable', 'in order'];

/** A sender sends 1, 2 and 3. A receiver, which may crash, records the numbers that arrive. */
const threeMessages = (network, overrides, shouldDefer = () => false) =>
  defineSystem({
    name: 'three',
    hosts: { sender: 1, receiver: 1 },
    network,
    messages: { number: { n: 'number' } },
    roles: (role) => ({
      sender: role({
        initial: () => ({ sent: 0 }),
        actions: {
          next({ state: { sent }, roles, send, update }) {
            if (sent === 3) return;
            update({ sent: sent + 1 });
            send(roles.receiver, { type: 'number', n: sent + 1 });
          },
        },
      }),
      receiver: role({
        initial: () => ({ got: '' }),
        durable: ['got'],
        on: {
          number(delivery) {
            const { state, message, update, defer } = delivery;
            if (state.got.length < 4) update({ got: state.got + message.n });
            if (shouldDefer(delivery)) defer();
          },
        },
      }),
    }),
    invariants: { 'the property holds': () => true },
    ...overrides,
  });
const checkReceived = (holds) => ({
  'the property holds': ({ roles }) => holds(roles.receiver[0].state.got),
});

describe('networks', () => {
  const GUARANTEES = {
    once: { invariants: checkReceived((text) => new Set(text).size === text.length) },
    ordered: { invariants: checkReceived((text) => [...text].sort().join('') === text) },
    complete: { eventually: checkReceived((text) => new Set(text).size === 3) },
  };
  test.each([
    ['lossy', []],
    ['reliable', ['once', 'complete']],
    ['in order', ['once', 'ordered']],
    [RELIABLE_IN_ORDER, ['once', 'ordered', 'complete']],
  ])('%s guarantees exactly %s', async (network, guaranteed) => {
    for (const [name, property] of Object.entries(GUARANTEES)) {
      const isBroken = !guaranteed.includes(name);
      expect(await verdicts(threeMessages(network, property)), name).toEqual([isBroken, isBroken]);
    }
  });

  test('a deferred message stays queued, and blocks later ones on an ordered network', async () => {
    const backwards = ({ state, message }) => message.n !== 3 - state.got.length;
    const property = { eventually: checkReceived((text) => text === '321') };
    expect(await verdicts(threeMessages('reliable', property, backwards))).toEqual([false, false]);
    expect(await verdicts(threeMessages(RELIABLE_IN_ORDER, property, backwards))).toEqual([
      true,
      true,
    ]);
  });

  test('shrinking preserves the network guarantees', () => {
    const system = threeMessages(({ settings }) => (settings.safe ? RELIABLE_IN_ORDER : 'lossy'), {
      settings: { safe: [false, true] },
      invariants: checkReceived((text) => !text.includes('3')),
    });
    const { config, schedule } = failureOf(system, { settings: { safe: true } });
    expect(config.settings).toEqual({ safe: true });
    expect(schedule.events.filter((event) => event.receives)).toHaveLength(3);
  });

  test('the explorer checks packet invariants while a packet can still arrive', async () => {
    const packetInvariants = {
      'it is the latest': ({ msg }, { roles }) => msg.n === roles.sender[0].state.sent,
    };
    const { found } = await exploreSystem(threeMessages('lossy', { packetInvariants }));
    expect(found.counterexample.behaviour.steps).toHaveLength(2);
  });
});

describe('pair invariants', () => {
  const PAIRS = {
    distinct: (first, second) => first.msg.n !== second.msg.n,
    ascending: (first, second) => first.msg.n <= second.msg.n,
    adjacent: (first, second) => second.msg.n - first.msg.n < 2,
    'received none': (_, __, { roles }) => roles.receiver[0].state.got === '',
  };
  test.each([
    ['lossy', []],
    ['reliable', ['distinct']],
    ['in order', ['distinct', 'ascending']],
    [RELIABLE_IN_ORDER, ['distinct', 'ascending']],
  ])('on the network %s, pairs are exactly %s', async (network, guaranteed) => {
    for (const [name, holds] of Object.entries(PAIRS)) {
      const result = await exploreSystem(threeMessages(network, { pairInvariants: { holds } }));
      expect(hasCounterexample(result), name).toBe(!guaranteed.includes(name));
    }
  });

  test('campaigns check them, and induction is not offered', async () => {
    const system = threeMessages('lossy', { packetInvariants: {}, pairInvariants: PAIRS });
    expect(campaignAt(system, 'protocol').remarks({}).join()).toContain('pairInvariants');
    await expect(system.induction()).rejects.toThrow('`pairInvariants`');
    expect(() => system.check({ seed: 1, runs: 1 })).toThrow('✗ distinct');
  });
});

describe('ghost state', () => {
  /** Each host moves between three values, and sends without changing its state. Different pasts end in equal states. */
  const wanderers = (ghost, overrides) =>
    defineSystem({
      name: 'wanderers',
      hosts: 2,
      messages: { number: { n: 'number' } },
      initial: () => ({ n: 0 }),
      durable: [],
      actions: {
        move: ({ choose, update }) => update({ n: choose([1, 2]) }),
        report({ next, choose, send }) {
          for (const n of choose([
            [1, 2],
            [2, 1],
          ]))
            send(next, { type: 'number', n });
        },
      },
      ghost: { initial: () => '', ...ghost },
      invariants: {},
      ...overrides,
    });
  const never = (text) => ({ invariants: { 'it differs': ({ ghost }) => ghost !== text } });
  const sent = (ghost, { msg }) => (ghost + msg.n).slice(-4);
  const changed = (ghost, { before, after }) => (after.n === 0 ? `${before.n}>0` : ghost);

  test.each([
    ['retransmissions', { sent }, '1212', true],
    ['the order of packets', { sent }, '1221', true],
    ['no other packets', { sent }, '1122', false],
    ['a restart from one state', { changed }, '1>0', true],
    ['a restart from another', { changed }, '2>0', true],
    ['no restart that changes nothing', { changed }, '0>0', false],
  ])('records %s', async (_, ghost, text, isReached) => {
    expect(await verdicts(wanderers(ghost, never(text)))).toEqual([isReached, isReached]);
  });

  test('records the change before the packets, and reaches every check', async () => {
    const system = threeMessages('reliable', {
      ghost: {
        initial: ({ roles }) => roles.sender[0],
        changed: (ghost, { name }) => (name === 'sender' ? `${ghost} ` : ghost),
        sent: (ghost, { msg }) => ghost + msg.n,
      },
      initially: ({ ghost }) => ghost === 'sender',
      spec: {
        view: ({ ghost }) => ghost.length,
        next: { grows: (before, after) => after === before + 2 },
      },
      packetInvariants: { recorded: ({ msg }, { ghost }) => ghost.includes(msg.n) },
      eventually: {
        complete: (now, then) => now.ghost === 'sender 1 2 3' && now.ghost.startsWith(then.ghost),
      },
      exploreWhile: ({ ghost }) => ghost.length > 0,
    });
    expect(await verdicts(system)).toEqual([false, false]);
  });

  test('follows an implementation', () => {
    const failureWith = (limit) => {
      const system = defineSystem({
        ...twoPhase.description,
        ghost: { initial: () => 0, sent: (count) => count + 1 },
        invariants: { 'few are sent': ({ ghost }) => ghost < limit },
        eventually: { 'more are sent': (now, then) => now.ghost > then.ghost },
      });
      return runBatch(campaignAt(system, 'impl'), { options: { steps: 50 }, seed: 1, runs: 5 })
        .failure;
    };
    expect(failureWith(4)).toBeDefined();
    expect(failureWith(Number.POSITIVE_INFINITY)).toBeUndefined();
  });

  test('is shown in counterexamples', () => {
    expect(() => wanderers({ sent }, never('1221')).check({ seed: 1, runs: 1 })).toThrow(
      /ghost = "12".*ghost = "1221"/s,
    );
  });

  let calls = 0;
  test.each([
    [{ sent() {} }, '`ghost.sent`: it returns undefined'],
    [{ changed: async () => '' }, '`ghost.changed`: it returns a promise'],
    [{ initial: () => JSON.parse('') }, '`ghost.initial`: it throws SyntaxError'],
    [{ initial: () => new Set(), sent: (set) => set.add(1) }, '`ghost.sent`: it throws TypeError'],
    [{ sent: () => calls++ }, '`ghost.sent`'],
    [{ initial: 0 }, '`ghost.initial` must be a function, not 0'],
    [{ send: sent }, 'did you mean `sent`?'],
    [{ delivered: sent }, '`ghost` has no `delivered`'],
  ])('reports misuse %#', (ghost, message) => {
    expect(() => wanderers(ghost).check({ seed: 1, runs: 5 })).toThrow(message);
  });
});

describe('initial states', () => {
  const coins = (overrides) =>
    defineSystem({
      name: 'coins',
      hosts: 3,
      messages: {},
      initial: ({ choose }) => ({ side: choose(['heads', 'tails']) }),
      durable: [],
      spec: { view: ({ hosts }) => hosts.map(({ state }) => state.side[0]).join(''), next: {} },
      ...overrides,
    });
  const tails = ({ hosts }) => hosts.filter(({ state }) => state.side === 'tails').length;

  test('all are explored, and a restarted host makes the same choices', async () => {
    expect((await exploreSystem(coins())).found).toMatchObject({
      distinctStates: 8,
      complete: true,
    });
    expect(failureOf(coins())).toBeUndefined();
  });

  test('`initially` filters them', async () => {
    const system = coins({
      initially: (now) => tails(now) === 1,
      invariants: { one: (now) => tails(now) === 1 },
    });
    expect((await exploreSystem(system)).found).toMatchObject({
      distinctStates: 3,
      complete: true,
    });
    expect(failureOf(system)).toBeUndefined();
    await expect(exploreSystem(coins({ initially: () => false }))).rejects.toThrow('cannot begin');
  });

  test('a failure records the initial choices of the hosts', async () => {
    const system = coins({ invariants: { 'not all tails': (now) => tails(now) < 3 } });
    const initial = { a: ['tails'], b: ['tails'], c: ['tails'] };
    expect(failureOf(system).config.initial).toEqual(initial);
    const first = firstStates(await system.exploration(), campaignAt(system, 'protocol'), {});
    expect(first.failure.config.initial).toEqual(initial);
  });
});

describe('the wall clock', () => {
  /** Two readings, of which the first survives a crash. */
  const clockReader = (clock, wall, holds) =>
    defineSystem({
      name: 'reading',
      hosts: 1,
      clocks: { drift: 0, skew: 0, wall },
      messages: {},
      initial({ set }) {
        set('read', 100);
        return { before: 0, latest: 0 };
      },
      durable: ['latest'],
      timers: {
        read(turn) {
          turn.set('read', 100);
          turn.update({ before: turn.state.latest, latest: turn[clock] });
        },
      },
      invariants: { 'the property holds': ({ hosts: [{ state }], time }) => holds(state, time) },
      exploreWhile: ({ time }) => time <= 400,
    });
  const isMonotonic = ({ before, latest }) => latest >= before;

  test('continues after a restart, unlike `now`', async () => {
    expect(await verdicts(clockReader('wallClock', 0, isMonotonic))).toEqual([false, false]);
    expect(await verdicts(clockReader('now', 0, isMonotonic))).toEqual([true, true]);
  });

  test('has an error that reaches its bound but never exceeds it', async () => {
    const isWithin =
      (maxError) =>
      ({ latest }, time) =>
        latest <= time + maxError;
    expect(await verdicts(clockReader('wallClock', 80, isMonotonic))).toEqual([true, true]);
    expect(await verdicts(clockReader('wallClock', 80, isWithin(80)))).toEqual([false, false]);
    expect(await verdicts(clockReader('wallClock', 80, isWithin(79)))).toEqual([true, true]);
  });

  test('cannot be read without an error bound', () => {
    expect(() => clockReader('wallClock', undefined, isMonotonic).check()).toThrow(
      'add `clocks: { wall: 50 }`',
    );
  });
});

describe('roles', () => {
  test('name their hosts, and only those with `durable` crash', () => {
    const { hosts, protocol } = campaignAt(threeMessages('lossy'), 'protocol').behaviours({
      hosts: 3,
      settings: {},
    });
    expect(hosts).toEqual(['sender', 'receiver1', 'receiver2']);
    expect(hosts.map(protocol.mayRestart)).toEqual([false, true, true]);
  });

  test.each([
    [{ hosts: 2 }, 'how many hosts each role has, such as { sender: 1, receiver: 1 }'],
    [{ hosts: { sender: 1, reciever: 1 } }, 'did you mean `receiver`?'],
    [{ hosts: { sender: [1, 2], receiver: [1, 2] } }, 'only one role'],
    [{ durable: ['got'] }, '`durable` must be defined in each of `roles`'],
    [{ roles: undefined }, '`roles` is missing'],
    [{ network: 'ordered' }, "`network` must be 'lossy', 'reliable'"],
    [
      { network: 'reliable', implementation: { create() {}, state() {} } },
      'lose messages when they crash',
    ],
  ])('an invalid description is rejected: %j', (overrides, message) => {
    expect(() => threeMessages('lossy', overrides)).toThrow(message);
  });
});

describe('quorums', () => {
  const FIVE_HOSTS = { hosts: 5 };

  test('a counterexample from the explorer can be reproduced in a campaign', async () => {
    const options = { ...FIVE_HOSTS, settings: { wrong: 'always-abort' } };
    const { failure } = firstStates(
      await paxosCommit.exploration(),
      campaignAt(paxosCommit),
      options,
    );
    expect(failure.refusal.clause).toContain('has committed or aborted stays so');
  });

  test('the explorer finds the same states when its cache is cleared repeatedly', () => {
    const names = ['manager1', 'acceptor1', 'acceptor2', 'acceptor3', 'leader'];
    const count = (maxRemembered) => {
      const small = smallSystemOf(
        new DescribedProtocol(paxosCommit.compiled, names, { wrong: 'none' }),
      );
      return explore(new DescribedModel(small.refinement, { ...small, maxRemembered }))
        .distinctStates;
    };
    expect(count(200)).toBe(count(undefined));
  });
});

describe.each([
  ['chain', chain, { hosts: 4 }, ['query-at-head', 'no-resend', 'any-order']],
  ['crdt', crdt, {}, ['no-tombstones', 'first-wins', 'send-once']],
  ['mutex', mutex, { hosts: 2 }, ['any-order', 'no-acks', 'no-tie-break']],
  ['paxos commit', paxosCommit, { hosts: 5 }, ['always-abort', 'late-vote']],
])('the example %s', (_, system, size, mutants) => {
  test('has no violation', async () => {
    expect(hasCounterexample(await exploreSystem(system, size, { liveness: false }))).toBe(false);
    expect(failureOf(system, {}, 20)).toBeUndefined();
  });

  test.each(mutants)('has a violation with the mutant %s', async (wrong) => {
    expect(hasCounterexample(await exploreSystem(system, { ...size, wrong }))).toBe(true);
  });
});
