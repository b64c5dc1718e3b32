/**
 * # How fast watching is
 *
 * How soon a change reaches many watchers, and what they cost writes; beside etcd, in turn. Watchers ask the leader.
 * All are in one process, which shares the cores with the servers and the writers. The numbers are how many connections
 * the watchers have, and how many runs there are.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { DEFAULT_LIMITS } from '../../../impl/network/transportLimits.ts';
import { startEtcdCluster } from './etcd.ts';
import { IN_MEMORY, newFolder } from './machine.ts';
import { startService } from './services.ts';
import { type Benchmark, formatStats, ratio, summarise } from './stats.ts';
import { type ClientTarget, cpuMicrosecondsPerRequest, startClients } from './storeClients.ts';

const WATCHERS = 1000;
const WRITERS = 50;
/** A server of the store admits no more clients than these and the writers. */
const CONNECTIONS = DEFAULT_LIMITS.clients - WRITERS;
const MEASURED_MS = 2000;
/** How long servers get to become idle. */
const SETTLE_MS = 700;

/** What each watcher watches; `#` is its number. */
const PREFIXES = {
  nothing: undefined,
  'other keys': 'other/#/',
  'one of the 1,000 keys': 'key/#/',
  'all keys': 'key/',
};

async function startSide(name: string, servers: ClientTarget, count: number) {
  const [writers, watchers] = [
    await startClients(servers, WRITERS),
    await startClients(servers, count),
  ];
  const watched = async <Result>(prefix: string | undefined, measure: () => Promise<Result>) => {
    if (prefix !== undefined) await watchers.command('watch', prefix, WATCHERS);
    await sleep(SETTLE_MS);
    const result = await measure();
    const changes = prefix === undefined ? 0 : await watchers.command('stopWatching');
    await sleep(SETTLE_MS);
    return { ...result, changes };
  };
  const notify = () => watched('news', () => watchers.command('notify', 'news', WATCHERS));
  const write = (prefix?: string) => watched(prefix, () => writers.load('set', MEASURED_MS));
  await notify();
  await write(PREFIXES['one of the 1,000 keys']);
  const delays: Awaited<ReturnType<typeof notify>>[] = [];
  const cases = Object.entries(PREFIXES).map(([what, prefix]) => {
    return { what, prefix, runs: [] as Awaited<ReturnType<typeof write>>[] };
  });
  const run = async (): Promise<void> => {
    delays.push(await notify());
    for (const { prefix, runs } of cases) runs.push(await write(prefix));
  };
  return { name, delays, cases, run };
}

export const benchWatching: Benchmark = async ({ numbers: [count = CONNECTIONS, times = 5] }) => {
  const etcd = await startEtcdCluster(newFolder(IN_MEMORY));
  const sides = [await startSide('store', (await startService('IronRSLStore')).target, count)];
  if (etcd !== undefined) sides.push(await startSide('etcd', etcd, count));
  for (let time = 0; time < times; time++) for (const { run } of sides) await run();
  return [
    {
      title: `Milliseconds from a set until ${showCount(WATCHERS)} watchers on ${count} connections have the change; target: as etcd`,
      columns: ['', 'half of them', 'all'],
      lines: sides.map(({ name, delays }) => [
        name,
        formatStats(summarise(delays.map(({ median }) => median))),
        formatStats(summarise(delays.map(({ last }) => last))),
      ]),
    },
    {
      title: `Sets of ${WRITERS} clients beside these watchers; target 0.90`,
      columns: ['', 'each watches', 'sets a second', 'ratio', 'µs of the servers', 'delivered'],
      lines: sides.flatMap(({ name, cases }) =>
        cases.map(({ what, runs }) => [
          name,
          what,
          formatStats(summarise(runs)),
          ratio(summarise(runs), summarise(cases[0]?.runs ?? runs)),
          formatStats(summarise(runs.map((run) => cpuMicrosecondsPerRequest(run, 3)))),
          formatStats(summarise(runs.map(({ changes }) => (1000 * changes) / MEASURED_MS))),
        ]),
      ),
    },
  ];
};
