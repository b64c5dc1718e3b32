import { describe, expect, test } from 'vitest';
import chain from '../examples/chain.ts';
import crdt from '../examples/crdt.ts';
import mutex from '../examples/mutex.ts';
import paxosCommit from '../examples/paxosCommit.ts';
import { runBatch } from '../search/campaign/batch.ts';
import { explore } from '../search/explorer/breadthFirst.ts';
import { DescribedModel } from '../search/explorer/describedModel.ts';
import { exploreInstance, hasCounterexample } from '../search/explorer/exploreInstance.ts';
import { firstStates } from '../search/explorer/firstStates.ts';
import { defineSystem } from './defineSystem.ts';
import { DescribedProtocol } from './describedProtocol.ts';
import { requireWhole } from './slips.ts';
import { campaignAt } from './system.ts';

const explored = async (system, settings = {}, options = {}) =>
  exploreInstance((await system.exploration()).instances(settings)[0], options);

/** The shrunk failure of random behaviours alone, without the states that a campaign explores first. */
const failureOf = (system, options = {}, runs = 60) =>
  runBatch(campaignAt(system, 'protocol'), { options: { steps: 100, ...options }, seed: 1, runs })
    .failure;

/** Whether the explorer refuses a system, and whether random behaviours do. */
const verdicts = async (system) => [
  hasCounterexample(await explored(system)),
  failureOf(system) !== undefined,
];

const BOTH = ['reliable', 'in order'];

/** A sender sends 1, 2 and 3, and a receiver that may crash writes down what arrives. */
const three = (network, more, receive = () => false) =>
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
            if (receive(delivery)) defer();
          },
        },
      }),
    }),
    invariants: { 'it is so': () => true },
    ...more,
  });
const got = (holds) => ({ 'it is so': ({ roles }) => holds(roles.receiver[0].state.got) });

describe('networks', () => {
  const PROMISES = {
    once: { invariants: got((text) => new Set(text).size === text.length) },
    ordered: { invariants: got((text) => [...text].sort().join('') === text) },
    complete: { eventually: got((text) => new Set(text).size === 3) },
  };
  test.each([
    ['lossy', []],
    ['reliable', ['once', 'complete']],
    ['in order', ['once', 'ordered']],
    [BOTH, ['once', 'ordered', 'complete']],
  ])('%s promises %s, and no more', async (network, kept) => {
    for (const [name, promise] of Object.entries(PROMISES)) {
      const isBroken = !kept.includes(name);
      expect(await verdicts(three(network, promise)), name).toEqual([isBroken, isBroken]);
    }
  });

  test('a deferred message stays, and holds back those behind it if order is kept', async () => {
    const backwards = ({ state, message }) => message.n !== 3 - state.got.length;
    const promise = { eventually: got((text) => text === '321') };
    expect(await verdicts(three('reliable', promise, backwards))).toEqual([false, false]);
    expect(await verdicts(three(BOTH, promise, backwards))).toEqual([true, true]);
  });

  test('a shrunk behaviour keeps the network and its promise', () => {
    const system = three(({ settings }) => (settings.safe ? BOTH : 'lossy'), {
      settings: { safe: [false, true] },
      invariants: got((text) => !text.includes('3')),
    });
    const { config, schedule } = failureOf(system, { settings: { safe: true } });
    expect(config.settings).toEqual({ safe: true });
    expect(schedule.events.filter((event) => event.receives)).toHaveLength(3);
  });

  test('the explorer checks invariants of packets for as long as they may arrive', async () => {
    const packetInvariants = {
      'it is the latest': ({ msg }, { roles }) => msg.n === roles.sender[0].state.sent,
    };
    const { found } = await explored(three('lossy', { packetInvariants }));
    expect(found.counterexample.behaviour.steps).toHaveLength(2);
  });
});

describe('initial states', () => {
  const coins = (more) =>
    defineSystem({
      name: 'coins',
      hosts: 3,
      messages: {},
      initial: ({ choose }) => ({ side: choose(['heads', 'tails']) }),
      durable: [],
      spec: { view: ({ hosts }) => hosts.map(({ state }) => state.side[0]).join(''), next: {} },
      ...more,
    });
  const tails = ({ hosts }) => hosts.filter(({ state }) => state.side === 'tails').length;

  test('all are explored, and a restart chooses the same', async () => {
    expect((await explored(coins())).found).toMatchObject({ distinctStates: 8, complete: true });
    expect(failureOf(coins())).toBeUndefined();
  });

  test('`initially` leaves some out', async () => {
    const system = coins({
      initially: (now) => tails(now) === 1,
      invariants: { one: (now) => tails(now) === 1 },
    });
    expect((await explored(system)).found).toMatchObject({ distinctStates: 3, complete: true });
    expect(failureOf(system)).toBeUndefined();
    await expect(explored(coins({ initially: () => false }))).rejects.toThrow('cannot begin');
  });

  test('a failure says how hosts began', async () => {
    const system = coins({ invariants: { 'not all tails': (now) => tails(now) < 3 } });
    const initial = { a: ['tails'], b: ['tails'], c: ['tails'] };
    expect(failureOf(system).config.initial).toEqual(initial);
    const first = firstStates(await system.exploration(), campaignAt(system, 'protocol'), {});
    expect(first.failure.config.initial).toEqual(initial);
  });
});

describe('the wall clock', () => {
  /** Two readings, of which the first survives a crash. */
  const reading = (clock, wall, holds) =>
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
      invariants: { 'it is so': ({ hosts: [{ state }], time }) => holds(state, time) },
      exploreWhile: ({ time }) => time <= 400,
    });
  const grows = ({ before, latest }) => latest >= before;

  test('goes on after a restart, unlike `now`', async () => {
    expect(await verdicts(reading('wallClock', 0, grows))).toEqual([false, false]);
    expect(await verdicts(reading('now', 0, grows))).toEqual([true, true]);
  });

  test('is off by as much as it may be, and no more', async () => {
    const isWithin =
      (most) =>
      ({ latest }, time) =>
        latest <= time + most;
    expect(await verdicts(reading('wallClock', 80, grows))).toEqual([true, true]);
    expect(await verdicts(reading('wallClock', 80, isWithin(80)))).toEqual([false, false]);
    expect(await verdicts(reading('wallClock', 80, isWithin(79)))).toEqual([true, true]);
  });

  test('needs its bound', () => {
    expect(() => reading('wallClock', undefined, grows).check()).toThrow(
      'add `clocks: { wall: 50 }`',
    );
  });
});

describe('roles', () => {
  test('name their hosts, and only those with `durable` crash', () => {
    const { hosts, protocol } = campaignAt(three('lossy'), 'protocol').behaviours({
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
    [{ durable: ['got'] }, '`durable` belongs into each of `roles`'],
    [{ roles: undefined }, '`roles` is missing'],
    [{ network: 'ordered' }, "`network` is 'lossy', 'reliable'"],
    [
      { network: 'reliable', implementation: { create() {}, state() {} } },
      'lose messages when they crash',
    ],
  ])('a slip is told: %j', (changes, message) => {
    expect(() => three('lossy', changes)).toThrow(message);
  });
});

describe('quorums', () => {
  const ONE = { hosts: 5 };

  test('what the explorer finds with them happens in a campaign, too', async () => {
    const options = { ...ONE, settings: { wrong: 'always-abort' } };
    const { failure } = firstStates(
      await paxosCommit.exploration(),
      campaignAt(paxosCommit),
      options,
    );
    expect(failure.refusal.clause).toContain('has committed or aborted stays so');
  });

  test('the same states are found if the explorer forgets again and again', () => {
    const names = ['manager1', 'acceptor1', 'acceptor2', 'acceptor3', 'leader'];
    const description = requireWhole(paxosCommit.description);
    const count = (maxRemembered) => {
      const small = new DescribedProtocol(description, names, { wrong: 'none' }).small();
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
])('the example %s', (_, system, size, mistakes) => {
  test('is right', async () => {
    expect(hasCounterexample(await explored(system, size, { liveness: false }))).toBe(false);
    expect(failureOf(system, {}, 20)).toBeUndefined();
  });

  test.each(mistakes)('is refused with %s', async (wrong) => {
    expect(hasCounterexample(await explored(system, { ...size, wrong }))).toBe(true);
  });
});
