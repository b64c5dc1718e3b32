import { describe, expect, test } from 'vitest';
import {
  check,
  type HistoryRow,
  violationMessage,
} from '../../../harness/dev/testing/checkers/knownHistories.ts';
import { INCREMENT } from '../../../spec/apps/counter.ts';
import {
  encodeReply,
  encodeRequest,
  type KeyValueReply,
  type KeyValueRequest,
} from '../../../spec/apps/keyValueMessages.ts';
import { type Bytes, i32, u64 } from '../../../spec/framework/bytes.ts';
import { checkHistory, type HistoryCall } from '../../framework/linearizability.ts';
import { counterCalls } from './counter.ts';
import { KeyValueCalls } from './keyValue.ts';

const requestBytes = (request: KeyValueRequest): Bytes => encodeRequest(request);
const replyBytes = (reply: KeyValueReply): Bytes => encodeReply(reply);
const get = requestBytes({ type: 'get', key: 'x' });
const del = requestBytes({ type: 'delete', key: 'x' });
const set = (value: string): Bytes => requestBytes({ type: 'set', key: 'x', value });
const found = (value: string): Bytes => replyBytes({ type: 'getFound', value });
const unfound = replyBytes({ type: 'getUnfound' });
const done = replyBytes({ type: 'setSuccess' });
const deleted = replyBytes({ type: 'deleteFound' });
const invalid = replyBytes({ type: 'invalidRequest' });
const full = replyBytes({ type: 'setFailure' });

const call = (): HistoryCall => ({
  client: 'a',
  invoked: 0,
  completed: 1,
  request: INCREMENT,
  reply: u64(1),
});

const NEVER = Number.POSITIVE_INFINITY;

describe('a key-value history is linearizable', () => {
  test.each<[string, ...HistoryRow[]]>([
    ['if it is empty'],
    [
      'if a read that overlaps with a write sees it, or does not',
      ['a', 0, 9, set('1'), done],
      ['b', 1, 2, get, unfound],
      ['b', 3, 4, get, found('1')],
    ],
    [
      'if two concurrent writes take effect in reverse order of invocation',
      ['a', 0, 9, set('1'), done],
      ['b', 1, 9, set('2'), done],
      ['c', 2, 3, get, found('2')],
      ['c', 4, 5, get, found('1')],
    ],
    [
      'if a read that starts exactly when a write completes does not see it',
      ['a', 0, 1, set('1'), done],
      ['b', 1, 2, get, unfound],
    ],
    [
      'if an unanswered write took effect late',
      ['a', 0, NEVER, set('1')],
      ['b', 5, 6, get, unfound],
      ['b', 7, 8, get, found('1')],
    ],
    [
      'if unanswered writes never took effect',
      ['a', 0, NEVER, set('1')],
      ['a', 1, NEVER, del],
      ['b', 5, 6, get, unfound],
    ],
    [
      'if an unanswered delete took effect',
      ['a', 0, 1, set('1'), done],
      ['b', 2, NEVER, del],
      ['c', 3, 4, get, found('1')],
      ['c', 5, 6, get, unfound],
    ],
    [
      'if a write does not affect another key',
      ['a', 0, 1, set('1'), done],
      ['b', 2, 3, requestBytes({ type: 'get', key: 'y' }), unfound],
    ],
    [
      'if keys that decode to the same text are the same key',
      ['a', 0, 1, `${i32(2)}${i32(1)}\xff${i32(1)}1`, done],
      ['b', 2, 3, `${i32(1)}${i32(1)}\xfe`, found('1')],
    ],
    [
      'if malformed requests are rejected and change nothing',
      ['a', 0, 1, set('1'), done],
      ['b', 2, 3, '\x00\xff', invalid],
      ['b', 2, 3, '', invalid],
      ['b', 4, NEVER, '\x00\x00\x00\x02'],
      ['c', 5, 6, get, found('1')],
    ],
    ['if the store is too full for a new key', ['a', 0, 1, set('1'), full]],
    [
      'if the store is too full for a longer value, and the key keeps its old one',
      ['a', 0, 1, set('1'), done],
      ['b', 2, 3, set('22'), full],
      ['c', 4, 5, get, found('1')],
    ],
    [
      'if an unanswered write freed space that another key then used',
      ['a', 0, 1, set('4444'), done],
      ['a', 2, NEVER, set('1')],
      ['c', 3, 4, requestBytes({ type: 'set', key: 'y', value: '1' }), done],
      ['b', 5, 6, set('333'), full],
    ],
  ])('%s', (_, ...lines) => {
    expect(check(new KeyValueCalls(), lines)).toEqual({ verdict: 'linearizable' });
  });
});

describe('a key-value history is not linearizable', () => {
  test.each<[string, string, ...HistoryRow[]]>([
    [
      'if a read is stale',
      `B7 (linearizability): violation at step 2, c get
  ✗ the history is linearizable
    about     x
    answer    "1"
    before    2 other calls were answered here
  These 2 calls cannot be linearized, from any earlier state:
    2 – 3  b  set "2": done
    4 – 5  c  get: "1"
  The values that they read were written by:
    0 – 1  a  set "1": done`,
      ['a', 0, 1, set('1'), done],
      ['b', 2, 3, set('2'), done],
      ['c', 4, 5, get, found('1')],
    ],
    [
      'if an update is lost',
      `These 2 calls cannot be linearized, from any earlier state:
    0 – 1  a  set "1": done
    2 – 3  b  get: no value`,
      ['a', 0, 1, set('1'), done],
      ['b', 2, 3, get, unfound],
    ],
    [
      'if a value is read that was never written',
      `This call cannot be linearized, whatever one other call did:
    0 – 1  b  get: "7"`,
      ['a', 0, 1, set('1'), done],
      ['b', 2, 3, get, found('7')],
    ],
    [
      'if a value is read before it is written',
      'This call cannot be linearized',
      ['b', 0, 1, get, found('1')],
      ['a', 2, 3, set('1'), done],
    ],
    [
      'if a later read sees an older value',
      `These 2 calls cannot be linearized, from any earlier state, whatever one other call did:
    3 – 4  b  get: "2"
    5 – 6  c  get: "1"
  The values that they read were written by:
    0 – 1  a  set "1": done
    2 – 9  a  set "2": done`,
      ['a', 0, 1, set('1'), done],
      ['a', 2, 9, set('2'), done],
      ['b', 3, 4, get, found('2')],
      ['c', 5, 6, get, found('1')],
    ],
    [
      'if two clients delete one value',
      'b delete',
      ['a', 0, 1, set('1'), done],
      ['a', 2, 5, del, deleted],
      ['b', 2, 6, del, deleted],
    ],
    [
      'if an unanswered write is read before its invocation',
      'This call cannot be linearized',
      ['b', 0, 1, get, found('1')],
      ['a', 2, NEVER, set('1')],
    ],
    [
      'if an unanswered write takes effect twice',
      'get',
      ['a', 0, NEVER, set('1')],
      ['b', 1, 2, get, found('1')],
      ['b', 3, 4, set('2'), done],
      ['b', 5, 6, get, found('1')],
    ],
    [
      'if a get receives the reply to a set',
      '✗ a get is answered with a value, or that there is none',
      ['a', 0, 1, get, done],
    ],
    [
      'if a store is too full for a value that is no longer than the one before',
      `These 2 calls cannot be linearized, from any earlier state:
    0 – 1  a  set "22": done
    2 – 3  b  set "é": the store is full`,
      ['a', 0, 1, set('22'), done],
      ['b', 2, 3, set('é'), full],
    ],
    [
      'if a store is too full for a value that is shorter than every possible current one',
      'the history is linearizable',
      ['a', 0, 1, set('333'), done],
      ['a', 2, NEVER, set('4444')],
      ['b', 3, 4, set('22'), full],
    ],
    [
      'if a store is full although it held more before',
      `✗ a store is not full that held more before or after
    about     x
    answer    the store is full
    before    3 other calls were answered here
  This call cannot be linearized:
    0 – 1  b  set "1": the store is full`,
      ['a', 0, 1, set('22'), done],
      ['a', 2, 3, get, found('22')],
      ['a', 4, 5, del, deleted],
      ['b', 6, 7, set('1'), full],
    ],
    [
      'if a store is full although it later holds more under another key',
      '✗ a store is not full that held more before or after',
      ['b', 0, 1, set('1'), full],
      ['a', 2, 3, requestBytes({ type: 'set', key: 'y', value: '22' }), done],
    ],
    [
      'if a set receives the reply to a get',
      '✗ a set is answered with success, or that the store is full',
      ['a', 0, 1, set('1'), unfound],
    ],
    [
      'if a reply is malformed',
      '✗ a delete is answered with whether there was a value',
      ['a', 0, 1, del, '\x00'],
    ],
    [
      'if a malformed request succeeds',
      '✗ what is no request is answered so',
      ['a', 0, 1, '\x00\xff', done],
    ],
  ])('%s', (_, message, ...lines) => {
    expect(violationMessage(new KeyValueCalls(), lines)).toContain(message);
  });
});

describe('a counter history', () => {
  const inc = INCREMENT;

  test.each<[string, ...HistoryRow[]]>([
    [
      'if concurrent increments take effect in any order',
      ['a', 0, 9, inc, u64(2)],
      ['b', 1, 9, inc, u64(1)],
    ],
    ['if an unanswered increment fills a gap', ['a', 0, NEVER, inc], ['b', 5, 6, inc, u64(2)]],
    [
      'if an unanswered increment never took effect',
      ['a', 0, NEVER, inc],
      ['b', 1, 2, inc, u64(1)],
    ],
    [
      'if a read returns the current count',
      ['a', 0, 1, inc, u64(1)],
      ['b', 2, 3, '', u64(1)],
      ['b', 4, 5, inc, u64(2)],
    ],
  ])('is linearizable %s', (_, ...lines) => {
    expect(check(counterCalls, lines)).toEqual({ verdict: 'linearizable' });
  });

  test.each<[string, string, ...HistoryRow[]]>([
    [
      'if two increments return the same count',
      `✗ no two increments come to the same count
    about     the counter
    answer    1
    before    1 other call was answered here
  These 2 calls cannot be linearized:
    0 – 5  a  increment: 1
    1 – 6  b  increment: 1`,
      ['a', 0, 5, inc, u64(1)],
      ['b', 1, 6, inc, u64(1)],
    ],
    [
      'if an increment counts twice',
      '✗ some increment comes to each count before more is counted',
      ['a', 0, 1, inc, u64(2)],
    ],
    [
      'if the count decreases',
      '✗ the count never goes back, and an increment raises it',
      ['c', 0, NEVER, inc],
      ['a', 0, 1, inc, u64(2)],
      ['b', 2, 3, inc, u64(1)],
    ],
    [
      'if an unanswered increment was invoked too late to fill a gap',
      '✗ some increment comes to each count before more is counted',
      ['b', 0, 1, inc, u64(2)],
      ['a', 2, NEVER, inc],
    ],
    [
      'if a read increments the count',
      '✗ some increment comes to each count before more is counted',
      ['a', 0, 1, '', u64(1)],
    ],
    ['if the reply is not a count', '✗ a counter answers with its count', ['a', 0, 1, inc, '']],
    ['if an increment returns 0', '✗ a counter answers with its count', ['a', 0, 1, inc, u64(0)]],
  ])('is not linearizable %s', (_, message, ...lines) => {
    expect(violationMessage(counterCalls, lines)).toContain(message);
  });
});

describe('a history', () => {
  test.each<[string, HistoryCall]>([
    ['completes before its invocation', { ...call(), invoked: 2, completed: 1 }],
    ['completes without a reply', { ...call(), reply: undefined }],
    ['has an invalid time', { ...call(), invoked: Number.NaN }],
  ])('rejects a call that %s', (_, malformed) => {
    expect(() => checkHistory(counterCalls, [malformed])).toThrow(TypeError);
  });
});
