/**
 * # Watch performance
 *
 * Measures how soon a change reaches many watchers, and how much they slow down writes, in alternating runs with etcd.
 * The watchers use the leader. They all run in one process, which shares the cores with the servers and the writers.
 * The arguments are the number of watcher connections and the number of runs.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { DEFAULT_LIMITS } from '../../../impl/network/transportLimits.ts';
import type { ClientTarget } from './benchClient.ts';
import { startEtcdCluster } from './etcd.ts';
import { IN_MEMORY, newFolder } from './machine.ts';
import { startService } from './services.ts';
import { type Benchmark, formatStats, ratio, summarise } from './stats.ts';
import { cpuMicrosecondsPerRequest, startClients } from './storeClients.ts';

const WATCHERS = 1000;
const WRITERS = 50;
/** Together with the writers, this is a store server's client limit. */
const CONNECTIONS = DEFAULT_LIMITS.clients - WRITERS;
const MEASURED_MS = 2000;
/** How long servers get to become idle. */
const SETTLE_MS = 700;

/** The watched prefix in each case; `#` is the watcher's number. */
const PREFIXES = {
  nothing: undefined,
  'other keys': 'other/#/',
  'one of the 1,000 keys': 'key/#/',
  'all keys': 'key/',
};

async function startVariant(name: string, servers: ClientTarget, count: number) {
  const [writers, watchers] = [
    await startClients(servers, WRITERS),
    await startClients(servers, count),
  ];
  const withWatchers = async <Result>(
    prefix: string | undefined,
    measure: () => Promise<Result>,
  ) => {
    if (prefix !== undefined) await watchers.command('watch', prefix, WATCHERS);
    await sleep(SETTLE_MS);
    const result = await measure();
    const changes = prefix === undefined ? 0 : await watchers.command('stopWatching');
    await sleep(SETTLE_MS);
    return { ...result, changes };
  };
  const notify = () => withWatchers('news', () => watchers.command('notify', 'news', WATCHERS));
  const write = (prefix?: string) => withWatchers(prefix, () => writers.load('set', MEASURED_MS));
  await notify();
  await write(PREFIXES['one of the 1,000 keys']);
  const delays: Awaited<ReturnType<typeof notify>>[] = [];
  const cases = Object.entries(PREFIXES).map(([label, prefix]) => {
    return { label, prefix, runs: [] as Awaited<ReturnType<typeof write>>[] };
  });
  const run = async (): Promise<void> => {
    delays.push(await notify());
    for (const { prefix, runs } of cases) runs.push(await write(prefix));
  };
  return { name, delays, cases, run };
}

export const benchWatching: Benchmark = async ({ numbers: [count = CONNECTIONS, times = 5] }) => {
  const etcd = await startEtcdCluster(newFolder(IN_MEMORY));
  const variants = [
    await startVariant('store', (await startService('IronRSLStore')).target, count),
  ];
  if (etcd !== undefined) variants.push(await startVariant('etcd', etcd, count));
  for (let round = 0; round < times; round++) for (const { run } of variants) await run();
  return [
    {
      title: `Milliseconds from a set until ${showCount(WATCHERS)} watchers on ${count} connections have the change; target: as etcd`,
      columns: ['', 'half of them', 'all'],
      lines: variants.map(({ name, delays }) => [
        name,
        formatStats(summarise(delays.map(({ median }) => median))),
        formatStats(summarise(delays.map(({ last }) => last))),
      ]),
    },
    {
      title: `Sets of ${WRITERS} clients beside these watchers; target 0.90`,
      columns: ['', 'each watches', 'sets a second', 'ratio', 'µs of the servers', 'delivered'],
      lines: variants.flatMap(({ name, cases }) =>
        cases.map(({ label, runs }) => [
          name,
          label,
          formatStats(summarise(runs)),
          ratio(summarise(runs), summarise(cases[0]?.runs ?? runs)),
          formatStats(summarise(runs.map((run) => cpuMicrosecondsPerRequest(run, 3)))),
          formatStats(summarise(runs.map(({ changes }) => (1000 * changes) / MEASURED_MS))),
        ]),
      ),
    },
  ];
};
