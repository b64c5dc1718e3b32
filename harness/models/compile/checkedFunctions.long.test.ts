import { describe, expect, test } from 'vitest';
import { defineSystem } from '../defineSystem.ts';

/** A system whose hosts reply to every request. */
const echoSystem = ({ clients = {}, ...overrides } = {}) =>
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
      answers: ({ id }, request) => id === request.id,
      machine: { initial: 0, handle: (state, { id }) => ({ state, reply: { type: 'got', id } }) },
      ...clients,
    },
    ...overrides,
  });

const errorOf = (overrides) => {
  try {
    echoSystem(overrides).check({ runs: 3, seed: 1 });
  } catch (error) {
    return String(error);
  }
  return '';
};

test('valid functions pass', () => {
  expect(errorOf({})).toBe('');
});

describe('an invalid result of `clients.request` is reported:', () => {
  test.each([
    ['it throws', () => null.x, /it throws TypeError: .*, at .*checkedFunctions.long.test.ts:\d+/],
    ['`async`', async () => null.x, 'it returns a promise, but must be synchronous'],
    ['nothing', () => {}, 'it returns nothing, which has no `type`'],
    ['no such type', () => ({ type: 'gte' }), 'it returns `gte`, and `messages` has only get, got'],
    ['a field is missing', () => ({ type: 'get' }), 'it returns `get` without `id`'],
    [
      'a type that only hosts send',
      () => ({ type: 'got', id: 1 }),
      '`got`, and `clients.sends` has only get',
    ],
  ])('%s', (_, request, expected) => {
    const error = errorOf({ clients: { request } });
    expect(error).toContain('UsageError: answering: `clients.request`: it ');
    expect(error).toMatch(expected);
  });
});

test('the result of `clients.machine.handle` is validated', () => {
  const errorWith = (handle) => errorOf({ clients: { machine: { initial: 0, handle } } });
  expect(errorWith(async () => {})).toContain('`clients.machine.handle`: it returns a promise');
  expect(errorWith(() => 0)).toContain('it returns 0, but must return { state, reply }');
  expect(() => echoSystem({ clients: { machine: { initial: 0 } } })).toThrow(
    '`clients.machine` lacks `handle`',
  );
});

test('`answers` is also called for late replies', () => {
  const answers = ({ id }, request) => {
    if (id !== request.id) throw new RangeError('late');
    return true;
  };
  expect(errorOf({ clients: { answers } })).toContain('it throws RangeError: late');
});

test.each([
  ['no text', () => {}, 'returns nothing, but must return a string'],
  ['a promise', async () => 'one', 'returns a promise'],
  ['an error', () => null.x, 'it throws TypeError'],
])('a violation is still reported if `spec.show` produces %s', (_, show, expected) => {
  const spec = {
    view: ({ hosts }) => hosts[0].state.count,
    next: { 'it stays below two': (_, after) => after < 2 },
    show,
  };
  const error = errorOf({ spec });
  expect(error).toContain('✗ it stays below two');
  expect(error).toContain(expected);
});

test('`spec.view` must be synchronous', () => {
  const spec = { view: async () => 0, next: {} };
  expect(errorOf({ spec })).toContain(
    'it returns a promise, and must return the view synchronously',
  );
});
