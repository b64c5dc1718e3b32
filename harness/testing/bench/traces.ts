/**
 * # The overhead of tracing, and the monitor's throughput
 *
 * Compares set throughput, in alternating runs, between replicas that record every step and replicas that do not. The
 * monitor then checks the traces, with nothing else running.
 */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';
import { LiveCheck } from '../../evidence/monitor/liveCheck.ts';
import { TRACED_SERVICES } from '../../released/builtIn.ts';
import { startService } from './services.ts';
import {
  alternate,
  type BenchOptions,
  formatComparison,
  formatStats,
  type ReportRow,
  row,
  type Stats,
} from './stats.ts';
import { SETS, startLoad } from './storeLoad.ts';

const CLIENTS = 50;
const RUNS = 9;
/** Freshly started servers are slow. */
const WARM_UP = { warmUpMs: 10_000, measuredMs: 1_000 };
const WORKLOAD = { ...SETS, clients: CLIENTS, warmUpMs: 500, measuredMs: 3_000 };
/** How long the monitor runs. */
const MONITOR_MS = 20_000;

export async function benchTraces({ numbers }: BenchOptions): Promise<readonly ReportRow[]> {
  const [runs = RUNS] = numbers;
  const recording = await startService('IronRSLKV', {
    optionsOf: (number, service) => [`trace=${service.traceFile(number)}`],
  });
  const traced = await startLoad(recording.target, WORKLOAD);
  await traced(WARM_UP);
  const untraced = await startService('IronRSLKV');
  const plain = await startLoad(untraced.target, WORKLOAD);
  await plain(WARM_UP);
  const measured = await alternate({ plain, traced }, runs);
  await Promise.all([recording.stop(), untraced.stop()]);
  const { steps, sets } = measureMonitor(recording.service.traceFiles);
  return [
    row(
      `key-value store that records every step, sets a second, ${plural(CLIENTS, 'client')}`,
      formatStats(measured.traced),
      `${formatComparison('without', measured.traced, measured.plain)}, target 0.70; `
        + `processor time of the leader for a set: ${leaderCpuPerSet(measured.traced)}, without ${leaderCpuPerSet(measured.plain)}`,
    ),
    row(
      'what the monitor checks in a second',
      `${showCount(steps)} steps, ${showCount(sets)} sets`,
      `the replicas do ${showCount(measured.traced.median)} sets`,
    ),
  ];
}

/** Runs the monitor on the traces. Returns the steps and client requests checked per second. */
function measureMonitor(paths: readonly string[]) {
  const live = new LiveCheck(TRACED_SERVICES, paths);
  const startedAt = performance.now();
  live.advance(MONITOR_MS);
  const seconds = (performance.now() - startedAt) / 1000;
  const { refusal: violation, steps, actions } = live.end() ?? {};
  live.close();
  if (violation !== undefined) throw violation.cause;
  return { steps: (steps ?? 0) / seconds, sets: (actions?.['receiveRequest'] ?? 0) / seconds };
}

/** The first replica is the leader. */
const leaderCpuPerSet = ({ shares: [share = 0], median }: Stats): string =>
  `${((1_000_000 * share) / median).toFixed(1)} µs`;
