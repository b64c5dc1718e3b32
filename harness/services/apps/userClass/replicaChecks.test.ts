import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { type JsonOptions, jsonService, toJson } from '../../../dev/testing/jsonService.ts';
import type { RequestGenerator } from '../../../models/system.ts';
import { checkService } from '../checkService.ts';
import { COUNTER, FULL_KEY_VALUE, KEY_VALUE, SMALL_STORE, STORE } from '../trials.ts';
import { RULES } from './rules.ts';

const requests: RequestGenerator = ({ choose }) => toJson(choose(['add', 'get']));
const check = (options: JsonOptions) =>
  checkService(jsonService(options), {
    requests,
    seed: 1,
    runs: 100,
    length: 30,
    ignore: ['constant state'],
  });

const shared = { count: 0, reply: new Uint8Array(1) };
const first: JsonOptions['handle'] = ({ items }, request) => items.push(request) && items[0];
const { initialize } = jsonService({});

test.each<[string, keyof typeof RULES, number, JsonOptions]>([
  ["today's date", 'clock', 1, { handle: () => new Date().getFullYear() }],
  ['a random id', 'random', 1, { handle: () => randomUUID() }],
  ['an async handler', 'async', 1, { handle: async () => 1 }],
  ['a throw on malformed input', 'throws', 1, { handle: (_, text) => (text as string).length }],
  ['a string reply', 'returnsBytes', 1, { members: () => ({ handleRequest: () => '' as never }) }],
  ['module state', 'deterministic', 1, { handle: () => shared.count++ }],
  ['a changed request', 'changedArgument', 1, { handle: (_, __, bytes) => bytes.fill(0) }],
  ['a kept request', 'keptRequest', 1, { handle: ({ items }, _, bytes) => items.push(bytes) }],
  [
    'a reused reply',
    'changedResult',
    2,
    { members: (state) => ({ handleRequest: () => shared.reply.fill(++state.count) }) },
  ],
  ['a missing field', 'restored', 3, { save: () => ({}) }],
  ['a lost order', 'restored', 4, { handle: first, save: (s) => ({ items: s.items.toSorted() }) }],
  ['a write in serialize', 'serializeWrites', 1, { save: (state) => ({ count: state.count++ }) }],
  ['a read that writes', 'readWrites', 1, { members: () => ({ reads: () => true }) }],
  ['stateful reads', 'readsUsesState', 2, { members: (s) => ({ reads: () => s.count > 0 }) }],
  ['a wrong restore', 'restoreMethods', 2, { statics: { restore: initialize } }],
  [
    'wrong steps',
    'restoreMethods',
    2,
    {
      statics: {
        deserializeInSteps: () => ({ next: () => ({ done: true, value: initialize() }) }),
      },
    },
  ],
  [
    'a varying snapshot',
    'checksum',
    1,
    {
      members: (state) => ({
        snapshot: () => [toJson(state), Buffer.alloc(shared.count++ % 2, ' ')].values(),
      }),
    },
  ],
  ['a wrong snapshot', 'restoreMethods', 2, { members: () => ({ snapshot: () => [].values() }) }],
  [
    'a lazy snapshot',
    'snapshotIsolated',
    2,
    {
      members: (state) => ({
        *snapshot() {
          yield new Uint8Array();
          yield toJson(state);
        },
      }),
    },
  ],
])('%s breaks the rule %s, in %i events', (_, rule, length, options) => {
  const finding = check(options);
  expect(finding?.refusal.clause).toBe(RULES[rule].clause);
  expect(finding?.events).toHaveLength(length);
});

test('a finding has its source, repeats with its seed, and leaves the globals unchanged', () => {
  const { now } = Date;
  const { localeCompare } = String.prototype;
  const options: JsonOptions = { handle: (state) => ++state.count > 5 && Date.now() };
  expect(check(options)?.refusal.message).toMatch(/source .*replicaChecks\.test\.ts:\d+/);
  expect(check(options)?.events).toEqual(check(options)?.events);
  expect(Date.now).toBe(now);
  expect(String.prototype.localeCompare).toBe(localeCompare);
});

test('a generator that reads the clock is not blamed on the service', () => {
  const trial = { requests: () => toJson(Date.now()) };
  expect(() => checkService(jsonService({}), trial)).toThrow(/The generator .* uses Date.now/);
});

test('a service may return its request, and compute with dates', () => {
  expect(check({ members: () => ({ handleRequest: (bytes) => bytes }) })).toBeUndefined();
  expect(check({ handle: (state) => new Date(state.count++) })).toBeUndefined();
});

test.each(Object.entries({ COUNTER, KEY_VALUE, FULL_KEY_VALUE, STORE, SMALL_STORE }))(
  'the built-in service %s keeps the rules',
  (_, trial) => {
    const finding = checkService(trial.service, { ...trial, seed: 1, runs: 30, length: 60 });
    expect(finding?.refusal.message).toBeUndefined();
  },
);
