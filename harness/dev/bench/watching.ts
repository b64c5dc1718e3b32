/** # Watch performance */
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_LIMITS } from '../../../impl/network/transportLimits.ts';
import { showCount } from '../../../impl/support/counts.ts';
import type { ClientTarget } from './benchClient.ts';
import { type Benchmark, type BenchOptions, beside } from './benchmark.ts';
import { startEtcdCluster } from './etcd.ts';
import { IN_MEMORY, newFolder } from './machine.ts';
import { startService } from './services.ts';
import { alternate, summariseField } from './stats.ts';
import { startClients } from './storeClients.ts';
import { warmUntilSteady } from './warmUp.ts';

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

type Delays = Readonly<Record<'median' | 'last', number>>;

/** Connects clients and warms up. Returns the two measurements. */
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
    const result = await measure();
    if (prefix !== undefined) await watchers.command('stopWatching');
    await sleep(SETTLE_MS);
    return result;
  };
  const notify = () => withWatchers('news', () => watchers.command('notify', 'news', WATCHERS));
  const write = (prefix?: string) =>
    withWatchers(prefix, () => writers.load('set', times.measuredMs));
  await withWatchers(PREFIXES['one of the 1,000 keys'], () =>
    warmUntilSteady(({ measuredMs }) => writers.load('set', measuredMs), { windowMs }),
  );
  return { notify, write };
}

export const WATCHES: Benchmark = {
  name: 'watching',
  parameters: 'CONNECTIONS,RUNS',
  title: 'Watches',
  method: `
    ${showCount(WATCHERS)} watchers in one process use three replicas in memory. The store's use the library; etcd's use Node's
    HTTP/2, and only count events. Sets are measured only for the store, because that generator would limit etcd.`,
  peers: ['etcd'],
  async measure(options) {
    const [connections = options.quick ? 50 : CONNECTIONS, runs = options.runs] = options.numbers;
    const store = await prepare((await startService('IronRSLStore')).target, connections, options);
    const etcd = await prepare(
      (await startEtcdCluster(newFolder(IN_MEMORY))).target,
      connections,
      options,
    );
    const ours: Delays[] = [];
    const theirs: Delays[] = [];
    while (ours.length < runs) {
      ours.push(await store.notify());
      theirs.push(await etcd.notify());
    }
    const compare = (name: keyof Delays) =>
      beside(summariseField(ours, name), summariseField(theirs, name));
    const writes = Object.entries(PREFIXES).map(
      ([label, prefix]) => [label, () => store.write(prefix)] as const,
    );
    return [
      {
        caption: `Milliseconds from a single set until watchers on ${connections} connections have the change`,
        columns: ['watchers', 'store', 'etcd', 'ratio'],
        rows: [
          ['half of them', ...compare('median')],
          ['all', ...compare('last')],
        ],
      },
      {
        caption: `Sets per second of ${WRITERS} clients`,
        columns: ['each watches', 'store'],
        rows: Object.entries(await alternate(Object.fromEntries(writes), runs)),
      },
    ];
  },
};
