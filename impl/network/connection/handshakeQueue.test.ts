import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { HandshakeQueue, queueHandshake } from './handshakeQueue.ts';

afterEach(() => void vi.useRealTimers());

test('one handshake starts in each turn of the loop, and a removed one takes no turn', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const queue = new HandshakeQueue();
  const started = [];
  const starts = Array.from({ length: 100 }, (_, index) => () => started.push(index));
  for (const start of starts) queue.add(start);
  queue.remove(starts[1]);
  for (let turns = 0; turns < 99; turns++) {
    expect(started).toHaveLength(turns);
    await nextTurn();
  }
  expect(started).toEqual([...starts.keys()].toSpliced(1, 1));
});

describe('the interval between handshakes', () => {
  /** A loop on which the turn of a handshake takes `turnMs` of its index, and other turns take no time. */
  function fixture(turnMs: (index: number) => number) {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    const queue = new HandshakeQueue();
    const times: number[] = [];
    let added = 0;
    const start = () => vi.advanceTimersByTime(turnMs(times.push(performance.now()) - 1));
    return {
      add(count: number) {
        for (let index = 0; index < count; index++, added++) queue.add(() => start());
      },
      async runUntil(count = added) {
        while (times.length < count) {
          const before = times.length;
          await nextTurn();
          await nextTurn();
          if (times.length > before) continue;
          expect(vi.getTimerCount(), 'timers of a paused queue').toBe(1);
          vi.advanceTimersToNextTimer();
        }
        await nextTurn();
        return times.slice(1).map((time, index) => time - times[index]);
      },
    };
  }

  test.each([
    { turnMs: 3, intervalMs: 3 },
    { turnMs: 5, intervalMs: 6 },
    { turnMs: 8, intervalMs: 12 },
    { turnMs: 20, intervalMs: 25 },
    { turnMs: 40, intervalMs: 40 },
  ])('is $intervalMs ms if a turn takes $turnMs ms', async ({ turnMs, intervalMs }) => {
    const { add, runUntil } = fixture(() => turnMs);
    add(10);
    expect(await runUntil()).toEqual(Array(9).fill(intervalMs));
  });

  test('shrinks again after a stall', async () => {
    const { add, runUntil } = fixture((index) => (index === 0 ? 5_000 : 1));
    add(30);
    const intervals = await runUntil();
    expect([intervals[1], intervals.at(-1)]).toEqual([25, 1]);
  });

  test('does not delay a connection that arrives alone', async () => {
    const { add, runUntil } = fixture(() => 14);
    add(1);
    await runUntil();
    vi.advanceTimersByTime(6);
    add(1);
    expect(await runUntil()).toEqual([20]);
  });

  test('also holds for connections that keep arriving during a pause', async () => {
    const { add, runUntil } = fixture(() => 14);
    add(1);
    await runUntil();
    for (let count = 0; count < 2; count++) {
      vi.advanceTimersByTime(4);
      add(1);
      await nextTurn();
    }
    expect(await runUntil()).toEqual([24, 24]);
  });

  test('has no pause in a very large burst, but has one again in the next', async () => {
    const { add, runUntil } = fixture(() => 8);
    add(200);
    expect(await runUntil()).toEqual(Array(199).fill(8));
    add(3);
    expect((await runUntil()).slice(-2)).toEqual([12, 12]);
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

  test('costs no handshake if the next poll shows that its peer has left', async () => {
    const { socket, startTls } = accept();
    await nextTurn();
    socket.write('a');
    await nextTurn();
    socket.end();
    await once(socket, 'close');
    await nextTurn();
    expect(startTls).not.toHaveBeenCalled();
  });
});
