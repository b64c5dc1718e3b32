import { expect, test } from 'vitest';
import type { Client } from './deployment.ts';
import { Workload, ZIPF_EXPONENT, zipfian } from './workload.ts';

const KEYS = 300;

async function filled(hasTransactions = false) {
  const data = new Map<number, Buffer>();
  const client: Client = {
    get: async (key) => data.get(key),
    set: async (key, value) => data.set(key, value),
    close() {},
  };
  if (hasTransactions)
    client.setAll = async (entries) => entries.map((entry) => data.set(...entry));
  const workload = new Workload(40);
  workload.clients.push(client);
  await workload.fill(KEYS);
  return { data, workload };
}

test.each([false, true])('filling writes every key (transactions: %s)', async (hasTransactions) => {
  const { data } = await filled(hasTransactions);
  expect(new Set(data.keys())).toEqual(new Set(Array(KEYS).keys()));
});

test("keys follow Zipf's law", () => {
  const draws = 50_000;
  const choose = zipfian(10);
  const keys = Array.from({ length: draws }, (_, index) => choose(index / draws));
  const count = (key: number) => keys.filter((each) => each === key).length;
  expect(count(0) / count(9)).toBeCloseTo(10 ** ZIPF_EXPONENT, 1);
});

test('the check after a restart detects a lost old key, and lost recent writes', async () => {
  const { data, workload } = await filled();
  const before = [...data];
  const check = await workload.writeSample(1);
  await check();
  data.delete(1);
  await expect(check()).rejects.toThrow('key 1 is lost');
  for (const entry of before) data.set(...entry);
  await expect(check()).rejects.toThrow('key 0 is lost');
});

test('a load fails if its gets find nothing', async () => {
  const { data, workload } = await filled();
  data.clear();
  await expect(workload.pace('B', (elapsedMs) => elapsedMs > 100)).rejects.toThrow('is lost');
});

test('a pause of the generator counts for each request that it delays', async () => {
  const { workload } = await filled();
  const latencies = await workload.pace('sets', (elapsedMs) => {
    if (elapsedMs === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
    return elapsedMs === 20;
  });
  expect(latencies.filter((latency) => latency >= 30)).toHaveLength(20);
});
