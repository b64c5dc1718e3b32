/**
 * # Real database servers
 *
 * Compares start-up cost with PGlite's, checks that two processes produce the same behaviours, and looks for leaks in a
 * long campaign. `databases=20,500` compares 20 seeds for each server, and monitors 500 behaviours.
 */
import { execFile, execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { run } from '../../programs/behaviour.ts';
import { DATABASE_KINDS, DATABASES, postgres } from '../../programs/databases/definitions.ts';
import { Deployment } from '../../programs/deployment.ts';
import type { AnyProgramsDescription } from '../../programs/description.ts';
import { Random } from '../../simulation/random.ts';
import { FOLDER } from '../durability/systems.ts';
import { ROOT } from '../pages.ts';
import { processTree, treeCpuSeconds, treeResidentBytes } from './processTree.ts';
import {
  alternate,
  type BenchOptions,
  formatComparison,
  formatStats,
  type ReportRow,
  type ReportTable,
  row,
} from './stats.ts';

const [SEEDS, BEHAVIOURS] = [100, 10_000];
/** CPU time has a resolution of 10 ms, so each measurement covers several starts. */
const [RUNS, STARTS] = [5, 10];

/** Returns a function that measures the CPU milliseconds of a behaviour in which the server only starts and listens. */
function startupBenchmark(db: AnyProgramsDescription['programs'][string]): () => number {
  const description = { name: 'start', programs: { db } };
  const deployment = new Deployment(description, `${ROOT}/harness/examples/jobs/jobs.ts`);
  const scenario = {
    ...{ counts: {}, leftOut: [], latency: 1, faults: [], calls: [] },
    ...{ healsAt: 0, endsAt: 250 },
  };
  const start = (seed: number): void => {
    const { violation } = run(deployment, scenario, seed, undefined);
    if (violation) throw violation;
  };
  start(0);
  return () => {
    const startedAt = treeCpuSeconds();
    for (let seed = 1; seed <= STARTS; seed++) start(seed);
    return (1_000 * (treeCpuSeconds() - startedAt)) / STARTS;
  };
}

export async function benchDatabaseStarts(): Promise<readonly ReportRow[]> {
  const pglite = startupBenchmark({ run: './postgres.ts', prepare: './schema.ts' });
  const rows: ReportRow[] = [];
  for (const kind of DATABASE_KINDS) {
    const { ours, other } = await alternate(
      { ours: startupBenchmark({ database: { kind } }), other: pglite },
      RUNS,
    );
    const label = `${DATABASES[kind].title}: ms of processor time a start`;
    rows.push(row(label, formatStats(ours), formatComparison('PGlite', ours, other)));
  }
  return rows;
}

/**
 * Runs two processes concurrently, each with its own `prepare`. One runs the seeds in reverse, to expose leaked state.
 */
export async function benchSameBehaviours({
  quick,
  numbers,
}: BenchOptions): Promise<readonly ReportRow[]> {
  const [count = quick ? 5 : SEEDS] = numbers;
  const seeds = Array.from({ length: count }, (_, index) => index + 1);
  const module = JSON.stringify(new URL('../durability/digests.js', import.meta.url));
  const rows: ReportRow[] = [];
  for (const kind of DATABASE_KINDS) {
    const digestsOf = async (seedList: readonly number[]): Promise<readonly string[]> => {
      const source = `import(${module}).then(({ digestsOf }) => console.log(digestsOf('${kind}', [${seedList}]).join()))`;
      return (await promisify(execFile)(process.execPath, ['-e', source])).stdout.trim().split(',');
    };
    const [one, other] = await Promise.all([digestsOf(seeds), digestsOf(seeds.toReversed())]);
    const same = one.filter((digest, index) => digest === other.at(-1 - index)).length;
    const label = `${DATABASES[kind].title}: seeds with the same behaviour in two processes`;
    rows.push(row(label, `${same} of ${count}`));
  }
  return rows;
}

/** Short behaviours of one writer, in which the server crashes, stops and loses power. */
export async function benchDatabaseGrowth({
  quick,
  numbers,
}: BenchOptions): Promise<readonly ReportTable[]> {
  const [, count = quick ? 100 : BEHAVIOURS] = numbers;
  const programs = {
    db: postgres({ prepare: './schema.sql', crashes: true }),
    writer: { run: './writer.js', env: { KIND: 'postgres' } },
  };
  const description = { name: 'growth', programs, duration: 250, within: 50 };
  const deployment = new Deployment(description, `${FOLDER}/systems.ts`);
  const lines: string[][] = [];
  for (let seed = 1; seed <= count; seed++) {
    const scenario = deployment.generateScenario(new Random(seed), undefined);
    const { worldConfig: setup, violation } = run(deployment, scenario, seed, undefined);
    if (violation) throw violation;
    await nextTurn();
    if (seed % Math.ceil(count / 10) !== 0) continue;
    const folder = setup.machines[0]?.database?.temporary ?? '';
    const kilobytes = Number.parseInt(`${execFileSync('du', ['-sk', folder])}`, 10);
    const used = [processTree().length, readdirSync('/proc/self/fd').length];
    lines.push(
      [seed, treeResidentBytes() / 1e6, ...used, kilobytes / 1e3].map((each) => showCount(each)),
    );
  }
  const columns = ['behaviours', 'MB resident', 'processes', 'file descriptors', 'MB on disk'];
  return [{ title: 'PostgreSQL in a long campaign, servers included', columns, lines }];
}
