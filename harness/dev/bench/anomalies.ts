import { campaignAt } from '../../models/system.ts';
import { ANOMALIES } from '../testing/anomalies/systems.ts';
import { countStatements, runTrial } from '../testing/anomalies/trial.ts';
import type { Benchmark, Row } from './benchmark.ts';
import { treeCpuSeconds } from './processTree.ts';
import { type Stats, summarise, summariseField } from './stats.ts';

const MAX_RUNS = 200;

type Anomaly = (typeof ANOMALIES)[number];

function measureBroken({ anomaly, broken }: Anomaly, seeds: number): Row {
  const results = Array.from({ length: seeds }, (_, index) => {
    const startedAt = treeCpuSeconds();
    const { failure, behaviours } = runTrial(broken, index + 1, MAX_RUNS);
    const seconds = treeCpuSeconds() - startedAt;
    if (failure?.refusal.boundary !== 'B7') return [];
    return { behaviours, seconds, statements: countStatements(broken, failure) };
  }).flat();
  const fields = ['behaviours', 'seconds', 'statements'] as const;
  return [
    anomaly,
    `${results.length} of ${seeds}`,
    ...fields.map((name) => summariseField(results, name)),
  ];
}

function measureRepaired({ anomaly, repaired }: Anomaly, seeds: number, runs: number): Stats {
  const rates = Array.from({ length: seeds }, (_, index) => {
    const startedAt = treeCpuSeconds();
    const { behaviours, failure } = runTrial(repaired, index + 1, runs);
    if (failure) throw new Error(`the repair of "${anomaly}" fails: ${failure.refusal.clause}`);
    return (60 * behaviours) / (treeCpuSeconds() - startedAt);
  });
  return summarise(rates);
}

const anomaliesBy = (by: 'requests' | 'clients', name: string, title: string): Benchmark => ({
  name,
  parameters: 'SEEDS,BEHAVIOURS',
  title,
  method: `
    An Express API with \`pg\` and PostgreSQL has four classic races between transactions. A campaign with \`${by}\`
    searches for each from several seeds, and shrinks the counterexample. The repaired API must then run without a
    violation. Times are processor time after \`prepare\`, and include the server. There is no peer for these figures.`,
  peers: ['PostgreSQL', 'cc'],
  async measure({ quick, runs, numbers: [seeds = runs, behaviours = quick ? 1 : 3] }) {
    const rows: Row[] = [];
    for (const each of ANOMALIES.filter((anomaly) => anomaly.by === by)) {
      await campaignAt(each.broken).programs?.prepare({ aborted: false });
      rows.push([...measureBroken(each, seeds), measureRepaired(each, seeds, behaviours)]);
    }
    const columns = [
      'anomaly',
      'seeds that find it',
      'behaviours',
      'seconds, with shrinking',
      'statements left',
      'repaired: behaviours per minute',
    ];
    return [{ caption: 'The cost of finding each race', columns, rows }];
  },
});

export const RACES = anomaliesBy('requests', 'anomalies', 'Finding races between transactions');
export const CLIENT_RACES = anomaliesBy(
  'clients',
  'anomalies-clients',
  'Finding races between transactions with random clients',
);
