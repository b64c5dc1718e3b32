import { expect, test } from 'vitest';
import { decode, encode } from '../../../impl/framework/messageBytes.ts';
import type { NetworkModel } from '../../../protocol/framework/described/network.ts';
import { emptyTally } from '../../campaign/batch.ts';
import { Corpus } from '../../campaign/corpus.ts';
import { explainFailure } from '../../campaign/counterexamples/explainFailure.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import { addDeepTally, emptyDeepTally, formatDeepTally } from '../../campaign/phases/deepSearch.ts';
import { requestFor } from '../../campaign/phases/request.ts';
import { replayFailures } from '../../campaign/phases/savedFailures.ts';
import { verdictOf } from '../../campaign/verdict.ts';
import reusedBallot from '../../dev/bench/deep/reusedBallot.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import lease from '../../examples/lease.ts';
import mutex from '../../examples/mutex.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { exploreInThisThread } from '../campaignExploration.ts';

const folder = testFolder();

function search(system: System, options: CampaignOptions = {}, index = 0) {
  const result = campaignAt(system).searchDeep?.({ index, seed: 1, options, randomSteps: 0 });
  if (result === undefined) throw new Error('the system has no deep search');
  return result;
}

/** The clause that the simulator reports for the search's counterexample. */
function replayedClause(system: System, options?: CampaignOptions, index?: number) {
  const { failure, tally } = search(system, options, index);
  expect(tally.gaps).toEqual({});
  return failure && explainFailure(campaignAt(system, failure.level), failure).violation?.clause;
}

/** One host counts to 12, and the others record what arrives. */
const counting = (network: NetworkModel, holds: (seen: readonly number[]) => boolean) =>
  defineSystem({
    name: 'counting',
    hosts: [2, 3],
    network,
    messages: { count: { value: 'number' } },
    initial: () => ({ sent: 0, seen: [] as number[] }),
    actions: {
      send({ state: { sent }, me, hosts, others, send, update }) {
        if (me !== hosts[0] || sent === 12) return;
        update({ sent: sent + 1 });
        send(others, { type: 'count', value: sent });
      },
    },
    on: {
      count({ state: { seen }, message, update }) {
        if (seen.length < 4) update({ seen: [...seen, message.value] });
      },
    },
    invariants: { holds: ({ hosts }) => hosts.every(({ state }) => holds(state.seen)) },
  });

const hasNoDuplicate = (seen: readonly number[]) => new Set(seen).size === seen.length;
const isSorted = (seen: readonly number[]) => seen.every((value, i) => value >= (seen[i - 1] ?? 0));
const hasNoGap = (seen: readonly number[]) => seen.every((value, i) => value === i);

test.each([
  ['lossy', [true, true, true]],
  ['reliable', [false, true, true]],
  ['in order', [false, false, true]],
  [
    ['reliable', 'in order'],
    [false, false, false],
  ],
] as const)('the network %j has exactly its faults', (network, expected) => {
  const found = [hasNoDuplicate, isSorted, hasNoGap].map(
    (holds) => replayedClause(counting(network, holds)) !== undefined,
  );
  expect(found).toEqual(expected);
});

test.each([
  ['lossy', 'duplication', hasNoDuplicate, true],
  ['lossy', 'loss', hasNoDuplicate, false],
  ['lossy', 'none', isSorted, true],
  ['in order', 'loss', hasNoGap, true],
  ['in order', 'duplication', hasNoGap, false],
] as const)('the network %j obeys --faults %s', (network, kind, holds, isFound) => {
  const settings = { faults: `delay,pause,${kind}` };
  expect(replayedClause(counting(network, holds), { settings }) !== undefined).toBe(isFound);
});

test('a campaign searches where only the first exploration cannot run', async () => {
  const system = counting('lossy', () => true);
  const exploration = await system.exploration();
  const searches = [
    { hosts: 4 },
    { settings: { faults: 'delay,pause' } },
    { settings: { faults: 'loss' } },
  ].map((options) => {
    const request = { options, searchesDeep: true };
    const { error, canSearchDeep } = exploreInThisThread(exploration, campaignAt(system), request);
    expect(error).toBeDefined();
    return canSearchDeep === true;
  });
  expect(searches).toEqual([true, true, false]);
  expect(replayedClause(counting('lossy', isSorted), { hosts: 4 })).toBe('holds');
});

test('searches rotate through the sizes, unless an option fixes one', () => {
  const system = counting(['reliable', 'in order'], hasNoGap);
  const tally = [0, 1]
    .map((index) => search(system, {}, index).tally)
    .reduce(addDeepTally, emptyDeepTally());
  expect(formatDeepTally(tally)).toEqual([expect.stringMatching(/situations of 2 or 3 hosts\.$/)]);
  expect(search(system, { hosts: 3 }).tally.sizes).toEqual({ 3: 1 });
});

test.each(['initial', 'action'])('too many choices in an %s are sampled', (where) => {
  const DIGITS = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9];
  const sumOfSeven = (choose) => DIGITS.slice(3).reduce((sum) => sum + choose(DIGITS), 0);
  const drawing = defineSystem({
    name: 'drawing',
    hosts: 1,
    messages: {},
    initial: ({ choose }) => ({ draws: 0, sum: where === 'initial' ? sumOfSeven(choose) : 0 }),
    actions: {
      draw({ state: { draws, sum }, choose, update }) {
        update({ draws: draws + 1, sum: where === 'initial' ? sum : sumOfSeven(choose) });
      },
    },
    invariants: { small: ({ hosts: [{ state }] }) => state.draws === 0 || state.sum < 40 },
  });
  expect(replayedClause(drawing)).toBe('small');
});

test('a search does not depend on those before it', () => {
  const first = search(mutex);
  expect(first.tally.steps).toBeGreaterThan(1_000);
  search(mutex, {}, 1);
  expect(search(mutex)).toEqual(first);
});

test('later searches are longer only in a large model', () => {
  const growthOf = (system: System) =>
    search(system, {}, 2).tally.steps / search(system, {}, 0).tally.steps;
  expect(growthOf(mutex)).toBe(1);
  expect(growthOf(reusedBallot)).toBeGreaterThan(3);
});

test('time passes', () => {
  expect(replayedClause(lease, { settings: { wrong: 'pause' } })).toContain('latest lease');
  expect(replayedClause(lease)).toBeUndefined();
});

const COUNTER_MESSAGES = {
  add: { id: 'number' },
  added: { id: 'number', count: 'number' },
} as const;

/** Counts requests. The description loses the count from `breaksAt` on, and the implementation from `implBreaksAt`. */
const counter = (breaksAt: number, implBreaksAt: number) =>
  defineSystem({
    name: 'counter',
    hosts: 1,
    messages: COUNTER_MESSAGES,
    initial: () => ({ count: 0, id: 0 }),
    on: {
      add({ state, message: { id }, from, send, update }) {
        if (id <= state.id) return;
        const count = (state.count + 1) % breaksAt;
        update({ count, id });
        send(from, { type: 'added', id, count });
      },
    },
    clients: {
      count: 1,
      sends: ['add'],
      request: ({ id }) => ({ type: 'add', id }),
      answers: (message, { id }) => message.type === 'added' && message.id === id,
      machine: {
        initial: 0,
        handle: (count, { id }) => ({
          state: count + 1,
          reply: { type: 'added', id, count: count + 1 },
        }),
      },
    },
    implementation: {
      create: () => ({
        state: { count: 0, id: 0 },
        receive(from, bytes, world) {
          const { id } = decode(COUNTER_MESSAGES, bytes) ?? { id: 0 };
          if (id <= this.state.id) return;
          this.state = { count: (this.state.count + 1) % implBreaksAt, id };
          world.send(from, encode(COUNTER_MESSAGES, { type: 'added', ...this.state }));
        },
      }),
      state: ({ state }) => state,
    },
  });

test('a client makes one request after another', () => {
  expect(replayedClause(counter(3, 3))).toContain('one machine could have given every answer');
});

test('the implementation runs the paths of its model', () => {
  expect(search(counter(1e9, 2)).failure).toMatchObject({
    level: 'impl',
    refusal: { boundary: 'B1' },
  });
  // The counter has one id for all clients, so it ignores a new client: a stall, which is looked for after the paths.
  const { failure, tally } = search(counter(1e9, 1e9));
  expect(failure).toMatchObject({ level: 'impl', refusal: { boundary: 'liveness' } });
  expect(tally.implementationPaths).toBeGreaterThan(0);
});

test('the failure model restricts the restarts', () => {
  const booting = (restarts: number) =>
    defineSystem({
      name: 'booting',
      hosts: 2,
      messages: {},
      initial: () => ({ boots: 0, isUp: false }),
      durable: ['boots'],
      faults: { restarts },
      actions: {
        boot({ state, update }) {
          if (!state.isUp) update({ boots: state.boots + 1, isUp: true });
        },
      },
      invariants: { 'few boots': ({ hosts }) => hosts.every(({ state }) => state.boots < 4) },
    });
  expect(replayedClause(booting(2))).toBeUndefined();
  expect(replayedClause(booting(3))).toContain('few boots');
});

test('a violation that the simulator does not reproduce is NOT GREEN', () => {
  let calls = 0;
  const { failure, tally: deep } = search(counting('lossy', () => ++calls !== 10));
  expect(failure).toBeUndefined();
  const tally = { ...emptyTally(), behaviours: 1, steps: 1, specSteps: 1 };
  const verdicts = [tally, { ...tally, deep }].map((each) =>
    verdictOf({}, { tally: each, failure, never: [] }),
  );
  expect(verdicts).toEqual(['green', 'incomplete']);
});

test('an error in a deep state is NOT GREEN', () => {
  const failing = defineSystem({
    name: 'failing',
    hosts: 1,
    messages: {},
    initial: () => ({ count: 0 }),
    durable: ['count'],
    faults: { mayCrash: ({ state }) => state.count < 5 || state.missing.isDown },
    actions: { add: ({ state, update }) => update({ count: state.count + 1 }) },
    invariants: { 'it counts': ({ hosts }) => hosts[0].state.count >= 0 },
  });
  expect(Object.keys(search(failing).tally.gaps)).toEqual([
    expect.stringMatching(/^the deep search failed .*mayCrash/),
  ]);
});

test('a handler that hangs in a deep state is NOT GREEN', () => {
  const hanging = defineSystem({
    name: 'hanging',
    hosts: 1,
    messages: {},
    initial: () => ({ count: 0 }),
    actions: {
      add({ state: { count }, update }) {
        while (count === 5);
        update({ count: count + 1 });
      },
    },
    invariants: { 'it counts': ({ hosts }) => hosts[0].state.count >= 0 },
  });
  const request = { index: 0, seed: 1, options: {}, randomSteps: 0, stepTimeoutMs: 50 };
  const { gaps = {} } = campaignAt(hanging).searchDeep?.(request).tally ?? {};
  expect(Object.keys(gaps)).toEqual([expect.stringMatching(/^the deep search hung/)]);
});

test("an implementation's corpus replays the failures of its description", () => {
  const system = counter(3, 3);
  const { failure } = search(system);
  expect(failure?.level).toBe('protocol');
  const open = () => new Corpus(folder, campaignAt(system), {}, 1e6);
  open().saveFailure(failure);
  expect(replayFailures(open(), ({ level }) => campaignAt(system, level))).toHaveLength(1);
});

test('only a campaign of some length searches, and `guided` adds nothing to it', () => {
  const service = campaignAt(mutex);
  const searches = [{}, { time: 5 }, { runs: 300 }, { runs: 299 }].map(
    (choices) => requestFor(service, {}, choices).searchesDeep === true,
  );
  expect(searches).toEqual([true, true, true, false]);
  expect(requestFor(service, {}, { guided: true }).guided).toBe(false);
});

/**
 * The first host polls the others until `needed` have answered, and is then done. With `giveUpAfter`, it stops for good
 * after that many polls without any answer.
 */
const polling = (needed: number, others: object = {}, giveUpAfter = Number.POSITIVE_INFINITY) =>
  defineSystem({
    name: 'polling',
    hosts: 3,
    messages: { probe: {}, answer: {} },
    initial: () => ({ polls: 0, answers: new Set<string>() }),
    actions: {
      poll: {
        after: 500,
        do({ state: { polls, answers }, me, others: peers, send, update }) {
          if (me !== 'a' || answers.size >= needed || polls >= giveUpAfter) return;
          update({ polls: answers.size > 0 ? 0 : Math.min(polls + 1, 20) });
          send(peers, { type: 'probe' });
        },
      },
    },
    on: {
      probe: ({ from, send }) => send(from, { type: 'answer' }),
      answer: ({ state, from, update }) => update({ answers: new Set(state.answers).add(from) }),
    },
    invariants: { few: ({ hosts }) => hosts[0].state.answers.size < 3 },
    eventually: {
      'it is done': ({ live }) =>
        live.every(({ name, state }) => name !== 'a' || state.answers.size >= needed),
    },
    ...others,
  });

/** A search checks liveness from a few dozen situations, so this takes the first failure of three searches. */
const stallOf = (system: System) =>
  Iterator.from([1, 2, 3])
    .map((seed) => ({ index: 0, seed, options: {}, randomSteps: 50_000 }))
    .map((request) => campaignAt(system).searchDeep?.(request).failure)
    .find(Boolean);

test('a stall from a rare situation is found, and replays', () => {
  const givingUp = polling(1, {}, 12);
  const { violation } = explainFailure(campaignAt(givingUp), stallOf(givingUp));
  expect(violation?.clause).toContain('it is done');
  const { failure, tally } = search(polling(1));
  expect(failure).toBeUndefined();
  expect(formatDeepTally(tally)).toEqual([expect.stringMatching(/liveness held from \d+ of them/)]);
});

test('hosts stay down after a rare situation only if `staysDown` says so', () => {
  const faults = { staysDown: 1 };
  expect(stallOf(polling(2))).toBeUndefined();
  expect(stallOf(polling(1, { faults }))).toBeUndefined();
  expect(stallOf(polling(2, { faults }))?.schedule?.thenFair?.silent).toHaveLength(1);
});
