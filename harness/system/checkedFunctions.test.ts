import { describe, expect, test } from 'vitest';
import { defineSystem } from './defineSystem.ts';

/** Hosts that answer clients; `changes` make it another system. */
const answering = ({ clients = {}, ...changes } = {}) =>
  defineSystem({
    name: 'answering',
    hosts: 2,
    messages: { get: { id: 'number' }, got: { id: 'number' } },
    initial: () => ({ count: 0 }),
    on: {
      get({ state, message: { id }, from, send, update }) {
        update({ count: Math.min(state.count + 1, 3) });
        send(from, { type: 'got', id });
      },
    },
    clients: {
      sends: ['get'],
      request: ({ id }) => ({ type: 'get', id }),
      answers: ({ id }, asked) => id === asked.id,
      machine: { initial: 0, handle: (state, { id }) => ({ state, reply: { type: 'got', id } }) },
      ...clients,
    },
    ...changes,
  });

const said = (changes) => {
  try {
    answering(changes).check({ runs: 3, seed: 1 });
  } catch (error) {
    return String(error);
  }
  return '';
};

test('functions that do their work are left alone', () => {
  expect(said({})).toBe('');
});

describe('what clients ask is no message:', () => {
  test.each([
    ['it throws', () => null.x, /it throws TypeError: .*, at .*checkedFunctions.test.ts:\d+/],
    ['`async`', async () => null.x, 'it returns a promise, and must do all its work at once'],
    ['nothing', () => {}, 'it gives nothing, which has no `type`'],
    ['no such type', () => ({ type: 'gte' }), 'it gives `gte`, and `messages` has only get, got'],
    ['a field is missing', () => ({ type: 'get' }), 'it gives `get` without `id`'],
    ['hosts say it', () => ({ type: 'got', id: 1 }), '`got`, and `clients.sends` has only get'],
  ])('%s', (_, request, words) => {
    const told = said({ clients: { request } });
    expect(told).toContain('UsageError: answering: `clients.request`: it ');
    expect(told).toMatch(words);
  });
});

test('what the machine answers is looked at', () => {
  const told = (handle) => said({ clients: { machine: { initial: 0, handle } } });
  expect(told(async () => {})).toContain('`clients.machine.handle`: it returns a promise');
  expect(told(() => 0)).toContain('it gives 0, and must give { state, reply }');
  expect(() => answering({ clients: { machine: { initial: 0 } } })).toThrow(
    '`clients.machine` lacks `handle`',
  );
});

test('`answers` is also asked about late answers', () => {
  const answers = ({ id }, asked) => {
    if (id !== asked.id) throw new RangeError('late');
    return true;
  };
  expect(said({ clients: { answers } })).toContain('it throws RangeError: late');
});

test.each([
  ['no text', () => {}, 'gives nothing, and must give a text'],
  ['a promise', async () => 'one', 'returns a promise'],
  ['an error', () => null.x, 'it throws TypeError'],
])('a refusal is told where `spec.show` gives %s', (_, show, words) => {
  const spec = {
    view: ({ hosts }) => hosts[0].state.count,
    next: { 'it stays below two': (_, after) => after < 2 },
    show,
  };
  const told = said({ spec });
  expect(told).toContain('✗ it stays below two');
  expect(told).toContain(words);
});

test('a view is no promise', () => {
  const spec = { view: async () => 0, next: {} };
  expect(said({ spec })).toContain('it returns a promise, and must return the view synchronously');
});
