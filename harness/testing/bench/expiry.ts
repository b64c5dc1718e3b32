/**
 * # Key expiry
 *
 * A store has a million keys with a TTL, a tenth of which expire at the same time. A client repeatedly sets another
 * key, and its maximum latency is compared with that in an equally long period without expiries. A key's expiry delay
 * is the time from the call that sets its TTL until a watcher is notified, minus the TTL. The arguments are the numbers
 * of keys and of runs.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import { startService } from './services.ts';
import { type Benchmark, formatComparison, formatStats, row, summarise } from './stats.ts';

const KEYS_PER_TRANSACTION = 500;
const VALUE = 'a'.repeat(100);
const HOUR_MS = 3_600_000;

/** Sets every `step`th key to expire at `due`, a `performance.now()` time. */
async function fill(store: StoreClient, keys: number, step: number, due: number): Promise<void> {
  for (let first = 0; first < keys; first += step * KEYS_PER_TRANSACTION) {
    const ttl = Math.ceil(due - performance.now());
    const operations = Array.from({ length: KEYS_PER_TRANSACTION }).flatMap((_, index) => {
      const key = `session/${first + step * index}`;
      return [{ type: 'set', key, value: VALUE } as const, { type: 'expire', key, ttl } as const];
    });
    await store.transaction({ operations });
  }
}

/** Sets a key repeatedly until `done` resolves. Returns the maximum latency in milliseconds. */
async function maxLatency(store: StoreClient, done: Promise<unknown>): Promise<number> {
  let [longest, isDone] = [0, false];
  void done.then(() => (isDone = true));
  while (!isDone) {
    const startedAt = performance.now();
    await store.set('probe', VALUE);
    longest = Math.max(longest, performance.now() - startedAt);
  }
  return longest;
}

async function expiryDelay(store: StoreClient, ttl: number): Promise<number> {
  const changes = store.watch({ prefix: 'single', since: await store.revision() });
  const due = performance.now() + ttl;
  await store.set('single', VALUE, { ttl });
  for await (const { type } of changes) if (type === 'expired') break;
  return performance.now() - due;
}

export const benchExpiry: Benchmark = async ({ numbers: [keys = 1_000_000, times = 7] }) => {
  const { target } = await startService('IronRSLStore', { optionsOf: () => ['storebytes=384M'] });
  const store = await StoreClient.connect(target.serviceFile);
  const requests = new StoreRequests(store.client);
  const untilExpired = async (): Promise<void> => {
    while ((await requests.expect('status', { type: 'status' })).expiring > 0.9 * keys)
      await sleep(10);
  };
  const startedAt = performance.now();
  await fill(store, keys, 1, startedAt + HOUR_MS);
  const fillMs = performance.now() - startedAt;
  const runs: Record<'during' | 'quiet' | 'last', number>[] = [];
  while (runs.length < times) {
    const due = performance.now() + fillMs / 4 + 1000;
    await fill(store, keys, 10, due);
    await maxLatency(store, sleep(due - performance.now() - 20));
    const during = await maxLatency(store, untilExpired());
    const last = performance.now() - due;
    runs.push({ during, last, quiet: await maxLatency(store, sleep(last)) });
  }
  const single: number[] = [];
  while (single.length < 30) single.push(await expiryDelay(store, 100 + single.length));
  store.close();
  const statsOf = (name: keyof (typeof runs)[number]) => summarise(runs.map((run) => run[name]));
  return [
    row(
      `longest wait in ms while ${showCount(keys / 10)} of ${showCount(keys)} keys expire`,
      formatStats(statsOf('during')),
      `target 20; ${formatComparison('while none is due', statsOf('during'), statsOf('quiet'))}`,
    ),
    row('ms until the last of them is gone', formatStats(statsOf('last'))),
    row('ms that a single key is late', formatStats(summarise(single)), 'target 100'),
  ];
};
