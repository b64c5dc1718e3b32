/** # The deployed store at its highest rates, and at a fixed rate */
import { showCount } from '../../../../impl/support/counts.ts';
import type { Benchmark, Row } from '../benchmark.ts';
import { watchProcessors } from '../processors.ts';
import { pooledPercentile, type Stats, summarise, type Throughput } from '../stats.ts';
import { CLIENTS, type Cluster, DEFAULT_DATA, QUICK_KEYS } from './cluster.ts';
import { COMPARED, Comparison, stores } from './comparison.ts';
import { FIXED_RATE, IN_FLIGHT, type Mix } from './workload.ts';

const RUN_SECONDS = 5;
const WINDOWS = 12;
const WINDOW_SECONDS = 5;
const QUICK_SECONDS = 0.2;
/** If the load generator uses this share of a core, it limits the rate, and not the servers. */
const SATURATED_SHARE = 0.9;

interface Load {
  readonly label: string;
  readonly mix: Mix;
  readonly clients: number;
  readonly inFlight: number;
}

const saturating = (mix: Mix, clients: number): Load => ({
  label: `mix ${mix}, ${clients === 1 ? 'one shared client' : `${clients} clients`}`,
  mix,
  clients,
  inFlight: IN_FLIGHT,
});

export const MIX_A = saturating('A', CLIENTS);
const SEQUENTIAL: Load = { label: 'one set at a time', mix: 'sets', clients: 1, inFlight: 1 };
const LOADS = [MIX_A, saturating('B', CLIENTS), saturating('A', 1), saturating('B', 1), SEQUENTIAL];

/** Runs a load. The result has one CPU share: that of this process, which generates the load. */
export async function highestRate(
  { workload }: Cluster,
  { mix, inFlight, clients }: Load,
  milliseconds: number,
): Promise<Throughput> {
  const stopWatching = watchProcessors([process.pid]);
  const rate = await workload.saturate(mix, milliseconds, inFlight, clients);
  return { rate, shares: stopWatching().shares };
}

const isLimitedByServers = ({ shares: [generator = 0] }: Stats): boolean =>
  generator < SATURATED_SHARE;

export const HIGHEST_RATES: Benchmark = {
  ...COMPARED,
  name: 'rates',
  parameters: 'KEYS,SECONDS',
  title: 'Highest rates',
  method: `
    Each run lasts ${RUN_SECONDS} s, with ${IN_FLIGHT} calls in flight. A row has no ratio if a generator has used nearly a whole core.`,
  peers: ['etcd', 'OpenSSL'],
  headlines: [
    { title: 'highest rate of gets and sets', row: MIX_A.label, better: 'higher' },
    { title: "one client's rate of sequential sets", row: SEQUENTIAL.label, better: 'higher' },
  ],
  async measure(options) {
    const { quick, numbers, runs, windowMs } = options;
    const [
      keys = quick ? QUICK_KEYS : DEFAULT_DATA.keys,
      seconds = quick ? QUICK_SECONDS : RUN_SECONDS,
    ] = numbers;
    const systems = await Comparison.start(await stores(options), { ...DEFAULT_DATA, keys });
    await systems.warmUp(windowMs);
    const rows: Row[] = [];
    for (const load of LOADS) {
      const rates = await systems.alternate(runs, (each) =>
        highestRate(each, load, 1_000 * seconds),
      );
      rows.push(systems.row(load.label, rates.map(summarise), isLimitedByServers));
    }
    return [systems.table(`Calls per second, with ${showCount(keys)} keys`, rows)];
  },
};

const latencyLabel = (mix: Mix, percentile: number): string => `mix ${mix}, p${percentile}`;

/** Returns the latencies of each system's windows. */
function paceWindows(systems: Comparison, mix: Mix, windows: number, milliseconds: number) {
  return systems.alternate(windows, ({ workload }) =>
    workload.pace(mix, (elapsedMs) => elapsedMs >= milliseconds),
  );
}

export const LATENCY: Benchmark = {
  ...COMPARED,
  name: 'latency',
  parameters: 'WINDOWS,SECONDS',
  title: 'Latency',
  method: `
    Clients send ${showCount(FIXED_RATE)} requests per second, in ${WINDOWS} windows of ${WINDOW_SECONDS} s for each system and mix. A
    figure is the percentile of all windows together, with the range of single windows. A latency counts from when the
    request was due, so it includes about a millisecond of the generator's timer.`,
  peers: ['etcd', 'OpenSSL'],
  headlines: [
    { title: 'p99 latency, half sets', row: latencyLabel('A', 99), better: 'lower' },
    { title: 'p99 latency, mostly gets', row: latencyLabel('B', 99), better: 'lower' },
  ],
  async measure(options) {
    const { quick, numbers, windowMs } = options;
    const [windows = quick ? 2 : WINDOWS, seconds = quick ? QUICK_SECONDS : WINDOW_SECONDS] =
      numbers;
    const keys = quick ? QUICK_KEYS : DEFAULT_DATA.keys;
    const systems = await Comparison.start(await stores(options), { ...DEFAULT_DATA, keys });
    await systems.warmUp(windowMs);
    // Small batches run other code than large ones, so one window is discarded.
    await paceWindows(systems, 'A', 1, 1_000 * seconds);
    const rows: Row[] = [];
    for (const mix of ['A', 'B'] as const) {
      const latencies = await paceWindows(systems, mix, windows, 1_000 * seconds);
      for (const percentile of [50, 99]) {
        const figures = latencies.map((each) => pooledPercentile(each, percentile));
        rows.push(systems.row(latencyLabel(mix, percentile), figures));
      }
    }
    return [systems.table(`Milliseconds, with ${showCount(keys)} keys`, rows)];
  },
};
