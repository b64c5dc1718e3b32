import { expect, test } from 'vitest';
import { connectEach } from './program.ts';

const plain = { useSsl: false };
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('clients connect a few at a time, each once, with distinct identities', async () => {
  const threads: number[] = [];
  const endPoints = new Set<string>();
  let connecting = 0;
  let maxConnecting = 0;
  await connectEach(plain, 100, async (thread, { endPoint }) => {
    threads.push(thread);
    endPoints.add(endPoint);
    maxConnecting = Math.max(maxConnecting, ++connecting);
    await nextTurn();
    connecting--;
  });
  expect(threads).toEqual(Array.from({ length: 100 }, (_, index) => index));
  expect(endPoints.size).toBe(100);
  expect(maxConnecting).toBeGreaterThan(1);
  expect(maxConnecting).toBeLessThanOrEqual(8);
});

test('no further clients connect after a failure', async () => {
  let connected = 0;
  const connecting = connectEach(plain, 1000, async (thread) => {
    await nextTurn();
    if (thread === 20) throw new Error('no more');
    connected++;
  });
  await expect(connecting).rejects.toThrow('no more');
  await nextTurn();
  expect(connected).toBeLessThan(40);
});

test('no further clients connect after the signal is aborted', async () => {
  const stop = new AbortController();
  let connected = 0;
  const connect = async (): Promise<void> => {
    await nextTurn();
    if (++connected === 20) stop.abort();
  };
  await connectEach(plain, 1000, connect, stop.signal);
  expect(connected).toBeLessThan(40);
});
