import { describe, expect, test } from 'vitest';
import { samplesOf } from '../../campaign/generation/runs.ts';
import { exploreDescription } from '../../dev/testing/checkers/exploreDescription.ts';
import { defineSystem } from '../defineSystem.ts';
import { campaignAt } from '../system.ts';

/** Each host counts to 2, and notifies the next. */
const counting = (overrides = {}) => ({
  name: 'counting',
  hosts: 2,
  messages: { count: { last: { n: 'number' } } },
  initial: () => ({ n: 0, log: [], bytes: new Uint8Array(1) }),
  actions: {
    raise: {
      after: 20,
      do({ state, next, send, update }) {
        if (state.n < 2) update({ n: state.n + 1 });
        send(next, { type: 'count', last: { n: state.n } });
      },
    },
  },
  on: { count() {} },
  invariants: { 'no host counts to 3': ({ hosts }) => hosts.every(({ state }) => state.n < 3) },
  ...overrides,
});

const clients = (overrides) => ({
  clients: {
    request: () => ({ type: 'count', last: { n: 0 } }),
    answers: () => true,
    machine: { initial: { n: 0 }, handle: (state, reply) => ({ state, reply }) },
    ...overrides,
  },
  on: { count: ({ from, message, send }) => void (from.length > 1 && send(from, message)) },
});

/** Returns the explorer's report, or its error. */
const explorerOutput = (description) =>
  exploreDescription(description).then(({ report }) => report, String);

/** Runs only random behaviours. Returns the first violation, the error, or 'green'. */
function campaignOutput(description): string {
  try {
    const campaign = campaignAt(defineSystem(description));
    const testCases = samplesOf(campaign.shapes({ steps: 60 }), { seed: 1, numRuns: 10 });
    const outcomes = testCases.map(({ config, plan }) => campaign.behaviours(config).run(plan));
    return outcomes.find(({ violation }) => violation)?.violation.message ?? 'green';
  } catch (error) {
    return String(error);
  }
}

test('the base system has no violation', async () => {
  for (const description of [counting(), counting(clients({}))]) {
    expect(await explorerOutput(description)).not.toMatch(/REFUSED|Error/);
  }
  expect(campaignOutput(counting())).toBe('green');
});

describe('arguments cannot be changed', () => {
  const mutatingCheck = (mutate) => (argument, other) => {
    mutate(argument, other);
    return true;
  };
  const action = (mutate) => ({ actions: { go: (turn) => void mutate(turn) } });
  const invariant = (mutate) => ({ invariants: { any: mutatingCheck(mutate) } });
  const spec = (overrides) => ({
    spec: { view: ({ hosts }) => [hosts[0].state.n], next: { any: () => true }, ...overrides },
  });
  test.each(
    Object.entries({
      'a state': invariant(({ hosts }) => hosts[0].state.log.push(1)),
      'the settings': invariant(({ settings }) => Object.assign(settings, { more: 1 })),
      'the names, by a handler': action(({ hosts }) => hosts.reverse()),
      'the other hosts': action(({ others }) => others.pop()),
      'the argument of a handler': action((turn) => Object.assign(turn, { me: 'b' })),
      'the names, by `initial`': { initial: ({ hosts }) => ({ n: hosts.pop().length }) },
      'the earlier view': spec({
        view: (_, before = []) => before.concat(before.push(1)).slice(0, 1),
      }),
      'the view, by `next`': spec({ next: { any: mutatingCheck((_, after) => after.pop()) } }),
      'a packet': {
        packetInvariants: { any: mutatingCheck((packet) => packet.msg.last.n++) },
      },
      'the state of the machine': clients({
        machine: {
          initial: { n: 0 },
          handle: (state, reply) => ({ state: Object.assign(state, { n: 1 }), reply }),
        },
      }),
      'the request of a client': {
        ...clients({}),
        on: { count: ({ message }) => void message.last.n++ },
      },
    }),
  )('%s', async (_, overrides) => {
    expect(await explorerOutput(counting(overrides))).toContain('cannot change their arguments');
    expect(campaignOutput(counting(overrides))).toContain('cannot change their arguments');
  });

  test.each(
    Object.entries({
      sorts: ({ hosts }) => hosts.sort((a, b) => b.state.n - a.state.n),
      'removes a host': ({ hosts }) => hosts.pop(),
      'overwrites a host': ({ hosts }) => Object.assign(hosts[1], hosts[0]),
      'replaces the hosts': (now) => Object.assign(now, { hosts: [now.hosts[0], now.hosts[0]] }),
    }),
  )('a check that %s has changed only its own copy', async (_, mutate) => {
    const description = counting({
      spec: { view: mutatingCheck(mutate), next: {} },
      sometimes: { any: mutatingCheck(mutate) },
      invariants: {
        first: mutatingCheck(mutate),
        'b is not ahead': ({ hosts: [a, b = a] }) => b.state.n <= a.state.n,
      },
    });
    expect(await explorerOutput(description)).toContain('✗ b is not ahead');
    expect(campaignOutput(description)).toContain('✗ b is not ahead');
  });

  test('bytes, which cannot be frozen', async () => {
    const description = counting(action(({ state }) => state.bytes.fill(7)));
    const writesLater = counting({
      actions: { ...counting().actions, write: ({ state }) => void state.bytes.fill(state.n) },
    });
    for (const each of [description, writesLater]) {
      expect(await explorerOutput(each)).toContain('was mutated');
    }
    expect(campaignOutput(writesLater)).toContain('was mutated');
  });

  test('bytes, also if the search ends with a violation', async () => {
    const description = counting({
      actions: { ...counting().actions, write: ({ state }) => void state.bytes.fill(state.n) },
      invariants: { 'no host counts to 2': ({ hosts }) => hosts.every(({ state }) => state.n < 2) },
    });
    expect(await explorerOutput(description)).toContain('was mutated');
  });
});

describe('state outside of the hosts is reported', () => {
  const once =
    (seen) =>
    ({ me, update }) => {
      if (!seen.has(me)) update({ log: [1] });
      seen.add(me);
    };
  test.each(
    Object.entries({
      'a handler that remembers': (seen = new Set()) => ({
        on: { count: once(seen) },
      }),
      'a handler that remembers, with a single host': (seen = new Set()) => ({
        hosts: 1,
        on: { count: once(seen) },
      }),
      'a handler that reads what another writes': (shared = { isDone: false }) => ({
        actions: {
          ...counting().actions,
          read: ({ update }) => void (shared.isDone && update({ log: [1] })),
          write: ({ state }) => void (state.n === 2 && Object.assign(shared, { isDone: true })),
        },
      }),
      'an invariant that remembers': (highest = { n: 0 }) => ({
        invariants: {
          rises({ hosts: [{ state }] }) {
            highest.n = Math.max(highest.n, state.n);
            return state.n >= highest.n;
          },
        },
      }),
      'a view that counts': (calls = { n: 0 }) => ({
        spec: { view: () => calls.n++, next: { any: () => true } },
      }),
      '`initial` that numbers the hosts': (ids = { n: 0 }) => ({
        initial: () => ({ n: 0, id: ids.n++ }),
      }),
    }),
  )('%s', async (_, overrides) => {
    expect(await explorerOutput(counting(overrides()))).toContain('has a different result');
    expect(campaignOutput(counting(overrides()))).toMatch(/has a different result|✗ rises/);
    expect(() => defineSystem(counting(overrides())).check({ seed: 1, runs: 1 })).toThrow(
      'has a different result',
    );
  });

  test('a handler that compares messages by identity', async () => {
    const count = ({ state, message: { last }, update }) => {
      if (!state.log.includes(last) && state.log.length < 2) update({ log: [...state.log, last] });
    };
    expect(await explorerOutput(counting({ on: { count } }))).toContain(
      'compares objects by identity',
    );
  });

  test('a variable that changes between two checks is allowed', () => {
    let limit = 3;
    const system = defineSystem(
      counting({ invariants: { low: ({ hosts }) => hosts[0].state.n < limit } }),
    );
    system.check({ seed: 1, runs: 3 });
    limit = 2;
    expect(() => system.check({ seed: 1, runs: 3 })).toThrow('✗ low');
  });
});
