/**
 * # What recording costs, and how fast the monitor follows
 *
 * Sets with the same load, in turn, of replicas that record every step, and of others that record nothing. Then the
 * monitor reads what was recorded, alone on the machine.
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
/** At first their code is slow. */
const FIRST = { warmUpMs: 10_000, measuredMs: 1_000 };
const ASKED = { ...SETS, clients: CLIENTS, warmUpMs: 500, measuredMs: 3_000 };
/** For how long the monitor reads. */
const MONITOR_MS = 20_000;

export async function benchTraces({ numbers }: BenchOptions): Promise<readonly ReportRow[]> {
  const [runs = RUNS] = numbers;
  const recording = await startService('IronRSLKV', {
    optionsOf: (number, service) => [`trace=${service.traceFile(number)}`],
  });
  const traced = await startLoad(recording.target, ASKED);
  await traced(FIRST);
  const other = await startService('IronRSLKV');
  const plain = await startLoad(other.target, ASKED);
  await plain(FIRST);
  const measured = await alternate({ plain, traced }, runs);
  await Promise.all([recording.stop(), other.stop()]);
  const { steps, sets } = followed(recording.service.traceFiles);
  return [
    row(
      `key-value store that records every step, sets a second, ${plural(CLIENTS, 'client')}`,
      formatStats(measured.traced),
      `${formatComparison('without', measured.traced, measured.plain)}, target 0.70; `
        + `processor time of the leader for a set: ${timeOf(measured.traced)}, without ${timeOf(measured.plain)}`,
    ),
    row(
      'what the monitor checks in a second',
      `${showCount(steps)} steps, ${showCount(sets)} sets`,
      `the replicas do ${showCount(measured.traced.median)} sets`,
    ),
  ];
}

/** Has the monitor read traces; gives how many steps and requests of clients it checked in a second. */
function followed(paths: readonly string[]) {
  const live = new LiveCheck(TRACED_SERVICES, paths);
  const began = performance.now();
  live.advance(MONITOR_MS);
  const seconds = (performance.now() - began) / 1000;
  const { refusal, steps, actions } = live.end() ?? {};
  live.close();
  if (refusal !== undefined) throw refusal.cause;
  return { steps: (steps ?? 0) / seconds, sets: (actions?.['receiveRequest'] ?? 0) / seconds };
}

/** Of the first replica, which leads. */
const timeOf = ({ shares: [share = 0], median }: Stats): string =>
  `${((1_000_000 * share) / median).toFixed(1)} µs`;
