/** # Watch performance */
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { DEFAULT_LIMITS } from '../../../impl/network/transportLimits.ts';
import type { ClientTarget } from './benchClient.ts';
import { type Benchmark, type BenchOptions, beside } from './benchmark.ts';
import { startEtcdCluster } from './etcd.ts';
import { IN_MEMORY, newFolder } from './machine.ts';
import { startService } from './services.ts';
import { summarise, summariseField } from './stats.ts';
import { startClients } from './storeClients.ts';
import { WARM_UP_METHOD, warmUntilSteady } from './warmUp.ts';

const WATCHERS = 1000;
const WRITERS = 50;
/** Together with the writers, this is a store server's client limit. */
const CONNECTIONS = DEFAULT_LIMITS.clients - WRITERS;
/** How long servers get to become idle. */
const SETTLE_MS = 250;

/** The watched prefix in each case; `#` is the watcher's number. */
const PREFIXES = {
  nothing: undefined,
  'other keys': 'other/#/',
  'one of the 1,000 keys': 'key/#/',
  'all keys': 'key/',
};
/** The cases in which writers set watched keys. */
const CASES_WITH_CHANGES = ['one of the 1,000 keys', 'all keys'];

/** Connects clients and warms up. Each `run` measures all cases once; the other functions summarise the runs. */
async function prepare(
  servers: ClientTarget,
  connections: number,
  { times, windowMs }: BenchOptions,
) {
  const writers = await startClients(servers, WRITERS);
  const watchers = await startClients(servers, connections);
  const withWatchers = async <Result>(
    prefix: string | undefined,
    measure: () => Promise<Result>,
  ) => {
    if (prefix !== undefined) await watchers.command('watch', prefix, WATCHERS);
    await sleep(SETTLE_MS);
    const startedAt = performance.now();
    const result = await measure();
    const changes = prefix === undefined ? 0 : await watchers.command('stopWatching');
    const delivered = (1000 * changes) / (performance.now() - startedAt);
    await sleep(SETTLE_MS);
    return { ...result, delivered };
  };
  const notify = () => withWatchers('news', () => watchers.command('notify', 'news', WATCHERS));
  const write = (prefix?: string) =>
    withWatchers(prefix, () => writers.load('set', times.measuredMs));
  await withWatchers(PREFIXES['one of the 1,000 keys'], () =>
    warmUntilSteady(({ measuredMs }) => writers.load('set', measuredMs), { windowMs }),
  );
  const delays: Awaited<ReturnType<typeof notify>>[] = [];
  const cases = Object.entries(PREFIXES).map(([label, prefix]) => {
    return { label, prefix, runs: [] as Awaited<ReturnType<typeof write>>[] };
  });
  const run = async (): Promise<void> => {
    delays.push(await notify());
    for (const { prefix, runs } of cases) runs.push(await write(prefix));
  };
  const runsOf = (label: string) => cases.find((each) => each.label === label)?.runs ?? [];
  return {
    run,
    delay: (name: 'median' | 'last') => summariseField(delays, name),
    sets: (label: string) => summarise(runsOf(label)),
    delivered: (label: string) => summariseField(runsOf(label), 'delivered'),
  };
}

export const WATCHES: Benchmark = {
  name: 'watching',
  parameters: 'CONNECTIONS,RUNS',
  title: 'Watches',
  method: `
    ${showCount(WATCHERS)} watchers use the leader of three replicas in memory, while ${WRITERS} clients set random
    keys. Some watchers share a connection, because a server by default admits ${showCount(DEFAULT_LIMITS.clients)} clients. All
    run in one process, on the same cores as the servers. The store's clients use the library; etcd's use Node's
    HTTP/2, and only count events.

    A change that is delivered alone costs a write to a socket, which is the largest cost of a set, too.
    Watchers of all keys fall behind if they receive fewer than ${showCount(WATCHERS)}
    changes for each set.

    ${WARM_UP_METHOD}`,
  peers: ['etcd'],
  async measure(options) {
    const [connections = options.quick ? 50 : CONNECTIONS, runs = options.runs] = options.numbers;
    const store = await prepare((await startService('IronRSLStore')).target, connections, options);
    const etcd = await prepare(
      (await startEtcdCluster(newFolder(IN_MEMORY))).target,
      connections,
      options,
    );
    for (let round = 0; round < runs; round++) for (const { run } of [store, etcd]) await run();
    const compared = ['store', 'etcd', 'ratio'];
    const labels = Object.keys(PREFIXES);
    return [
      {
        caption: `Milliseconds from a single set until watchers on ${connections} connections have the change (lower is better)`,
        columns: ['watchers', ...compared],
        rows: [
          ['half of them', ...beside(store.delay('median'), etcd.delay('median'))],
          ['all', ...beside(store.delay('last'), etcd.delay('last'))],
        ],
      },
      {
        caption: 'Sets per second',
        columns: ['each watches', ...compared],
        rows: labels.map((label) => [label, ...beside(store.sets(label), etcd.sets(label))]),
      },
      {
        caption: 'Changes delivered per second, to all watchers together',
        columns: ['each watches', ...compared],
        rows: CASES_WITH_CHANGES.map((label) => [
          label,
          ...beside(store.delivered(label), etcd.delivered(label)),
        ]),
      },
    ];
  },
};
