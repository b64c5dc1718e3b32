import { expect, test } from 'vitest';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { CallHistory } from '../../refinement/framework/linearizability.ts';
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

test('histories are held against the machine of a description', () => {
  const write = ['a', 0, 10, { type: 'ask', write: 5 }, 5];
  const read = (invoked, completed, value) => ['b', invoked, completed, { type: 'ask' }, value];
  expect(verdictOf(write, read(2, 3, 0), read(4, 5, 5))).toBe('linearizable');
  expect(verdictOf(write, read(2, 3, 5), read(4, 5, 0))).toBe('refused');
  expect(verdictOf(write, read(11, 12, 0))).toBe('refused');
  const lost = ['a', 0, undefined, { type: 'ask', write: 5 }, undefined];
  expect(verdictOf(lost, read(11, 12, 0), read(13, 14, 5))).toBe('linearizable');
});

test('the search for a short explanation ends where forgotten calls are alike but for their numbers', () => {
  const machine = {
    initial: 0,
    handle: (count, { id }) => ({ state: count + 1, reply: { id, count } }),
  };
  const history = new CallHistory(
    machineCalls('counter', { machine, answers: () => true }, JSON.parse),
  );
  // The last reply goes back. Without the other replies, any 17 of 60 calls lead there.
  for (let id = 0; id <= 60; id++) {
    const reply = JSON.stringify({ id, count: id < 60 ? id : 17 });
    const times = { invoked: 2 * id, completed: 2 * id + 1 };
    history.add({ client: 'a', ...times, request: JSON.stringify({ id }), reply });
  }
  expect(history.check()).toMatchObject({ verdict: 'refused', refusal: { place: { step: 60 } } });
});

test('what answers nothing is refused at once', () => {
  const history = new CallHistory(register);
  history.add({ client: 'a', invoked: 0, completed: 1, request: '{"type":"ask"}', reply: 'x' });
  expect(history.check().verdict).toBe('refused');
});

test.each([
  [
    'a machine that throws',
    { machine: { initial: 0, handle: () => null.x } },
    'it throws TypeError',
  ],
  ['`async` answers', { answers: async () => true }, '`clients.answers`: it returns a promise'],
])('%s is told its author', (_, wrong, words) => {
  const right = { machine: { initial: 0, handle: (state) => ({ state, reply: {} }) } };
  const conversation = { ...right, answers: () => true, ...wrong };
  const history = new CallHistory(machineCalls('wrong', conversation, JSON.parse));
  const check = () => {
    history.add({ client: 'a', invoked: 0, completed: 1, request: '{}', reply: '{}' });
    history.check();
  };
  expect(check).toThrow(words);
  expect(check).toThrow(UsageError);
});
