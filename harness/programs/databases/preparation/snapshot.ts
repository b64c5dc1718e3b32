/** # From a description to a data folder: find the server, initialize it, run the steps, and shut it down */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { PreparedDatabase } from '../../world/messages.ts';
import type { DatabaseKind } from '../definitions.ts';
import { assign, checkAccess, serverAccount } from './account.ts';
import { refusal, run } from './child.ts';
import { compiledLibrary } from './compile.ts';
import type { Engine, Site } from './engine.ts';
import { findServer } from './installation.ts';
import { FILES, type Job } from './job.ts';
import { MARIADB } from './mariadb.ts';
import { POSTGRES } from './postgres.ts';
import { redirectTo } from './redirect.ts';
import { REDIS } from './redis.ts';
import { runStep } from './runStep.ts';
import { withServer } from './server.ts';
import { stepsOf } from './steps.ts';

const ENGINES: Readonly<Record<DatabaseKind, Engine>> = {
  postgres: POSTGRES,
  redis: REDIS,
  mariadb: MARIADB,
};

const MAX_SOCKET_PATH = 107;

async function siteOf(engine: Engine, job: Job): Promise<Site> {
  const installation = await findServer(job.kind, job.bin);
  const socket = join(job.work, 'run', engine.socketName(job.port));
  if (Buffer.byteLength(socket) > MAX_SOCKET_PATH)
    throw refusal(`${socket} is too long for a Unix socket. Set TMPDIR to a shorter path.`);
  // No resolver knows this name, so a tool that bypasses the redirection reaches nothing.
  const host = `${job.name.toLowerCase().replace(/[^a-z0-9]/g, '-')}.ironfleet.invalid`;
  return { job, installation, socket, host, login: engine.login(job) };
}

export async function makeSnapshot(job: Job): Promise<PreparedDatabase> {
  const { work } = job;
  const progress = (text: string): void =>
    writeFileSync(join(work, FILES.progress), text.replace(/\s+/g, ' '));
  const engine = ENGINES[job.kind];
  const site = await siteOf(engine, job);
  const { file, product, env } = site.installation;
  const version = `${product} ${site.installation.version}`;
  const steps = stepsOf(engine, site);
  const owner = serverAccount();
  await checkAccess(owner, file, 'Install the server in a folder that all can read, such as /opt');
  await checkAccess(owner, work, 'Set TMPDIR to a folder that all can enter, such as /tmp');

  const [snapshot, temporary] = [join(work, 'data'), join(work, 'tmp')];
  for (const folder of [snapshot, temporary, dirname(site.socket)])
    mkdirSync(folder, { mode: 0o700 });
  for (const folder of [snapshot, dirname(site.socket)]) assign(folder, owner);
  progress('compiling the libraries that are preloaded');
  const [library, redirect] = await Promise.all([
    compiledLibrary('lockstep', work),
    redirectTo(site, temporary, owner),
  ]);

  progress(`initializing ${version}`);
  const options = { cwd: snapshot, env: { ...env, ...redirect.serverEnv, TZ: 'UTC' }, owner };
  await engine.initialize?.(site, snapshot, (command) =>
    run(command.file, { ...options, ...command }),
  );
  await withServer(engine, site, options, async () => {
    const setup = engine.setup?.(site);
    const setupEnv = redirect.stepEnv({ ...env, ...engine.variables(site) });
    if (setup)
      await run('the client that creates the user and the database', { ...setup, env: setupEnv });
    for (const step of steps) {
      progress(
        step.type === 'module'
          ? `${step.title} (it must close its connections to end)`
          : step.title,
      );
      await runStep(engine, site, redirect, step);
    }
  });
  // It holds paths that differ from one command to the next.
  rmSync(join(snapshot, 'postmaster.opts'), { force: true });
  return {
    file,
    version,
    env,
    library,
    snapshot,
    temporary: dirname(work),
    owner,
    login: site.login,
  };
}
