/**
 * # The process of clients that set, get and watch
 *
 * Connects them, and then follows the orders of its parent; see `storeClients.ts`.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { StoreClient } from '../../../impl/rsl/client/storeClient.ts';
import { ChangesForgottenError, type WatchOptions } from '../../../impl/rsl/client/storeWatch.ts';
import { connectToEtcd } from './etcdClient.ts';
import { figure } from './figures.ts';
import type { BenchClient, Servers } from './storeClients.ts';
import { SETS } from './storeLoad.ts';

const VALUE = Buffer.alloc(SETS.valueBytes, 'a');
/** How many keys a load uses: `key/0/` and so on. */
const KEYS = 1000;

async function connect(servers: Servers): Promise<BenchClient> {
  if ('leader' in servers) return connectToEtcd(servers.leader);
  const { build, serviceFile } = servers;
  const library: { readonly StoreClient: typeof StoreClient } =
    build === undefined ? { StoreClient } : await import(`${build}/impl/rsl/client/storeClient.js`);
  const store = await library.StoreClient.connect(serviceFile);
  const follow = async (options: WatchOptions, onChange: () => void): Promise<void> => {
    try {
      for await (const _ of store.watch(options)) onChange();
    } catch (error) {
      if (!(error instanceof ChangesForgottenError)) throw error;
      void follow({ ...options, since: undefined }, onChange);
    }
  };
  return {
    get: (key) => store.get(key),
    set: (key, value) => store.set(key, value),
    async watch(prefix, onChange, signal) {
      void follow({ prefix, signal, since: await store.revision() }, onChange);
    },
  };
}

const clients: BenchClient[] = [];
const watching: AbortController[] = [];
let changes = 0;
let onChange = (): void => {};

const ORDERS = {
  /** Each client has one request in flight, for a key drawn at random. Gives how many were answered. */
  async load(operation: 'get' | 'set', milliseconds: number): Promise<number> {
    const end = performance.now() + milliseconds;
    let answers = 0;
    const ask = async (client: BenchClient): Promise<void> => {
      for (; performance.now() < end; answers++)
        await client[operation](`key/${randomInt(KEYS)}/`, VALUE);
    };
    await Promise.all(clients.map(ask));
    return answers;
  },

  /** The clients share this many watchers. Each watches the prefix, with its own number for `#`. */
  async watch(prefix: string, watchers: number): Promise<void> {
    changes = 0;
    const count = (): void => {
      changes++;
      onChange();
    };
    for (let number = 0; number < watchers; number++) {
      const end = new AbortController();
      watching.push(end);
      await clients[number % clients.length]?.watch(
        prefix.replace('#', `${number}`),
        count,
        end.signal,
      );
    }
  },

  /** Gives how many changes the watchers have got together. */
  stopWatching(): number {
    for (const end of watching.splice(0)) end.abort();
    return changes;
  },

  /** Sets a key that all watch, ten times. Gives after how many milliseconds half and all of them had a change. */
  async notify(key: string, watchers: number): Promise<{ median: number; last: number }> {
    const [medians, lasts]: [number[], number[]] = [[], []];
    while (lasts.length < 10) {
      await sleep(100);
      const [began, delays]: [number, number[]] = [performance.now(), []];
      const arrived = new Promise<void>((resolve) => {
        onChange = () => delays.push(performance.now() - began) === watchers && resolve();
      });
      await Promise.all([clients[0]?.set(key, VALUE), arrived]);
      onChange = () => {};
      const { median, max } = figure(delays);
      medians.push(median);
      lasts.push(max);
    }
    return { median: figure(medians).median, last: figure(lasts).median };
  },
};

export type Orders = typeof ORDERS;

process.once('disconnect', () => process.exit());
const { servers, count } = JSON.parse(process.argv[2] ?? '') as { servers: Servers; count: number };
while (clients.length < count) clients.push(await connect(servers));
process.on('message', async ({ name, args }: { name: keyof Orders; args: [never, never] }) => {
  process.send?.({ result: await ORDERS[name](...args) });
});
process.send?.({});
