/**
 * # The process of clients that set, get and watch
 *
 * Connects the clients, then executes commands from its parent; see `storeClients.ts`.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { ChangesForgottenError, type WatchOptions } from '../../../impl/store/client/storeWatch.ts';
import viewstamped from '../../examples/viewstamped.ts';
import { SystemClient } from '../../models/serve/systemClient.ts';
import type { BenchClient, ClientTarget } from './benchClient.ts';
import { connectToEtcd } from './etcdClient.ts';
import { summarise } from './stats.ts';
import { SETS } from './storeLoad.ts';

const VALUE = Buffer.alloc(SETS.valueBytes, 'a');
/** How many keys a load uses: `key/0/` and so on. */
const KEYS = 1000;

/** `servers` has either the URL of etcd's leader or the store's service file. */
async function connect(servers: ClientTarget): Promise<BenchClient> {
  if ('leader' in servers) return connectToEtcd(servers.leader);
  if (servers.isDescribed) return connectToViewstamped(servers.serviceFile);
  const store = await StoreClient.connect(servers.serviceFile);
  /** A watcher that falls behind the retained changes starts again at the current revision. */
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

async function connectToViewstamped(serviceFile: string): Promise<BenchClient> {
  const client = await SystemClient.connect(viewstamped, serviceFile);
  let id = 0;
  return {
    get: (key) => client.submit({ type: 'request', id: ++id, key }),
    set: (key, value) => client.submit({ type: 'request', id: ++id, key, value: `${value}` }),
    watch: () => Promise.reject(new Error('the example has no watches')),
  };
}

const clients: BenchClient[] = [];
const watchControllers: AbortController[] = [];
/** Set by `notify` while it measures. */
let recordDelay = (): void => {};

const COMMANDS = {
  /** Each client keeps one request for a random key in flight. Returns the number of replies. */
  async load(operation: 'get' | 'set', milliseconds: number): Promise<number> {
    const deadline = performance.now() + milliseconds;
    let replies = 0;
    const runClient = async (client: BenchClient): Promise<void> => {
      for (; performance.now() < deadline; replies++)
        await client[operation](`key/${randomInt(KEYS)}/`, VALUE);
    };
    await Promise.all(clients.map(runClient));
    return replies;
  },

  /** Spreads `watchers` watchers over the clients. Each watches `prefix`, with `#` replaced by its number. */
  async watch(prefix: string, watchers: number): Promise<void> {
    for (let number = 0; number < watchers; number++) {
      const controller = new AbortController();
      watchControllers.push(controller);
      await clients[number % clients.length]?.watch(
        prefix.replace('#', `${number}`),
        () => recordDelay(),
        controller.signal,
      );
    }
  },

  stopWatching(): void {
    for (const controller of watchControllers.splice(0)) controller.abort();
  },

  /** Sets a watched key ten times. Returns the milliseconds until half, and all, of the watchers were notified. */
  async notify(key: string, watchers: number): Promise<{ median: number; last: number }> {
    const medians: number[] = [];
    const lasts: number[] = [];
    while (lasts.length < 10) {
      await sleep(100);
      const startedAt = performance.now();
      const delays: number[] = [];
      const arrived = new Promise<void>((resolve) => {
        recordDelay = () => {
          delays.push(performance.now() - startedAt);
          if (delays.length === watchers) resolve();
        };
      });
      await Promise.all([clients[0]?.set(key, VALUE), arrived]);
      recordDelay = () => {};
      const { median, max } = summarise(delays);
      medians.push(median);
      lasts.push(max);
    }
    return { median: summarise(medians).median, last: summarise(lasts).median };
  },
};

export type ClientCommands = typeof COMMANDS;

process.once('disconnect', () => process.exit());
const { servers, count } = JSON.parse(process.argv[2] ?? '') as {
  servers: ClientTarget;
  count: number;
};
while (clients.length < count) clients.push(await connect(servers));
process.on(
  'message',
  async ({ name, args }: { name: keyof ClientCommands; args: [never, never] }) => {
    process.send?.({ result: await COMMANDS[name](...args) });
  },
);
process.send?.({}); // Notifies the parent that all clients are connected.
