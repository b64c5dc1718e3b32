import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { HandshakeQueue, queueHandshake } from './handshakeQueue.ts';

afterEach(() => void vi.useRealTimers());

/** A loop on which each handshake takes `costMs`. A saturated one is never idle. `starts` has the times of the turns. */
function fixture(costMs: number, isSaturated = false) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate', 'performance'] });
  const starts: number[] = [];
  const queue = new HandshakeQueue(() => {
    const now = performance.now();
    const finishedMs = Math.max(starts.length - 1, 0) * costMs;
    const runningMs = Math.min(now - (starts.at(-1) ?? now), costMs);
    const active = isSaturated ? now : finishedMs + runningMs;
    return { active, idle: now - active };
  });
  // The callback that follows a handshake runs once that has ended.
  vi.spyOn(globalThis, 'setImmediate').mockImplementation((then) => setTimeout(then, costMs));
  const add = (count = 1) =>
    Array.from({ length: count }, () => {
      const start = () => starts.push(performance.now());
      queue.add(start);
      return start;
    });
  return { queue, starts, add };
}

describe('handshakes', () => {
  afterEach(() => void vi.restoreAllMocks());

  test('begin with a short burst, and then leave the server idle twice as long as they took', () => {
    const { starts, add } = fixture(5);
    add(6);
    vi.advanceTimersByTime(2_000);
    add(2);
    vi.runAllTimers();
    expect(starts).toEqual([0, 5, 10, 15, 30, 45, 2_000, 2_005]);
  });

  test('start on a saturated server, too', () => {
    const { starts, add } = fixture(5, true);
    add(6);
    vi.runAllTimers();
    expect(starts).toEqual([0, 5, 10, 15, 65, 115]);
  });

  test('of a crowd are spread evenly, and start before its clients dial again', () => {
    const { starts, add } = fixture(12);
    add(100);
    vi.runAllTimers();
    const intervals = starts.slice(1).map((at, index) => at - starts[index]);
    expect(starts).toHaveLength(100);
    expect(starts.at(-1)).toBeLessThanOrEqual(2_500);
    expect(Math.min(...intervals.slice(3))).toBeGreaterThanOrEqual(24);
  });

  test('of a larger crowd still start one in each turn of the loop', () => {
    const { starts, add } = fixture(12);
    add(500);
    vi.runAllTimers();
    expect(starts).toEqual(starts.map((_, index) => 12 * index));
  });

  test('that are removed take no turn', () => {
    const { queue, starts, add } = fixture(5);
    queue.remove(add(3)[1]);
    vi.runAllTimers();
    expect(starts).toEqual([0, 5]);
  });
});

describe('a socket', () => {
  function accept() {
    const socket = new PassThrough();
    const startTls = vi.fn(() => socket.emit('started'));
    queueHandshake(socket, startTls);
    return { socket, startTls };
  }

  test('takes its turn once it has received data, which stays unread', async () => {
    const [silent, first, second] = [accept(), accept(), accept()];
    await nextTurn();
    first.socket.write('a');
    for (const chunk of 'bcd') second.socket.write(chunk);
    await once(second.socket, 'started');
    expect([first, second].map(({ socket }) => `${socket.read()}`)).toEqual(['a', 'bcd']);
    expect(silent.startTls).not.toHaveBeenCalled();
  });

  test('is not read beyond a bound while it waits', async () => {
    const [first, flooding] = [accept(), accept()];
    await nextTurn();
    first.socket.write('a');
    Object.assign(flooding.socket, { bytesRead: 100_000 }).write('b');
    expect([flooding.socket.isPaused(), flooding.startTls.mock.calls]).toEqual([true, []]);
    await once(flooding.socket, 'started');
  });

  test('costs no handshake if its peer leaves while it waits', async () => {
    const [first, leaving, last] = [accept(), accept(), accept()];
    await nextTurn();
    first.socket.write('a');
    leaving.socket.end('b');
    last.socket.write('c');
    await once(last.socket, 'started');
    expect(leaving.startTls).not.toHaveBeenCalled();
    expect(leaving.socket.destroyed).toBe(true);
  });
});
