/** # Scaling with more cores */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { type Benchmark, type BenchOptions, ratio, type Table } from './benchmark.ts';
import { startService } from './services.ts';
import { alternate, type Stats, type Throughput } from './stats.ts';
import { type BenchTarget, SETS, startLoad } from './storeLoad.ts';
import { WARM_UP_METHOD, warmUntilSteady } from './warmUp.ts';

const CLIENTS = 200;
const SERVERS = 3;
const KEYS = 10_000;

/**
 * Starts a load of small sets. In its results, `rate` is the busiest server's capacity, and `shares` each server's CPU
 * time per request.
 */
async function startCapacityLoad(
  target: BenchTarget,
  options: BenchOptions,
  inFlight = 1,
): Promise<() => Promise<Throughput>> {
  const workload = { ...SETS, clients: CLIENTS, inFlight, ...options.times };
  const measure = await startLoad(target, workload, KEYS);
  await warmUntilSteady(measure, options);
  return async () => {
    const { rate, shares } = await measure();
    const times = shares.slice(0, target.pids.length).map((share) => share / rate);
    return { rate: 1 / Math.max(...times), shares: times };
  };
}

const COLUMNS = [
  'requests go to',
  'µs per request, by server',
  'estimated requests per second',
  'ratio',
];

const rowsOf = (baseline: Stats, variants: Readonly<Record<string, Stats>>) =>
  Object.entries(variants).map(([variant, figure]) => {
    const times = figure.shares.map((time) => (1e6 * time).toFixed(1)).join(', ');
    return [variant, times, figure, ratio(figure, baseline)];
  });

async function benchStore(options: BenchOptions): Promise<Table> {
  const { target } = await startService('IronRSLKV');
  const variants = await alternate(
    {
      'the leader': await startCapacityLoad(target, options),
      'all servers, which relay': await startCapacityLoad({ ...target, relayedBy: 'all' }, options),
      'the others, which relay': await startCapacityLoad(
        { ...target, relayedBy: 'others' },
        options,
      ),
    },
    options.runs,
  );
  return {
    caption: 'The key-value store, with the leader first, and the ratio to the first row',
    columns: COLUMNS,
    rows: rowsOf(variants['the leader'], variants),
  };
}

async function benchTable(options: BenchOptions): Promise<Table> {
  const start = async (count: number) =>
    startCapacityLoad((await startService('IronSHT', { count })).target, options, count);
  const variants = await alternate(
    { 'one host': await start(1), 'three hosts': await start(SERVERS) },
    options.runs,
  );
  return {
    caption: `The hash table with ${showCount(KEYS)} keys`,
    columns: COLUMNS,
    rows: rowsOf(variants['one host'], variants),
  };
}

export const CORES: Benchmark = {
  name: 'cores',
  title: 'Estimated throughput with a core for each server',
  method: `
    These figures estimate what a service could serve if each server had a core of its own. They are the inverse of
    the busiest server's processor time per request, while ${CLIENTS} clients set values in memory over plain TCP. The
    clients' time is not counted, because they would run elsewhere. Each host of the hash table has the same number of
    requests in flight.

    Clients with \`relay\` send to any server, which passes requests to the leader in batches. That relieves the
    leader, but all servers together do more work, so it helps only if they do not share cores. With many servers the
    leader is the limit again.

    ${WARM_UP_METHOD}`,
  measure: async (options) => [await benchStore(options), await benchTable(options)],
};
