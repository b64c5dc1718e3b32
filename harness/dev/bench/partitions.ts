/** # Availability during partial network partitions */
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../../simulator/random.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { alternate } from './stats.ts';
import { SETS, startLoad } from './storeLoad.ts';
import { startWiredEtcd, startWiredStore, type WiredCluster } from './wiredClusters.ts';

const SERVERS = 5;
const FAULTS = 20;
/** How long each fault lasts at least. */
const FAULT_MS = 2_500;
/** A request is abandoned after this long, which then counts as its latency. */
const MAX_PAUSE_MS = 10_000;
const WRITE_INTERVAL_MS = 50;

const READ_ROUND_TRIP_MS = 120;
const FAR_ROUND_TRIP_MS = 250;
const READS = 15;
const SATURATING = { ...SETS, clients: 200, inFlight: 16, warmUpMs: 0 };

async function timed(request: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await Promise.race([request(), sleep(MAX_PAUSE_MS, undefined, { ref: false })]);
  return performance.now() - startedAt;
}

/** Writes for a while, and returns the longest latency. */
async function longestPause(cluster: WiredCluster, durationMs: number): Promise<number> {
  let longest = 0;
  for (const end = performance.now() + durationMs; performance.now() < end;) {
    longest = Math.max(longest, await timed(cluster.set));
    await sleep(WRITE_INTERVAL_MS);
  }
  return longest;
}

/** Cuts links or stops servers, given the leader and another server. Returns the servers to stop. */
type Fault = (cluster: WiredCluster, leader: number, other: number) => readonly number[];

const cutting =
  (isCut: (one: number, two: number, leader: number, other: number) => boolean): Fault =>
  ({ links }, leader, other) => {
    links.isCut = (one, two) => isCut(one, two, leader, other);
    return [];
  };

/** Only the links of one follower, the hub, remain. No other server can then reach a quorum. */
const QUORUM_LOSS = cutting((one, two, _, hub) => one !== hub && two !== hub);

/** Quorum loss; the same with the leader isolated; one link of the leader cut; the leader stopped; two stopped. */
const KINDS: readonly Fault[] = [
  QUORUM_LOSS,
  cutting((one, two, leader, hub) => one === leader || (one !== hub && two !== hub)),
  cutting((one, two, leader, other) => one === leader && two === other),
  (_, leader) => [leader],
  (_, leader, other) => [leader, other],
];

/** Returns the longest pause during a fault, and ends the fault. */
async function pauseDuring(cluster: WiredCluster, fault: Fault, offset: number): Promise<number> {
  const leader = await cluster.leader();
  const stopped = fault(cluster, leader, (leader + offset) % SERVERS);
  const signal = (name: NodeJS.Signals): void => {
    for (const index of stopped) process.kill(cluster.pids[index] as number, name);
  };
  signal('SIGSTOP');
  const pause = await longestPause(cluster, FAULT_MS);
  signal('SIGCONT');
  cluster.links.isCut = () => false;
  // A returning server must not cause a pause either.
  return Math.max(pause, await longestPause(cluster, FAULT_MS / 5));
}

async function longestPauseInFaults(cluster: WiredCluster, count: number): Promise<number> {
  const random = new Random(1);
  let longest = 0;
  for (let index = 0; index < count; index++) {
    const fault = KINDS[index % KINDS.length] as Fault;
    longest = Math.max(longest, await pauseDuring(cluster, fault, 1 + random.below(SERVERS - 1)));
  }
  return longest;
}

async function inFreshCluster<Cluster extends WiredCluster, Result>(
  starting: Promise<Cluster>,
  measure: (cluster: Cluster) => Promise<Result>,
): Promise<Result> {
  const cluster = await starting;
  await longestPause(cluster, 1_000);
  const result = await measure(cluster);
  await cluster.stop();
  return result;
}

const compare = (
  count: number,
  runs: number,
  measure: (cluster: WiredCluster) => Promise<number>,
) =>
  alternate(
    {
      store: () => inFreshCluster(startWiredStore(count), measure),
      etcd: () => inFreshCluster(startWiredEtcd(count), measure),
    },
    runs,
  ).then(({ store, etcd }) => beside(store, etcd));

async function readLatency(cluster: WiredCluster): Promise<number> {
  cluster.links.delayMs = READ_ROUND_TRIP_MS / 2;
  await longestPause(cluster, 1_000);
  const times: number[] = [];
  while (times.length < READS) times.push(await timed(cluster.get));
  return times.sort((a, b) => a - b)[READS >> 1] ?? 0;
}

async function leaderChangesDuring(cluster: WiredCluster, work: () => Promise<unknown>) {
  const before = await cluster.term();
  await work();
  return (await cluster.term()) - before;
}

/** Changes of leader and lost locks of the store, none of which should happen. */
async function needlessEvents(seconds: number, faults: number): Promise<readonly Row[]> {
  const saturated = await inFreshCluster(startWiredStore(3), async (cluster) => {
    const load = await startLoad(cluster.target, { ...SATURATING, measuredMs: 1_000 * seconds });
    return leaderChangesDuring(cluster, load);
  });
  const far = await inFreshCluster(startWiredStore(3), (cluster) => {
    cluster.links.delayMs = FAR_ROUND_TRIP_MS / 2;
    return leaderChangesDuring(cluster, () => longestPause(cluster, 1_000 * seconds));
  });
  const lost = await inFreshCluster(startWiredStore(SERVERS), async (cluster) => {
    const lock = await cluster.store.lock('leader');
    await longestPauseInFaults(cluster, faults);
    return Number(!lock.isHeld);
  });
  return [
    [`changes of leader in ${seconds} s of saturation`, saturated],
    [`changes of leader in ${seconds} s at ${FAR_ROUND_TRIP_MS} ms round trip`, far],
    [`locks lost by a connected holder in ${faults} faults`, lost],
  ];
}

export const PARTITIONS: Benchmark = {
  name: 'partitions',
  parameters: 'SECONDS',
  title: 'Partial partitions',
  method: `
    Proxies cut links without closing them. One client writes every ${WRITE_INTERVAL_MS} ms; etcd's sends each write to all
    members. At quorum loss, ${SERVERS} servers lose all links but those to one follower. The ${FAULTS} faults in a row, measured
    once, also cut the leader's links and silence servers. Saturation is ${SATURATING.clients} clients with ${SATURATING.inFlight} writes in flight each.`,
  peers: ['etcd'],
  async measure({ quick, runs, numbers: [seconds = quick ? 1 : 20] }) {
    const faults = quick ? 1 : FAULTS;
    const rows = [
      [
        'pause at quorum loss',
        ...(await compare(SERVERS, runs, (cluster) =>
          pauseDuring(cluster, QUORUM_LOSS, SERVERS - 1),
        )),
      ],
      [
        `longest pause in ${faults} faults`,
        ...(await compare(SERVERS, 1, (cluster) => longestPauseInFaults(cluster, faults))),
      ],
      [`a read at ${READ_ROUND_TRIP_MS} ms round trip`, ...(await compare(3, runs, readLatency))],
    ];
    return [
      { caption: 'Milliseconds', columns: ['figure', 'store', 'etcd', 'ratio'], rows },
      {
        caption: 'Needless events',
        columns: ['event', 'store'],
        rows: await needlessEvents(seconds, faults),
      },
    ];
  },
};
