/**
 * # Small backends that test the detection of races
 *
 * A campaign reports a race if concurrent requests have an outcome that no serial order has. The other files here
 * list backends that test this comparison. `verdictOf` writes one as a project, and runs its campaign.
 */
import type { RequestsDescription } from '../../programs/races/requests.ts';
import { backendWith, serverWith, verdictIn } from '../testing/backends.ts';

/** Each backend has two forms. Its sources choose between them by the constant `RACY`. */
export type Form = 'correct' | 'racy';

/** Its sources may use {@link PRELUDE}, and the clients `sql`, `transaction` and `redis`. */
export interface CorpusBackend {
  /** The SQL that prepares the database. Without it, no SQL server runs. Redis runs if the sources use `redis`. */
  readonly schema?: string;
  readonly database?: keyof typeof SQL_DRIVERS;
  /** The server's declarations outside its handlers. */
  readonly module?: string;
  /** The source of an object with the server's handlers by path; see {@link serverWith}. */
  readonly routes: string;
  /** The sources of other programs, by name. */
  readonly programs?: Readonly<Record<string, string>>;
  /** The source of a program with two copies. */
  readonly worker?: string;
  /** The number of copies of the server. */
  readonly count?: number;
  /** Must be JSON, so no request is a function. */
  readonly requests: Omit<RequestsDescription, 'to'>;
  /** How many interleavings to try beyond the fixed behaviours that `runsOf` counts. */
  readonly orders?: number;
  /** The lines that the campaign's reports suggest adding to `requests`, in order, until the correct form passes. */
  readonly needs?: readonly string[];
}

export type Corpus = Readonly<Record<string, CorpusBackend>>;

/** For one request, these are the default order of its pair and the first two preemptions. */
const DEFAULT_ORDERS = 3;

const PRELUDE = `import { createHmac, randomBytes, randomInt, randomUUID } from 'node:crypto';
  const queryOf = (request) => Object.fromEntries(new URL(request.url, 'http://api').searchParams);
  const randomHex = (bytes) => randomBytes(bytes).toString('hex');
  const epochSeconds = () => Math.floor(Date.now() / 1000);
  const DAY_SECONDS = 86_400;`;

const WORKER_PRELUDE = `import { hostname } from 'node:os';
  import { setTimeout as sleep } from 'node:timers/promises';`;

const SQL_DRIVERS = {
  postgres: `import pg from 'pg';
    const pool = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres', max: 4 });
    const connect = () => pool.connect();
    const sqlOn = (db) => async (text, ...values) => (await db.query(text, values)).rows;`,
  mariadb: `import mysql from 'mysql2/promise';
    const pool = mysql.createPool('mysql://root@db/app?connectionLimit=4');
    const connect = () => pool.getConnection();
    const sqlOn = (db) => async (text, ...values) => (await db.query(text, values))[0];`,
};

const SQL_CLIENT = `const sql = sqlOn(pool);
  async function transaction(work, mode = '') {
    const db = await connect();
    try {
      await db.query('begin ' + mode);
      const result = await work(sqlOn(db));
      await db.query('commit');
      return result;
    } catch (error) {
      await db.query('rollback');
      throw error;
    } finally {
      db.release();
    }
  }`;

const REDIS_CLIENT = `import { Redis } from 'ioredis';
  const redis = new Redis('redis://cache', { maxRetriesPerRequest: null });`;

function projectOf(backend: CorpusBackend, form: Form): string {
  const { schema, database = 'postgres', module = '', routes, requests } = backend;
  const files: Record<string, string> = {};
  const programs: Record<string, unknown> = {};
  const server = [PRELUDE, `const RACY = ${form === 'racy'};`];
  if (schema !== undefined) {
    files['schema.sql'] = schema;
    programs['db'] = { database: { kind: database, prepare: './schema.sql' } };
    server.push(SQL_DRIVERS[database], SQL_CLIENT);
  }
  if (/\bredis\b/.test(module + routes + backend.worker)) {
    programs['cache'] = { database: { kind: 'redis' } };
    server.push(REDIS_CLIENT);
  }
  if (backend.worker !== undefined) {
    files['worker.js'] = [...server, WORKER_PRELUDE, backend.worker].join('\n');
    programs['worker'] = { run: './worker.js', count: 2 };
  }
  server.push(module, serverWith(routes));
  for (const [name, source] of Object.entries({ ...backend.programs, api: server.join('\n') })) {
    files[`${name}.js`] = source;
    programs[name] = { run: `./${name}.js`, count: name === 'api' ? backend.count : undefined };
  }
  const parts = { programs, requests: { to: 'http://api', ...requests } };
  return backendWith(files, `...${JSON.stringify(parts)}`);
}

/** Each request runs alone and in a burst of copies. Each pair runs once with its two requests taking turns. */
function runsOf({ requests, orders = DEFAULT_ORDERS }: CorpusBackend): number {
  const { length } = requests.concurrent;
  const pairs = (length * (length + 1)) / 2;
  return 2 * length + pairs + orders;
}

/** Writes the backend as a project, runs its campaign, and returns the text of {@link verdictIn}. */
export const verdictOf = (backend: CorpusBackend, form: Form): Promise<string> =>
  verdictIn(projectOf(backend, form), runsOf(backend));
