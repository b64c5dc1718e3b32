/** # Memory, disk and restart of the deployed services */
import { showCount } from '../../../../impl/support/counts.ts';
import type { Benchmark, BenchOptions, Row, Table } from '../benchmark.ts';
import { summarise, summariseField } from '../stats.ts';
import { type DataSet, DEFAULT_DATA, QUICK_KEYS } from './cluster.ts';
import { COMPARED, Comparison, hashTables, stores } from './comparison.ts';
import { KEY_PREFIX } from './deployment.ts';
import { highestRate, MIX_A } from './rates.ts';
import { SAMPLED_KEYS } from './workload.ts';

const LARGE_DATA = { ...DEFAULT_DATA, keys: 1_000_000 };
const RESTARTS = 5;
/** Over all restarts, these span etcd's default interval between snapshots. */
const SETS_BETWEEN_RESTARTS = 20_000;
const RATE_MS = 3_000;
const LABELS = { memory: 'peak memory, MiB', disk: 'disk, MiB', restart: 'restart, ms' };

const captionOf = ({ keys, valueBytes }: DataSet): string =>
  `${showCount(keys)} keys with values of ${showCount(valueBytes)} bytes`;

/** Returns the data set of the command line, or else the defaults. */
function dataSetsOf({ quick, numbers }: BenchOptions, defaults: readonly DataSet[]) {
  const [keys = quick ? QUICK_KEYS : undefined, valueBytes = DEFAULT_DATA.valueBytes] = numbers;
  return keys === undefined ? defaults : [{ keys, valueBytes }];
}

async function measureSizes(
  systems: Comparison,
  { quick, numbers }: BenchOptions,
): Promise<readonly Row[]> {
  const [, , restarts = quick ? 1 : RESTARTS] = numbers;
  const results = await systems.alternate(restarts, async (cluster) => {
    await cluster.workload.send('sets', quick ? QUICK_KEYS : SETS_BETWEEN_RESTARTS);
    const sizes = { memory: cluster.peakMebibytes, disk: cluster.diskMebibytes };
    return { ...sizes, restart: await cluster.restart() };
  });
  const largest = (name: 'memory' | 'disk') =>
    results.map((runs) => summarise([summariseField(runs, name).max]));
  const restartTimes = results.map((runs) => summariseField(runs, 'restart'));
  return [
    systems.row(LABELS.memory, largest('memory')),
    systems.row(LABELS.disk, largest('disk')),
    systems.row(LABELS.restart, restartTimes),
  ];
}

/** The number in a key's name begins with each of these digits for a fortieth of the keys. */
const RARE_DIGITS = [5, 6, 7, 8, 9];

async function measureDeletion(systems: Comparison): Promise<Row> {
  const times = systems.clusters.map((): number[] => []);
  for (const digit of RARE_DIGITS) {
    for (const [index, { workload }] of systems.clusters.entries()) {
      const startedAt = performance.now();
      await workload.client(0).deletePrefix?.(`${KEY_PREFIX}${digit}`);
      times[index]?.push(performance.now() - startedAt);
    }
  }
  return systems.row('deleting a fortieth of the keys by prefix, ms', times.map(summarise));
}

const SHARED = { ...COMPARED, parameters: 'KEYS,BYTES,RESTARTS' };

export const DEPLOYED: Benchmark = {
  ...SHARED,
  name: 'deployed',
  title: 'Memory, disk and restart',
  method: `
    A filled system restarts ${RESTARTS} times, each after ${showCount(SETS_BETWEEN_RESTARTS)} sets. A restart lasts from killing all
    servers to a new client's first acknowledged write, with files in the page cache. It includes generating the key of the
    store's client. ${showCount(SAMPLED_KEYS)} keys are then checked. Memory and disk are the largest seen on any server. They include
    mapped and preallocated files.`,
  peers: ['etcd', 'OpenSSL'],
  headlines: [
    ...[DEFAULT_DATA, LARGE_DATA].map((data) => ({
      title: `restart with ${showCount(data.keys)} keys`,
      caption: captionOf(data),
      row: LABELS.restart,
      better: 'lower' as const,
    })),
    {
      title: `memory with ${showCount(LARGE_DATA.keys)} keys`,
      caption: captionOf(LARGE_DATA),
      row: LABELS.memory,
      better: 'lower',
    },
  ],
  async measure(options) {
    const tables: Table[] = [];
    for (const data of dataSetsOf(options, [DEFAULT_DATA, LARGE_DATA])) {
      const systems = await Comparison.start(await stores(options), data);
      const rows = [...(await measureSizes(systems, options))];
      // A baseline may lack that request.
      if (options.baselineRoot === undefined) rows.push(await measureDeletion(systems));
      tables.push(systems.table(captionOf(data), rows));
      await systems.remove();
    }
    return tables;
  },
};

export const DEPLOYED_HASH_TABLE: Benchmark = {
  ...SHARED,
  name: 'sht-deployed',
  title: 'The hash table as deployed',
  method: `
    One host is measured like the store, beside one Redis server with mutual TLS and \`appendfsync always\`. The rates
    have no ratio, because Redis's client, \`ioredis\`, limits its rate.`,
  peers: ['Redis', 'OpenSSL'],
  async measure(options) {
    const [data = LARGE_DATA] = dataSetsOf(options, []);
    const milliseconds = options.quick ? options.times.measuredMs : RATE_MS;
    const systems = await Comparison.start(await hashTables(options), data);
    await systems.warmUp(options.windowMs);
    const results = await systems.alternate(options.runs, async (cluster) => {
      const before = cluster.serverSeconds;
      const { rate } = await highestRate(cluster, MIX_A, milliseconds);
      const calls = (rate * milliseconds) / 1_000;
      return { rate, microseconds: (1e6 * (cluster.serverSeconds - before)) / calls };
    });
    const figures = (name: 'rate' | 'microseconds') =>
      results.map((runs) => summariseField(runs, name));
    const rows = [
      systems.row('mix A, calls per second', figures('rate'), () => false),
      systems.row("server's µs per call", figures('microseconds')),
      ...(await measureSizes(systems, options)),
    ];
    return [systems.table(captionOf(data), rows)];
  },
};
