/** # Detects how a project's tables are created, for the `prepare` option of the database that `ironfleet init` adds */

import { posix } from 'node:path';
import { posixQuote } from '../../../impl/support/shellQuote.ts';
import type { NodeProject } from './project.ts';
import { commandsOf } from './scripts.ts';

/** A shell command that creates the tables, or the path of an SQL file or of a folder of them. */
export type Preparation = { readonly command: string } | { readonly path: string };

/** Names of scripts, such as `migrate`, `db:migrate`, `migration:run` and `run-migrations`. */
const MIGRATE_SCRIPT =
  /^(?:(?:db|typeorm|knex|orm)[:-])?(?:migrat(?:e|ions?)(?:[:-](?:up|run|latest|deploy))?|run[:-]migrations?)$/;
const MIGRATE_COMMAND =
  /(?:migration:(?:run|up)|migrate:latest|sequelize(?:-cli)? db:migrate)(?![\w:])/;
/** Commands that generate a migration or lack a subcommand, although their script may be named `migration`. */
const NON_MIGRATING_COMMAND =
  /(?:migrat\w+|kit)[: ](?:generate|create|make)\b|typeorm\S*(?: -d \S+)?$/;

/** Tools that cannot connect to the database during `prepare`. Their scripts are ignored in favour of SQL files. */
const ISOLATED_TOOL = /(?:^|&& )(?:dbmate|goose|migrate|atlas|docker(?:-compose)?) /;

/** True if the first version in a dependency's range is below `major.minor`. */
export function isOlder(project: NodeProject, name: string, major: number, minor = 0): boolean {
  const { dependencies, devDependencies } = project.manifest;
  const [, first, second = 0] =
    /^\W*(\d+)(?:\.(\d+))?/.exec(dependencies[name] ?? devDependencies[name] ?? '') ?? [];
  return Number(first) < major || (Number(first) === major && Number(second) < minor);
}

const hasSql = (project: NodeProject, folder: string): boolean =>
  project.files.some(
    (path) => path.startsWith(`${posix.normalize(`${folder}/`)}`) && path.endsWith('.sql'),
  );

/** Prisma's migrations are plain SQL, which needs no engine and is cached. */
function prismaPreparation(project: NodeProject): Preparation | undefined {
  const schema = project.files.find((path) => path.endsWith('.prisma'));
  if (schema === undefined) return undefined;
  const path = ['../migrations', '../../migrations']
    .map((each) => posix.join(schema, each))
    .find((folder) => hasSql(project, folder));
  if (path !== undefined) return { path };
  // Before version 7 it would also generate the client again.
  return { command: `prisma db push${isOlder(project, 'prisma', 7) ? ' --skip-generate' : ''}` };
}

function drizzlePreparation(project: NodeProject): Preparation | undefined {
  const config = project.moduleAt('drizzle.config');
  if (config === undefined) return undefined;
  const out = /\bout:\s*['"`]([^'"`]+)/.exec(project.read(config))?.[1] ?? 'drizzle';
  if (!hasSql(project, out)) return { command: 'drizzle-kit push' };
  // The command records what it applied, which a server that migrates at its start relies on.
  return isOlder(project, 'drizzle-kit', 0, 21)
    ? { path: posix.normalize(out) }
    : { command: 'drizzle-kit migrate' };
}

/** Finds the script of package.json that migrates, by its name or else by its commands. Returns how to run it. */
function scriptCommand(project: NodeProject): string | undefined {
  const { scripts } = project.manifest;
  const candidates = Object.keys(scripts)
    .filter((name) => /migrat|db/.test(name) && !/test|reset|fresh|^(?:pre|post)/.test(name))
    .map((name) => {
      const commands = commandsOf(scripts[name] ?? '', scripts);
      const lines = commands.flatMap(({ env, words, cwd }, index) => {
        const assignments = Object.entries(env).map(
          ([key, value]) => `${key}=${posixQuote(value)}`,
        );
        const line = [...assignments, ...words.map(posixQuote)].join(' ');
        const folder = posix.relative(commands[index - 1]?.cwd ?? '.', cwd);
        return folder === '' ? [line] : [`cd ${posixQuote(folder)}`, line];
      });
      return {
        name,
        text: lines.join(' && '),
        loadsEnvFile: commands.some((each) => each.loadsEnvFile),
      };
    })
    .filter(({ text }) => !NON_MIGRATING_COMMAND.test(text) && !ISOLATED_TOOL.test(text));
  const script =
    candidates.find(({ name }) => MIGRATE_SCRIPT.test(name))
    ?? candidates.find(({ text }) => MIGRATE_COMMAND.test(text));
  if (script === undefined) return undefined;
  // Bypass a script that loads .env: the file may be missing, or override `env` with the user's own database.
  const command = script.loadsEnvFile ? script.text : `npm run ${posixQuote(script.name)}`;
  const lacksDirection = /(?:node-pg|db)-migrate$/.test(script.text);
  return lacksDirection ? `${command} up` : command;
}

function toolCommand(project: NodeProject): string | undefined {
  if (project.moduleAt('knexfile')) return 'knex migrate:latest';
  const knexfile = project.files.find((path) => /^[\w/]+\/knexfile\.\w+$/.test(path));
  if (knexfile !== undefined) return `knex --knexfile ${knexfile} migrate:latest`;
  if (
    project.dependency('sequelize-cli')
    && project.files.some((path) => path.includes('migrations/'))
  )
    return 'sequelize-cli db:migrate';
  if (project.dependency('@mikro-orm/cli') && project.dependency('@mikro-orm/migrations'))
    return 'mikro-orm migration:up';
  return project.dependency('node-pg-migrate') && 'node-pg-migrate up';
}

export function preparationOf(project: NodeProject): Preparation | undefined {
  if (project.dependency('@adonisjs/lucid'))
    return {
      command: `node ${project.isFile('tsconfig.json') ? 'build/' : ''}ace migration:run --force`,
    };
  const byOrm = prismaPreparation(project) ?? drizzlePreparation(project);
  if (byOrm !== undefined) return byOrm;
  const command = scriptCommand(project) ?? toolCommand(project);
  if (command !== undefined) return { command };
  const sqlMigrationsFolder = /^(?:.*\/)?migrations(?=\/.*\.sql$)/;
  const schemaFile = /^(?:.*\/)?(?:schema|init|database|db|tables)\.sql$/;
  const path = [sqlMigrationsFolder, schemaFile]
    .flatMap((pattern) => project.files.map((file) => pattern.exec(file)?.[0]))
    .find(Boolean);
  return path === undefined ? undefined : { path };
}
