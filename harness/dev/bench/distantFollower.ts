/** # A follower that fetches a snapshot over a long link */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachConcurrently } from '../../load/program.ts';
import type { ServerLinkTable } from '../testing/servers/wiredService.ts';
import { type Benchmark, beside, type Table } from './benchmark.ts';
import { completesWithin, type ShapedCluster, untilCaughtUp, untilTrue } from './shapedCluster.ts';
import { compareTrials, countOf, NETWORK_TOOLS, type TrialSettings } from './shapedTrials.ts';
import { summariseField } from './stats.ts';

const SERVERS = 3;
const ROUND_TRIP_MS = 150;
const VALUES = 500;
const VALUE_BYTES = 100_000;
const IN_FLIGHT = 10;
const WRITE_MEGABYTES = [2];
/** Lets the running servers measure the new round trip. */
const SETTLE_MS = 2_000;
const LIMIT_MS = 70_000;
const READY_LABEL = 'until ready, s';

/** Not every kernel has `netem`, so proxies on loopback delay the links. */
export const LOOPBACK_HOSTS = Array.from({ length: SERVERS }, () => ({
  address: '127.0.0.1',
  prefix: [],
}));

/** `megabits` is the rate of writes during the transfer. */
export async function measureDistantFollower(
  cluster: ShapedCluster,
  links: ServerLinkTable,
  { megabits, quick }: TrialSettings,
) {
  const follower = ((await cluster.leader()) + 1) % SERVERS;
  const client = await cluster.connect();
  const write = (index: number) => client.set(`file/${index}`, randomBytes(VALUE_BYTES));
  await write(0);
  await cluster.stop(follower);
  await forEachConcurrently(quick ? 2 : VALUES, IN_FLIGHT, write);
  await cluster.truncateLog();
  links.delayMs = ROUND_TRIP_MS / 2;
  await sleep(SETTLE_MS);
  const bytesPerMs = (megabits * 1_000) / 8;
  if (bytesPerMs > 0) setInterval(() => void write(0), VALUE_BYTES / bytesPerMs);
  const rejoin = async (): Promise<void> => {
    await cluster.start(follower);
    await untilCaughtUp(cluster);
    await untilTrue(() => cluster.isReady(follower));
  };
  const startedAt = performance.now();
  const isComplete = await completesWithin(LIMIT_MS, rejoin());
  const seconds = (performance.now() - startedAt) / 1_000;
  return { seconds, snapshots: await cluster.snapshotsReceived(follower), isComplete };
}

async function compareUnder(megabytes: number, runs: number, quick: boolean): Promise<Table> {
  const settings = { name: 'distantFollower', megabits: 8 * megabytes, quick } as const;
  const { store, etcd } = await compareTrials<typeof measureDistantFollower>(settings, runs);
  return {
    caption: megabytes === 0 ? 'Without writes' : `Under writes of ${megabytes} MB/s`,
    columns: ['figure', 'store', 'etcd', 'ratio'],
    rows: [
      [READY_LABEL, ...beside(summariseField(store, 'seconds'), summariseField(etcd, 'seconds'))],
      ['snapshots', summariseField(store, 'snapshots'), summariseField(etcd, 'snapshots')],
      ['completed in time', countOf(store, 'isComplete'), countOf(etcd, 'isComplete')],
    ],
  };
}

export const DISTANT_FOLLOWER: Benchmark = {
  name: 'distance',
  parameters: 'RUNS,MB/S,…',
  takesZero: true,
  title: 'A snapshot over distance',
  method: `
    A stopped follower misses ${(VALUES * VALUE_BYTES) / 1e6} MB, and starts again. Proxies give all links a round trip of
    ${ROUND_TRIP_MS} ms. They limit no bandwidth and hide the delay from TCP, which spares etcd its slow start. "1 of 1" marks a single run.`,
  peers: ['etcd', ...NETWORK_TOOLS],
  headlines: [
    { title: 'time to fetch a snapshot over distance', row: READY_LABEL, better: 'lower' },
  ],
  async measure(options) {
    const [runs = options.runs, ...rates] = options.numbers;
    const tables: Table[] = [];
    for (const megabytes of rates.length > 0 ? rates : WRITE_MEGABYTES)
      tables.push(await compareUnder(megabytes, runs, options.quick));
    return tables;
  },
};
