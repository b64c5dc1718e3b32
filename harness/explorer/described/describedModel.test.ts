import { describe, expect, test } from 'vitest';
import { exploreDescription } from '../../dev/testing/checkers/exploreDescription.ts';
import { explorationGaps } from '../results/explorationGaps.ts';

const invariants = { any: () => true };

describe('a timeout that is restarted for ever', () => {
  /** a pings b every `beat` ms, and b should eventually become the leader. */
  const takeover = (beat, overrides) => ({
    messages: { ping: {} },
    initial({ me, set }) {
      set(me === 'a' ? 'beat' : 'election', me === 'a' ? beat : 500);
      return { leads: false, parity: false };
    },
    timers: {
      beat({ next, send, set }) {
        send(next, { type: 'ping' });
        set('beat', beat);
      },
      election: ({ update }) => update({ leads: true }),
    },
    invariants,
    eventually: { 'b leads': ({ hosts }) => hosts[1].state.leads },
    ...overrides,
  });
  const resets = { on: { ping: ({ set }) => set('election', 500) } };
  const delayed = (ping) => ({
    timers: { ...takeover(50, {}).timers, election() {} },
    actions: { lead: { after: 500, do: ({ update }) => update({ leads: true }) } },
    on: { ping },
  });

  test('need not expire', async () => {
    const { liveness, report } = await exploreDescription(takeover(50, resets));
    expect(liveness.holds).toBe(false);
    expect(report).toContain('`election` of b is never due');
  });

  test('need not expire if it is cancelled and set in one step', async () => {
    const ping = ({ cancel, set }) => cancel('election') ?? set('election', 500);
    expect((await exploreDescription(takeover(50, { on: { ping } }))).liveness.holds).toBe(false);
  });

  test('starves an action with `after` while the state keeps changing', async () => {
    const flips = ({ state, update }) => update({ parity: !state.parity });
    expect((await exploreDescription(takeover(50, delayed(flips)))).liveness.holds).toBe(false);
    expect(
      (
        await exploreDescription(
          takeover(
            50,
            delayed(() => {}),
          ),
        )
      ).liveness.holds,
    ).toBe(true);
  });

  test('starves an action with `after` while one with a shorter `after` is taken', async () => {
    const retries = (after) => {
      const { actions, ...others } = delayed(() => {});
      const retry = { after, do: ({ next, send }) => send(next, { type: 'ping' }) };
      return takeover(50, { ...others, actions: { ...actions, retry } });
    };
    expect((await exploreDescription(retries(100))).liveness.holds).toBe(false);
    expect((await exploreDescription(retries(900))).liveness.holds).toBe(true);
  });

  test('leaves liveness undecided if it may expire between restarts', async () => {
    const result = await exploreDescription(takeover(5_000, resets));
    const { liveness, verdict } = result;
    expect([liveness.holds, liveness.starved]).toEqual([undefined, ['`election` of b']]);
    expect(verdict).toContain('liveness was not decided');
    const [gap] = explorationGaps([result], { notBegun: [], leftOut: 0, isInterrupted: false });
    expect(gap.text).toContain('depends on the lengths of timeouts');
  });

  test('expires without the restarts', async () => {
    expect((await exploreDescription(takeover(50, { on: { ping() {} } }))).liveness.holds).toBe(
      true,
    );
  });
});

test('with clocks, an action waits for its `after`, and no longer', async () => {
  const delayedCounter = (time) => ({
    hosts: 1,
    clocks: { drift: 0 },
    initial: () => ({ n: 0 }),
    actions: { take: { after: 300, do: ({ state, update }) => update({ n: state.n + 1 }) } },
    invariants: { late: (now) => now.hosts[0].state.n < 2 || now.time > time },
  });
  expect((await exploreDescription(delayedCounter(500))).found.counterexample).toBeUndefined();
  expect((await exploreDescription(delayedCounter(600))).found.counterexample).toBeDefined();
});

test('`spec.packets` is checked for a resent packet', async () => {
  const { verdict } = await exploreDescription({
    messages: { write: {} },
    initial: () => ({ hasSent: false, isOver: false }),
    actions: {
      write({ me, send, update }) {
        if (me !== 'a') return;
        send('b', { type: 'write' });
        update({ hasSent: true });
      },
      end: ({ state, update }) => update({ isOver: state.hasSent }),
    },
    spec: {
      view: ({ hosts }) => hosts[0].state.isOver,
      next: {},
      packets: { early: (_, isOver) => !isOver },
    },
  });
  expect(verdict).toContain('REFUSED');
});

describe('a deadlock', () => {
  const mutualWait = (overrides) => ({
    network: 'reliable',
    messages: { request: {} },
    initial: () => ({ waits: false }),
    actions: {
      go({ state, next, send, update }) {
        if (state.waits) return;
        send(next, { type: 'request' });
        update({ waits: true });
      },
    },
    on: { request: ({ state, defer }) => (state.waits ? defer() : undefined) },
    invariants,
    ...overrides,
  });

  test.each([{}, { durable: ['waits'] }, { network: 'in order' }])(
    'with pending messages is shown, even if faults are enabled: %j',
    async (overrides) => {
      const { report, found } = await exploreDescription(mutualWait(overrides));
      expect(report).toMatch(/This is a deadlock.*A go → B.*B go → A/s);
      expect(found.counterexample).toBeUndefined();
    },
  );

  test('without pending messages is a violation only with --check-deadlock', async () => {
    const description = mutualWait({ on: { request() {} } });
    expect((await exploreDescription(description)).report).toContain('--check-deadlock');
    const { found } = await exploreDescription(description, { checkDeadlock: true });
    expect(found.counterexample?.behaviour.steps).toHaveLength(4);
  });
});

test('a counterexample of one host shows its state, and what each step chose', async () => {
  const { report } = await exploreDescription({
    hosts: 1,
    initial: () => ({ at: 0, other: 'same' }),
    actions: { turn: ({ state, choose, update }) => update({ at: state.at + choose([1, 5]) }) },
    spec: { view: ({ hosts }) => hosts[0].state.at > 9, next: { never: () => false } },
  });
  expect(report).toMatch(/begin\s+\{at: 0, other: "same"\}.*A turn, chooses 5\s+at 5; view false/s);
});

test('a message to a role without a handler causes a warning', async () => {
  const initial = () => ({});
  const { report } = await exploreDescription({
    hosts: { server: 1, worker: 1 },
    messages: { grant: {} },
    roles: (role) => ({
      server: role({
        initial,
        actions: { go: ({ hosts, send }) => send(hosts, { type: 'grant' }) },
        on: { grant() {} },
      }),
      worker: role({ initial }),
    }),
    invariants,
  });
  expect(report.match(/Warning.*/g)).toEqual([
    'Warning: `grant` is sent to the role `worker`, which drops it: it has no handler for it.',
  ]);
});

test('`initial` runs for each choice of a host, not for each initial state', async () => {
  let calls = 0;
  const initial = ({ choose }) => {
    calls++;
    return { yes: choose([true, false]) };
  };
  const { found } = await exploreDescription({ hosts: 12, initial, invariants });
  expect(found.distinctStates).toBe(4_096);
  expect(calls).toBeLessThan(500);
});
