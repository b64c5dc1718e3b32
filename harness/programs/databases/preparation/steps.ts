/** # The steps of `prepare`, as commands */
import { existsSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, relative, resolve } from 'node:path';
import type { PrepareStep } from '../definitions.ts';
import { refusal } from './child.ts';
import type { Command, Engine, Site } from './engine.ts';
import { migrationsIn, upSection } from './migrationFiles.ts';

const MODULE = /\.[cm]?[jt]s$/;
/** Variables of the user's that would lead a client to another server, or change its session. */
const CLIENT_VARIABLE = /^(?:PG[A-Z]|MYSQL_|MARIADB_|REDIS(?:CLI)?_|VALKEY(?:CLI)?_|DATABASE_URL$)/;

export interface Step extends Command {
  /** As in messages. */
  readonly title: string;
  readonly type: 'file' | 'module' | 'command';
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

function binFolders(folder: string): string[] {
  const parents = folder === dirname(folder) ? [] : binFolders(dirname(folder));
  return [join(folder, 'node_modules/.bin'), ...parents];
}

function environment(engine: Engine, site: Site, cwd: string): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !CLIENT_VARIABLE.test(name));
  const { PATH = '/usr/bin:/bin' } = process.env;
  return {
    ...Object.fromEntries(inherited),
    // Prisma and npm would look for updates.
    ...{ CHECKPOINT_DISABLE: '1', npm_config_update_notifier: 'false' },
    TZ: 'UTC',
    PATH: [
      ...binFolders(cwd),
      PATH,
      dirname(process.execPath),
      dirname(site.installation.file),
    ].join(':'),
    ...engine.variables(site),
  };
}

function commandStep(engine: Engine, site: Site, step: Exclude<PrepareStep, string>): Step {
  const cwd = step.cwd === undefined ? site.job.project : resolve(site.job.folder, step.cwd);
  const title = `\`${step.command}\``;
  if (!existsSync(cwd))
    throw refusal(`${title} cannot run in ${cwd}: no such folder. Correct \`cwd\`.`);
  const env = { ...environment(engine, site, cwd), ...step.env };
  return { title, type: 'command', file: '/bin/sh', args: ['-c', step.command], cwd, env };
}

function moduleStep(engine: Engine, site: Site, path: string): Step {
  const { folder, project } = site.job;
  // Also for JavaScript, which may import TypeScript as programs can.
  const args = ['--import', import.meta.resolve('tsx'), path];
  const env = environment(engine, site, project);
  return {
    title: relative(folder, path),
    type: 'module',
    file: process.execPath,
    args,
    cwd: project,
    env,
  };
}

function fileStep(engine: Engine, site: Site, path: string): Step {
  const { folder, work } = site.job;
  const up = upSection(readFileSync(path));
  const file = up === undefined ? path : join(mkdtempSync(join(work, 'up-')), basename(path));
  if (up !== undefined) writeFileSync(file, up);
  const env = { ...site.installation.env, ...engine.variables(site), PATH: process.env['PATH'] };
  return {
    title: relative(folder, path),
    type: 'file',
    cwd: folder,
    env,
    ...engine.client(site, file),
  };
}

function expand(engine: Engine, site: Site, step: PrepareStep): Step[] {
  if (typeof step !== 'string') return [commandStep(engine, site, step)];
  const path = resolve(site.job.folder, step);
  const kinds = engine.extensions.join(' or ');
  if (!existsSync(path))
    throw refusal(
      `${path} does not exist. Correct \`prepare\`; a command is written as { command: '…' }.`,
    );
  if (statSync(path).isDirectory()) {
    const files = migrationsIn(path, engine.extensions);
    if (files.length > 0) return files.map((file) => fileStep(engine, site, file));
    throw refusal(`${step} has no ${kinds} files. Run other migrations with { command: '…' }.`);
  }
  if (MODULE.test(path)) return [moduleStep(engine, site, path)];
  if (engine.extensions.includes(extname(path))) return [fileStep(engine, site, path)];
  throw refusal(`${step} is neither a ${kinds} file nor a module. Run it with { command: '…' }.`);
}

/** Throws for a step that cannot be run, before any has started. */
export const stepsOf = (engine: Engine, site: Site): Step[] =>
  site.job.steps.flatMap((step) => expand(engine, site, step));
