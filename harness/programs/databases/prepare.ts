/**
 * # Prepares the initial data of a database server
 *
 * A child process finds the server, compiles the libraries and runs `prepare`: see `preparation/main.ts`. The caller
 * may be synchronous, so it receives no events from that process, and polls for its files.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isatty } from 'node:tty';
import { getEnvironmentData } from 'node:worker_threads';
import { UsageError } from '../../../impl/support/usageError.ts';
import { shareWithThreads } from '../../campaign/threads/sharedData.ts';
import { Stopped } from '../../simulator/supervision/stepTimeout.ts';
import { entryUrlOf } from '../hosting/entry.ts';
import type { CancelSignal, Coroutine } from '../worldThread.ts';
import { checkSetting } from './checkSetting.ts';
import { DATABASES, type Database, type PreparedDatabase } from './definitions.ts';
import { checkPlatform } from './platform.ts';
import { FILES, type PreparationJob, type PreparationOutcome } from './preparation/job.ts';
import { temporaryFolder } from './temporaryFolder.ts';

const POLL_MS = 10;
const PROGRESS_AFTER_MS = 3_000;

/** The shell outlives the child, and kills whatever it has left in their process group. */
const WRAPPER = `"$@" 2>${FILES.errors}; kill -9 0`;

/** Converts the user's settings to the server's syntax. Throws if a setting cannot be simulated. */
export function settingsOf({ kind, settings = {} }: Database): Record<string, string> {
  const [yes, no] = kind === 'redis' ? ['yes', 'no'] : ['on', 'off'];
  return Object.fromEntries(
    Object.entries(settings).map(([rawName, value]) => {
      // Normalise the name, so that the setting overrides the default of the same name.
      const name =
        kind === 'redis' ? rawName.toLowerCase() : rawName.toLowerCase().replaceAll('-', '_');
      const text = typeof value === 'boolean' ? (value ? yes : no) : String(value);
      checkSetting(kind, name, text);
      return [name, text];
    }),
  );
}

/**
 * Prepares the database once; threads that start afterwards share the result. `folder` contains the description, and
 * `project` its package.json.
 */
export function* prepareDatabase(
  name: string,
  database: Database,
  folders: { readonly folder: string; readonly project: string },
  signal: CancelSignal,
): Coroutine<PreparedDatabase> {
  const { kind, user, bin, port = DATABASES[kind].port } = database;
  const steps = [database.prepare ?? []].flat();
  const server = {
    kind,
    user,
    database: database.database,
    settings: settingsOf(database),
    bin: bin === undefined ? undefined : resolve(folders.folder, bin),
  };
  const context = { name, port, steps, ...folders };
  const key = `ironfleet has prepared ${JSON.stringify([server, steps.length > 0 && context])}`;
  // Only this function writes the key.
  const cached = getEnvironmentData(key) as PreparedDatabase | undefined;
  if (cached !== undefined) return cached;
  checkPlatform(`${name} is a real ${DATABASES[kind].title} server`);
  const prepared = yield* runJob({ ...server, ...context, workFolder: temporaryFolder() }, signal);
  shareWithThreads(key, prepared);
  return prepared;
}

function* runJob(job: PreparationJob, signal: CancelSignal): Coroutine<PreparedDatabase> {
  const { workFolder } = job;
  writeFileSync(join(workFolder, FILES.job), JSON.stringify({ job, env: process.env }), {
    mode: 0o600,
  });
  const entry = entryUrlOf('../databases/preparation/main.js').href;
  const node = [process.execPath, '--eval', 'import(process.argv[1])', entry];
  // The child has its own process group. It exits when its standard input closes, so also when this process is killed.
  const child = spawn('/bin/sh', ['-c', WRAPPER, 'ironfleet-prepare', ...node], {
    cwd: workFolder,
    env: {},
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  child.on('error', () => {}).unref();
  if (child.pid === undefined)
    throw new UsageError(`cannot start a process to prepare ${job.name}`);
  try {
    yield* waitForExit(job, child.pid, signal);
  } finally {
    child.stdin.destroy();
  }
  const errors = read(job, FILES.errors);
  const outcome: PreparationOutcome | null = JSON.parse(read(job, FILES.outcome) || 'null');
  if (outcome !== null && 'prepared' in outcome) return outcome.prepared;
  rmSync(workFolder, { recursive: true, force: true, maxRetries: 5 });
  if (outcome !== null) throw new UsageError(outcome.usageError);
  throw new Error(`the process that prepares ${job.name} ended unexpectedly\n${errors}`.trim());
}

function* waitForExit(job: PreparationJob, pid: number, signal: CancelSignal): Coroutine<void> {
  const sleeper = new Int32Array(new SharedArrayBuffer(4));
  const showProgressAt = isatty(2)
    ? performance.now() + PROGRESS_AFTER_MS
    : Number.POSITIVE_INFINITY;
  let shown = '';
  const show = (line: string): void => {
    // Line wrapping is off meanwhile, so that a long line can be erased.
    if (line !== shown) writeSync(2, `\r\x1b[K\x1b[?7l${line}\x1b[?7h`);
    shown = line;
  };
  try {
    while (isRunning(pid)) {
      if (signal?.aborted) throw new Stopped();
      if (performance.now() > showProgressAt)
        show(`Preparing ${job.name}: ${read(job, FILES.progress)}`);
      yield (ms) => void Atomics.wait(sleeper, 0, 0, Math.min(ms, POLL_MS));
    }
  } finally {
    show('');
  }
}

/** Reads /proc, because a child that has exited stays a zombie until the event loop runs. */
function isRunning(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

function read({ workFolder }: PreparationJob, file: string): string {
  return existsSync(join(workFolder, file)) ? readFileSync(join(workFolder, file), 'utf8') : '';
}
