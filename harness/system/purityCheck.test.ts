import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { exploreDescription } from '../testing/exploreDescription.ts';
import { defineSystem } from './defineSystem.ts';
import { campaignAt } from './system.ts';

/** Each host counts to 2, and notifies the next. */
const counting = (more = {}) => ({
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
  ...more,
});

const clients = (more) => ({
  clients: {
    request: () => ({ type: 'count', last: { n: 0 } }),
    answers: () => true,
    machine: { initial: { n: 0 }, handle: (state, reply) => ({ state, reply }) },
    ...more,
  },
  on: { count: ({ from, message, send }) => void (from.length > 1 && send(from, message)) },
});

/** The text of what the explorer refuses or throws. */
const byExplorer = (description) =>
  exploreDescription(description).then(({ report }) => report, String);

/** The same of random behaviours alone. */
function byCampaign(description): string {
  try {
    const campaign = campaignAt(defineSystem(description));
    const shapes = fc.sample(campaign.shapes({ steps: 60 }), { seed: 1, numRuns: 10 });
    const outcomes = shapes.map(({ config, plan }) => campaign.behaviours(config).run(plan));
    return outcomes.find(({ refusal }) => refusal)?.refusal.message ?? 'green';
  } catch (error) {
    return String(error);
  }
}

test('the system of these tests is right', async () => {
  for (const description of [counting(), counting(clients({}))]) {
    expect(await byExplorer(description)).not.toMatch(/REFUSED|Error/);
  }
  expect(byCampaign(counting())).toBe('green');
});

describe('arguments cannot be changed', () => {
  const changes = (change) => (argument, other) => {
    change(argument, other);
    return true;
  };
  const action = (change) => ({ actions: { go: (turn) => void change(turn) } });
  const invariant = (change) => ({ invariants: { any: changes(change) } });
  const spec = (more) => ({
    spec: { view: ({ hosts }) => [hosts[0].state.n], next: { any: () => true }, ...more },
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
      'the view, by `next`': spec({ next: { any: changes((_, after) => after.pop()) } }),
      'a packet': {
        packetInvariants: { any: changes((packet) => packet.msg.last.n++) },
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
  )('%s', async (_, more) => {
    expect(await byExplorer(counting(more))).toContain('cannot change their arguments');
    expect(byCampaign(counting(more))).toContain('cannot change their arguments');
  });

  test.each(
    Object.entries({
      sorts: ({ hosts }) => hosts.sort((a, b) => b.state.n - a.state.n),
      'removes a host': ({ hosts }) => hosts.pop(),
      'overwrites a host': ({ hosts }) => Object.assign(hosts[1], hosts[0]),
      'replaces the hosts': (now) => Object.assign(now, { hosts: [now.hosts[0], now.hosts[0]] }),
    }),
  )('a check that %s has changed only its own copy', async (_, change) => {
    const description = counting({
      spec: { view: changes(change), next: {} },
      sometimes: { any: changes(change) },
      invariants: {
        first: changes(change),
        'b is not ahead': ({ hosts: [a, b = a] }) => b.state.n <= a.state.n,
      },
    });
    expect(await byExplorer(description)).toContain('✗ b is not ahead');
    expect(byCampaign(description)).toContain('✗ b is not ahead');
  });

  test('bytes, which cannot be frozen', async () => {
    const description = counting(action(({ state }) => state.bytes.fill(7)));
    const writesLater = counting({
      actions: { ...counting().actions, write: ({ state }) => void state.bytes.fill(state.n) },
    });
    for (const each of [description, writesLater]) {
      expect(await byExplorer(each)).toContain('was mutated');
    }
    expect(byCampaign(writesLater)).toContain('was mutated');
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
      'the same, of a single host': (seen = new Set()) => ({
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
  )('%s', async (_, more) => {
    expect(await byExplorer(counting(more()))).toContain('has a different result');
    expect(byCampaign(counting(more()))).toMatch(/has a different result|✗ rises/);
    expect(() => defineSystem(counting(more())).check({ seed: 1, runs: 1 })).toThrow(
      'has a different result',
    );
  });

  test('a handler that compares messages by identity', async () => {
    const count = ({ state, message: { last }, update }) => {
      if (!state.log.includes(last) && state.log.length < 2) update({ log: [...state.log, last] });
    };
    expect(await byExplorer(counting({ on: { count } }))).toContain('compares objects by identity');
  });

  test('but not a variable that changes between two checks', () => {
    let limit = 3;
    const system = defineSystem(
      counting({ invariants: { low: ({ hosts }) => hosts[0].state.n < limit } }),
    );
    system.check({ seed: 1, runs: 3 });
    limit = 2;
    expect(() => system.check({ seed: 1, runs: 3 })).toThrow('✗ low');
  });
});
