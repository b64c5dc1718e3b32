/** # A rolling restart in which one server has to fetch a snapshot over a slow link */
import { randomBytes } from 'node:crypto';
import { showCount } from '../../../impl/support/counts.ts';
import { type Benchmark, beside } from './benchmark.ts';
import { completesWithin, type ShapedCluster, untilCaughtUp, untilTrue } from './shapedCluster.ts';
import { SNAPSHOT_COUNT } from './shapedEtcd.ts';
import type { ShapedNetwork } from './shapedNetwork.ts';
import { compareTrials, countOf, NETWORK_TOOLS, type TrialSettings } from './shapedTrials.ts';
import { summariseField } from './stats.ts';
import { SteadyWrites } from './steadyWrites.ts';

const MEGABITS = 8;
const VALUES = 80;
const VALUE_BYTES = 200_000;
const WRITE_INTERVAL_MS = 10;
const LIMIT_MS = 120_000;

/** The first server is stopped already. */
async function restartInTurn(cluster: ShapedCluster, order: readonly number[]): Promise<void> {
  for (const index of order) {
    if (index !== order[0]) await cluster.stop(index);
    await cluster.start(index);
    await untilTrue(() => cluster.isReady(index));
  }
  await untilCaughtUp(cluster);
}

export async function measureRollingRestart(
  cluster: ShapedCluster,
  network: ShapedNetwork,
  { megabits, quick }: TrialSettings,
) {
  const leader = await cluster.leader();
  const lagging = (leader + 1) % network.hosts.length;
  const last = (leader + 2) % network.hosts.length;
  const filler = await cluster.connect();
  const client = await cluster.connect({ outlastsRestarts: true });
  await cluster.stop(lagging);
  for (let index = 0; index < (quick ? 2 : VALUES); index++)
    await filler.set(`file/${index}`, randomBytes(VALUE_BYTES));
  await cluster.truncateLog();
  const wasLockKept = await client.holdLock();
  network.limit(megabits);
  const writes = new SteadyWrites(client, WRITE_INTERVAL_MS);
  const startedAt = performance.now();
  const restarted = restartInTurn(cluster, [lagging, leader, last]);
  const isComplete = await completesWithin(
    LIMIT_MS,
    restarted.then(() => writes.nextResponse()),
  );
  return {
    seconds: (performance.now() - startedAt) / 1_000,
    longestWaitMs: writes.longestWaitMs,
    megabytes: network.bytesBetweenHosts() / 1e6,
    isLockKept: await wasLockKept(),
    isComplete,
  };
}

export const ROLLING_RESTART: Benchmark = {
  name: 'rolling-restart',
  parameters: 'RUNS,MBIT/S',
  title: 'A rolling restart with a snapshot to fetch',
  method: `
    A stopped follower misses ${(VALUES * VALUE_BYTES) / 1e6} MB, and needs a snapshot (etcd's \`--snapshot-count\` is
    ${showCount(SNAPSHOT_COUNT)}). It starts on limited links, and the others
    restart in turn, each as soon as the previous one is ready. One client writes every ${WRITE_INTERVAL_MS} ms and holds a lock, until all
    have caught up.`,
  peers: ['etcd', ...NETWORK_TOOLS],
  async measure(options) {
    const { quick, numbers } = options;
    const [runs = options.runs, megabits = MEGABITS] = numbers;
    const settings = { name: 'rollingRestart', megabits, quick } as const;
    const { store, etcd } = await compareTrials<typeof measureRollingRestart>(settings, runs);
    const compare = (name: 'longestWaitMs' | 'seconds' | 'megabytes') =>
      beside(summariseField(store, name), summariseField(etcd, name));
    const rows = [
      ['longest pause of writes, ms', ...compare('longestWaitMs')],
      ['duration, s', ...compare('seconds')],
      ['MB between servers', ...compare('megabytes')],
      ['lock kept', countOf(store, 'isLockKept'), countOf(etcd, 'isLockKept')],
      ['completed in time', countOf(store, 'isComplete'), countOf(etcd, 'isComplete')],
    ];
    const columns = ['figure', 'store', 'etcd', 'ratio'];
    return [{ caption: `At ${megabits} Mbit/s`, columns, rows }];
  },
};
