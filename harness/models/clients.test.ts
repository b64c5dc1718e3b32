import { expect, test } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import { exploreDescription } from '../dev/testing/checkers/exploreDescription.ts';
import { defineSystem } from './defineSystem.ts';
import { campaignAt } from './system.ts';

/** A counter that executes each request once. `duplicateReply` is its reply to a duplicate. */
const counter = (duplicateReply) => ({
  name: 'counter',
  hosts: 1,
  messages: { add: { id: 'number' }, ok: { id: 'number', n: 'number' } },
  initial: () => ({ n: 0, last: new Map() }),
  on: {
    add({ state, message: { id }, from, send, update }) {
      const last = state.last.get(from) ?? { id: 0 };
      if (id === last.id) send(from, { type: 'ok', id, n: duplicateReply(last, state) });
      if (id <= last.id) return;
      update({ n: state.n + 1, last: new Map(state.last).set(from, { id, n: state.n + 1 }) });
      send(from, { type: 'ok', id, n: state.n + 1 });
    },
  },
  clients: {
    request: ({ id }) => ({ type: 'add', id }),
    answers: (reply, request) => reply.id === request.id,
    machine: {
      initial: 0,
      handle: (n, { id }) => ({ state: n + 1, reply: { type: 'ok', id, n: n + 1 } }),
    },
  },
});

test('the reply to a duplicate of a write must be the first reply', async () => {
  expect(
    (await exploreDescription(counter((last) => last.n))).found.counterexample,
  ).toBeUndefined();
  expect((await exploreDescription(counter((_, state) => state.n))).report).toContain(
    'gets two replies',
  );
});

test('a campaign counts the histories that have too many possible orders to decide', () => {
  const countUndecided = (entryOf) => {
    const handle = (log, { id, v }) => ({ state: [...log, entryOf(v)], reply: { type: 'ok', id } });
    const system = defineSystem({
      name: 'log',
      hosts: 1,
      messages: { add: { id: 'number', v: 'number' }, ok: { id: 'number' } },
      initial: () => ({}),
      on: { add: ({ message: { id }, from, send }) => send(from, { type: 'ok', id }) },
      clients: {
        count: 4,
        request: ({ id, choose }) => ({ type: 'add', id, v: choose([1, 2, 3, 4, 5]) }),
        answers: (reply, request) => reply.id === request.id,
        machine: { initial: [], handle },
      },
    });
    return runBatch(campaignAt(system), { options: { steps: 200 }, seed: 1, runs: 4 }).tally
      .unclear;
  };
  // The order of different entries is never read, so every order stays possible.
  expect(countUndecided((v) => v)).toBeGreaterThan(0);
  expect(countUndecided(() => 0)).toBe(0);
});

test('a request that equals an earlier one is a new call', () => {
  const system = defineSystem({
    name: 'stale',
    hosts: 1,
    messages: { echo: { n: 'number' }, ok: { n: 'number' } },
    initial: () => ({ count: 0 }),
    on: {
      echo({ state: { count }, message: { n }, from, send, update }) {
        update({ count: count + 1 });
        send(from, { type: 'ok', n: count < 2 ? n : -1 });
      },
    },
    clients: {
      count: 1,
      request: ({ choose }) => ({ type: 'echo', n: choose([0, 1]) }),
      answers: ({ type }) => type === 'ok',
      machine: { initial: 0, handle: (state, { n }) => ({ state, reply: { type: 'ok', n } }) },
    },
  });
  const calls = [0, 1, 0].map((n) => `client1 sends echo(n ${n}) to a\na receives echo(n ${n})`);
  expect(() => system.replay(calls.join('\n'))).toThrow('client1 gets {type: "ok", n: -1}');
});
