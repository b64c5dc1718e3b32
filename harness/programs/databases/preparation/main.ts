/** # The process that prepares a database: it reads its job from its working folder, and writes the outcome there */
import { chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UsageError } from '../../../../impl/commandLine/usageError.ts';
import type { PreparedDatabase } from '../../world/messages.ts';
import type { DatabaseKind } from '../definitions.ts';
import { checkAccess, serverAccount } from './account.ts';
import { Child, refusal, run, stepSeconds, timeout } from './child.ts';
import { compiledLibrary } from './compile.ts';
import type { Engine, Site } from './engine.ts';
import { findServer } from './installation.ts';
import { FILES, type Job, type Outcome } from './job.ts';
import { MARIADB } from './mariadb.ts';
import { POSTGRES } from './postgres.ts';
import { REDIS } from './redis.ts';
import { withServer } from './server.ts';
import { stepsOf } from './steps.ts';

const ENGINES: Readonly<Record<DatabaseKind, Engine>> = {
  postgres: POSTGRES,
  redis: REDIS,
  mariadb: MARIADB,
};

async function prepare(job: Job): Promise<PreparedDatabase> {
  const { kind, work } = job;
  const engine = ENGINES[kind];
  const installation = await findServer(kind, job.bin);
  const { file, product, version, env } = installation;
  const owner = serverAccount();
  if (owner) await checkAccess(owner, file, 'Install it elsewhere');
  const library = await compiledLibrary('lockstep', work);
  const [data, sockets] = [join(work, 'data'), join(work, 'run')];
  for (const folder of [data, sockets]) {
    mkdirSync(folder, { mode: 0o700 });
    if (owner) chownSync(folder, owner.uid, owner.gid);
  }
  const login = engine.login(job);
  const site: Site = {
    job,
    installation,
    login,
    host: sockets,
    socket: join(sockets, engine.socketName(job.port)),
  };
  const steps = stepsOf(engine, site).filter((step) => step.type === 'file');
  const options = { cwd: data, env, owner };
  await engine.initialize?.(site, data, (command) => run(command.file, { ...options, ...command }));
  await withServer(engine, site, options, async () => {
    const setup = engine.setup?.(site);
    if (setup) await run('creating the database', { ...setup, env: engine.variables(site) });
    for (const step of steps) {
      const child = new Child(step);
      const failure = await Promise.race([child.ended, timeout(stepSeconds())]);
      if (failure !== undefined) throw refusal(`${step.title} ${failure}:`, child.lines);
    }
  });
  return {
    file,
    version: `${product} ${version}`,
    env,
    library,
    snapshot: data,
    temporary: dirname(work),
    owner,
    login,
  };
}

const { job, env }: { job: Job; env: NodeJS.ProcessEnv } = JSON.parse(
  readFileSync(FILES.job, 'utf8'),
);
Object.assign(process.env, env);
process.stdin.on('close', () => process.exit(1)).resume();
const outcome: Outcome = await prepare(job).then(
  (prepared) => ({ prepared }),
  (error) => {
    if (error instanceof UsageError)
      return { refusal: `cannot prepare ${job.name}: ${error.message}` };
    throw error;
  },
);
writeFileSync(FILES.outcome, JSON.stringify(outcome));
process.exit(0);
