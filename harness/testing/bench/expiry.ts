/**
 * # How keys expire
 *
 * A store has a million keys with a time to live, of which a tenth are due at one moment. A client sets another key again
 * and again; its longest wait is compared with that in as long a time in which no key is due. Lateness counts from the call
 * that gave the time to live until a client is told. The numbers are how many keys there are, and how many runs.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { StoreClient } from '../../../impl/rsl/client/storeClient.ts';
import { StoreRequests } from '../../../impl/rsl/client/storeRequests.ts';
import { type Bench, beside, figure, row, show } from './figures.ts';
import { startService } from './services.ts';

const KEYS_AT_ONCE = 500;
const VALUE = 'a'.repeat(100);
const HOUR_MS = 3_600_000;

/** Sets every `step`th of the keys, to expire at a time of this process's clock. */
async function fill(store: StoreClient, keys: number, step: number, due: number): Promise<void> {
  for (let first = 0; first < keys; first += step * KEYS_AT_ONCE) {
    const ttl = Math.ceil(due - performance.now());
    const operations = Array.from({ length: KEYS_AT_ONCE }).flatMap((_, at) => {
      const key = `session/${first + step * at}`;
      return [{ type: 'set', key, value: VALUE } as const, { type: 'expire', key, ttl } as const];
    });
    await store.transaction({ operations });
  }
}

/** The longest time that one of the sets took, which are made until `done` is settled. */
async function longestWait(store: StoreClient, done: Promise<unknown>): Promise<number> {
  let [longest, isDone] = [0, false];
  void done.then(() => (isDone = true));
  while (!isDone) {
    const began = performance.now();
    await store.set('probe', VALUE);
    longest = Math.max(longest, performance.now() - began);
  }
  return longest;
}

async function latenessOfOne(store: StoreClient, ttl: number): Promise<number> {
  const changes = store.watch({ prefix: 'single', since: await store.revision() });
  const due = performance.now() + ttl;
  await store.set('single', VALUE, { ttl });
  for await (const { type } of changes) if (type === 'expired') break;
  return performance.now() - due;
}

export const benchExpiry: Bench = async ({ numbers: [keys = 1_000_000, times = 7] }) => {
  const { target } = await startService('IronRSLStore', { optionsOf: () => ['storebytes=384M'] });
  const store = await StoreClient.connect(target.serviceFile);
  const requests = new StoreRequests(store.client);
  const untilGone = async (): Promise<void> => {
    while ((await requests.expect('status', { type: 'status' })).expiring > 0.9 * keys)
      await sleep(10);
  };
  const began = performance.now();
  await fill(store, keys, 1, began + HOUR_MS);
  const fillMs = performance.now() - began;
  const runs: Record<'during' | 'quiet' | 'last', number>[] = [];
  while (runs.length < times) {
    const due = performance.now() + fillMs / 4 + 1000;
    await fill(store, keys, 10, due);
    await longestWait(store, sleep(due - performance.now() - 20));
    const during = await longestWait(store, untilGone());
    const last = performance.now() - due;
    runs.push({ during, last, quiet: await longestWait(store, sleep(last)) });
  }
  const single: number[] = [];
  while (single.length < 30) single.push(await latenessOfOne(store, 100 + single.length));
  store.close();
  const of = (name: keyof (typeof runs)[number]) => figure(runs.map((run) => run[name]));
  return [
    row(
      `longest wait in ms while ${showCount(keys / 10)} of ${showCount(keys)} keys expire`,
      show(of('during')),
      `target 20; ${beside('while none is due', of('during'), of('quiet'))}`,
    ),
    row('ms until the last of them is gone', show(of('last'))),
    row('ms that a single key is late', show(figure(single)), 'target 100'),
  ];
};
