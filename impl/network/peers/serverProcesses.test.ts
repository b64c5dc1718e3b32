import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { PeerConnection } from '../connection/connection.ts';
import { ServerProcesses } from './serverProcesses.ts';

const SILENCE_MS = 5000;

const refuseProcess = vi.fn();
let processes: ServerProcesses;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'performance'] });
  refuseProcess.mockReset();
  processes = new ServerProcesses({ refuseProcess }, SILENCE_MS);
});

afterEach(() => vi.useRealTimers());

/** A connection whose process responds to challenges until `diesAt`. Its data keeps arriving until `drainsAt`. */
function connect({ diesAt = Infinity, drainsAt = diesAt }: Record<string, number> = {}) {
  const connection = {
    isOpen: true,
    isMuted: false,
    flow: {
      aliveAt: -Infinity,
      get quietMs() {
        return Math.max(0, performance.now() - drainsAt);
      },
      challenge() {
        if (performance.now() < diesAt) this.aliveAt = performance.now();
      },
    },
    destroy() {
      this.isOpen = false;
    },
  };
  return connection as unknown as PeerConnection;
}

const admit = (connection: PeerConnection, process: string, isOpening?: true) =>
  processes.admit(connection, { process, isOpening }, 'continued');

test('a second process is muted, and refused if the first keeps responding', () => {
  const [original, again, clone] = [connect(), connect(), connect()];
  expect([admit(original, 'a'), admit(clone, 'b'), admit(again, 'a')]).toEqual([true, false, true]);
  expect(clone.isMuted).toBe(true);
  vi.advanceTimersByTime(4000);
  expect(refuseProcess.mock.calls).toEqual([[clone, expect.stringContaining('a second time')]]);
  expect([original.isOpen, original.isMuted]).toEqual([true, false]);
});

test.each([
  ['has lost power', { diesAt: 0 }],
  ['notices only now that it has lost its folder', { diesAt: 2500 }],
  ['is dead, but its data is still in transit', { diesAt: 0, drainsAt: 20_000 }],
])('a successor is admitted if the first process %s', (_, times) => {
  const [first, successor] = [connect(times), connect()];
  admit(first, 'a');
  expect(admit(successor, 'b')).toBe(false);
  vi.advanceTimersByTime(30_000);
  expect([first.isOpen, successor.isOpen]).toEqual([false, false]);
  expect(admit(connect(), 'b')).toBe(true);
  expect(refuseProcess).not.toHaveBeenCalled();
});

test('a successor does not wait if the first process has closed, or has long been silent', () => {
  const [first, successor] = [connect(), connect({ diesAt: 0 })];
  admit(first, 'a');
  admit(successor, 'b');
  first.destroy();
  processes.closed(first);
  expect(successor.isOpen).toBe(false);
  expect(admit(connect({ diesAt: 0 }), 'b')).toBe(true);
  vi.advanceTimersByTime(2 * SILENCE_MS);
  expect(admit(connect(), 'c')).toBe(true);
});

test('a process that waits for the data folder is not refused, and does not keep out its holder', () => {
  const [waiting, holder, second] = [connect(), connect(), connect()];
  expect([admit(waiting, 'a', true), admit(holder, 'b'), waiting.isOpen]).toEqual([
    true,
    true,
    false,
  ]);
  expect(admit(second, 'a', true)).toBe(false);
  vi.advanceTimersByTime(60_000);
  expect(refuseProcess).not.toHaveBeenCalled();
  // The overlap counts only from when it has data.
  admit(second, 'a');
  vi.advanceTimersByTime(2000);
  expect(refuseProcess).not.toHaveBeenCalled();
  vi.advanceTimersByTime(2000);
  expect(refuseProcess).toHaveBeenCalledOnce();
});

test.each([
  ['forked', 0, 1],
  ['earlier', Infinity, 1],
  ['earlier', 0, 0],
] as const)(
  'with a %s history, a process that lives for %d ms has %d rejections',
  (order, diesAt, count) => {
    const [current, other] = [connect(), connect({ diesAt })];
    admit(current, 'a');
    expect(processes.admit(other, { process: 'b' }, order)).toBe(false);
    vi.advanceTimersByTime(30_000);
    expect(refuseProcess).toHaveBeenCalledTimes(count);
    expect([other.isMuted, current.isOpen]).toEqual([true, true]);
  },
);
