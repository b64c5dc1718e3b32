/**
 * # Scaling with more cores
 *
 * Estimates a service's throughput if each server had its own core. The estimate also works on fewer cores: it is the
 * inverse of the busiest server's CPU time per request. Clients are not counted, because they would run elsewhere.
 *
 * Requests to the replicated store go to the leader only; to all servers equally, which relay them to the leader; or to
 * all but the leader, to show what a relayed request costs it. The hash table has all keys on one host, or a third on
 * each of three, with the same number of requests in flight per host.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { startService } from './services.ts';
import {
  alternate,
  type Benchmark,
  formatStats,
  type ReportTable,
  ratio,
  type Stats,
  type Throughput,
} from './stats.ts';
import { type BenchTarget, SETS, startLoad } from './storeLoad.ts';

const CLIENTS = 200;
const SERVERS = 3;
const KEYS = 10_000;
const RUNS = 5;
const WARM_UP_MS = 5000;

/**
 * Starts a load of small sets. In its results, `rate` is the busiest server's capacity, and `shares` each server's CPU
 * time per request.
 */
async function startCapacityLoad(
  target: BenchTarget,
  inFlight = 1,
): Promise<() => Promise<Throughput>> {
  const workload = { ...SETS, clients: CLIENTS, inFlight, warmUpMs: 300, measuredMs: 2000 };
  const measure = await startLoad(target, workload, KEYS);
  await measure({ warmUpMs: WARM_UP_MS, measuredMs: 100 });
  return async () => {
    const { rate, shares } = await measure();
    const times = shares.slice(0, target.pids.length).map((share) => share / rate);
    return { rate: 1 / Math.max(...times), shares: times };
  };
}

const COLUMNS = ['requests go to', 'µs of each server for a request', 'requests a second', 'ratio'];

const linesOf = (baseline: Stats, variants: Readonly<Record<string, Stats>>) =>
  Object.entries(variants).map(([variant, figure]) => {
    const times = figure.shares.map((time) => (1e6 * time).toFixed(1)).join(', ');
    return [variant, times, formatStats(figure), ratio(figure, baseline)];
  });

async function benchStore(): Promise<ReportTable> {
  const { target } = await startService('IronRSLKV');
  const variants = await alternate(
    {
      'the leader': await startCapacityLoad(target),
      'all servers, which relay': await startCapacityLoad({ ...target, relayedBy: 'all' }),
      'the others, which relay': await startCapacityLoad({ ...target, relayedBy: 'others' }),
    },
    RUNS,
  );
  return {
    title: `Key-value store, a core for each of ${SERVERS} servers, ${CLIENTS} clients; the leader first:`,
    columns: COLUMNS,
    lines: linesOf(variants['the leader'], variants),
  };
}

async function benchTable(): Promise<ReportTable> {
  const start = async (count: number) =>
    startCapacityLoad((await startService('IronSHT', { count })).target, count);
  const variants = await alternate(
    { 'one host': await start(1), 'three hosts': await start(SERVERS) },
    RUNS,
  );
  return {
    title: `Hash table, a core for each host, ${showCount(KEYS)} keys, ${CLIENTS} clients; target 2.5:`,
    columns: COLUMNS,
    lines: linesOf(variants['one host'], variants),
  };
}

export const benchCores: Benchmark = async () => [await benchStore(), await benchTable()];
