import { describe, expect, test } from 'vitest';
import type { Message } from '../../../protocol/rsl/messages.ts';
import { wireOf } from '../../../refinement/rsl/wire.ts';
import { counter, INCREMENT } from '../../../spec/apps/counter.ts';
import { keyValue } from '../../../spec/apps/keyValue.ts';
import { encodeReply, encodeRequest } from '../../../spec/apps/keyValueMessages.ts';
import { type Bytes, u64 } from '../../../spec/framework/bytes.ts';
import { catchViolation } from '../../dev/testing/checkers/catchViolation.ts';
import { historyOf } from '../../record/recordHistory.ts';
import { RslHistoryRecorder } from './historyRecorder.ts';

const wire = wireOf(counter, false);
const SET = encodeRequest({ type: 'set', key: 'x', value: '1' });
const GET = encodeRequest({ type: 'get', key: 'x' });
const DONE = encodeReply({ type: 'setSuccess' });
const FOUND = encodeReply({ type: 'getFound', value: '1' });
const UNFOUND = encodeReply({ type: 'getUnfound' });

/** A client sends a request to replica a0, or receives a reply from it. */
type CallEvent = readonly [client: string, seqno: number, 'sends' | 'receives', Bytes];

function recorderOf(
  application: 'counter' | 'kv',
  events: readonly CallEvent[],
): RslHistoryRecorder {
  const recorder = new RslHistoryRecorder(application);
  for (const [client, seqno, kind, bytes] of events) {
    if (kind === 'sends') {
      const msg = wire.write({ type: 'request', seqno, request: bytes });
      recorder.asked({ src: client, dst: 'a0', msg });
    } else {
      const msg = wire.write({ type: 'reply', seqno, reply: bytes });
      recorder.answered({ src: 'a0', dst: client, msg });
    }
  }
  return recorder;
}

const CASES: readonly (readonly [string, 'counter' | 'kv', readonly CallEvent[], string?])[] = [
  ['an empty history', 'kv', []],
  [
    'a value that was set before',
    'kv',
    [
      ['01', 1, 'sends', SET],
      ['01', 1, 'receives', DONE],
      ['02', 1, 'sends', GET],
      ['02', 1, 'receives', FOUND],
    ],
  ],
  [
    'a value that is being set',
    'kv',
    [
      ['01', 1, 'sends', SET],
      ['02', 1, 'sends', GET],
      ['02', 1, 'receives', FOUND],
      ['02', 2, 'sends', GET],
      ['02', 2, 'receives', FOUND],
    ],
  ],
  [
    'a value that was set, and is not found',
    'kv',
    [
      ['01', 1, 'sends', SET],
      ['01', 1, 'receives', DONE],
      ['02', 1, 'sends', GET],
      ['02', 1, 'receives', UNFOUND],
    ],
    'B7',
  ],
  [
    'a value that was never set',
    'kv',
    [
      ['02', 1, 'sends', GET],
      ['02', 1, 'receives', FOUND],
    ],
    'B7',
  ],
  [
    'a value that was found, and then not',
    'kv',
    [
      ['01', 1, 'sends', SET],
      ['02', 1, 'sends', GET],
      ['02', 1, 'receives', FOUND],
      ['02', 2, 'sends', GET],
      ['02', 2, 'receives', UNFOUND],
    ],
    'B7',
  ],
  [
    'an increment that counted though it was not answered',
    'counter',
    [
      ['01', 1, 'sends', INCREMENT],
      ['02', 1, 'sends', INCREMENT],
      ['02', 1, 'receives', u64(2)],
    ],
  ],
  [
    'an increment that counted twice',
    'counter',
    [
      ['01', 1, 'sends', INCREMENT],
      ['01', 1, 'sends', INCREMENT],
      ['02', 1, 'sends', INCREMENT],
      ['02', 1, 'receives', u64(3)],
    ],
    'B7',
  ],
  [
    'two requests with the same sequence number',
    'counter',
    [
      ['bad1', 1, 'sends', INCREMENT],
      ['bad1', 1, 'sends', 'x'],
      ['bad1', 1, 'receives', u64(0)],
      ['01', 1, 'sends', INCREMENT],
      ['01', 1, 'receives', u64(2)],
    ],
  ],
  [
    'the same answer twice',
    'counter',
    [
      ['01', 1, 'sends', INCREMENT],
      ['01', 1, 'receives', u64(1)],
      ['01', 1, 'receives', u64(1)],
    ],
  ],
];

describe('RslHistoryRecorder', () => {
  const rows = CASES.map(([what, ...row]) => ({ what, row }));

  test.each(rows)('checks $what', ({ row: [application, events, boundary] }) => {
    const recorder = recorderOf(application, events);
    if (boundary === undefined) {
      expect(() => recorder.check()).not.toThrow();
      expect(recorder.stats.undecided).toBe(0);
      expect(recorder.stats.calls > 0).toBe(events.length > 0);
    } else {
      const violation = catchViolation(() => recorder.check());
      expect(violation.boundary).toBe(boundary);
      const { unit, partitions } = historyOf('rsl', violation) ?? {};
      expect(unit).toBe('events');
      expect(partitions?.flatMap(({ unexplained }) => unexplained)).not.toEqual([]);
    }
  });

  test.each<readonly [clause: string, events: readonly CallEvent[]]>([
    ['every reply answers a request', [['01', 1, 'receives', u64(1)]]],
    [
      'every reply answers a request',
      [
        ['01', 1, 'sends', INCREMENT],
        ['02', 1, 'receives', u64(1)],
      ],
    ],
    [
      'a request has one answer',
      [
        ['01', 1, 'sends', INCREMENT],
        ['01', 1, 'receives', u64(1)],
        ['01', 1, 'receives', u64(2)],
      ],
    ],
  ])('immediately reports a violation of "%s"', (clause, events) => {
    const violation = catchViolation(() => recorderOf('counter', events));
    expect([violation.boundary, violation.clause]).toEqual(['B7', clause]);
  });

  test('ignores messages between replicas and malformed packets', () => {
    const recorder = new RslHistoryRecorder('kv');
    const messages: readonly Message[] = [
      { type: 'voteRequest', operation: 1 },
      {
        type: 'appStateSupply',
        ballot: { seqno: 1, proposer: 0 },
        operation: 1,
        app: new Map(),
        replyCache: [],
      },
    ];
    for (const each of messages) {
      const msg = wireOf(keyValue, false).write(each);
      recorder.asked({ src: 'bad1', dst: 'a0', msg });
      recorder.answered({ src: 'a0', dst: 'bad1', msg });
    }
    for (const msg of [
      new Uint8Array(0),
      new Uint8Array(8),
      new Uint8Array([0, 0, 0, 0, 0, 0, 0, 6]),
    ]) {
      recorder.asked({ src: 'bad1', dst: 'a0', msg });
      recorder.answered({ src: 'a0', dst: 'bad1', msg });
    }
    recorder.check();
    expect(recorder.stats).toEqual({ calls: 0, undecided: 0 });
  });
});
