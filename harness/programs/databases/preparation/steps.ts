/** # Converts the steps of `prepare` to commands */
import { existsSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, relative, resolve } from 'node:path';
import type { PrepareStep } from '../definitions.ts';
import { prepareError } from './child.ts';
import type { Engine, EngineCommand, PrivateServer } from './engine.ts';
import { migrationsIn, upSection } from './migrationFiles.ts';

const MODULE = /\.[cm]?[jt]s$/;
/** Inherited environment variables that would point a client to another server, or change its session. */
const CLIENT_VARIABLE = /^(?:PG[A-Z]|MYSQL_|MARIADB_|REDIS(?:CLI)?_|VALKEY(?:CLI)?_|DATABASE_URL$)/;

export interface ResolvedStep extends EngineCommand {
  /** The step's name in messages. */
  readonly title: string;
  readonly type: 'file' | 'module' | 'command';
  /** For a file: its path. */
  readonly source?: string;
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

function binFolders(folder: string): string[] {
  const parents = folder === dirname(folder) ? [] : binFolders(dirname(folder));
  return [join(folder, 'node_modules/.bin'), ...parents];
}

function environment(engine: Engine, server: PrivateServer, cwd: string): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !CLIENT_VARIABLE.test(name));
  const { PATH = '/usr/bin:/bin' } = process.env;
  return {
    ...Object.fromEntries(inherited),
    // Prisma and npm would look for updates.
    CHECKPOINT_DISABLE: '1',
    npm_config_update_notifier: 'false',
    TZ: 'UTC',
    PATH: [
      ...binFolders(cwd),
      PATH,
      dirname(process.execPath),
      dirname(server.installation.file),
    ].join(':'),
    ...engine.variables(server),
  };
}

function commandStep(
  engine: Engine,
  server: PrivateServer,
  step: Exclude<PrepareStep, string>,
): ResolvedStep {
  const cwd = step.cwd === undefined ? server.job.project : resolve(server.job.folder, step.cwd);
  const title = `\`${step.command}\``;
  if (!existsSync(cwd))
    throw prepareError(`${title} cannot run in ${cwd}: no such folder. Correct \`cwd\`.`);
  const env = { ...environment(engine, server, cwd), ...step.env };
  return { title, type: 'command', file: '/bin/sh', args: ['-c', step.command], cwd, env };
}

function moduleStep(engine: Engine, server: PrivateServer, path: string): ResolvedStep {
  const { folder, project } = server.job;
  // JavaScript needs tsx too: like a program, it may import TypeScript.
  const args = ['--import', import.meta.resolve('tsx'), path];
  const env = environment(engine, server, project);
  return {
    title: relative(folder, path),
    type: 'module',
    file: process.execPath,
    args,
    cwd: project,
    env,
  };
}

function fileStep(engine: Engine, server: PrivateServer, path: string): ResolvedStep {
  const { folder, workFolder } = server.job;
  const up = upSection(readFileSync(path));
  const file = up === undefined ? path : join(mkdtempSync(join(workFolder, 'up-')), basename(path));
  if (up !== undefined) writeFileSync(file, up);
  const env = {
    ...server.installation.env,
    ...engine.variables(server),
    PATH: process.env['PATH'],
  };
  return {
    title: relative(folder, path),
    type: 'file',
    source: path,
    cwd: folder,
    env,
    ...engine.client(server, file),
  };
}

function expand(engine: Engine, server: PrivateServer, step: PrepareStep): ResolvedStep[] {
  if (typeof step !== 'string') return [commandStep(engine, server, step)];
  const path = resolve(server.job.folder, step);
  const kinds = engine.extensions.join(' or ');
  if (!existsSync(path))
    throw prepareError(
      `${path} does not exist. Correct \`prepare\`; a command is written as { command: '…' }.`,
    );
  if (statSync(path).isDirectory()) {
    const files = migrationsIn(path, engine.extensions);
    if (files.length > 0) return files.map((file) => fileStep(engine, server, file));
    throw prepareError(
      `${step} has no ${kinds} files. Run other migrations with { command: '…' }.`,
    );
  }
  if (MODULE.test(path)) return [moduleStep(engine, server, path)];
  if (engine.extensions.includes(extname(path))) return [fileStep(engine, server, path)];
  throw prepareError(
    `${step} is neither a ${kinds} file nor a module. Run it with { command: '…' }.`,
  );
}

/** Throws for a step that cannot be run, before any has started. */
export const stepsOf = (engine: Engine, server: PrivateServer): ResolvedStep[] =>
  server.job.steps.flatMap((step) => expand(engine, server, step));
