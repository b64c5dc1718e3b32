import { describe, expect, test } from 'vitest';
import type { Content, Message } from '../../../protocol/sht/messages.ts';
import { writeMessage } from '../../../refinement/sht/wire.ts';
import { catchViolation } from '../../dev/testing/checkers/catchViolation.ts';
import { ShtHistoryRecorder } from './historyRecorder.ts';

const single = (seqno: number, content: Content): Uint8Array =>
  writeMessage({ type: 'single', seqno, dst: 'aa', content }, false);

const set = (key: bigint, value: string | undefined): Content => ({ type: 'set', key, value });
const get = (key: bigint): Content => ({ type: 'get', key });
const reply = (key: bigint, value?: string): Content => ({ type: 'reply', key, value });
const redirect = (key: bigint): Content => ({ type: 'redirect', key, owner: 'b0' });
const SHARD: Content = { type: 'shard', range: { low: 0n, high: 9n }, recipient: 'b0' };
const STATUS_REQUEST: Content = { type: 'statusRequest', from: 0n, samples: 0 };
const NO_HOST: Content = { type: 'refusal', reason: 'the recipient is no host' };
const TOO_LONG: Content = { type: 'refusal', reason: 'the value is too long' };

/** A message between a client and host a0. */
type CallEvent = readonly [client: string, direction: 'sends' | 'receives', seqno: number, Content];

function recorderOf(events: readonly CallEvent[], compatible = false): ShtHistoryRecorder {
  const recorder = new ShtHistoryRecorder(compatible);
  for (const [client, direction, seqno, content] of events) {
    const msg = single(seqno, content);
    if (direction === 'sends') recorder.asked({ src: client, dst: 'a0', msg });
    else recorder.answered({ src: 'a0', dst: client, msg });
  }
  return recorder;
}

const IN_ORDER = 'requests are answered in the order of their numbers';
const LINEARIZABLE = 'the history is linearizable';

type Row = [title: string, events: readonly CallEvent[], violated?: string];

const ROWS: readonly Row[] = [
  ['an empty history', []],
  [
    'a read of an earlier write',
    [
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'receives', 1, reply(5n, 'x')],
      ['02', 'sends', 1, get(5n)],
      ['02', 'receives', 1, reply(5n, 'x')],
    ],
  ],
  [
    'a read that misses an earlier write',
    [
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'receives', 1, reply(5n, 'x')],
      ['02', 'sends', 1, get(5n)],
      ['02', 'receives', 1, reply(5n)],
    ],
    LINEARIZABLE,
  ],
  [
    'a read of an unanswered write',
    [
      ['01', 'sends', 1, set(5n, 'x')],
      ['02', 'sends', 1, get(5n)],
      ['02', 'receives', 1, reply(5n, 'x')],
    ],
  ],
  [
    'a read of a redirected write',
    [
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'receives', 1, redirect(5n)],
      ['02', 'sends', 1, get(5n)],
      ['02', 'receives', 1, reply(5n, 'x')],
    ],
    LINEARIZABLE,
  ],
  [
    'a read of a write that was rejected as too long',
    [
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'receives', 1, TOO_LONG],
      ['02', 'sends', 1, get(5n)],
      ['02', 'receives', 1, reply(5n, 'x')],
    ],
    LINEARIZABLE,
  ],
  [
    'answers in request order, with accepted shard commands in between',
    [
      ['01', 'sends', 1, SHARD],
      ['01', 'sends', 2, set(5n, 'x')],
      ['01', 'sends', 3, SHARD],
      ['01', 'sends', 4, get(5n)],
      ['01', 'receives', 1, reply(5n, 'x')],
      ['01', 'receives', 2, reply(5n, 'x')],
    ],
  ],
  [
    'a rejected shard command followed by an answer',
    [
      ['01', 'sends', 1, SHARD],
      ['01', 'sends', 2, get(5n)],
      ['01', 'receives', 1, NO_HOST],
      ['01', 'receives', 2, reply(5n)],
    ],
  ],
  [
    'an answer without a request',
    [['01', 'receives', 1, reply(5n)]],
    'every reply answers a request',
  ],
  [
    'two answers to one request',
    [
      ['01', 'sends', 1, get(5n)],
      ['01', 'receives', 1, reply(5n)],
      ['01', 'receives', 2, reply(5n)],
    ],
    'every reply answers a request',
  ],
  [
    'a skipped request',
    [
      ['01', 'sends', 1, STATUS_REQUEST],
      ['01', 'sends', 2, get(5n)],
      ['01', 'receives', 1, reply(5n)],
    ],
    IN_ORDER,
  ],
  [
    'an answer about another key',
    [
      ['01', 'sends', 1, get(5n)],
      ['01', 'sends', 2, get(6n)],
      ['01', 'receives', 1, reply(6n)],
    ],
    'a request is answered for its key',
  ],
  [
    'a resent reply that is identical',
    [
      ['01', 'sends', 1, get(5n)],
      ['01', 'receives', 1, reply(5n)],
      ['01', 'receives', 1, reply(5n)],
    ],
  ],
  [
    'a resent reply that differs',
    [
      ['01', 'sends', 1, get(5n)],
      ['01', 'receives', 1, reply(5n)],
      ['01', 'receives', 1, reply(5n, 'x')],
    ],
    'a repeated reply is the same as the first',
  ],
  [
    'two requests with the same sequence number',
    [
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'sends', 1, set(5n, 'y')],
      ['01', 'receives', 1, reply(5n, 'x')],
      ['02', 'sends', 1, get(5n)],
      ['02', 'receives', 1, reply(5n, 'y')],
    ],
  ],
  [
    'a request that reuses an answered sequence number',
    [
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'receives', 1, reply(5n, 'x')],
      ['01', 'sends', 1, set(5n, 'y')],
      ['02', 'sends', 1, get(5n)],
      ['02', 'receives', 1, reply(5n, 'y')],
    ],
    LINEARIZABLE,
  ],
];

describe('a history recorder', () => {
  test.each<Row>(ROWS)('checks %s', (_, events, violated) => {
    const check = () => recorderOf(events).check();
    if (violated === undefined) expect(check).not.toThrow();
    else expect(catchViolation(check)).toMatchObject({ boundary: 'B7', clause: violated });
  });

  test('allows unanswered requests in compatible mode', () => {
    const events: readonly CallEvent[] = [
      ['01', 'sends', 1, set(5n, 'x'.repeat(1_024))],
      ['01', 'sends', 2, get(5n)],
      ['01', 'receives', 1, reply(5n)],
    ];
    expect(() => recorderOf(events, true).check()).not.toThrow();
    expect(catchViolation(() => recorderOf(events).check()).clause).toContain('is answered');
  });

  test('does not take the reply to a get for that to a set which a full host has dropped', () => {
    const events: readonly CallEvent[] = [
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'sends', 2, get(5n)],
      ['02', 'sends', 1, set(5n, 'x')],
      ['02', 'receives', 1, reply(5n, 'x')],
      ['01', 'receives', 1, reply(5n, 'x')],
    ];
    const recorder = recorderOf(events, true);
    recorder.check();
    expect([...recorder.waived]).toMatchObject([{ when: 'one reply fits two of its requests' }]);
    expect(recorderOf(events).waived.size).toBe(0);
  });

  test('counts calls, and ignores malformed packets', () => {
    const recorder = recorderOf([
      ['01', 'sends', 1, set(5n, 'x')],
      ['01', 'sends', 2, SHARD],
      ['01', 'sends', 3, get(5n)],
    ]);
    const ack: Message = { type: 'ack', seqno: 7 };
    const malformed = [new Uint8Array(0), single(9, get(5n)).slice(1), writeMessage(ack, false)];
    for (const msg of malformed) recorder.asked({ src: '02', dst: 'a0', msg });
    recorder.check();
    expect(recorder.stats).toEqual({ calls: 2, undecided: 0 });
  });
});

test('the replies to a client that was forgotten are checked', () => {
  const recorder = recorderOf([
    ['01', 'sends', 1, set(5n, 'x')],
    ['01', 'receives', 1, reply(5n, 'x')],
  ]);
  const answer = (msg: Uint8Array) => recorder.answered({ src: 'a0', dst: '01', msg });
  answer(writeMessage({ type: 'beginAfter', seqno: 2, last: 100 }, false));
  recorder.asked({ src: '01', dst: 'a0', msg: single(101, get(5n)) });
  answer(single(101, reply(5n)));
  expect(() => recorder.check()).toThrow(LINEARIZABLE);
});
