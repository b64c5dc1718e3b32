import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { byTier } from '../../dev/testing/tiers.ts';
import { Random } from '../../simulator/random.ts';
import { ReplyCheck } from './replyCheck.ts';

/** `write` has a blind reply. `copy` reads one key and writes another, and `size` depends on all of them. */
const handle = (map, { id, op, key, value }) => {
  const reply = (result) => ({ type: 'reply', id, result });
  if (op === 'size') return { state: map, reply: reply(map.size) };
  if (op === 'read') return { state: map, reply: reply(map.get(key) ?? 0) };
  if (op === 'copy') {
    const state = map.has(key) ? new Map(map).set('a', map.get(key)) : map;
    return { state, reply: reply(0) };
  }
  return {
    state: new Map(map).set(key, value),
    reply: reply(op === 'swap' ? (map.get(key) ?? 0) : 0),
  };
};
const MAP = { initial: new Map(), handle };

const RECORD = {
  initial: {},
  handle(record, request) {
    const { state, reply } = handle(new Map(Object.entries(record)), request);
    return { state: Object.fromEntries(state), reply };
  },
};

const PLACE = { host: 'host', step: 0, action: 'replies' };

/** Drives a check. Messages stand for their own bytes. */
function driver(machine, answers = (reply, request) => reply.id === request.id) {
  const check = new ReplyCheck({ machine, answers }, (bytes) => bytes);
  return {
    call: (client, request) => check.received(client, request),
    handle: (client, request) => check.handled({ src: client, dst: 'host', msg: request }),
    isEarly: (client, request) => check.isEarly(client, request),
    reply(client, msg) {
      check.sent({ src: 'host', dst: client, msg }, PLACE);
      check.check();
    },
    verdictAfter(run) {
      try {
        run();
        check.check(true);
        return check.unchecked ?? 'legal';
      } catch (error) {
        return error.message;
      }
    },
  };
}

function hasOrder(state, calls) {
  if (calls.every(({ reply }) => reply === undefined)) return true;
  return calls.some((call) => {
    if (calls.some(({ ends }) => ends < call.begins)) return false;
    const next = handle(state, call.request);
    const others = calls.filter((other) => other !== call);
    return (call.reply ?? next.reply).result === next.reply.result && hasOrder(next.state, others);
  });
}

const anyEvents = (ops) =>
  fc.array(
    fc.record({
      client: fc.constantFrom('x', 'y', 'z'),
      kind: fc.constantFrom('reply', 'reply', 'reply', 'handle', 'abandon'),
      op: fc.constantFrom(...ops),
      key: fc.constantFrom('a', 'b'),
      value: fc.constantFrom(0, 0, 1, 2),
    }),
    { maxLength: 18, size: 'max' },
  );

test.each([
  ['a map', MAP, ['read', 'write', 'swap']],
  ['a map whose calls span keys', MAP, ['read', 'write', 'copy', 'size']],
  ['a record', RECORD, ['read', 'write', 'swap']],
])(
  'for %s, the verdict is that of a search over all orders, whatever the hints',
  async (_, machine, ops) => {
    const verdicts = new Set();
    const agrees = (events) => {
      const hosts = driver(machine);
      const calls = [];
      const verdict = hosts.verdictAfter(() => {
        for (const [id, { client, kind, op, key, value }] of events.entries()) {
          const call = calls.findLast((each) => each.client === client);
          if (call === undefined || call.reply || kind === 'abandon') {
            calls.push({ client, request: { id, op, key, value }, begins: id });
            hosts.call(client, calls.at(-1).request);
          } else if (kind === 'handle') hosts.handle(client, call.request);
          else {
            const result = ['write', 'copy'].includes(call.request.op) ? 0 : value;
            Object.assign(call, {
              ends: id,
              reply: { type: 'reply', id: call.request.id, result },
            });
            hosts.reply(client, call.reply);
          }
        }
      });
      verdicts.add(verdict === 'legal');
      expect(verdict).toMatch(hasOrder(new Map(), calls) ? /^legal$/ : /agree with some order/);
    };
    const numRuns = byTier({ gate: 500, soak: 30_000 });
    await fc.assert(fc.property(anyEvents(ops), agrees), { numRuns });
    expect(verdicts.size).toBe(2);
  },
);

/** 64 clients call at once. Their calls are executed in a random order, and answered in another. */
function runRounds(machine, rounds, falsify = (reply, _round) => reply) {
  const random = new Random(1);
  const shuffled = (list) =>
    list
      .map((item) => [random.fraction(), item])
      .sort(([a], [b]) => a - b)
      .map(([, item]) => item);
  let steps = 0;
  const counting = (...args) => {
    steps++;
    return machine.handle(...args);
  };
  const hosts = driver({ ...machine, handle: counting });
  let state = new Map();
  const verdict = hosts.verdictAfter(() => {
    for (let id = 1; id <= rounds; id++) {
      const calls = Array.from({ length: 64 }, (_, index) => {
        const op = random.pick(['read', 'write', 'swap']);
        return [
          `client${index}`,
          { id, op, key: `key${random.below(30)}`, value: 64 * id + index },
        ];
      });
      for (const call of calls) hosts.call(...call);
      const replies = shuffled(calls).map(([client, request]) => {
        const next = handle(state, request);
        ({ state } = next);
        if (request.op !== 'read') hosts.handle(client, request);
        return [client, client === 'client7' ? falsify(next.reply, id) : next.reply];
      });
      for (const reply of shuffled(replies)) hosts.reply(...reply);
    }
  });
  return { verdict, steps };
}

test('the work grows linearly with the calls of 64 clients, although writes are blind', () => {
  const short = runRounds(MAP, 5);
  const long = runRounds(MAP, 50);
  expect([short.verdict, long.verdict]).toEqual(['legal', 'legal']);
  expect(long.steps).toBeLessThan(12 * short.steps);
});

const wrongInRound3 = (reply, round) => (round === 3 ? { ...reply, result: -1 } : reply);

test('a wrong reply among 64 concurrent calls is refused if the machine has keys', () => {
  expect(runRounds(MAP, 4, wrongInRound3).verdict).toMatch(/reply +client7 gets .*result: -1/);
});

test('otherwise the verdict names that reply as undecided', { tags: ['deep'] }, () => {
  expect(runRounds(RECORD, 4, wrongInRound3).verdict).toMatch(
    /client7 gets .*result: -1.*too many other orders/,
  );
});

test.each([
  ['read', 'legal'],
  ['swap', 'result: 0}, and then {type: "reply", id: 1, result: 5}'],
])('two different replies to a %s are %s', (op, expected) => {
  const hosts = driver(MAP);
  const verdict = hosts.verdictAfter(() => {
    hosts.call('x', { id: 1, op, key: 'a', value: 5 });
    for (const result of [0, 5]) hosts.reply('x', { type: 'reply', id: 1, result });
  });
  expect(verdict).toContain(expected);
});

test('a request that arrives again after later ones is no new call', () => {
  const hosts = driver(MAP);
  const verdict = hosts.verdictAfter(() => {
    for (const id of [1, 2, 1]) {
      hosts.call('x', { id, op: 'swap', key: 'a', value: id });
      hosts.reply('x', { type: 'reply', id, result: id - 1 });
    }
  });
  expect(verdict).toBe('legal');
});

test.each([
  [0, 'legal'],
  [9, 'agree with some order'],
])('a reply that comes after the check has passed its call is checked: %i', (result, expected) => {
  const hosts = driver(MAP);
  const verdict = hosts.verdictAfter(() => {
    hosts.call('x', { id: 1, op: 'swap', key: 'a', value: 5 });
    for (let id = 1; id < 9_000; id++) {
      hosts.call('y', { id, op: 'read', key: 'a' });
      hosts.reply('y', { type: 'reply', id, result: 5 });
    }
    hosts.reply('x', { type: 'reply', id: 1, result });
  });
  expect(verdict).toContain(expected);
});

test("a request is early if it is new, and its client's last one has no reply", () => {
  const hosts = driver(MAP);
  const read = (id) => ({ id, op: 'read', key: 'a' });
  hosts.call('x', read(1));
  expect([1, 2].map((id) => hosts.isEarly('x', read(id)))).toEqual([false, true]);
  hosts.reply('x', { type: 'reply', id: 1, result: 0 });
  expect(hosts.isEarly('x', read(2))).toBe(false);
});

test('a reply that answers several calls leaves the check undecided', () => {
  const hosts = driver(MAP, () => true);
  const verdict = hosts.verdictAfter(() => {
    for (const id of [1, 2]) hosts.call('x', { id, op: 'read', key: 'a' });
    hosts.reply('x', { type: 'reply', id: 2, result: 0 });
  });
  expect(verdict).toContain('`answers` matches one to several calls');
});
