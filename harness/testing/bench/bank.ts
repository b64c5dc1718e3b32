/** # Campaigns of the bank with `requests`, beside an earlier commit */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Benchmark, beside } from './benchmark.ts';
import { buildCommit, CURRENT_BUILD } from './earlierBuild.ts';
import { busySeconds, newFolder } from './machine.ts';
import { summarise } from './stats.ts';

const BASELINE_COMMIT = '80f03b5b';
const MAX_RUNS = 200;

/** A project with the bank, in which the build is installed. */
function bankWith(build: string, isRepaired: boolean): string {
  const folder = newFolder();
  const root = dirname(CURRENT_BUILD);
  const project = join(folder, 'bank');
  cpSync(join(root, 'harness/examples/bank'), project, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{"type":"module"}');
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(dirname(build), join(project, 'node_modules/ironfleet'));
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  const api = readFileSync(join(project, 'api.mjs'), 'utf8');
  if (isRepaired)
    writeFileSync(join(project, 'api.mjs'), api.replace("id = 1')", "id = 1 for update')"));
  return project;
}

/** Returns the output of a campaign, and its processor time. */
function campaign(cwd: string, exitCode: number, ...args: readonly string[]) {
  const cli = join(cwd, 'node_modules/ironfleet/dist/harness/cli.js');
  const startedAt = busySeconds();
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [cli, 'campaign', './bank.ts', '--jobs', '1', ...args],
    { cwd, encoding: 'utf8' },
  );
  if (status !== exitCode) throw new Error(`a campaign exited with ${status}: ${stdout}${stderr}`);
  return { stdout, seconds: busySeconds() - startedAt };
}

/** The number of behaviours after which no pair, burst or crash is left. */
function runsToExhaust(cwd: string): number {
  for (let runs = 4; runs < MAX_RUNS; runs += 4) {
    const { stdout } = campaign(cwd, 0, '--faults', 'crash', '--runs', `${runs}`);
    if (!stdout.includes('Not tried')) return runs;
  }
  throw new Error(`the bank is not exhausted in ${MAX_RUNS} behaviours`);
}

export const BANK: Benchmark = {
  name: 'bank',
  title: 'Campaigns of the bank, compared with an earlier commit',
  method: `
    The baseline is built from commit ${BASELINE_COMMIT} of this repository, and samples random timings. Each figure is a
    whole command on one thread of an otherwise idle machine, with \`prepare\`, which today comes from the cache. The repaired bank runs until all
    orders with one preemption, the burst and all crash points are tried. The baseline runs its default campaign.`,
  peers: ['PostgreSQL', 'cc'],
  async measure({ quick, runs }) {
    const baseline = buildCommit(BASELINE_COMMIT);
    const repaired = bankWith(CURRENT_BUILD, true);
    const exhaustive = ['--faults', 'crash', '--runs', `${runsToExhaust(repaired)}`];
    const measure = (cwd: string, exitCode: number, ...args: readonly string[]) =>
      summarise(
        Array.from(
          { length: runs },
          (_, run) => campaign(cwd, exitCode, '--seed', `${run + 1}`, ...args).seconds,
        ),
      );
    const rows = [
      [
        'the lost update is shown',
        ...beside(
          measure(bankWith(CURRENT_BUILD, false), 1),
          measure(bankWith(baseline, false), 1),
        ),
      ],
      [
        'the repaired bank is green',
        ...beside(
          measure(repaired, 0, ...exhaustive),
          measure(bankWith(baseline, true), 0, ...(quick ? ['--runs', '4'] : [])),
        ),
      ],
    ];
    return [
      {
        caption: 'Seconds of processor time',
        columns: ['until', 'campaign', 'baseline', 'ratio'],
        rows,
      },
    ];
  },
};
