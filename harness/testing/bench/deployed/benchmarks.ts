/** # The services as they are deployed, beside etcd and Redis */
import { showCount } from '../../../../impl/commandLine/counts.ts';
import type { Benchmark, BenchOptions, Row, Table } from '../benchmark.ts';
import { FULL } from '../benchmark.ts';
import { formatNumber } from '../render.ts';
import { WARM_UP_METHOD } from '../warmUp.ts';
import type { Deploy } from './deployment.ts';
import { CLIENTS, measureDeployment, type Plan, SHORT_LOAD_DIVISOR } from './measurement.ts';
import { deployHashTable, deployStore } from './ownServers.ts';
import { deployEtcd, deployRedis } from './peerServers.ts';
import { FIXED_RATE, IN_FLIGHT, MIXES, SAMPLED_KEYS, ZIPF_EXPONENT } from './workload.ts';

const SMALL_VALUES = { keys: 1_000_000, valueBytes: 40 };
const LARGE_VALUES = { keys: 150_000, valueBytes: 1_000 };
const SECONDS = 60;
const QUICK_KEYS = 2_000;
const QUICK_SECONDS = 3;

type System = readonly [name: string, deploy: Deploy];

/** A system that fails keeps its figures so far, and the other is still measured. */
async function measureDataSet(systems: readonly System[], plan: Plan): Promise<Table> {
  const caption = `${showCount(plan.keys)} keys with values of ${showCount(plan.valueBytes)} bytes`;
  const figures = new Map<string, number[]>();
  const failures: string[] = [];
  for (const [index, [name, deploy]] of systems.entries()) {
    console.log(`${name}, ${caption}`);
    await measureDeployment(deploy, plan, (label, figure) => {
      console.log(`  [${Math.round(process.uptime())} s] ${label}: ${formatNumber(figure)}`);
      const row = figures.get(label) ?? systems.map(() => Number.NaN);
      figures.set(label, row.with(index, figure));
    }).catch((error) => {
      console.log(error);
      failures.push(`${name}: ${error}`.split('\n', 1).join(''));
    });
  }
  const rows = [...figures].map(
    ([label, [ours = Number.NaN, peer]]): Row =>
      peer === undefined ? [label, ours] : [label, ours, peer, { ratio: ours / peer }],
  );
  const headings = systems.flatMap(([name], index) => (index === 0 ? [name] : [name, 'ratio']));
  return { caption, columns: ['figure', ...headings], rows, failures };
}

const measureBeside =
  (ours: System, peer: System, defaults: readonly (typeof SMALL_VALUES)[]) =>
  async ({ quick, numbers, skipsPeer }: BenchOptions): Promise<readonly Table[]> => {
    const [
      keys = quick ? QUICK_KEYS : undefined,
      valueBytes = SMALL_VALUES.valueBytes,
      seconds = quick ? QUICK_SECONDS : SECONDS,
    ] = numbers;
    const times = {
      milliseconds: 1_000 * seconds,
      windowMs: FULL.windowMs * Math.min(1, seconds / SECONDS),
    };
    const tables: Table[] = [];
    for (const dataSet of keys === undefined ? defaults : [{ keys, valueBytes }]) {
      const plan = { ...dataSet, ...times, measuresGrowth: tables.length === 0 };
      tables.push(await measureDataSet(skipsPeer ? [ours] : [ours, peer], plan));
    }
    return tables;
  };

const SHARED = { parameters: 'KEYS,BYTES,SECONDS', timeoutMinutes: 40, canRunAlone: true };

export const DEPLOYED: Benchmark = {
  ...SHARED,
  name: 'deployed',
  title: 'The store as deployed',
  method: `
    Three servers run as [deployed](../operate/deploy.md): with mutual TLS, \`admins=1\`, data on disk and default
    options. ${CLIENTS} clients of the library run YCSB's mixes A (${100 * MIXES.A}% sets) and B (${100 * MIXES.B}% sets).
    Keys have about 25 bytes, and a Zipfian distribution with exponent ${ZIPF_EXPONENT}. ${WARM_UP_METHOD}
    **Each figure is measured once**, in the order of the rows, and one system after the other.

    - Filling and the highest rate have ${IN_FLIGHT} requests in flight. By default that rate is measured for
    ${SECONDS / SHORT_LOAD_DIVISOR} s, which need not include a snapshot.
    - The fixed rate is ${showCount(FIXED_RATE)} requests per second. A latency counts from when the request was due, so it
    includes about a millisecond of the generator's timer. Before mix A, large writes to one key extend the log until a
    snapshot is almost due. They also add to the memory at the end.
    - A restart lasts from killing all servers to a new client's first acknowledged write, with files in the page cache
    and the client's key generated before.
    ${showCount(SAMPLED_KEYS)} keys are then checked, half of which were written just before. The time depends on the length of
    the log since the last snapshot.
    - Processor time is the sum of all servers. Resident memory and disk are those of the largest.

    etcd has three members with mutual TLS, and linearizable gets. Its generator writes gRPC frames directly to the
    leader. It is filled by transactions to save time, so the rates of filling are not comparable. Its
    \`--snapshot-count\` is the number of sets in mix A at the fixed rate, and its revisions are never compacted.`,
  peers: ['etcd', 'OpenSSL'],
  measure: measureBeside(
    ['store', deployStore],
    ['etcd', deployEtcd],
    [SMALL_VALUES, LARGE_VALUES],
  ),
};

export const DEPLOYED_HASH_TABLE: Benchmark = {
  ...SHARED,
  name: 'sht-deployed',
  title: 'The hash table as deployed',
  method: `
    One host of the hash table is measured like the deployed store, with integers as keys. **Each figure is measured
    once.** The peer is one Redis server with mutual TLS and \`appendfsync always\`, whose clients use \`ioredis\` with
    automatic pipelining. Its snapshot is a \`BGREWRITEAOF\`, in a child process whose time is not counted. Where a
    generator takes more time than its server, the highest rate is the generator's limit.`,
  peers: ['Redis', 'OpenSSL'],
  measure: measureBeside(['hash table', deployHashTable], ['Redis', deployRedis], [SMALL_VALUES]),
};
