import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test, vi } from 'vitest';
import { HandshakeQueue, queueHandshake } from './handshakeQueue.ts';

test('one handshake starts in each turn of the loop, and a removed one takes no turn', async () => {
  const queue = new HandshakeQueue();
  const started = [];
  const starts = Array.from({ length: 100 }, (_, index) => () => started.push(index));
  for (const start of starts) queue.add(start);
  queue.remove(starts[1]);
  for (let turns = 1; turns < 100; turns++) {
    expect(started).toHaveLength(turns);
    await nextTurn();
  }
  expect(started).toEqual([...starts.keys()].toSpliced(1, 1));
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
