/**
 * # Races between transactions
 *
 * What it costs to find and shrink four anomalies of Express with the installed PostgreSQL, and whether their repairs
 * pass. `anomalies=3,50` tries 3 seeds, and 50 behaviours of each repair.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { campaignAt } from '../../system/system.ts';
import { ANOMALIES } from '../anomalies/systems.ts';
import { statementsIn, trial } from '../anomalies/trial.ts';
import type { BenchOptions, Table } from './figures.ts';
import { treeSeconds } from './processTree.ts';

const [SEEDS, REPAIRED_RUNS, MAX_RUNS] = [10, 500, 200];

type Anomaly = (typeof ANOMALIES)[number];

function findings({ broken }: Anomaly, seeds: number): readonly string[] {
  const found = Array.from({ length: seeds }, (_, index) => {
    const began = treeSeconds();
    let finding = 0;
    const { failure, behaviours } = trial(broken, index + 1, MAX_RUNS, () => {
      finding = treeSeconds() - began;
    });
    const total = treeSeconds() - began;
    if (failure?.refusal.boundary !== 'B7') return [];
    return { behaviours, finding, total, statements: statementsIn(broken, failure) };
  }).flat();
  const max = (name: keyof (typeof found)[number], digits: number): string =>
    found.length === 0 ? '' : Math.max(...found.map((each) => each[name])).toFixed(digits);
  return [
    `${found.length} of ${seeds}`,
    ...[max('behaviours', 0), max('finding', 1), max('total', 1), max('statements', 0)],
  ];
}

function repair({ repaired }: Anomaly, runs: number): readonly string[] {
  const began = treeSeconds();
  const { behaviours, failure, fatalGaps } = trial(repaired, 1, runs);
  const problem = failure?.refusal.clause ?? fatalGaps;
  return [
    problem === '' ? `${behaviours} green` : `NOT GREEN after ${behaviours}: ${problem}`,
    ((60 * behaviours) / (treeSeconds() - began)).toFixed(0),
  ];
}

export async function benchAnomalies({ quick, numbers }: BenchOptions): Promise<readonly Table[]> {
  const [seeds = quick ? 2 : SEEDS, runs = quick ? 20 : REPAIRED_RUNS] = numbers;
  const lines: (readonly string[])[] = [];
  for (const each of ANOMALIES) {
    await campaignAt(each.broken).programs?.prepare({ aborted: false });
    lines.push([each.anomaly, each.by, ...findings(each, seeds), ...repair(each, runs)]);
    // Campaigns block, and a signal is received only here.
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
