import { expect, test } from 'vitest';
import { defineSystem } from '../../models/defineSystem.ts';
import { exploreInstance } from '../exploreInstance.ts';
import { instanceReport, summary } from '../results/systemReport.ts';

/**
 * The first host resends a query until it is answered, which must eventually happen. `query` is the second host's
 * handler.
 */
const polling = (query: (turn: { choose; from; send }) => void, overrides = {}) =>
  defineSystem({
    name: 'polling',
    hosts: 2,
    messages: { query: {}, answer: {} },
    initial: ({ me, hosts }) => ({ waits: me === hosts[0] }),
    actions: {
      sendQuery({ state, next, send }) {
        if (state.waits) send(next, { type: 'query' });
      },
    },
    on: {
      query,
      answer: ({ update }) => update({ waits: false }),
    },
    invariants: { 'the second host never waits': ({ hosts }) => !hosts[1]?.state.waits },
    eventually: { 'the first host is answered': ({ hosts }) => !hosts[0].state.waits },
    ...overrides,
  });

const exploreSystem = async (system: ReturnType<typeof polling>) => {
  const [instance] = (await system.exploration()).instances({});
  return exploreInstance(instance as NonNullable<typeof instance>);
};

const answers = ({ from, send }) => send(from, { type: 'answer' });

test('a query that is resent for ever is eventually answered', async () => {
  expect((await exploreSystem(polling(answers))).liveness?.holds).toBe(true);
});

test('an ignored message counts as delivered', async () => {
  const result = await exploreSystem(polling(() => {}));
  expect(result.liveness?.holds).toBe(false);
  expect(instanceReport(result)).toContain('B ignores ← A: query()');
});

test('a packet that is sent once does not arrive for ever', async () => {
  // A hello makes the second host forget the query, but only one hello is sent.
  const withHello = {
    messages: { query: {}, answer: {}, hello: {} },
    initial: ({ me, hosts }) => ({ waits: me === hosts[0], sentHello: false, queried: false }),
    actions: {
      sendHello({ me, hosts, state, next, send, update }) {
        if (me !== hosts[0] || state.sentHello) return;
        update({ sentHello: true });
        send(next, { type: 'hello' });
      },
      sendQuery({ state, next, send }) {
        if (state.waits) send(next, { type: 'query' });
      },
    },
    on: {
      hello: ({ update }) => update({ queried: false }),
      query({ state, from, send, update }) {
        if (state.queried) send(from, { type: 'answer' });
        update({ queried: true });
      },
      answer: ({ update }) => update({ waits: false }),
    },
  };
  expect((await exploreSystem(polling(answers, withHello))).liveness?.holds).toBe(true);
});

test('a host that chooses whether to answer may never do so', async () => {
  const maybeAnswer = (turn) => {
    if (turn.choose([true, false])) answers(turn);
  };
  const result = await exploreSystem(polling(maybeAnswer));
  expect(result.liveness?.holds).toBe(false);
});

test('a host may always choose not to act', async () => {
  const abandon = ({ choose, state, update }) => {
    if (state.waits && choose([true, false])) update({ waits: false });
  };
  const result = await exploreSystem(polling(() => {}, { actions: { abandon } }));
  expect(result.liveness?.lasso?.cycle.map(({ action }) => action)).toEqual(['abandon']);
});

test('liveness is not claimed beyond the constraint', async () => {
  const counts = ({ state, update }) => update({ waits: state.waits + 1 });
  const grows = {
    initial: () => ({ waits: 0 }),
    actions: { counts },
    exploreWhile: ({ hosts }) => hosts.every(({ state }) => state.waits < 3),
    invariants: {},
  };
  const eventually = { 'the first host counts to 9': ({ hosts }) => hosts[0].state.waits === 9 };
  const result = await exploreSystem(polling(() => {}, { ...grows, eventually }));
  expect(instanceReport(result)).toContain(
    'in every fair behaviour that the constraint does not end',
  );
});

test('liveness is not checked if a time limit ends every behaviour', async () => {
  const result = await exploreSystem(polling(() => {}, { clocks: { drift: 0 } }));
  expect(result.liveness).toBeUndefined();
  expect(instanceReport(result)).toContain('Liveness: not checked because with `clocks` time ends');
  expect(summary([result])).toContain(
    'the search was incomplete: polling, 2 hosts was cut; and liveness was not',
  );
});

test('the explorer does not claim that clients are answered', async () => {
  const clients = {
    request: () => ({ type: 'query' }),
    answers: ({ type }) => type === 'answer',
    machine: { initial: 0, handle: (state) => ({ state, reply: { type: 'answer' } }) },
  };
  const result = await exploreSystem(polling(() => {}, { clients, eventually: undefined }));
  expect(instanceReport(result)).toMatch(/Not checked: .*that `clients` get answers/);
  expect(summary([result])).toMatch(/the search was incomplete: .*that `clients` get answers/);
});

test('the summary reports undecided liveness', async () => {
  const result = await exploreSystem(polling(answers));
  const undecided = { ...result, liveness: { ...result.liveness, holds: undefined } } as never;
  expect(summary([result])).toContain('the search was complete');
  expect(summary([undecided])).toMatch(
    /the search was incomplete: liveness was not decided in polling, 2 hosts\.$/,
  );
});
