/** # Detects a project's database servers, and how its tables are created */
import {
  DATABASE_KINDS,
  DATABASES,
  type DatabaseKind,
} from '../../programs/databases/definitions.ts';
import type { InitNotes, NodeProject } from './project.ts';

export type Preparation = { readonly command: string } | { readonly path: string };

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
  redis: ['ioredis', 'redis', '@redis/client', 'iovalkey', 'bullmq', 'bull', '@fastify/redis'],
};

const UNSUPPORTED = ['mongodb', 'mongoose', 'mssql', 'oracledb', 'amqplib', 'kafkajs', 'nats'];

export function prismaSchemaOf(project: NodeProject): string {
  const inFolder = project.list('prisma/schema').map((name) => `prisma/schema/${name}`);
  return ['prisma/schema.prisma', 'schema.prisma', ...inFolder]
    .map((path) => project.read(path))
    .join('');
}

/** Returns the evidence that the project uses this kind of server, or `undefined`. */
function evidenceOf(project: NodeProject, kind: DatabaseKind): string | undefined {
  const provider = /^\s*provider\s*=\s*"(postgres|mysql)/m.exec(prismaSchemaOf(project))?.[1];
  if (provider !== undefined && kind !== 'redis')
    return (provider === 'mysql') === (kind === 'mariadb') ? "Prisma's schema" : undefined;
  const client = project.dependency(...CLIENTS[kind]);
  return client && `the dependency ${client}`;
}

export const usesDatabase = (project: NodeProject): boolean =>
  DATABASE_KINDS.some((kind) => evidenceOf(project, kind));

const SQL_FOLDERS = ['', 'db/', 'sql/', 'database/', 'src/', 'src/db/'];
const MIGRATE_SCRIPT = /^(?:db:)?migrat(?:e|ions?)(?::(?:up|run|latest|deploy))?$/;

function migrationCommand(project: NodeProject): string | undefined {
  const { scripts, dependencies, devDependencies } = project.manifest;
  if (prismaSchemaOf(project) !== '') {
    if (project.list('prisma/migrations').length > 0) return 'prisma migrate deploy';
    // Before version 7 it would also generate the client again.
    const generates = /^\D*[1-6]\./.test(devDependencies['prisma'] ?? dependencies['prisma'] ?? '');
    return `prisma db push${generates ? ' --skip-generate' : ''}`;
  }
  const drizzle = project.moduleAt('drizzle.config');
  if (drizzle !== undefined) {
    const out = /\bout:\s*['"`]([^'"`]+)/.exec(project.read(drizzle))?.[1] ?? 'drizzle';
    return `drizzle-kit ${project.list(out).length > 0 ? 'migrate' : 'push'}`;
  }
  const script = Object.keys(scripts).find((name) => MIGRATE_SCRIPT.test(name));
  if (script !== undefined)
    return `npm run ${script}${scripts[script] === 'node-pg-migrate' ? ' up' : ''}`;
  if (project.moduleAt('knexfile')) return 'knex migrate:latest';
  const knexfile = [...project.sources.keys()].find((path) => /^[\w/]+\/knexfile\.\w+$/.test(path));
  if (knexfile !== undefined) return `knex --knexfile ${knexfile} migrate:latest`;
  if (project.dependency('sequelize-cli')) return 'sequelize-cli db:migrate';
  return project.dependency('node-pg-migrate') && 'node-pg-migrate up';
}

function preparationOf(project: NodeProject): Preparation | undefined {
  const command = migrationCommand(project);
  if (command !== undefined) return { command };
  const inFolders = (name: string) => SQL_FOLDERS.map((folder) => folder + name);
  const path =
    inFolders('migrations').find((folder) =>
      project.list(folder).some((name) => name.endsWith('.sql')),
    ) ?? ['schema.sql', 'init.sql'].flatMap(inFolders).find(project.isFile);
  return path === undefined ? undefined : { path };
}

function warnOfUnsupported(project: NodeProject, todos: string[]): void {
  const unsupported = project.dependency(...UNSUPPORTED);
  if (unsupported !== undefined)
    todos.push(
      `There is no server for ${unsupported} in the simulation. If api needs it, add a \`replace\`.`,
    );
  const hasAdapter = project.dependency('@prisma/adapter-pg', '@prisma/adapter-mariadb');
  if (project.dependency('@prisma/client') && !hasAdapter) {
    todos.push(
      "Let Prisma connect through a driver adapter, such as @prisma/adapter-pg. Its native engine's connections are not simulated.",
    );
  }
}

export function serversOf(project: NodeProject, { guesses, todos }: InitNotes): DatabaseServers {
  const [sql, secondSql] = (['postgres', 'mariadb'] as const).filter((kind) =>
    evidenceOf(project, kind),
  );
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
      `Change db to mariadb() if api uses that: there is also ${evidenceOf(project, secondSql)}.`,
    );
  if (sql && !prepare)
    todos.push(
      'Set `prepare` of db to your SQL file or migration command, unless api creates its tables itself.',
    );
  if (!sql && !redisEvidence)
    todos.push(
      'Add postgres(), mariadb() or redis() if api uses one. No dependency is a known client.',
    );
  warnOfUnsupported(project, todos);
  return { sql, prepare, hasRedis: redisEvidence !== undefined };
}
