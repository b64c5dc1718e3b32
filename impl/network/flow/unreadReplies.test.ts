import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { UnreadReplies } from './unreadReplies.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const MIB = 2 ** 20;
const BYTE = 1 / MIB;
const HOUR_MS = 3_600_000;

function server() {
  const onLimit = vi.fn();
  const unread = new UnreadReplies(16 * MIB, onLimit);
  const readers = [];
  const connect = (mebibytes: number) => {
    const reader = {
      backlog: mebibytes * MIB,
      isOpen: true,
      destroy() {
        reader.isOpen = false;
      },
    };
    readers.push(reader);
    unread.update(reader);
    vi.advanceTimersByTime(1);
    return reader;
  };
  return { unread, onLimit, connect, open: () => readers.filter(({ isOpen }) => isOpen) };
}

test('the backlogs stay within the limit, however many clients there are', () => {
  const { connect, open } = server();
  const readers = Array.from({ length: 500 }, () => connect(1));
  expect(open()).toEqual([readers[0], ...readers.slice(-16)]);
});

test('from half of the limit on, only clients that have stopped reading are disconnected', () => {
  const { unread, connect, open } = server();
  const readers = [3, 2, 2, 2, 2, 2].map(connect);
  expect([unread.pressure, open().length]).toEqual(['full', 6]);
  vi.advanceTimersByTime(5_000);
  readers[1].backlog--;
  expect(unread.pressure).toBe('scarce');
  expect(readers.map(({ isOpen }) => isOpen)).toEqual([true, true, false, true, true, true]);
  for (const reader of readers) reader.backlog = 0;
  expect(unread.pressure).toBe('none');
});

test('a single reply may exceed the limit, and take long', () => {
  const { unread, connect, open } = server();
  connect(100);
  connect(1);
  vi.advanceTimersByTime(100_000);
  expect([unread.pressure, open().length]).toEqual(['scarce', 2]);
});

test.for([
  [[4], 'none'],
  [[4 + BYTE], 'scarce'],
  [[9, 8], 'scarce'],
  [[9, 8 + BYTE], 'full'],
])('backlogs of %j MiB make the pressure %s', ([backlogs, pressure]) => {
  const { unread, connect } = server();
  backlogs.map(connect);
  expect(unread.pressure).toBe(pressure);
});

test.for([4, 0])('the pressure ends when a backlog falls to %i MiB, without an update', (rest) => {
  const { unread, connect } = server();
  connect(9).backlog = rest * MIB;
  expect(unread.pressure).toBe('none');
});

test('a backlog counts once, however often it grows', () => {
  const { unread, connect } = server();
  const reader = connect(1);
  for (const mebibytes of [2, 3, 4]) {
    reader.backlog = mebibytes * MIB;
    unread.update(reader);
  }
  expect(unread.pressure).toBe('none');
});

test('a deleted client frees its own backlog, and only once', () => {
  const { unread, connect } = server();
  const [leaving] = [9, 9, 4 + BYTE].map(connect);
  unread.delete(leaving);
  expect(unread.pressure).toBe('scarce');
  unread.delete(leaving);
  connect(4);
  expect(unread.pressure).toBe('full');
});

test('a client with a tiny backlog, or one that has read all, is never disconnected', () => {
  const { unread, connect, open } = server();
  const [finished, tiny] = [1, 100 * BYTE].map(connect);
  finished.backlog = 0;
  unread.update(finished);
  vi.advanceTimersByTime(HOUR_MS);
  const [largest] = [100, 99].map(connect);
  expect(open()).toEqual([finished, tiny, largest]);
});

test('the client that has been stalled for longest goes first, and the limit is reported', () => {
  const { unread, onLimit, connect, open } = server();
  const [largest, reading, growing, other] = [9, 3, 3, 3].map(connect);
  reading.backlog--;
  unread.update(reading);
  growing.backlog++;
  unread.update(growing);
  expect(onLimit).not.toHaveBeenCalled();
  vi.advanceTimersByTime(HOUR_MS);
  expect([unread.pressure, open()]).toEqual(['scarce', [largest, reading, other]]);
  expect(onLimit).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(`${8 * MIB} bytes`));
});

test('a write that exceeds half of the limit disconnects a stalled client', () => {
  const { connect, open } = server();
  const [largest] = [9, 8].map(connect);
  vi.advanceTimersByTime(HOUR_MS);
  const latest = connect(1);
  expect(open()).toEqual([largest, latest]);
});

test('a client has time to read, and the more the longer its backlog is', () => {
  const { unread, connect } = server();
  vi.advanceTimersByTime(HOUR_MS);
  const [, long, short] = [100, 15, 0.1].map(connect);
  const states = [500, 3_500, HOUR_MS].map((ms) => {
    vi.advanceTimersByTime(ms);
    return [unread.pressure, short.isOpen, long.isOpen];
  });
  expect(states).toEqual([
    ['full', true, true],
    ['full', false, true],
    ['scarce', false, false],
  ]);
});

test.for([
  ['while there is little pressure', 1, 1],
  ['that the kernel accepts at once', 9, 0],
])('a write %s does not visit the other clients', ([, others, own]) => {
  const { connect } = server();
  const backlog = vi.fn(() => others * MIB);
  Object.defineProperty(connect(others), 'backlog', { get: backlog });
  connect(own);
  expect(backlog).not.toHaveBeenCalled();
});
