/**
 * # Throughput of the hash table
 *
 * Measures one in-memory host, and three that share the keys, in alternating runs with Redis and with a bare echo. One
 * lean load generator speaks all three protocols; Redis is also measured with `redis-benchmark`. The load generator has
 * its own core and the servers share the rest. On a two-core machine three hosts therefore have no more CPU than one,
 * and their result shows the cost of sharding.
 *
 * The two Redis loads differ in cost (C and JavaScript) and in pipelining: `redis-benchmark` waits for all replies
 * before it sends the next batch, while the lean load sends a new request for each reply. Both sample from the same
 * keys, whose values all have the requested size.
 *
 * The hash table's messages are longer than Redis's: they carry sequence numbers, and values include their keys. The
 * echo's messages are as long as the hash table's with a single request.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { startEcho } from './echo.ts';
import { LOAD_PROCESSOR, pinPrefix, SERVER_PROCESSOR } from './processors.ts';
import { benchmarkRedis, startRedis } from './redis.ts';
import { startService } from './services.ts';
import {
  alternate,
  type BenchOptions,
  type ReportTable,
  ratio,
  type Stats,
  type Throughput,
} from './stats.ts';
import { type BenchTarget, type BenchWorkload, SETS, startLoad } from './storeLoad.ts';

const KEYS = 10_000;
const HOSTS = 3;

const PLAIN = {
  values: [100, 1_000],
  clients: [1, 10, 50, 200],
  inFlight: [1, 16],
  times: { warmUpMs: 200, measuredMs: 600 },
};
const TLS = { ...PLAIN, values: [100], clients: [1, 50, 200] };
const QUICK = { values: [100], clients: [1, 50], times: { warmUpMs: 100, measuredMs: 250 } };
const RUNS = 3;

export async function benchSht(
  useTls: boolean,
  { quick }: BenchOptions,
): Promise<readonly ReportTable[]> {
  const plan = { ...(useTls ? TLS : PLAIN), ...(quick && QUICK) };
  const { times } = plan;
  const defaults = { ...SETS, ...times, clients: Math.max(...plan.clients) };
  const load = (target: BenchTarget) =>
    startLoad(target, defaults, KEYS, pinPrefix(LOAD_PROCESSOR));
  const loadTable = async (count: number) =>
    load((await startService('IronSHT', { count, useSsl: useTls, isPinned: true })).target);
  const [one, three] = [await loadTable(1), await loadTable(HOSTS)];
  const echo = await load(await startEcho(useTls, undefined, pinPrefix(SERVER_PROCESSOR)));
  const redis = await startRedis({ useTls });
  const redisLoad = redis && (await load(redis));
  /** Redis's latest throughput, used to size the `redis-benchmark` run. */
  let latestRate = 10_000;

  const compare = (workload: Omit<BenchWorkload, keyof typeof times>) => {
    const loadRedis = async (measure: typeof one): Promise<Throughput> => {
      const result = await measure(workload);
      latestRate = result.rate;
      return result;
    };
    const requests = () => Math.ceil((latestRate * (times.warmUpMs + times.measuredMs)) / 1000);
    return alternate(
      {
        one: () => one(workload),
        three: () => three(workload),
        echo: () => echo(workload),
        redis: redisLoad && (() => loadRedis(redisLoad)),
        benchmark:
          redis && (() => benchmarkRedis(redis, { ...workload, keys: KEYS, requests: requests() })),
      },
      RUNS,
    );
  };

  const lines: (readonly string[])[] = [];
  for (const valueBytes of plan.values) {
    for (const operation of ['get', 'set'] as const) {
      for (const inFlight of plan.inFlight) {
        for (const clients of plan.clients) {
          const measured = await compare({ operation, valueBytes, clients, inFlight });
          const labels = [`${operation}, ${showCount(valueBytes)} B`, `${clients}`, `${inFlight}`];
          lines.push([...labels, ...cellsOf(measured)]);
        }
      }
    }
  }
  const title =
    `Hash table: requests a second over ${useTls ? 'TLS' : 'plain TCP'}, ${showCount(KEYS)} keys; `
    + `medians of ${RUNS} alternating runs of ${times.measuredMs / 1000} s. In brackets the shares of a `
    + 'processor that server (or servers together) and load had.'
    + (redis ? '' : ' Redis is not installed here (Debian: redis-server, redis-tools).');
  return [{ title, columns: COLUMNS, lines }];
}

const COLUMNS = [
  'request',
  'clients',
  'in flight each',
  'one host',
  'three hosts',
  'Redis',
  'ratio, one host',
  'ratio, three hosts',
  'redis-benchmark',
  'bare echo',
  'ratio, one host',
];

interface Results {
  readonly one: Stats;
  readonly three: Stats;
  readonly echo: Stats;
  readonly redis: Stats | undefined;
  readonly benchmark: Stats | undefined;
}

const cellsOf = ({ one, three, redis, echo, benchmark }: Results): readonly string[] => [
  formatCell(one),
  formatCell(three),
  formatCell(redis),
  redis ? ratio(one, redis) : '',
  redis ? ratio(three, redis) : '',
  formatCell(benchmark),
  formatCell(echo),
  ratio(one, echo),
];

function formatCell(stats: Stats | undefined): string {
  if (stats === undefined) return 'missing';
  const servers = stats.shares.slice(0, -1).reduce((sum, share) => sum + share, 0);
  const shares = [servers, stats.shares.at(-1) ?? 0].map((share) => showCount(share * 100));
  return `${showCount(stats.median)} (${shares.join(', ')} %)`;
}
