import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { UnreadReplies } from './unreadReplies.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const MIB = 2 ** 20;

function server() {
  const unread = new UnreadReplies(16 * MIB, () => {});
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
  return { unread, connect, open: () => readers.filter(({ isOpen }) => isOpen) };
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
