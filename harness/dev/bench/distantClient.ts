/** # One shared client of servers that are far apart */
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachConcurrently } from '../../load/program.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { alternate, summarise } from './stats.ts';
import { startWiredEtcd, startWiredStore, type WiredCluster } from './wiredClusters.ts';

const SERVERS = 3;
const ROUND_TRIP_MS = 100;
const IN_FLIGHT = 200;
const GAP_MS = 10;
const DURATION_MS = 2_000;
const OVERLAPPING_SETS = `a set every ${GAP_MS} ms: p50, ms`;

type Call = () => Promise<unknown>;

async function highestRate(call: Call, inFlight: number, durationMs: number): Promise<number> {
  const startedAt = performance.now();
  let replies = 0;
  await forEachConcurrently(inFlight, inFlight, async () => {
    for (; performance.now() < startedAt + durationMs; replies++) await call();
  });
  return (1_000 * replies) / (performance.now() - startedAt);
}

async function medianLatency(call: Call, durationMs: number): Promise<number> {
  const latencies: Promise<number>[] = [];
  for (; latencies.length * GAP_MS < durationMs; await sleep(GAP_MS)) {
    const calledAt = performance.now();
    latencies.push(call().then(() => performance.now() - calledAt));
  }
  return summarise(await Promise.all(latencies)).median;
}

const FIGURES: Readonly<
  Record<string, (cluster: WiredCluster, durationMs: number) => Promise<number>>
> = {
  [`${IN_FLIGHT} sets at a time, per second`]: ({ setOnce }, ms) =>
    highestRate(setOnce, IN_FLIGHT, ms),
  'one set at a time, per second': ({ setOnce }, ms) => highestRate(setOnce, 1, ms),
  [OVERLAPPING_SETS]: ({ setOnce }, ms) => medianLatency(setOnce, ms),
  [`a get every ${GAP_MS} ms: p50, ms`]: ({ get }, ms) => medianLatency(get, ms),
};

export const DISTANT_CLIENT: Benchmark = {
  name: 'regions',
  title: 'One shared client, with servers in three regions',
  method: `
    Three servers have data on disk, and no TLS. Proxies give their links a round trip of ${ROUND_TRIP_MS} ms. One client
    runs beside the leader, and uses one key.`,
  peers: ['etcd'],
  headlines: [
    {
      title: 'latency of overlapping sets between regions',
      row: OVERLAPPING_SETS,
      better: 'lower',
    },
  ],
  async measure({ quick, runs }) {
    const durationMs = quick ? 2 * ROUND_TRIP_MS : DURATION_MS;
    const ours = await startWiredStore(SERVERS);
    const peer = await startWiredEtcd(SERVERS);
    for (const { setOnce, links } of [ours, peer]) {
      await highestRate(setOnce, IN_FLIGHT, durationMs);
      links.delayMs = ROUND_TRIP_MS / 2;
    }
    const rows: Row[] = [];
    for (const [name, measure] of Object.entries(FIGURES)) {
      const { store, etcd } = await alternate(
        { store: () => measure(ours, durationMs), etcd: () => measure(peer, durationMs) },
        runs,
      );
      rows.push([name, ...beside(store, etcd)]);
    }
    return [
      { caption: 'Rates and latencies', columns: ['figure', 'store', 'etcd', 'ratio'], rows },
    ];
  },
};
