/** # Key expiry */
import { setTimeout as sleep } from 'node:timers/promises';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import { showCount } from '../../../impl/support/counts.ts';
import { type Benchmark, beside } from './benchmark.ts';
import { startService } from './services.ts';
import { summarise, summariseField } from './stats.ts';

const KEYS_PER_TRANSACTION = 500;
const VALUE = 'a'.repeat(100);
const HOUR_MS = 3_600_000;

/** Sets every `step`th key to expire at `due`, a `performance.now()` time. */
async function fill(store: StoreClient, keys: number, step: number, due: number): Promise<void> {
  for (let first = 0; first < keys; first += step * KEYS_PER_TRANSACTION) {
    const ttl = Math.max(1, Math.ceil(due - performance.now()));
    const operations = Array.from({ length: KEYS_PER_TRANSACTION }).flatMap((_, index) => {
      const key = `session/${first + step * index}`;
      return [{ type: 'set', key, value: VALUE } as const, { type: 'expire', key, ttl } as const];
    });
    await store.transaction({ operations });
  }
}

/** Sets a key repeatedly until `done` resolves. Returns the maximum latency in milliseconds. */
async function maxLatency(store: StoreClient, done: Promise<unknown>): Promise<number> {
  let longest = 0;
  let isDone = false;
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

export const EXPIRY: Benchmark = {
  name: 'expiry',
  parameters: 'KEYS,RUNS',
  title: 'Expiry of keys',
  method: `
    Every key of a store in memory has a time to live, and a tenth of them are due at the same moment. One client
    keeps setting another key, and its longest wait is compared with that in an equally long period in which no key is
    due. The delay of a single key is the time from setting it until a watcher sees it expire, minus its time to live.`,
  async measure(options) {
    const [keys = options.quick ? 10_000 : 1_000_000, times = options.runs] = options.numbers;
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
    while (single.length < 3 * times) single.push(await expiryDelay(store, 100 + single.length));
    store.close();
    return [
      {
        caption: `Milliseconds, when ${showCount(keys / 10)} of ${showCount(keys)} keys are due at once`,
        columns: ['figure', 'keys are due', 'none is due', 'ratio'],
        rows: [
          [
            "a client's longest wait",
            ...beside(summariseField(runs, 'during'), summariseField(runs, 'quiet')),
          ],
          ['until the last key has expired', summariseField(runs, 'last')],
          ['delay of a single key, due alone', summarise(single)],
        ],
      },
    ];
  },
};
