/** # Writing test programs and simulating one behaviour of them */

import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { run } from '../../programs/behaviour.ts';
import { Deployment } from '../../programs/deployment.ts';
import type { AnyProgramsDescription } from '../../programs/description.ts';
import type { ProgramsRun } from '../../programs/programSystem.ts';
import type { DeploymentScenario, Fault } from '../../programs/scenario.ts';
import { ROOT } from './pages.ts';

/**
 * Creates a project folder with these files and with this package and its dependencies installed. Deleted after the
 * test.
 */
export function projectWith(files: Readonly<Record<string, string>>): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'ironfleet-programs-')));
  const folder = join(root, 'project');
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries({ 'package.json': '{"type":"module"}', ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  symlinkSync(ROOT, join(folder, 'node_modules/ironfleet'));
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'));
  return folder;
}

export interface RunWithOutput extends ProgramsRun {
  /** The programs' output, each line prefixed with the program's name. */
  readonly lines: readonly string[];
}

/** Simulates one five-second behaviour with only the given faults. */
export function simulate(
  folder: string,
  description: Omit<AnyProgramsDescription, 'name'>,
  faults: readonly Partial<Fault>[] = [],
  seed = 1,
  rareResults?: DeploymentScenario['rareResults'],
): RunWithOutput {
  const deployment = new Deployment({ name: 'test', ...description }, join(folder, 'system.ts'));
  const scenario: DeploymentScenario = {
    counts: {},
    leftOut: [],
    latency: 1,
    healsAt: 5_000,
    endsAt: 5_000,
    calls: [],
    rareResults,
    faults: faults.map((fault) => ({ kind: 'pause', program: '', at: 0, for: 0, by: 0, ...fault })),
  };
  const result = run(deployment, scenario, seed, undefined);
  const lines = result.checker.steps.flatMap(({ program, output }) =>
    output.flatMap((each) => (each.type === 'line' ? [`${program}: ${each.text}`] : [])),
  );
  return { ...result, lines };
}
