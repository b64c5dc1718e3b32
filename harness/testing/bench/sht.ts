/** # Throughput of the hash table */
import { showCount } from '../../../impl/commandLine/counts.ts';
import {
  type Benchmark,
  type BenchOptions,
  beside,
  type LoadTimes,
  type Row,
  type Table,
} from './benchmark.ts';
import { startEcho } from './echo.ts';
import { LOAD_PROCESSOR, pinPrefix, SERVER_PROCESSOR } from './processors.ts';
import { startRedis } from './redis.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';
import { type BenchTarget, type BenchWorkload, SETS, startLoad } from './storeLoad.ts';
import { WARM_UP_METHOD, warmUntilSteady } from './warmUp.ts';

const KEYS = 10_000;
const HOSTS = 3;

const CLIENTS = 50;

type Workload = Omit<BenchWorkload, keyof LoadTimes>;

const workloadsOf = (operation: 'get' | 'set', valueBytes: number): readonly Workload[] => [
  { operation, valueBytes, clients: 1, inFlight: 1 },
  { operation, valueBytes, clients: CLIENTS, inFlight: 1 },
  { operation, valueBytes, clients: CLIENTS, inFlight: 16 },
];

async function measureTable(
  useTls: boolean,
  { runs, times, windowMs, numbers: [valueBytes = SETS.valueBytes] }: BenchOptions,
): Promise<readonly Table[]> {
  const halved = { warmUpMs: times.warmUpMs / 2, measuredMs: times.measuredMs / 2 };
  const start = async (target: BenchTarget) => {
    const load = await startLoad(
      target,
      { ...SETS, ...halved, valueBytes, clients: CLIENTS },
      KEYS,
      pinPrefix(LOAD_PROCESSOR),
    );
    for (const operation of ['set', 'get'] as const)
      await warmUntilSteady((window) => load({ ...window, operation }), { windowMs });
    return load;
  };
  const startHosts = async (count: number) =>
    start((await startService('IronSHT', { count, useSsl: useTls, isPinned: true })).target);
  const one = await startHosts(1);
  const three = await startHosts(HOSTS);
  const echo = await start(await startEcho(useTls, undefined, pinPrefix(SERVER_PROCESSOR)));
  const redis = await start(await startRedis({ useTls }));
  const single: Row[] = [];
  const sharded: Row[] = [];
  for (const each of [...workloadsOf('get', valueBytes), ...workloadsOf('set', valueBytes)]) {
    const rates = await alternate(
      {
        one: () => one(each),
        three: () => three(each),
        redis: () => redis(each),
        echo: () => echo(each),
      },
      runs,
    );
    const label = `${each.operation}, ${each.clients} × ${each.inFlight}`;
    single.push([label, ...beside(rates.one, rates.redis, rates.echo)]);
    sharded.push([label, ...beside(rates.three, rates.one)]);
  }
  const workload = 'request, clients × in flight';
  return [
    {
      caption: `Requests per second with values of ${showCount(valueBytes)} bytes, over ${useTls ? 'TLS' : 'plain TCP'}`,
      columns: [workload, 'one host', 'Redis', 'ratio', 'bare echo', 'ratio'],
      rows: single,
    },
    {
      caption: 'The same with the keys spread over three hosts',
      columns: [workload, 'three hosts', 'one host', 'ratio'],
      rows: sharded,
    },
  ];
}

export const HASH_TABLE: Benchmark = {
  name: 'sht',
  parameters: 'BYTES',
  title: 'Throughput of the hash table',
  method: `
    The sharded hash table (SHT) and Redis each hold ${showCount(KEYS)} keys in memory. One load generator, on a core
    of its own, speaks to both and to a bare Node echo server. The echo's messages are as long as the hash table's,
    which are longer than those of Redis because they carry sequence numbers and keys. The servers share the remaining
    cores. So on two cores, the figures for three hosts show what sharding costs, not what three machines would do.

    ${WARM_UP_METHOD}`,
  peers: ['Redis'],
  measure: (options) => measureTable(false, options),
};

export const HASH_TABLE_TLS: Benchmark = {
  ...HASH_TABLE,
  name: 'sht-tls',
  title: 'Throughput of the hash table over TLS',
  measure: (options) => measureTable(true, options),
};
