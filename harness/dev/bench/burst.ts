/** # A burst of large writes over slow links */
import { randomBytes } from 'node:crypto';
import { forEachConcurrently } from '../../load/program.ts';
import { type Benchmark, beside, type Table } from './benchmark.ts';
import {
  completesWithin,
  LOCK_TTL_MS,
  type ShapedCluster,
  untilCaughtUp,
} from './shapedCluster.ts';
import { QUEUE_MS, type ShapedNetwork } from './shapedNetwork.ts';
import { compareTrials, countOf, NETWORK_TOOLS, type TrialSettings } from './shapedTrials.ts';
import { summariseField } from './stats.ts';
import { SteadyWrites } from './steadyWrites.ts';

const MEGABITS = [8, 100];
const VALUES = 30;
const VALUE_BYTES = 200_000;
const IN_FLIGHT = 8;
const WRITE_INTERVAL_MS = 50;
const LIMIT_MS = 60_000;
/** How long to wait for all servers to catch up after the burst. The bytes sent meanwhile count towards `copies`. */
const CATCH_UP_MS = 10_000;

export async function measureBurst(
  cluster: ShapedCluster,
  network: ShapedNetwork,
  { megabits, quick }: TrialSettings,
) {
  const values = quick ? 2 : VALUES;
  const writer = await cluster.connect();
  const other = await cluster.connect();
  await writer.set('first', Buffer.of());
  const wasLockKept = await other.holdLock();
  const electionsBefore = await cluster.elections();
  network.limit(megabits);
  const smallWrites = new SteadyWrites(other, WRITE_INTERVAL_MS);
  const write = (index: number) => writer.set(`file/${index}`, randomBytes(VALUE_BYTES));
  const startedAt = performance.now();
  const isComplete = await completesWithin(LIMIT_MS, forEachConcurrently(values, IN_FLIGHT, write));
  const seconds = (performance.now() - startedAt) / 1_000;
  const settled = Promise.all([smallWrites.nextResponse(), untilCaughtUp(cluster)]);
  await completesWithin(CATCH_UP_MS, settled);
  return {
    seconds,
    copies: network.bytesBetweenHosts() / (values * VALUE_BYTES),
    longestWaitMs: smallWrites.longestWaitMs,
    elections: (await cluster.elections()) - electionsBefore,
    isLockKept: await wasLockKept(),
    isComplete,
  };
}

async function compareAt(megabits: number, runs: number, quick: boolean): Promise<Table> {
  const settings = { name: 'burst', megabits, quick } as const;
  const { store, etcd } = await compareTrials<typeof measureBurst>(settings, runs);
  const compare = (name: 'seconds' | 'copies' | 'longestWaitMs') =>
    beside(summariseField(store, name), summariseField(etcd, name));
  return {
    caption: `At ${megabits} Mbit/s`,
    columns: ['figure', 'store', 'etcd', 'ratio'],
    rows: [
      ['duration, s', ...compare('seconds')],
      ['bytes between servers ÷ data', ...compare('copies')],
      ["the other client's longest wait, ms", ...compare('longestWaitMs')],
      ['elections', summariseField(store, 'elections'), summariseField(etcd, 'elections')],
      ['lock kept', countOf(store, 'isLockKept'), countOf(etcd, 'isLockKept')],
      ['completed in time', countOf(store, 'isComplete'), countOf(etcd, 'isComplete')],
    ],
  };
}

export const BURST: Benchmark = {
  name: 'burst',
  parameters: 'RUNS,MBIT/S,…',
  title: 'A burst of large writes',
  method: `
    \`tc tbf\` limits what each server sends to the others, with a queue of ${QUEUE_MS} ms. One client writes ${VALUES} values of
    ${VALUE_BYTES / 1_000} kB, ${IN_FLIGHT} at a time. Another writes a small value every ${WRITE_INTERVAL_MS} ms, and holds a lock (in etcd, a
    lease) with a time to live of ${LOCK_TTL_MS / 1_000} s.`,
  peers: ['etcd', ...NETWORK_TOOLS],
  async measure(options) {
    const [runs = options.runs, ...rates] = options.numbers;
    const tables: Table[] = [];
    for (const megabits of rates.length > 0 ? rates : MEGABITS)
      tables.push(await compareAt(megabits, runs, options.quick));
    return tables;
  },
};
