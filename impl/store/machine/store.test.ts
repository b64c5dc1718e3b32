import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { checkedService } from '../../../refinement/apps/checkedService.ts';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import { LIMITS, storeWithLimits } from '../../../spec/apps/store.ts';
import { STEP_WORK } from '../../../spec/apps/storeEach.ts';
import * as messages from '../../../spec/apps/storeMessages.ts';
import { ENTRY_BYTES } from '../../apps/entryMap.ts';
import { OrderedKeys } from '../../apps/orderedKeys.ts';
import { storeServiceWithLimits } from './store.ts';

const get = (key) => ({ type: 'get', key });
const set = (key, value = '') => ({ type: 'set', key, value });
const expire = (key, ttl = 10) => ({ type: 'expire', key, ttl });
const transaction = (operations, conditions = []) => ({
  type: 'transaction',
  conditions,
  operations,
  otherwise: [],
});

/** The implementation, compared with the specification after every request. */
function storeAfter(requests, changedLimits = {}, version = messages.LATEST_VERSION) {
  const limits = { ...LIMITS, ...changedLimits };
  const checked = checkedService(storeServiceWithLimits(limits), storeWithLimits(limits), {
    every: 1,
  }).initialize();
  const handle = (bytes) => toBytes(checked.handleRequest(ofBytes(bytes)));
  const execute = (request) => messages.decodeReply(handle(messages.encodeRequest(request)));
  const manage = (request) => handle(messages.encodeManagement(request));
  manage({ type: 'upgrade', version });
  for (const request of requests) execute(request);
  return { execute, manage, machine: checked.service, state: () => toBytes(checked.serialize()) };
}

test.for([
  [1, 0],
  [2, 1],
])('after a write at version %d, the revision is %d', ([version, revision]) => {
  const { execute, manage } = storeAfter([set('k')], {}, version);
  manage({ type: 'upgrade', version: messages.LATEST_VERSION });
  expect(execute({ type: 'status' }).revision).toBe(revision);
});

test.for([
  [set('max'), 'stored'],
  [set('long'), 'invalid'],
  [get('long'), 'invalid'],
  [{ type: 'append', key: 'k', value: 'cd' }, 'number'],
  [{ type: 'append', key: 'k', value: 'cde' }, 'invalid'],
])('at the limits of keys and values, %o is answered with %s', ([request, expected]) => {
  const { execute } = storeAfter([set('k', 'ab')], { keyBytes: 3, valueBytes: 4 });
  expect(execute(request).type).toBe(expected);
});

test('a time to live costs as much as an entry with an empty value', () => {
  expect(storeAfter([set('key'), expire('key')]).machine.usedBytes).toBe(2 * (ENTRY_BYTES + 3));
});

test('each executed operation is counted', () => {
  const { machine } = storeAfter([set('k'), transaction([get('k'), get('k')])]);
  expect(machine.operationsExecuted).toBe(3);
});

test('a tick expires a limited number of keys, earliest first, each with a revision', () => {
  const writes = [...'abc'].flatMap((key, index) => [set(key), expire(key, 9 - index)]);
  const { execute, manage } = storeAfter(writes, { expiredAtOnce: 2 });
  manage({ type: 'tick', from: 0, to: 1, seen: 3 });
  manage({ type: 'tick', from: 1, to: 99, seen: 3 });
  expect(execute({ type: 'changes', prefix: '', since: 3 }).changes).toEqual([
    { type: 'expired', revision: 4, key: 'c' },
    { type: 'expired', revision: 5, key: 'b' },
  ]);
  expect(execute({ type: 'status' })).toMatchObject({ keys: 1, expiring: 1 });
});

test('only overdue keys are expired ahead of their turn, each once', () => {
  const expireAt = (key) => ({ type: 'expireAt', key, ttl: 99, deadline: key === 'd' ? 10 : 9 });
  const writes = [...'abcd'].flatMap((key) => [set(key), expireAt(key)]);
  const { execute, manage } = storeAfter([...writes, set('e')], { expiredAtOnce: 1 });
  manage({ type: 'wallTick', from: 0, to: 1, seen: 0, wall: 10 });
  manage({ type: 'expireOverdue', keys: [...'accde'] });
  expect(execute({ type: 'changes', prefix: '', since: 6 }).changes).toEqual([
    { type: 'expired', revision: 7, key: 'c' },
  ]);
});

test.for([
  ['one key', 'k99', 2],
  ['some keys', 'k2', 0],
  ['most keys', 'k', 0],
])('deleting %s by prefix removes their timers, unless it is undone', ([, prefix, oneByOne]) => {
  const keys = [...Array.from({ length: 100 }, (_, index) => `k${index}`), 'other'];
  const operations = keys.flatMap((key) => [
    set(key),
    { type: 'expireAt', key, ttl: 9, deadline: 9 },
  ]);
  const { execute, manage, machine, state } = storeAfter([transaction(operations)]);
  manage({ type: 'tick', from: 0, to: 1, seen: keys.length });
  const before = [state(), machine.usedBytes];
  const deletion = { type: 'deletePrefix', prefix };
  expect(execute(transaction([deletion, expire('other', 0)])).type).toBe('aborted');
  expect([state(), machine.usedBytes]).toEqual(before);
  const removal = vi.spyOn(OrderedKeys.prototype, 'delete');
  onTestFinished(() => removal.mockRestore());
  execute(deletion);
  expect(removal).toHaveBeenCalledTimes(oneByOne);
  manage({ type: 'tick', from: 1, to: 99, seen: keys.length });
  expect([execute({ type: 'status' }).expiring, machine.usedBytes]).toEqual([0, 0]);
});

describe('a transaction', () => {
  const SETUP = [set('text', 'x'), set('expiring', 'old'), expire('expiring')];
  const FAILING = { type: 'add', key: 'text', amount: 1n };

  test.for([
    [set('new')],
    [set('expiring', 'new'), set('expiring', 'newer')],
    [{ type: 'delete', key: 'expiring' }],
    [expire('expiring', 99)],
    [expire('text')],
  ])('that fails undoes %j, and later writes have revisions', (operations) => {
    const { execute, state, machine } = storeAfter(SETUP);
    const before = [state(), machine.usedBytes];
    expect(execute(transaction([...operations, FAILING])).type).toBe('aborted');
    expect([state(), machine.usedBytes]).toEqual(before);
    execute(set('later'));
    expect(execute({ type: 'status' }).revision).toBe(3);
  });

  const REPLY_BYTES = messages.encodeReply({ type: 'found', value: 'x' }).length;

  test.for([
    [1, REPLY_BYTES - 1, 'committed'],
    [2, 2 * REPLY_BYTES, 'committed'],
    [2, 2 * REPLY_BYTES - 1, 'aborted'],
  ])('of %d reads with a limit of %d reply bytes is %s', ([reads, repliesBytes, expected]) => {
    const { execute } = storeAfter(SETUP, { repliesBytes });
    expect(execute(transaction(Array(reads).fill(get('text')))).type).toBe(expected);
  });

  test.for([
    ['outlasts', true],
    ['expiresWithin', false],
  ])('on a permanent key finds that %s is %s', ([type, holds]) => {
    const { execute } = storeAfter(SETUP);
    expect(execute(transaction([], [{ type, key: 'text', ttl: 9 }])).holds).toBe(holds);
  });
});

test.for([
  [0, 2],
  [-1, 1],
])('a range with %d bytes to spare for two entries returns %d', ([spareBytes, count]) => {
  const rangeBytes = 2 * messages.encodeEntry(['a', '']).length + spareBytes;
  const { execute } = storeAfter([set('a'), set('b')], { rangeBytes });
  const range = { type: 'range', from: '', to: '', limit: 9, keysOnly: false };
  expect(execute(range).entries).toHaveLength(count);
});

test.for([
  ['replies exceed', messages.encodeReply({ type: 'stored' }).length, {}],
  ['work exceeds', 999, { eachWork: STEP_WORK + 1 }],
])('an each stops only once its %s the limit', ([, maxReplyBytes, limits]) => {
  const requests = [...'abc'].map((key) => messages.encodeRequest(set(key)));
  const { execute } = storeAfter([], limits);
  expect(execute({ type: 'each', readOnly: false, maxReplyBytes, requests }).replies).toHaveLength(
    2,
  );
});
