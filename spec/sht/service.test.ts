import { describe, expect, test } from 'vitest';
import { clausesOf, untestedClauses } from '../../harness/dev/testing/checkers/clauses.ts';
import type { EndPoint, Packet } from '../framework/environment.ts';
import { Log } from '../framework/log.ts';
import { OrderedMap } from '../framework/orderedMap.ts';
import {
  correspondence,
  type ExecutedRequest,
  init,
  next,
  type ReplyMessage,
  type Request,
  type RequestMessage,
  replyWasExecuted,
  requestWasSent,
  type State,
} from './service.ts';

const SERVERS = new Set(['a', 'b', 'c']);
const MAX_KEY = (1n << 64n) - 1n;

const get = (key: bigint): Request => ({ type: 'get', key });
const set = (key: bigint, value?: string): Request => ({ type: 'set', key, value });

/** A log entry for a client's request to server a. */
const row = (
  client: EndPoint,
  seqno: number,
  request: Request,
  reply?: string,
): ExecutedRequest => ({
  client,
  server: 'a',
  seqno,
  request,
  reply,
  replySeqno: seqno,
});

/** A state with these table entries and this log. */
const stateWith = (
  entries: readonly (readonly [bigint, string])[],
  ...executed: readonly ExecutedRequest[]
): State => ({ servers: SERVERS, map: OrderedMap.of(...entries), executed: Log.of(...executed) });

const withServers = (servers: readonly EndPoint[], s: State): State => ({
  ...s,
  servers: new Set(servers),
});

const EMPTY = stateWith([]);
const X1 = row('x', 1, set(7n, 'v'), 'v');
/** After the first request. */
const ONE = stateWith([[7n, 'v']], X1);
const TWO = stateWith(
  [
    [7n, 'v'],
    [8n, 'w'],
  ],
  X1,
);
const GET_ROW = row('x', 2, get(7n), 'v');

const INIT_VIOLATIONS: readonly [because: string, s: State][] = [
  ['the servers are the configured ones', withServers(['a', 'b'], EMPTY)],
  ['the servers are the configured ones', withServers(['a', 'b', 'd'], EMPTY)],
  ['the table is empty', stateWith([[0n, '']])],
  ['nothing has been executed', stateWith([], row('x', 1, get(7n)))],
];

describe('sht: init', () => {
  test('allows an empty table with an empty log', () => {
    expect(init(EMPTY, SERVERS)).toBeUndefined();
    expect(init(withServers(['c', 'b', 'a'], EMPTY), SERVERS)).toBeUndefined();
  });

  test.each(INIT_VIOLATIONS)('reports the violation: %s', (because, s) => {
    expect(init(s, SERVERS)).toEqual({ failed: because });
  });
});

/** Appends a request to the log, and replaces the table with `entries`. */
const nextState = (
  s: State,
  executed: ExecutedRequest,
  ...entries: (readonly [bigint, string])[]
): State => ({
  ...s,
  map: OrderedMap.of(...entries),
  executed: s.executed.append(executed),
});

const REWRITTEN = 'what was executed is never rewritten';
const TAKES_EFFECT = 'a request takes effect';
const ONLY_ITS_KEY = 'only sets change the table, each only its key';
const REPLY_IS_VALUE = 'the reply is the value that the key then has';
const ONCE = 'a request takes effect once';
const UNIQUE_SEQNO = 'each reply has a number of its own';

const NEXT_VIOLATIONS: readonly [because: string, s: State, t: State][] = [
  ['the servers never change', EMPTY, withServers(['a', 'b'], ONE)],
  ['the servers never change', EMPTY, withServers(['a', 'b', 'c', 'd'], ONE)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']])],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], row('y', 1, set(7n, 'v'), 'v'), GET_ROW)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], { ...X1, server: 'b' }, GET_ROW)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], { ...X1, seqno: 0 }, GET_ROW)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], { ...X1, replySeqno: 0 }, GET_ROW)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], { ...X1, reply: 'w' }, GET_ROW)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], { ...X1, request: set(7n, 'w') }, GET_ROW)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], { ...X1, request: set(8n, 'v') }, GET_ROW)],
  [REWRITTEN, ONE, stateWith([[7n, 'v']], { ...X1, request: get(7n) }, GET_ROW)],
  [REWRITTEN, stateWith([], row('x', 1, get(7n))), stateWith([], row('x', 1, get(8n)), GET_ROW)],
  [REWRITTEN, stateWith([], row('x', 1, get(7n))), stateWith([], row('x', 1, set(7n)), GET_ROW)],
  [TAKES_EFFECT, EMPTY, EMPTY],
  [TAKES_EFFECT, ONE, { ...ONE, map: OrderedMap.empty() }],
  [
    'the request is served by a server',
    EMPTY,
    nextState(EMPTY, { ...X1, server: 'mallory' }, [7n, 'v']),
  ],
  [ONLY_ITS_KEY, ONE, nextState(ONE, GET_ROW)],
  [ONLY_ITS_KEY, ONE, nextState(ONE, GET_ROW, [7n, 'w'])],
  [ONLY_ITS_KEY, ONE, nextState(ONE, GET_ROW, [7n, 'v'], [8n, 'v'])],
  [REPLY_IS_VALUE, ONE, nextState(ONE, row('x', 2, get(7n)), [7n, 'v'])],
  [REPLY_IS_VALUE, ONE, nextState(ONE, row('x', 2, get(7n), 'w'), [7n, 'v'])],
  [REPLY_IS_VALUE, ONE, nextState(ONE, row('x', 2, get(8n), 'v'), [7n, 'v'])],
  [REPLY_IS_VALUE, EMPTY, nextState(EMPTY, row('x', 2, get(7n), ''))],
  [ONLY_ITS_KEY, EMPTY, nextState(EMPTY, X1)],
  [ONLY_ITS_KEY, EMPTY, nextState(EMPTY, X1, [7n, 'w'])],
  [ONLY_ITS_KEY, EMPTY, nextState(EMPTY, X1, [8n, 'v'])],
  [ONLY_ITS_KEY, ONE, nextState(ONE, row('x', 2, set(8n, 'w'), 'w'), [8n, 'w'])],
  [ONLY_ITS_KEY, ONE, nextState(ONE, row('x', 2, set(7n, 'w'), 'w'), [7n, 'v'])],
  [ONLY_ITS_KEY, ONE, nextState(ONE, row('x', 2, set(7n)), [7n, 'v'])],
  [ONLY_ITS_KEY, ONE, nextState(ONE, row('x', 2, set(7n)), [7n, ''])],
  [ONLY_ITS_KEY, TWO, nextState(TWO, row('x', 2, set(7n)))],
  [REPLY_IS_VALUE, EMPTY, nextState(EMPTY, { ...X1, reply: undefined }, [7n, 'v'])],
  [REPLY_IS_VALUE, EMPTY, nextState(EMPTY, { ...X1, reply: 'w' }, [7n, 'v'])],
  [REPLY_IS_VALUE, ONE, nextState(ONE, row('x', 2, set(7n), 'v'))],
  [REPLY_IS_VALUE, ONE, nextState(ONE, row('x', 2, set(7n), ''))],
  [ONCE, ONE, nextState(ONE, { ...X1, replySeqno: 2 }, [7n, 'v'])],
  [ONCE, ONE, nextState(ONE, { ...GET_ROW, seqno: 0 }, [7n, 'v'])],
  [
    ONCE,
    nextState(ONE, row('y', 9, get(7n), 'v'), [7n, 'v']),
    nextState(nextState(ONE, row('y', 9, get(7n), 'v')), { ...GET_ROW, seqno: 1 }, [7n, 'v']),
  ],
  [UNIQUE_SEQNO, ONE, nextState(ONE, { ...GET_ROW, replySeqno: 1 }, [7n, 'v'])],
  [UNIQUE_SEQNO, ONE, nextState(ONE, { ...GET_ROW, replySeqno: 0 }, [7n, 'v'])],
  // Several requests in one step, of which one is wrong.
  [
    'the request is served by a server',
    EMPTY,
    stateWith([[7n, 'v']], X1, { ...GET_ROW, server: 'x' }),
  ],
  [
    REPLY_IS_VALUE,
    EMPTY,
    stateWith([[7n, 'v']], row('x', 1, get(7n), 'v'), row('x', 2, set(7n, 'v'), 'v')),
  ],
  [REPLY_IS_VALUE, EMPTY, stateWith([[7n, 'v']], X1, row('x', 2, get(7n)))],
  [
    REPLY_IS_VALUE,
    EMPTY,
    stateWith([[7n, 'w']], X1, row('x', 2, get(7n), 'w'), row('x', 3, set(7n, 'w'), 'w')),
  ],
  [ONLY_ITS_KEY, EMPTY, stateWith([[7n, 'v']], X1, row('x', 2, set(7n, 'w'), 'w'))],
  [ONLY_ITS_KEY, EMPTY, stateWith([[8n, 'w']], X1, row('x', 2, set(8n, 'w'), 'w'))],
  [ONCE, EMPTY, stateWith([[7n, 'v']], X1, { ...X1, replySeqno: 2 })],
  [ONCE, EMPTY, stateWith([[7n, 'v']], X1, row('y', 1, get(7n), 'v'), { ...GET_ROW, seqno: 1 })],
  [UNIQUE_SEQNO, EMPTY, stateWith([[7n, 'v']], X1, { ...GET_ROW, replySeqno: 1 })],
];

describe('sht: next', () => {
  test.each<[string, State, State]>([
    ['a set', EMPTY, ONE],
    ['a get of an existing key', ONE, nextState(ONE, GET_ROW, [7n, 'v'])],
    ['a get of a missing key', EMPTY, nextState(EMPTY, row('x', 1, get(7n)))],
    ['an empty value', EMPTY, nextState(EMPTY, row('x', 1, set(0n, ''), ''), [0n, ''])],
    [
      'the maximum key',
      EMPTY,
      nextState(EMPTY, row('x', 1, set(MAX_KEY, 'v'), 'v'), [MAX_KEY, 'v']),
    ],
    ['a set to the current value', ONE, nextState(ONE, row('x', 2, set(7n, 'v'), 'v'), [7n, 'v'])],
    ['a set without a value, which deletes', TWO, nextState(TWO, row('x', 2, set(7n)), [8n, 'w'])],
    ['deleting a missing key', EMPTY, nextState(EMPTY, row('x', 1, set(7n)))],
    ['a log with the same contents', ONE, stateWith([[7n, 'v']], { ...X1 }, GET_ROW)],
    [
      'sequence numbers to be skipped',
      ONE,
      nextState(ONE, { ...GET_ROW, seqno: 9, replySeqno: 5 }, [7n, 'v']),
    ],
    [
      'independent sequence numbers per client',
      ONE,
      nextState(ONE, { ...GET_ROW, client: 'y', seqno: 0, replySeqno: 0 }, [7n, 'v']),
    ],
    [
      'independent sequence numbers per server',
      ONE,
      nextState(ONE, { ...GET_ROW, server: 'b', seqno: 0, replySeqno: 0 }, [7n, 'v']),
    ],
    ['equal sets of servers', EMPTY, withServers(['c', 'b', 'a'], ONE)],
    ['several requests, one after the other', EMPTY, stateWith([[7n, 'v']], X1, GET_ROW)],
    [
      'several sets of a key',
      ONE,
      stateWith(
        [],
        X1,
        row('x', 2, set(7n, 'w'), 'w'),
        row('y', 1, get(7n), 'w'),
        row('x', 3, set(7n)),
      ),
    ],
  ])('allows %s', (_, s, t) => {
    expect(next(s, t)).toBeUndefined();
  });

  test.each(NEXT_VIOLATIONS)('reports the violation: %s', (because, s, t) => {
    expect(next(s, t)).toEqual({ failed: because });
  });
});

const requestPacket = (src: EndPoint, seqno: number, request: Request, dst = 'a') => ({
  src,
  dst,
  msg: { type: 'request', seqno, request } satisfies RequestMessage,
});

const replyPacket = (src: EndPoint, dst: EndPoint, seqno: number, key: bigint, value?: string) => ({
  src,
  dst,
  msg: { type: 'reply', seqno, key, value } satisfies ReplyMessage,
});

const SET = requestPacket('x', 1, set(7n, 'v'));
const SET_REPLY = replyPacket('a', 'x', 1, 7n, 'v');

const REPLY_EXECUTED = 'what a server replies was executed';
const REQUEST_SENT = 'what was executed was sent by its client to that server';

const REPLY_VIOLATIONS: readonly [because: string, packet: Packet<ReplyMessage>, s: State][] = [
  [REPLY_EXECUTED, SET_REPLY, EMPTY],
  [REPLY_EXECUTED, { ...SET_REPLY, src: 'b' }, ONE],
  [REPLY_EXECUTED, { ...SET_REPLY, dst: 'y' }, ONE],
  [REPLY_EXECUTED, replyPacket('a', 'x', 2, 7n, 'v'), ONE],
  [REPLY_EXECUTED, replyPacket('a', 'x', 1, 8n, 'v'), ONE],
  [REPLY_EXECUTED, replyPacket('a', 'x', 1, 7n, 'w'), ONE],
  [REPLY_EXECUTED, replyPacket('a', 'x', 1, 7n), ONE],
];

const REQUEST_VIOLATIONS: readonly [
  because: string,
  sent: Packet<RequestMessage>[],
  row: ExecutedRequest,
][] = [
  [REQUEST_SENT, [], X1],
  [REQUEST_SENT, [{ ...SET, src: 'y' }], X1],
  [REQUEST_SENT, [{ ...SET, dst: 'b' }], X1],
  [REQUEST_SENT, [requestPacket('x', 2, set(7n, 'v'))], X1],
  [REQUEST_SENT, [requestPacket('x', 1, set(8n, 'v'))], X1],
  [REQUEST_SENT, [requestPacket('x', 1, set(7n, 'w'))], X1],
  [REQUEST_SENT, [requestPacket('x', 1, set(7n))], X1],
  [REQUEST_SENT, [requestPacket('x', 1, get(7n))], X1],
  [REQUEST_SENT, [requestPacket('x', 1, get(8n))], row('x', 1, get(7n))],
  [REQUEST_SENT, [requestPacket('x', 1, set(7n))], row('x', 1, get(7n))],
];

describe('sht: correspondence', () => {
  test('`done` answers a set, and not a get', () => {
    const done = { src: 'a', dst: 'x', msg: { type: 'done', seqno: 1 } };
    const afterGet = { ...EMPTY, executed: Log.of(row('x', 1, get(7n))) };
    expect(correspondence([SET, done], ONE)).toBeUndefined();
    expect(correspondence([SET, done], EMPTY)).toEqual({ failed: REPLY_EXECUTED });
    expect(replyWasExecuted(replyPacket('a', 'x', 1, 7n), afterGet)).toBeUndefined();
    expect(replyWasExecuted(done, afterGet)).toEqual({ failed: REPLY_EXECUTED });
  });

  test.each<[string, Packet<RequestMessage | ReplyMessage>[], State]>([
    ['an empty network', [], EMPTY],
    ['requests that have not taken effect', [SET, requestPacket('x', 2, get(7n), 'b')], EMPTY],
    ['requests without a reply', [SET], ONE],
    ['a reply', [SET, SET_REPLY], ONE],
    ['a duplicate reply', [SET, SET_REPLY, { ...SET_REPLY }], ONE],
    ['a duplicate request', [SET, { ...SET }, SET_REPLY], ONE],
    ['any message from a stranger', [replyPacket('mallory', 'x', 9, 9n, 'w')], EMPTY],
    ['the same request to be sent to another server', [SET, { ...SET, dst: 'b' }], ONE],
  ])('allows %s', (_, sent, s) => {
    expect(correspondence(sent, s)).toBeUndefined();
  });

  test.each(REPLY_VIOLATIONS)('reports a reply that violates: %s', (because, packet, s) => {
    expect(replyWasExecuted(packet, s)).toEqual({ failed: because });
    expect(correspondence([SET, packet], s)).toEqual({ failed: because });
  });

  test.each(REQUEST_VIOLATIONS)(
    'reports an execution that violates: %s',
    (because, sent, executed) => {
      expect(requestWasSent(executed, sent)).toEqual({ failed: because });
      expect(correspondence(sent, stateWith([], executed))).toEqual({ failed: because });
    },
  );

  test('checks every packet and every log entry', () => {
    const s = nextState(ONE, GET_ROW, [7n, 'v']);
    const getPacket = requestPacket('x', 2, get(7n));
    expect(
      correspondence([SET, getPacket, SET_REPLY, replyPacket('a', 'x', 2, 7n, 'v')], s),
    ).toBeUndefined();
    expect(
      correspondence([SET, getPacket, SET_REPLY, replyPacket('a', 'x', 2, 7n)], s),
    ).toBeDefined();
    expect(correspondence([SET, SET_REPLY], s)).toEqual({ failed: REQUEST_SENT });
  });
});

test('every clause of the hash table has a row in which it fails', () => {
  const rows = [INIT_VIOLATIONS, NEXT_VIOLATIONS, REPLY_VIOLATIONS, REQUEST_VIOLATIONS].flatMap(
    (table) => table.map(([name]) => name),
  );
  expect(untestedClauses(clausesOf(new URL('./service.ts', import.meta.url)), rows)).toEqual([]);
});
