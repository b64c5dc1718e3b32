/** # Programs that tests write, and run in one behaviour */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type Run, run } from '../programs/behaviour.ts';
import { Deployment } from '../programs/deployment.ts';
import type { AnyPrograms } from '../programs/description.ts';
import type { Fault, Scenario } from '../programs/scenario.ts';
import { ROOT } from './pages.ts';

/** A folder with these files, in which this package and its dependencies are installed. The test's end deletes it. */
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

export interface Simulated extends Run {
  /** What programs printed, each line after the name of its program. */
  readonly lines: readonly string[];
}

/** One behaviour of five seconds, with only these faults. */
export function simulate(
  folder: string,
  description: Omit<AnyPrograms, 'name'>,
  faults: readonly Partial<Fault>[] = [],
  seed = 1,
): Simulated {
  const deployment = new Deployment({ name: 'test', ...description }, join(folder, 'system.ts'));
  const scenario: Scenario = {
    ...{ counts: {}, leftOut: [], latency: 1, healsAt: 5_000, endsAt: 5_000, calls: [] },
    faults: faults.map((fault) => ({ kind: 'pause', program: '', at: 0, for: 0, by: 0, ...fault })),
  };
  const done = run(deployment, scenario, seed, undefined);
  const lines = done.judge.steps.flatMap(({ program, output }) =>
    output.flatMap((each) => (each.type === 'line' ? [`${program}: ${each.text}`] : [])),
  );
  return { ...done, lines };
}
