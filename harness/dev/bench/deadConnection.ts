/** # A client whose connection to the leader dies silently */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Benchmark } from './benchmark.ts';
import { completesWithin, LOCK_TTL_MS, type ShapedCluster, untilTrue } from './shapedCluster.ts';
import type { ShapedNetwork } from './shapedNetwork.ts';
import { countOf, NETWORK_TOOLS, runTrial, type TrialSettings } from './shapedTrials.ts';
import { summarise, summariseField } from './stats.ts';
import { SteadyWrites, type TimedWrite } from './steadyWrites.ts';

const MEGABITS = 100;
const WRITE_INTERVAL_MS = 50;
const BASELINE_MS = 2_000;
const LIMIT_MS = 60_000;
/** Latency is normal again when this many writes in a row exceed the earlier median by at most the tolerance. */
const NORMAL_WRITES = 40;
const TOLERANCE_MS = 100;

const medianLatency = (writes: readonly TimedWrite[]): number =>
  summarise(writes.map(({ latencyMs }) => latencyMs)).median;

/** Returns the first write of the first long series of fast ones. */
function firstNormal(writes: readonly TimedWrite[], maxLatencyMs: number): TimedWrite | undefined {
  let first = 0;
  for (const [index, { latencyMs }] of writes.entries()) {
    if (latencyMs > maxLatencyMs) first = index + 1;
    else if (index + 1 - first === NORMAL_WRITES) return writes[first];
  }
  return undefined;
}

export async function measureDeadConnection(
  cluster: ShapedCluster & { readonly ports: readonly number[] },
  network: ShapedNetwork,
  { megabits, quick }: TrialSettings,
) {
  network.limit(megabits);
  const client = await cluster.connect();
  const wasLockKept = await client.holdLock();
  const writes = new SteadyWrites(client, WRITE_INTERVAL_MS);
  await writes.nextResponse();
  await sleep(BASELINE_MS);
  const leader = await cluster.leader();
  const beforeMs = medianLatency(writes.completed);
  const earlier = writes.completed.length;
  const droppedAt = performance.now();
  network.dropConnections(leader, cluster.ports[leader] ?? 0);
  const normal = () => firstNormal(writes.completed.slice(earlier), beforeMs + TOLERANCE_MS);
  const recovered = untilTrue(async () => normal() !== undefined);
  // A lock whose renewals fail is only lost after its time to live.
  const observed = Promise.all([recovered, sleep(quick ? 0 : LOCK_TTL_MS)]);
  const isRecovered = await completesWithin(quick ? LOCK_TTL_MS : LIMIT_MS, observed);
  const latest = writes.completed.slice(earlier).slice(-NORMAL_WRITES);
  return {
    seconds: ((normal()?.endedAt ?? performance.now()) - droppedAt) / 1_000,
    beforeMs,
    afterMs: latest.length > 0 ? medianLatency(latest) : writes.longestWaitMs,
    isLockKept: await wasLockKept(),
    isRecovered,
  };
}

export const DEAD_CONNECTION: Benchmark = {
  name: 'dead-connection',
  parameters: 'RUNS',
  title: 'A connection that dies silently',
  method: `
    At ${MEGABITS} Mbit/s, one client writes every ${WRITE_INTERVAL_MS} ms and holds a lock. A filter then drops all packets of its connection to the
    leader. Latency is normal once ${NORMAL_WRITES} writes in a row take at most ${TOLERANCE_MS} ms longer than before. etcd is not
    measured, because recovery is the work of its client library.`,
  peers: NETWORK_TOOLS,
  async measure({ quick, runs, numbers: [times = runs] }) {
    const settings = {
      name: 'deadConnection',
      system: 'store',
      megabits: MEGABITS,
      quick,
    } as const;
    const run = () => runTrial<typeof measureDeadConnection>(settings);
    const trials: Awaited<ReturnType<typeof run>>[] = [];
    while (trials.length < times) trials.push(await run());
    const rows = [
      ['until latency is normal, s', summariseField(trials, 'seconds')],
      ['median latency before, ms', summariseField(trials, 'beforeMs')],
      ['median latency at the end, ms', summariseField(trials, 'afterMs')],
      ['lock kept', countOf(trials, 'isLockKept')],
      ['recovered in time', countOf(trials, 'isRecovered')],
    ];
    return [{ caption: 'After the connection has died', columns: ['figure', 'store'], rows }];
  },
};
