/** # `node:sqlite` and better-sqlite3, on copies of their files and with the program's clock */
import { fileURLToPath } from 'node:url';
import { markEmbedded } from './embedded.ts';
import { deliverLater } from './nativeJob.ts';
import type { Program } from './program.ts';
import { type Call, internalBinding, once, outside, replace, running } from './seams.ts';
import { SqliteFiles } from './sqliteFiles.ts';
import {
  type Evaluate,
  PATH_FUNCTION,
  redirectFiles,
  type SqlFunction,
  seededFunctions,
} from './sqliteSql.ts';

/** What both libraries have. The arguments differ. */
interface Connection {
  close(): void;
  function(...args: unknown[]): void;
  prepare(...args: unknown[]): Statement;
}

interface Statement {
  get(...args: unknown[]): { value: unknown };
  setReadBigInts?(isOn: boolean): void;
  safeIntegers?(isOn: boolean): void;
}

type Database = new (...args: unknown[]) => Connection;

const files = new WeakMap<Program, SqliteFiles>();

function filesOf(program: Program): SqliteFiles {
  const own = files.get(program) ?? new SqliteFiles(program);
  files.set(program, own);
  return own;
}

/** A program may end inside of a call of SQLite, so its connections are closed when the next one is opened. */
const connections = new Map<Connection, Program>();

function closeAbandoned(): void {
  for (const [connection, program] of connections) {
    if (!program.isOver) continue;
    connections.delete(connection);
    try {
      outside(() => connection.close());
    } catch {
      // The program has closed it.
    }
  }
}

/** Other values than names are left for the library to reject. */
function realNameOf(program: Program, given: unknown): unknown {
  const own = filesOf(program);
  const isUrl = Object(given).protocol === 'file:';
  const name = given instanceof Uint8Array ? Buffer.from(given).toString() : given;
  if (isUrl) return realNameOf(program, fileURLToPath(String(Object(given).href)));
  if (typeof name !== 'string' || name === '' || name === ':memory:') return name;
  const uri = /^file:(?:\/\/[^/]*)?([^?#]*)(.*)$/s.exec(name);
  if (!uri) return own.realPathOf(name);
  const [, path = '', query = ''] = uri;
  if (path === '' || path === ':memory:') return name;
  return `file:${encodeURI(own.realPathOf(decodeURIComponent(path)))}${query}`;
}

/** `open` returns a connection to a database in memory. */
function evaluatorOf(library: string, open: () => Connection): Evaluate {
  return (name, args) => {
    const sql = `select ${name}(${args.map(() => '?')}) as value`;
    const statement = once(`${library} ${sql}`, () => {
      const prepared = once(`${library} connection`, open).prepare(sql, {}, false, false);
      prepared.setReadBigInts?.(true);
      prepared.safeIntegers?.(true);
      return prepared;
    });
    return statement.get(...args).value;
  };
}

/** Registers a connection that was opened, and returns the functions to define on it. */
function opened(
  program: Program,
  connection: Connection,
  evaluate: Evaluate,
): readonly SqlFunction[] {
  markEmbedded(program, 'SQLite');
  closeAbandoned();
  connections.set(connection, program);
  filesOf(program).writeBack();
  const run = (name: unknown): unknown => realNameOf(program, name === null ? name : String(name));
  return [
    ...seededFunctions(program, evaluate),
    { name: PATH_FUNCTION, isDeterministic: false, run },
  ];
}

const withFilesRedirected = ({ real }: Pick<Call, 'real'>, sql: unknown, ...args: unknown[]) =>
  real(redirectFiles(sql), ...args);

function nodeBinding(): Record<string, Database> | undefined {
  try {
    return internalBinding('sqlite');
  } catch {
    return undefined;
  }
}

export function simulateNodeSqlite(): void {
  const binding = nodeBinding();
  // The name depends on the version of Node.
  const className = binding?.['Database'] ? 'Database' : 'DatabaseSync';
  const DatabaseSync = binding?.[className];
  if (binding === undefined || DatabaseSync === undefined) return;
  const { prototype } = DatabaseSync;
  const evaluate = evaluatorOf('node:sqlite', () => new DatabaseSync(':memory:'));
  const define: Connection['function'] = prototype.function;
  const setUp = (program: Program, connection: Connection): Connection => {
    for (const { name, isDeterministic, run } of opened(program, connection, evaluate)) {
      const options = { deterministic: isDeterministic, varargs: true, useBigIntArguments: true };
      define.call(connection, name, options, run);
    }
    return connection;
  };
  replace(binding, className, ({ program, real }, path: unknown, ...args: unknown[]) => {
    const connection = real(realNameOf(program, path), ...args) as Connection;
    return Object(args[0]).open === false ? connection : setUp(program, connection);
  });
  prototype.constructor = binding[className];
  replace<[], Connection>(prototype, 'open', ({ program, real, self }) => {
    real();
    setUp(program, self);
  });
  for (const name of ['exec', 'prepare']) replace(prototype, name, withFilesRedirected);
  replace(prototype, 'location', ({ program, real }, ...args: unknown[]) =>
    filesOf(program).simulatedPathOf(real(...args)),
  );
  replace(prototype, 'createTagStore', ({ real }, ...args: unknown[]) =>
    redirectTags(real(...args) as object),
  );
  replace(binding, 'backup', ({ program, real }, from: unknown, to: unknown, ...args: unknown[]) =>
    deliverLater(program, real(from, realNameOf(program, to), ...args) as Promise<unknown>),
  );
}

/** A tag store joins the parts of a template with `?` itself. */
function redirectTags(store: object): object {
  // A numbered parameter that no statement has, to split at again.
  const HOLE = '?0';
  for (const name of ['run', 'get', 'all', 'iterate']) {
    replace(store, name, ({ real }, parts: unknown, ...values: unknown[]) => {
      if (!Array.isArray(parts)) return real(parts, ...values);
      const sql = String(redirectFiles(parts.join(HOLE)));
      return real(sql === parts.join(HOLE) ? parts : sql.split(HOLE), ...values);
    });
  }
  return store;
}

interface BetterSqlite extends Record<string, unknown> {
  readonly Database: Database;
}

export const isBetterSqlite = (exports: Record<string, unknown>): exports is BetterSqlite =>
  ['Database', 'StatementIterator', 'Backup'].every((name) => name in Object(exports));

type ErrorClass = new (...args: unknown[]) => Error;
const errorClasses = new WeakMap<Program, ErrorClass>();

/** The addon keeps one class of errors, and each program has its own. */
function SqliteError(...args: unknown[]): Error {
  return new ((running.program && errorClasses.get(running.program)) ?? Error)(...(args as []));
}

/** Returns the addon's exports for one program. */
export function simulateBetterSqlite(program: Program, addon: BetterSqlite): BetterSqlite {
  const inMemory = () =>
    new addon.Database(':memory:', '', true, false, false, 0, null, null, null, null);
  const evaluate = evaluatorOf('better-sqlite3', inMemory);
  const exports = { ...addon };
  // The name depends on the version.
  for (const name of ['setErrorConstructor', 'initialize']) {
    replace(exports, name, ({ real }, own: ErrorClass, ...args: unknown[]) => {
      errorClasses.set(program, own);
      real(SqliteError, ...args);
    });
  }
  replace(exports, 'Database', ({ real }, path: unknown, ...args: unknown[]) => {
    if (typeof args[7] === 'number') program.cannot('better-sqlite3 with a file descriptor');
    const connection = real(realNameOf(program, path), ...args) as Connection;
    for (const { name, isDeterministic, run } of opened(program, connection, evaluate))
      connection.function(run, name, -1, 1, isDeterministic, false);
    for (const name of ['exec', 'prepare']) replace(connection, name, withFilesRedirected);
    replace(connection, 'backup', (call, ...all: unknown[]) =>
      call.real(...all.with(2, realNameOf(program, all[2]))),
    );
    return connection;
  });
  return exports;
}
