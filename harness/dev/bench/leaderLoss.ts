/** # Client latency when the leader is lost */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { startEtcdCluster } from './etcd.ts';
import { connectToEtcd } from './etcdClient.ts';
import { newFolder } from './machine.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';

const CLIENTS = 20;
/** How long clients start requests, both before and after the signal. */
const LOAD_MS = 1_000;
const ETCD_RETRY_MS = 50;

const FAILURES = {
  SIGTERM: 'shuts down gracefully',
  SIGKILL: 'is killed',
  SIGSTOP: 'falls silent',
};
const SIGNALS = ['SIGTERM', 'SIGKILL', 'SIGSTOP'] as const;

const labelOf = (signal: keyof typeof FAILURES): string => `${FAILURES[signal]} (${signal})`;

/** Returns the maximum latency, in milliseconds, of the requests that end after the leader gets the signal. */
async function maxLatency(
  clients: readonly (() => Promise<unknown>)[],
  leaderPid: () => number | undefined,
  signal: NodeJS.Signals,
): Promise<number> {
  let longest = 0;
  let isDone = false;
  await Promise.all(clients.map((set) => set()));
  const running = clients.map(async (set) => {
    while (!isDone) {
      const startedAt = performance.now();
      await set();
      longest = Math.max(longest, performance.now() - startedAt);
    }
  });
  await sleep(LOAD_MS);
  let pid = leaderPid();
  for (; pid === undefined; pid = leaderPid()) await sleep(10);
  longest = 0;
  process.kill(pid, signal);
  await sleep(LOAD_MS);
  isDone = true;
  await Promise.all(running);
  return longest;
}

async function storeFailover(signal: NodeJS.Signals): Promise<number> {
  const { service, servers, stop } = await startService('IronRSLKV', { isDurable: true });
  const stores = await Promise.all(
    Array.from({ length: CLIENTS }, () => KvClient.connect(service.serviceFile)),
  );
  const longest = await maxLatency(
    stores.map((store, index) => () => store.set(`key ${index}`, 'value')),
    () => servers[stores[0]?.client.leader ?? -1]?.pid,
    signal,
  );
  for (const store of stores) store.close();
  await stop('SIGKILL');
  return longest;
}

/** Repeats a request until any attempt has succeeded. */
export const withRetries = (request: () => Promise<unknown>): Promise<unknown> => {
  let timer: NodeJS.Timeout;
  return new Promise((resolve) => {
    const attempt = (): void => void request().then(resolve, () => {});
    timer = setInterval(attempt, ETCD_RETRY_MS);
    attempt();
  }).finally(() => clearInterval(timer));
};

async function etcdFailover(signal: NodeJS.Signals): Promise<number> {
  const { target, members } = await startEtcdCluster(newFolder());
  const followers = members.filter(({ url }) => url !== target.leader);
  const clients = await Promise.all(
    followers.flatMap(({ url }) =>
      Array.from({ length: CLIENTS / followers.length }, () => connectToEtcd(url)),
    ),
  );
  const longest = await maxLatency(
    clients.map(
      (client, index) => () => withRetries(() => client.set(`key ${index}`, Buffer.from('value'))),
    ),
    () => members.find(({ url }) => url === target.leader)?.child.pid,
    signal,
  );
  for (const client of clients) client.close();
  for (const { child } of members) child.kill('SIGKILL');
  return longest;
}

export const FAILOVER: Benchmark = {
  name: 'leader-loss',
  parameters: 'RUNS',
  title: 'Clients while the leader is lost',
  method: `
    ${CLIENTS} clients write continuously to three servers with disks and default timeouts. A silent leader keeps its
    connections open, as when its machine loses power. etcd's clients are connected to the followers, and repeat an
    unanswered request every ${ETCD_RETRY_MS} ms.`,
  peers: ['etcd'],
  headlines: [
    { title: 'pause when the leader falls silent', row: labelOf('SIGSTOP'), better: 'lower' },
  ],
  async measure(options) {
    const [runs = options.runs] = options.numbers;
    const rows: Row[] = [];
    for (const signal of SIGNALS) {
      const { store, etcd } = await alternate(
        { store: () => storeFailover(signal), etcd: () => etcdFailover(signal) },
        runs,
      );
      rows.push([labelOf(signal), ...beside(store, etcd)]);
    }
    const columns = ['the leader', 'store', 'etcd', 'ratio'];
    return [{ caption: 'The longest wait of any client, in milliseconds', columns, rows }];
  },
};
