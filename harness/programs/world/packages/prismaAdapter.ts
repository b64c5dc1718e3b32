/** # Connects Prisma's driver adapter for PostgreSQL as the native engine would connect */
import type { EventEmitter } from 'node:events';
import { dirname, join } from 'node:path';
import type { ProgramRequire, SimProgram } from '../core/simProgram.ts';

/** A driver adapter whose errors are results, as the engine expects them. */
export interface BoundAdapter {
  readonly errorRegistry: { consumeError(id: number): { readonly error: unknown } | undefined };
}

interface DatasourceOptions {
  /** The text of the schema. */
  readonly datamodel: string;
  readonly env: Readonly<Record<string, string>>;
  readonly datasourceOverrides?: Readonly<Record<string, string>>;
}

export function datasourceOf({ datamodel, env, datasourceOverrides = {} }: DatasourceOptions) {
  const block = /^\s*datasource\s+\w+\s*\{(.*?)^\s*\}/ms.exec(datamodel)?.[1] ?? '';
  const provider = /^\s*provider\s*=\s*"(\w+)"/m.exec(block)?.[1];
  const [, variable, literal] = /^\s*url\s*=\s*(?:env\(\s*"(.*?)"|"(.*?)")/m.exec(block) ?? [];
  const [override] = Object.values(datasourceOverrides);
  const url = override ?? literal ?? env[variable ?? ''];
  if (url === undefined) throw new Error(`Environment variable not found: ${variable}.`);
  return { provider: provider === 'postgres' ? 'postgresql' : provider, url };
}

/** The defaults of the native engine. Its number of connections is that of a machine with four cores. */
const DEFAULTS = { connection_limit: 9, pool_timeout: 10, max_idle_connection_lifetime: 300 };

function poolOptionsOf(url: URL): object {
  const { searchParams } = url;
  const numberOf = (name: keyof typeof DEFAULTS): number =>
    Number(searchParams.get(name) ?? DEFAULTS[name]);
  const schema = searchParams.get('schema');
  const connection = new URL(url);
  // pg would insist on TLS.
  if (searchParams.get('sslmode') === 'prefer') connection.searchParams.delete('sslmode');
  return {
    connectionString: connection.href,
    max: numberOf('connection_limit'),
    connectionTimeoutMillis: 1_000 * numberOf('pool_timeout'),
    idleTimeoutMillis: 1_000 * numberOf('max_idle_connection_lifetime'),
    allowExitOnIdle: true,
    ...(schema && { options: `-c search_path="${schema}"` }),
  };
}

interface Adapter {
  /** Its pool. */
  readonly client: EventEmitter;
}

/** An adapter for a pool. From 6.6 on, it is a factory of adapters for the options of a pool, and has `connect`. */
interface PrismaPg {
  new (pool: object, options: object): Adapter & { connect(): Promise<Adapter> };
  readonly prototype: { readonly connect?: unknown };
}

/** Returns `undefined` if pg is missing, or if the adapter has another minor version than the engine. */
export async function connectAdapter(
  { modules }: SimProgram,
  requireFromProject: ProgramRequire,
  version: string,
  url: string,
): Promise<BoundAdapter | undefined> {
  const file = requireFromProject.resolve('@prisma/adapter-pg');
  const require = modules.requireFor(file);
  const minorOf = (text: string): string => text.split('.', 2).join('.');
  const manifest = require(join(dirname(file), '../package.json'));
  if (minorOf(Object(manifest).version) !== minorOf(version)) return undefined;
  try {
    require.resolve('pg');
  } catch {
    return undefined;
  }
  const { Pool } = require('pg') as { Pool: new (options: object) => EventEmitter };
  const { PrismaPg } = require(file) as { PrismaPg: PrismaPg };
  const { bindAdapter } = require('@prisma/driver-adapter-utils') as {
    bindAdapter(adapter: object): BoundAdapter;
  };
  const parsed = new URL(url);
  const pool = poolOptionsOf(parsed);
  const options = { schema: parsed.searchParams.get('schema') ?? 'public' };
  const adapter = PrismaPg.prototype.connect
    ? await new PrismaPg(pool, options).connect()
    : new PrismaPg(new Pool(pool), options);
  // A broken connection fails its statements. It must not also end the program with an uncaught error.
  const ignoreErrors = (emitter: EventEmitter) => emitter.on('error', () => {});
  ignoreErrors(adapter.client).on('connect', ignoreErrors);
  return bindAdapter(adapter);
}

/** The engine knows an error of the driver only by its number, which a client without an adapter cannot look up. */
export const withDriverErrors = (json: string, { errorRegistry }: BoundAdapter): string =>
  json.replace(/Error in external connector \(id (\d+)\)/g, (text, id) =>
    JSON.stringify(String(errorRegistry.consumeError(Number(id))?.error ?? text)).slice(1, -1),
  );
