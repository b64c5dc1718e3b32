/** # Preloads the library in `databases/redirect/`, which stops `prepare` from reaching any other database */
import { readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setOwner } from './account.ts';
import { type Account, Child, prepareError } from './child.ts';
import { compiledLibrary } from './compile.ts';
import type { PrivateServer } from './engine.ts';
import { SEED_NODE } from './seedNode.ts';

const SHARED_BYTES = 4_096;

export interface ConnectionAttempts {
  readonly reachedServer: boolean;
  /** Host names, `address:port`, and paths of Unix sockets. */
  readonly refused: readonly string[];
}

export interface Redirect {
  readonly library: string;
  /** Environment variables that load the library into the server. */
  readonly serverEnv: Readonly<Record<string, string>>;
  stepEnv(baseEnv: NodeJS.ProcessEnv): NodeJS.ProcessEnv;
  /** Returns the connection attempts since the last call. */
  takeConnections(): ConnectionAttempts;
}

/** The loader only warns if it cannot preload a library, and the step would then run unguarded. */
async function checkLoads(library: string, workFolder: string): Promise<void> {
  const script =
    'while read -r line; do case $line in *"$0") exit 0;; esac; done </proc/$$/maps; exit 1';
  const probe = new Child({
    file: '/bin/sh',
    args: ['-c', script, library],
    env: { LD_PRELOAD: library },
  });
  if ((await probe.ended) === undefined) return;
  throw prepareError(
    `a library cannot be loaded from ${workFolder}. Set TMPDIR to a folder that is not mounted noexec, `
      + 'and has no space or colon in its path.',
    probe.lines,
  );
}

/** Kills the processes of this job that have left its process group, as `timeout` and daemons do. */
function killProcessesWith(variable: string): void {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      if (readFileSync(`/proc/${pid}/environ`).includes(`${variable}\0`))
        process.kill(Number(pid), 'SIGKILL');
    } catch {
      // The process has exited, or belongs to another account.
    }
  }
}

/** Steps may use Unix sockets in `temporary`, which is their TMPDIR. */
export async function redirectTo(
  { job, socket, host }: PrivateServer,
  temporary: string,
  owner: Account | undefined,
): Promise<Redirect> {
  const library = await compiledLibrary('redirect', job.workFolder);
  await checkLoads(library, job.workFolder);
  const shared = join(job.workFolder, 'shared');
  const report = join(job.workFolder, 'connections');
  writeFileSync(shared, new Uint8Array(SHARED_BYTES), { mode: 0o600 });
  writeFileSync(report, '', { mode: 0o600 });
  for (const file of [shared, report]) setOwner(file, owner);
  const seedNode = join(job.workFolder, 'seed.cjs');
  writeFileSync(seedNode, SEED_NODE);
  const env = {
    LD_PRELOAD: library,
    // Identical databases without `prepare` steps share their prepared data, so it must not depend on the name.
    IRONFLEET_REDIRECT_NAME: job.steps.length > 0 ? job.name : '',
    IRONFLEET_REDIRECT_HOST: host,
    IRONFLEET_REDIRECT_PORT: String(job.port),
    IRONFLEET_REDIRECT_SOCKET: socket,
    IRONFLEET_REDIRECT_TEMPORARY: `${temporary}/`,
    IRONFLEET_REDIRECT_SHARED: shared,
    IRONFLEET_REDIRECT_REPORT: report,
  };
  process.on('exit', () => killProcessesWith(`IRONFLEET_REDIRECT_SHARED=${shared}`));
  return {
    library,
    serverEnv: { ...env, IRONFLEET_REDIRECT_SERVER: '1' },
    stepEnv: (baseEnv) => ({
      ...baseEnv,
      ...env,
      TMPDIR: temporary,
      // npm keeps only its newest logs, and logs dated by the fake clock would evict the user's real ones.
      npm_config_logs_dir: temporary,
      NODE_OPTIONS: `--require ${JSON.stringify(seedNode)} ${baseEnv['NODE_OPTIONS'] ?? ''}`,
    }),
    takeConnections() {
      const lines = [...new Set(readFileSync(report, 'utf8').split('\n'))];
      truncateSync(report);
      return {
        reachedServer: lines.some((line) => line.startsWith('connected ')),
        refused: lines.flatMap((line) => /^refused (.+)/.exec(line)?.[1] ?? []),
      };
    },
  };
}
