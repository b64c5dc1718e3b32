/** # The steps of `prepare`, as commands */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { delimiter, dirname, extname, join, relative, resolve } from 'node:path';
import type { PrepareStep } from '../definitions.ts';
import { refusal } from './child.ts';
import type { Command, Engine, Site } from './engine.ts';

const MODULE = /\.[cm]?[jt]s$/;
/** The files that undo a migration. */
const DOWN = /(?:^|[./_-])(?:down|undo|rollback)\.\w+$/i;
/** Variables of the user's that would lead a client to another server, or change its session. */
const INHERITED = /^(?:PG[A-Z]|MYSQL_|MARIADB_|REDIS(?:CLI)?_|VALKEY(?:CLI)?_|DATABASE_URL$)/;

export interface Step extends Command {
  /** As in messages. */
  readonly title: string;
  readonly type: 'file' | 'module' | 'command';
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

/** In the order of their paths, where numbers compare by value: 2 is before 10. */
function filesIn(folder: string, extensions: readonly string[]): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => extensions.includes(extname(path)) && !DOWN.test(path))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((path) => join(folder, path))
    .filter((path) => statSync(path).isFile());
}

function binFolders(folder: string): string[] {
  const parents = folder === dirname(folder) ? [] : binFolders(dirname(folder));
  return [join(folder, 'node_modules/.bin'), ...parents];
}

function environment(engine: Engine, site: Site, cwd: string): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !INHERITED.test(name));
  const path = [
    ...binFolders(cwd),
    dirname(process.execPath),
    process.env['PATH'] ?? '/usr/bin:/bin',
  ];
  return {
    ...Object.fromEntries(inherited),
    // Prisma and npm would look for updates.
    ...{ CHECKPOINT_DISABLE: '1', npm_config_update_notifier: 'false', TZ: 'UTC' },
    PATH: [...path, dirname(site.installation.file)].join(delimiter),
    ...engine.variables(site),
  };
}

function expand(engine: Engine, site: Site, step: PrepareStep): Step[] {
  const { folder, project } = site.job;
  if (typeof step !== 'string') {
    const cwd = step.cwd === undefined ? project : resolve(folder, step.cwd);
    const title = `\`${step.command}\``;
    if (!existsSync(cwd))
      throw refusal(`${title} cannot run in ${cwd}: no such folder. Correct \`cwd\`.`);
    const env = { ...environment(engine, site, cwd), ...step.env };
    return [{ title, type: 'command', file: '/bin/sh', args: ['-c', step.command], cwd, env }];
  }
  const path = resolve(folder, step);
  if (!existsSync(path))
    throw refusal(
      `${path} does not exist. Correct \`prepare\`; a command is written as { command: '…' }.`,
    );
  const isFolder = statSync(path).isDirectory();
  if (!isFolder && MODULE.test(path)) {
    const args = [...(path.endsWith('ts') ? ['--import', import.meta.resolve('tsx')] : []), path];
    const env = environment(engine, site, project);
    return [{ title: step, type: 'module', file: process.execPath, args, cwd: project, env }];
  }
  const kinds = engine.extensions.join(' or ');
  if (!isFolder && !engine.extensions.includes(extname(path)))
    throw refusal(`${step} is neither a ${kinds} file nor a module. Run it with { command: '…' }.`);
  const files = isFolder ? filesIn(path, engine.extensions) : [path];
  if (files.length === 0)
    throw refusal(`${step} has no ${kinds} files. Run other migrations with { command: '…' }.`);
  const env = {
    ...site.installation.env,
    ...engine.variables(site),
    PATH: process.env['PATH'],
    PGCLIENTENCODING: 'UTF8',
  };
  return files.map((file) => ({
    ...{ title: relative(folder, file), type: 'file', cwd: folder, env },
    ...engine.client(site, file),
  }));
}

/** Throws for a step that cannot be run, before any has started. */
export const stepsOf = (engine: Engine, site: Site): Step[] =>
  site.job.steps.flatMap((step) => expand(engine, site, step));
