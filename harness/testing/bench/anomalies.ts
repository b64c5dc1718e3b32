/**
 * # Races between transactions
 *
 * Measures the cost of finding and shrinking four anomalies of an Express API on the installed PostgreSQL, and checks
 * that the repaired versions pass. `anomalies=3,50` tries 3 seeds, and 50 behaviours of each repair.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { campaignAt } from '../../system/system.ts';
import { ANOMALIES } from '../anomalies/systems.ts';
import { countStatements, runTrial } from '../anomalies/trial.ts';
import { treeCpuSeconds } from './processTree.ts';
import type { BenchOptions, ReportTable } from './stats.ts';

const [SEEDS, REPAIRED_RUNS, MAX_RUNS] = [10, 500, 200];

type Anomaly = (typeof ANOMALIES)[number];

function measureBroken({ broken }: Anomaly, seeds: number): readonly string[] {
  const results = Array.from({ length: seeds }, (_, index) => {
    const startedAt = treeCpuSeconds();
    let finding = 0;
    const { failure, behaviours } = runTrial(broken, index + 1, MAX_RUNS, () => {
      finding = treeCpuSeconds() - startedAt;
    });
    const total = treeCpuSeconds() - startedAt;
    if (failure?.refusal.boundary !== 'B7') return [];
    return { behaviours, finding, total, statements: countStatements(broken, failure) };
  }).flat();
  const max = (name: keyof (typeof results)[number], digits: number): string =>
    results.length === 0 ? '' : Math.max(...results.map((each) => each[name])).toFixed(digits);
  return [
    `${results.length} of ${seeds}`,
    ...[max('behaviours', 0), max('finding', 1), max('total', 1), max('statements', 0)],
  ];
}

function measureRepaired({ repaired }: Anomaly, runs: number): readonly string[] {
  const startedAt = treeCpuSeconds();
  const { behaviours, failure, fatalGaps } = runTrial(repaired, 1, runs);
  const problem = failure?.refusal.clause ?? fatalGaps;
  return [
    problem === '' ? `${behaviours} green` : `NOT GREEN after ${behaviours}: ${problem}`,
    ((60 * behaviours) / (treeCpuSeconds() - startedAt)).toFixed(0),
  ];
}

export async function benchAnomalies({
  quick,
  numbers,
}: BenchOptions): Promise<readonly ReportTable[]> {
  const [seeds = quick ? 2 : SEEDS, runs = quick ? 20 : REPAIRED_RUNS] = numbers;
  const lines: (readonly string[])[] = [];
  for (const each of ANOMALIES) {
    await campaignAt(each.broken).programs?.prepare({ aborted: false });
    lines.push([
      each.anomaly,
      each.by,
      ...measureBroken(each, seeds),
      ...measureRepaired(each, runs),
    ]);
    // Campaigns block the event loop, so signals are handled only here.
    await nextTurn();
  }
  const title =
    'Express with pg and PostgreSQL: the worst seed, in processor time after `prepare`, servers included';
  const columns = [
    ...['anomaly', 'by', 'seeds found', 'behaviours', 's to find', 's with shrinking'],
    ...['statements', 'repaired', 'behaviours a minute'],
  ];
  return [{ title, columns, lines }];
}
