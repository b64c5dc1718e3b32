/**
 * # Real database servers as programs
 *
 *     programs: { db: postgres({ prepare: './schema.sql' }), cache: redis(), api: './api.ts' }
 *
 * These functions only build descriptions. A campaign locates the binaries when it starts.
 */

import type { ProgramDescription } from '../programDescription.ts';
import type { Login } from './wire/wire.ts';

export const DATABASE_KINDS = ['postgres', 'redis', 'mariadb'] as const;
export type DatabaseKind = (typeof DATABASE_KINDS)[number];

/** The name of each kind in messages, and its default port. */
export const DATABASES: Readonly<Record<DatabaseKind, { title: string; port: number }>> = {
  postgres: { title: 'PostgreSQL', port: 5432 },
  redis: { title: 'Redis', port: 6379 },
  mariadb: { title: 'MariaDB', port: 3306 },
};

/** A file of SQL or Redis commands, a folder of such files, a module, or a shell command. */
export type PrepareStep =
  | string
  | {
      readonly command: string;
      readonly env?: Readonly<Record<string, string>>;
      /** The working folder, relative to the description's folder. */
      readonly cwd?: string;
    };

interface ServerOptions {
  /** Runs once, outside the simulation. Every behaviour starts with the resulting data. */
  readonly prepare?: PrepareStep | readonly PrepareStep[];
  /** As in the server's configuration file. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** The folder of the server's binaries. By default it is detected. */
  readonly bin?: string;
  readonly port?: number;
}

interface SqlOptions {
  /** The database that is created, and its owner. Programs may log in with any password. */
  readonly database?: string;
  readonly user?: string;
}

interface ReplicaOptions {
  /** Name of the primary. The replica starts with its data, follows it, and takes over at a `failover`. */
  readonly replicaOf?: string;
}

export interface Database extends ServerOptions, SqlOptions, ReplicaOptions {
  readonly kind: DatabaseKind;
}

/** An installed database server, with the data that `prepare` produced. */
export interface PreparedDatabase {
  /** The server's binary. */
  readonly file: string;
  /** For example `PostgreSQL 15.18`. */
  readonly version: string;
  /** Environment variables that the binary needs, such as `LD_LIBRARY_PATH`. */
  readonly env: Readonly<Record<string, string>>;
  /** The compiled library that is preloaded into it. */
  readonly library: string;
  /** The data folder after a clean shutdown. It is only read. */
  readonly snapshot: string;
  /** The folder in which a world creates its temporary folders. */
  readonly temporary: string;
  /** The account that it runs as, if the campaign runs as root. */
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined;
  readonly login: Login;
}

type Supervision = Pick<ProgramDescription, 'crashes' | 'onLine'>;

export interface DatabaseProgram extends Supervision {
  readonly database: Database;
}

function programOf(
  kind: DatabaseKind,
  { crashes, onLine, ...options }: Omit<Database, 'kind'> & Supervision,
): DatabaseProgram {
  return {
    database: { ...options, kind },
    ...(crashes !== undefined && { crashes }),
    ...(onLine !== undefined && { onLine }),
  };
}

/** The installed PostgreSQL, at `postgres://postgres@NAME/postgres`. */
export const postgres = (
  options: ServerOptions & SqlOptions & ReplicaOptions & Supervision = {},
): DatabaseProgram => programOf('postgres', options);

/** The installed Redis or Valkey, at `redis://NAME`. */
export const redis = (
  options: ServerOptions & ReplicaOptions & Supervision = {},
): DatabaseProgram => programOf('redis', options);

/** The installed MariaDB, at `mysql://root@NAME/app`. */
export const mariadb = (options: ServerOptions & SqlOptions & Supervision = {}): DatabaseProgram =>
  programOf('mariadb', options);
