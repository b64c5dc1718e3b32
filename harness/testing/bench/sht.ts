/**
 * # How fast the hash table is
 *
 * One host, and three over which the keys are spread, in memory only, beside Redis and beside a bare
 * echo of messages as long, in the same run and in turn. All are asked by the same lean load, one
 * process that speaks the protocol of each; Redis by its own `redis-benchmark` as well. The load has
 * a core of its own and servers have the others: on a machine with two, three hosts have as much as
 * one, and are measured for what it costs that keys are spread.
 *
 * The two ways to load Redis differ in what they cost, for one is C and the other JavaScript, and in
 * when they ask: with several requests in flight, `redis-benchmark` waits until all are answered,
 * and then asks for as many, where the lean load asks again for what is answered. Both draw from the
 * same keys, which all have values of the length that is asked for.
 *
 * What the hash table is asked and answers is longer than with Redis: messages have numbers, and values their
 * keys. The echo's messages are as long as those with one request.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { startEcho } from './echo.ts';
import {
  alternate,
  type BenchOptions,
  type Figure,
  type Rate,
  ratio,
  type Table,
} from './figures.ts';
import { LOAD_PROCESSOR, pinned, SERVER_PROCESSOR } from './processors.ts';
import { benchmarkRedis, startRedis } from './redis.ts';
import { startService } from './services.ts';
import { type Measure, SETS, startLoad, type Target } from './storeLoad.ts';

const KEYS = 10_000;
const HOSTS = 3;

const PLAIN = {
  values: [100, 1_000],
  clients: [1, 10, 50, 200],
  inFlight: [1, 16],
  times: { warmUpMs: 200, measuredMs: 600 },
};
const TLS = { ...PLAIN, values: [100], clients: [1, 50, 200] };
const FEW = { values: [100], clients: [1, 50], times: { warmUpMs: 100, measuredMs: 250 } };
const RUNS = 3;

export async function benchSht(
  useTls: boolean,
  { quick }: BenchOptions,
): Promise<readonly Table[]> {
  const plan = { ...(useTls ? TLS : PLAIN), ...(quick && FEW) };
  const { times } = plan;
  const all = { ...SETS, ...times, clients: Math.max(...plan.clients) };
  const load = (target: Target) => startLoad(target, all, KEYS, pinned(LOAD_PROCESSOR));
  const loadTable = async (count: number) =>
    load((await startService('IronSHT', { count, useSsl: useTls, isPinned: true })).target);
  const [one, three] = [await loadTable(1), await loadTable(HOSTS)];
  const echo = await load(await startEcho(useTls, undefined, pinned(SERVER_PROCESSOR)));
  const redis = await startRedis({ useTls });
  const redisLoad = redis && (await load(redis));
  /** Of Redis, to know how many requests take how long. */
  let latestRate = 10_000;

  const compare = (asked: Omit<Measure, keyof typeof times>) => {
    const loadRedis = async (measure: typeof one): Promise<Rate> => {
      const found = await measure(asked);
      latestRate = found.rate;
      return found;
    };
    const requests = () => Math.ceil((latestRate * (times.warmUpMs + times.measuredMs)) / 1000);
    return alternate(
      {
        one: () => one(asked),
        three: () => three(asked),
        echo: () => echo(asked),
        redis: redisLoad && (() => loadRedis(redisLoad)),
        benchmark:
          redis && (() => benchmarkRedis(redis, { ...asked, keys: KEYS, requests: requests() })),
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
          const what = [`${operation}, ${showCount(valueBytes)} B`, `${clients}`, `${inFlight}`];
          lines.push([...what, ...cellsOf(measured)]);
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

interface Measured {
  readonly one: Figure;
  readonly three: Figure;
  readonly echo: Figure;
  readonly redis: Figure | undefined;
  readonly benchmark: Figure | undefined;
}

const cellsOf = ({ one, three, redis, echo, benchmark }: Measured): readonly string[] => [
  show(one),
  show(three),
  show(redis),
  redis ? ratio(one, redis) : '',
  redis ? ratio(three, redis) : '',
  show(benchmark),
  show(echo),
  ratio(one, echo),
];

function show(figure: Figure | undefined): string {
  if (figure === undefined) return 'missing';
  const servers = figure.shares.slice(0, -1).reduce((sum, share) => sum + share, 0);
  const shares = [servers, figure.shares.at(-1) ?? 0].map((share) => showCount(share * 100));
  return `${showCount(figure.median)} (${shares.join(', ')} %)`;
}
