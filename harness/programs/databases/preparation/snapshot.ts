/** # From a description to a data folder: find the server, initialize it, run the steps, and shut it down */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { DatabaseKind, PreparedDatabase } from '../definitions.ts';
import { checkAccess, serverAccount, setOwner } from './account.ts';
import { entryNameOf, restoreData, storeData } from './cachedData.ts';
import { type Account, prepareError, run } from './child.ts';
import { compiledLibrary } from './compile.ts';
import type { Engine, PrivateServer } from './engine.ts';
import { findServer } from './installation.ts';
import { FILES, type PreparationJob } from './job.ts';
import { MARIADB } from './mariadb.ts';
import { POSTGRES } from './postgres.ts';
import { type Redirect, redirectTo } from './redirect.ts';
import { REDIS } from './redis.ts';
import { runStep } from './runStep.ts';
import { withServer } from './server.ts';
import { type ResolvedStep, stepsOf } from './steps.ts';

const ENGINES: Readonly<Record<DatabaseKind, Engine>> = {
  postgres: POSTGRES,
  redis: REDIS,
  mariadb: MARIADB,
};

const MAX_SOCKET_PATH = 107;

async function privateServerOf(engine: Engine, job: PreparationJob): Promise<PrivateServer> {
  const installation = await findServer(job.kind, job.bin);
  const socket = join(job.workFolder, 'run', engine.socketName(job.port));
  if (Buffer.byteLength(socket) > MAX_SOCKET_PATH)
    throw prepareError(`${socket} is too long for a Unix socket. Set TMPDIR to a shorter path.`);
  // No resolver knows this name, so a tool that bypasses the redirection reaches nothing.
  const host = `${job.name.toLowerCase().replace(/[^a-z0-9]/g, '-')}.ironfleet.invalid`;
  return { job, installation, socket, host, login: engine.login(job) };
}

const showProgress = ({ workFolder }: PreparationJob, text: string): void =>
  writeFileSync(join(workFolder, FILES.progress), text.replace(/\s+/g, ' '));

async function fillSnapshot(
  engine: Engine,
  server: PrivateServer,
  steps: readonly ResolvedStep[],
  {
    snapshot,
    owner,
    redirect,
  }: { snapshot: string; owner: Account | undefined; redirect: Redirect },
): Promise<void> {
  const { job, installation } = server;
  const { product, version, env } = installation;
  showProgress(job, `initializing ${product} ${version}`);
  const options = { cwd: snapshot, env: { ...env, ...redirect.serverEnv, TZ: 'UTC' }, owner };
  await engine.initialize?.(server, snapshot, (command) =>
    run(command.file, { ...options, ...command }),
  );
  await withServer(engine, server, options, async () => {
    const setup = engine.setup?.(server);
    const setupEnv = redirect.stepEnv({ ...env, ...engine.variables(server) });
    if (setup)
      await run('the client that creates the user and the database', { ...setup, env: setupEnv });
    for (const step of steps) {
      showProgress(
        job,
        step.type === 'module'
          ? `${step.title} (it must close its connections to exit)`
          : step.title,
      );
      await runStep(engine, server, redirect, step);
    }
  });
  // This file contains paths that differ between runs.
  rmSync(join(snapshot, 'postmaster.opts'), { force: true });
}

export async function makeSnapshot(job: PreparationJob): Promise<PreparedDatabase> {
  const { workFolder } = job;
  const engine = ENGINES[job.kind];
  const server = await privateServerOf(engine, job);
  const { file, product, env } = server.installation;
  const version = `${product} ${server.installation.version}`;
  const steps = stepsOf(engine, server);
  const owner = serverAccount();
  await checkAccess(
    owner,
    file,
    'Install the server in a folder that all users can read, such as /opt',
  );
  await checkAccess(
    owner,
    workFolder,
    'Set TMPDIR to a folder that all users can enter, such as /tmp',
  );

  const snapshot = join(workFolder, 'data');
  const temporary = join(workFolder, 'tmp');
  for (const folder of [snapshot, temporary, dirname(server.socket)])
    mkdirSync(folder, { mode: 0o700 });
  for (const folder of [snapshot, dirname(server.socket)]) setOwner(folder, owner);
  showProgress(job, 'compiling the libraries that are preloaded');
  const [library, redirect] = await Promise.all([
    compiledLibrary('lockstep', workFolder),
    redirectTo(server, temporary, owner),
  ]);

  const entry = entryNameOf(server, steps, redirect.library);
  if (entry === undefined || !restoreData(entry, snapshot, owner)) {
    await fillSnapshot(engine, server, steps, { snapshot, owner, redirect });
    // A file that has changed meanwhile may have been run in either form.
    if (entry !== undefined && entry === entryNameOf(server, steps, redirect.library))
      storeData(entry, snapshot);
  }
  return {
    file,
    version,
    env,
    library,
    snapshot,
    temporary: dirname(workFolder),
    owner,
    login: server.login,
  };
}
