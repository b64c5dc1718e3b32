import { expect, test } from 'vitest';
import { UsageError } from '../../../impl/support/usageError.ts';
import { CallHistory } from '../../../refinement/framework/linearizability.ts';
import { machineCalls } from './machineCalls.ts';

/** A register whose messages are JSON: a write answers with the new value, a read with the latest. */
const register = machineCalls(
  'register',
  {
    machine: {
      initial: 0,
      handle: (value, { write }) => ({
        state: write ?? value,
        reply: { type: 'answer', value: write ?? value },
      }),
    },
    answers: ({ type }) => type === 'answer',
  },
  (bytes) => (bytes.startsWith('{') ? JSON.parse(bytes) : undefined),
);

/** Calls as `[client, invoked, completed, request, value answered]`. */
function verdictOf(...calls) {
  const history = new CallHistory(register);
  for (const [client, invoked, completed, request, value] of calls) {
    const reply = value === undefined ? undefined : JSON.stringify({ type: 'answer', value });
    history.add({ client, invoked, completed, request: JSON.stringify(request), reply });
  }
  return history.check().verdict;
}

test('histories are checked against the machine of a description', () => {
  const write = ['a', 0, 10, { type: 'request', write: 5 }, 5];
  const read = (invoked, completed, value) => ['b', invoked, completed, { type: 'request' }, value];
  expect(verdictOf(write, read(2, 3, 0), read(4, 5, 5))).toBe('linearizable');
  expect(verdictOf(write, read(2, 3, 5), read(4, 5, 0))).toBe('refused');
  expect(verdictOf(write, read(11, 12, 0))).toBe('refused');
  const lost = ['a', 0, undefined, { type: 'request', write: 5 }, undefined];
  expect(verdictOf(lost, read(11, 12, 0), read(13, 14, 5))).toBe('linearizable');
});

test('shrinking terminates when calls without replies differ only in their ids', () => {
  const machine = {
    initial: 0,
    handle: (count, { id }) => ({ state: count + 1, reply: { id, count } }),
  };
  const history = new CallHistory(
    machineCalls('counter', { machine, answers: () => true }, JSON.parse),
  );
  // The last reply is stale. Without the other replies, any 17 of the 60 calls would explain it.
  for (let id = 0; id <= 60; id++) {
    const reply = JSON.stringify({ id, count: id < 60 ? id : 17 });
    const times = { invoked: 2 * id, completed: 2 * id + 1 };
    history.add({ client: 'a', ...times, request: JSON.stringify({ id }), reply });
  }
  expect(history.check()).toMatchObject({ verdict: 'refused', violation: { place: { step: 60 } } });
});

test('a reply that does not answer its request is a violation', () => {
  const history = new CallHistory(register);
  history.add({ client: 'a', invoked: 0, completed: 1, request: '{"type":"request"}', reply: 'x' });
  expect(history.check().verdict).toBe('refused');
});

test.each([
  [
    'a machine that throws',
    { machine: { initial: 0, handle: () => null.x } },
    'it throws TypeError',
  ],
  ['`async` answers', { answers: async () => true }, '`clients.answers`: it returns a promise'],
])('%s is reported as a usage error', (_, overrides, expected) => {
  const valid = { machine: { initial: 0, handle: (state) => ({ state, reply: {} }) } };
  const clients = { ...valid, answers: () => true, ...overrides };
  const history = new CallHistory(machineCalls('wrong', clients, JSON.parse));
  const check = () => {
    history.add({ client: 'a', invoked: 0, completed: 1, request: '{}', reply: '{}' });
    history.check();
  };
  expect(check).toThrow(expected);
  expect(check).toThrow(UsageError);
});

test.each([
  ['stale', { invoked: 1_200, count: 17 }, [17, 600]],
  ['a concurrent duplicate', { invoked: 1_196, count: 598 }, [598, 600]],
  ['invented', { invoked: 1_200, count: -1 }, [600]],
])('a long history names the conflicting calls if a reply is %s', (_, last, rows) => {
  const handle = (count) => ({ state: count + 1, reply: { count } });
  const clients = { machine: { initial: 0, handle }, answers: () => true };
  const history = new CallHistory(machineCalls('counter', clients, JSON.parse));
  for (let id = 0; id <= 600; id++) {
    const { invoked, count } = id < 600 ? { invoked: 2 * id, count: id } : last;
    const messages = { request: JSON.stringify({ id }), reply: JSON.stringify({ count }) };
    history.add({ client: `${id}`, invoked, completed: 2 * id + 1, ...messages });
  }
  expect(history.check().violation.calls.unexplained).toEqual(rows);
});
