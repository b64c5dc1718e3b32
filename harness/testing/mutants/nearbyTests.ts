/**
 * # The tests near a generated mutant
 *
 * Each test file first runs unmutated, which shows the mutants that it reaches. A mutant then runs in those files: the
 * quick ones together, and then each of the others, the fastest first.
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ACTIVE_VARIABLE, REACHED_VARIABLE } from './activeMutant.ts';

export interface TestFile {
  /** The instrumented copy of the project. */
  readonly project: string;
  readonly file: string;
  readonly durationMs: number;
  readonly reached: ReadonlySet<number>;
}

const MAX_UNMUTATED_MS = 900_000;

export function testFilesIn(project: string, folders: readonly string[]): readonly string[] {
  const files = folders.flatMap((folder) =>
    readdirSync(join(project, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.test.ts'))
      .map((name) => join(folder, name)),
  );
  return [...new Set(files)];
}

/** Runs the test files. A file that fails without a mutant is left out, with a note. */
export async function measureTests(
  project: string,
  files: readonly string[],
): Promise<readonly TestFile[]> {
  const tests: TestFile[] = [];
  for (const file of files) {
    const startedAt = performance.now();
    const { result, reached } = await runTests(project, [file], undefined, MAX_UNMUTATED_MS);
    if (result === 'passes')
      tests.push({ project, file, durationMs: performance.now() - startedAt, reached });
    else process.stderr.write(`NOTE - ${file} ${result} without a mutant, and is not used\n`);
  }
  return tests.sort((a, b) => a.durationMs - b.durationMs);
}

const isQuick = ({ file }: TestFile): boolean => !/\.\w+\.test\.ts$/.test(file);

/** Returns the tests that kill the mutant, if any. */
export async function killWithTests(
  tests: readonly TestFile[],
  id: number,
): Promise<string | undefined> {
  const reaching = tests.filter(({ reached }) => reached.has(id));
  const others = reaching.filter((test) => !isQuick(test)).map((test) => [test]);
  for (const group of [reaching.filter(isQuick), ...others]) {
    const [first] = group;
    if (first === undefined) continue;
    const files = group.map(({ file }) => file);
    const durationMs = group.reduce((sum, test) => sum + test.durationMs, 0);
    const { result } = await runTests(first.project, files, id, 2 * durationMs + 10_000);
    if (result !== 'passes') return `${files.length > 1 ? 'a quick test' : first.file} ${result}`;
  }
  return undefined;
}

async function runTests(
  project: string,
  files: readonly string[],
  id: number | undefined,
  timeoutMs: number,
) {
  const log = join(project, `reached-${randomUUID()}.txt`);
  writeFileSync(log, '');
  const variables = { [ACTIVE_VARIABLE]: id?.toString(), [REACHED_VARIABLE]: log };
  const options = ['--mode', 'built', '--bail', '1', '--maxWorkers', '1'];
  const args = ['node_modules/vitest/vitest.mjs', 'run', ...options, ...files];
  // In a process group of its own, so that the servers of a failed test end with it.
  const child = spawn(process.execPath, args, {
    cwd: project,
    env: { ...process.env, ...variables },
    stdio: 'ignore',
    detached: true,
  });
  const killGroup = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // All its processes have exited.
    }
  };
  const timer = setTimeout(killGroup, timeoutMs);
  process.prependListener('exit', killGroup);
  try {
    const [code] = await once(child, 'exit');
    const reached = new Set(readFileSync(log, 'utf8').match(/\d+/g)?.map(Number));
    return { result: code === 0 ? 'passes' : code === null ? 'hangs' : 'fails', reached } as const;
  } finally {
    clearTimeout(timer);
    rmSync(log);
    process.off('exit', killGroup);
    killGroup();
  }
}
