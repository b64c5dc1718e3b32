/** # Detects a project's database servers */

import { z } from '../../../impl/zod.ts';
import {
  DATABASE_KINDS,
  DATABASES,
  type DatabaseKind,
} from '../../programs/databases/definitions.ts';
import { findMysqlSyntax, NO_MONGODB } from '../../programs/databases/unsupported.ts';
import { engineSetupOf } from '../../programs/prismaVersions.ts';
import type { ExampleEnv } from './exampleEnv.ts';
import { isOlder, type Preparation, preparationOf } from './migrations.ts';
import type { InitNotes, NodeProject } from './project.ts';

export interface DatabaseServers {
  /** The kind of SQL server that runs as the program `db`. */
  readonly sql: Exclude<DatabaseKind, 'redis'> | undefined;
  readonly prepare: Preparation | undefined;
  /** True if the description needs the program `redis`. */
  readonly hasRedis: boolean;
}

const CLIENTS: Readonly<Record<DatabaseKind, readonly string[]>> = {
  postgres: [
    ...['pg', 'postgres', 'pg-promise', 'slonik', 'pg-boss', 'graphile-worker'],
    ...['@fastify/postgres', '@prisma/adapter-pg', '@mikro-orm/postgresql'],
  ],
  mariadb: [
    'mysql2',
    'mysql',
    'mariadb',
    '@fastify/mysql',
    '@prisma/adapter-mariadb',
    '@mikro-orm/mysql',
  ],
  redis: [
    'ioredis',
    'redis',
    '@redis/client',
    'iovalkey',
    'bullmq',
    'bull',
    '@fastify/redis',
    '@adonisjs/redis',
    '@nestjs/bull',
    '@nestjs/bullmq',
    '@keyv/redis',
    'cache-manager-redis-yet',
    'cache-manager-redis-store',
    'bee-queue',
  ],
};

/** Match the name of a dialect, a driver or the scheme of a URL. */
export const DIALECTS = { postgres: /^(?:pg|postgres(?:ql)?)$/, mariadb: /^(?:mysql2?|mariadb)$/ };

const MONGODB_CLIENTS = [
  'mongodb',
  'mongoose',
  '@nestjs/mongoose',
  '@fastify/mongodb',
  '@mikro-orm/mongodb',
];
const UNSUPPORTED = ['mssql', 'oracledb', 'amqplib', 'kafkajs', 'nats'];
const MAX_PRISMA_FILES = 100;
const MAX_SQL_FILES = 500;

export const prismaSchemaOf = (project: NodeProject): string =>
  project.files
    .filter((path) => path.endsWith('.prisma'))
    .slice(0, MAX_PRISMA_FILES)
    .map((path) => project.read(path))
    .join('\n');

const prismaProviderOf = (project: NodeProject): string | undefined =>
  /\bdatasource\b[^}]{0,1000}?\bprovider\s*=\s*"(\w+)/.exec(prismaSchemaOf(project))?.[1];

/** Returns the evidence that the project uses this kind of server, if any. For SQL, a Prisma schema alone decides. */
function evidenceOf(project: NodeProject, kind: DatabaseKind): string | undefined {
  const provider = prismaProviderOf(project);
  if (provider !== undefined && kind !== 'redis')
    return DIALECTS[kind].test(provider) ? "Prisma's schema" : undefined;
  const client = project.dependency(...CLIENTS[kind]);
  return client && `the dependency ${client}`;
}

export const usesDatabase = (project: NodeProject): boolean =>
  DATABASE_KINDS.some((kind) => evidenceOf(project, kind));

const versionOf = (project: NodeProject, name: string): string | undefined =>
  project.json(`${project.packageFolder(name)}/package.json`, z.object({ version: z.string() }))
    ?.version;

function forPackageManager(project: NodeProject, command: string): string {
  if (project.isFile('pnpm-lock.yaml')) return command.replace('npm install', 'pnpm add');
  if (!project.isFile('yarn.lock')) return command;
  return command.replace('npm install', 'yarn add').replaceAll('--save-', '--');
}

/** The adapter must have the version of the installed client, which a range does not determine. */
function prismaTodos(project: NodeProject): readonly string[] {
  if (!DIALECTS.postgres.test(prismaProviderOf(project) ?? '')) return [];
  if (project.dependency('@prisma/adapter-pg')) return [];
  const setup = engineSetupOf(versionOf(project, '@prisma/client') ?? '');
  return setup
    ? [
        `Install what replaces Prisma's native engine in the simulation: ${forPackageManager(project, setup.install)}`,
      ]
    : [];
}

function findObstacles(
  project: NodeProject,
  sql: DatabaseServers['sql'],
  { obstacles, todos }: InitNotes,
): void {
  const mongodb =
    prismaProviderOf(project) === 'mongodb' ? 'Prisma' : project.dependency(...MONGODB_CLIENTS);
  if (mongodb !== undefined)
    obstacles.push(`The project has a client of MongoDB (${mongodb}). ${NO_MONGODB}`);
  const sqlFiles = project.files.filter((path) => path.endsWith('.sql')).slice(0, MAX_SQL_FILES);
  const reported = new Set<string>();
  for (const path of sql === 'mariadb' ? [...sqlFiles, ...project.sources.keys()] : []) {
    const advice = findMysqlSyntax(project.sources.get(path) ?? project.read(path));
    if (advice === undefined || reported.has(advice)) continue;
    reported.add(advice);
    obstacles.push(`${path}: ${advice}`);
  }
  const unsupported = project.dependency(...UNSUPPORTED);
  if (unsupported !== undefined)
    todos.push(
      `There is no server for ${unsupported} in the simulation. If api needs it, add a \`replace\`.`,
    );
  todos.push(...prismaTodos(project));
  if (isOlder(project, '@prisma/client', 5))
    obstacles.push(
      'Prisma before version 5 has only a native engine, whose connections are not simulated. Upgrade it.',
    );
}

export function serversOf(
  project: NodeProject,
  example: ExampleEnv,
  notes: InitNotes,
): DatabaseServers {
  const { guesses, todos } = notes;
  // With clients of both SQL servers, prefer the one whose URL scheme, dialect or port is in the example variables.
  const hints = [...example.variables.values()].map(({ value }) => value.replace(/:.*/s, ''));
  const isInExample = (kind: keyof typeof DIALECTS): boolean =>
    hints.some((each) => DIALECTS[kind].test(each) || each === String(DATABASES[kind].port));
  const [sql, secondSql] = (['postgres', 'mariadb'] as const)
    .filter((kind) => evidenceOf(project, kind))
    .sort((a, b) => Number(isInExample(b)) - Number(isInExample(a)));
  const prepare = sql && preparationOf(project);
  const redisEvidence = evidenceOf(project, 'redis');
  if (sql) guesses.push(`db is ${DATABASES[sql].title}, from ${evidenceOf(project, sql)}`);
  if (prepare)
    guesses.push(
      `its tables come from ${'path' in prepare ? prepare.path : `\`${prepare.command}\``}`,
    );
  if (redisEvidence) guesses.push(`redis is Redis, from ${redisEvidence}`);
  if (secondSql)
    todos.push(
      `Change db to ${secondSql}() if api uses that: there is also ${evidenceOf(project, secondSql)}.`,
    );
  if (sql && !prepare)
    todos.push(
      'Set `prepare` of db to your SQL file or migration command, unless api creates its tables itself.',
    );
  findObstacles(project, sql, notes);
  if (!sql && !redisEvidence && notes.obstacles.length === 0)
    todos.push(
      'Add postgres(), mariadb() or redis() if api uses one. No dependency is a known client.',
    );
  return { sql, prepare, hasRedis: redisEvidence !== undefined };
}
