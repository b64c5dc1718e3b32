/**
 * # Prisma 5 and 6 without the native query engine
 *
 * The native engine opens its own connections, which the simulator cannot see. @prisma/client also ships the engine as
 * WebAssembly, which sends its statements through a driver adapter. That one is loaded instead.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { engineSetupOf } from '../../prismaVersions.ts';
import { computeOnce } from '../core/caller.ts';
import type { ProgramRequire, SimProgram } from '../core/simProgram.ts';
import {
  type BoundAdapter,
  connectAdapter,
  datasourceOf,
  withDriverErrors,
} from './prismaAdapter.ts';

/** With this default the client does not look for an engine that suits the simulated machine. */
export const PRISMA_VARIABLES = new Map<PropertyKey, string>([
  ['PRISMA_QUERY_ENGINE_LIBRARY', '/libquery_engine.so.node'],
]);

export const isPrismaEngine = (file: string): boolean => /libquery[_-]engine[^/]*$/.test(file);

interface EngineOptions {
  readonly datamodel: string;
  readonly configDir: string;
  readonly env: Readonly<Record<string, string>>;
  readonly datasourceOverrides?: Readonly<Record<string, string>>;
}

type Engine = Record<string, ((...args: unknown[]) => unknown) | undefined>;
type EngineClass = new (options: EngineOptions, log: unknown, adapter: BoundAdapter) => Engine;

const ENGINE_METHODS = [
  'connect',
  'disconnect',
  'query',
  'startTransaction',
  'commitTransaction',
  'rollbackTransaction',
  'metrics',
  'trace',
];

const CLAUSE = 'has what Prisma needs in the simulation';

/** Returns the `require` of the first of these folders from which the package is found. */
function requireOf(program: SimProgram, folders: readonly string[], name: string) {
  return folders
    .map((folder) => program.modules.requireFor(`${folder}/`))
    .find((require) => {
      try {
        return require.resolve(name);
      } catch {
        return false;
      }
    });
}

/** The bindings of the engine, which wasm-bindgen has generated. */
interface EngineBindings {
  readonly QueryEngine: EngineClass;
  __wbg_set_wasm(exports: object): void;
}

/** Node's types lack WebAssembly. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object, imports: object) => { exports: Record<string, () => void> };
};

/** Each program has its own bindings, and one instance for all its clients. */
const instantiated = new WeakSet<EngineBindings>();

function loadEngine(require: ProgramRequire, base: string): EngineClass {
  const bindings = require(`${base}.js`) as EngineBindings;
  if (instantiated.has(bindings)) return bindings.QueryEngine;
  const module = computeOnce(`WebAssembly ${base}`, () => {
    try {
      return new WebAssembly.Module(readFileSync(`${base}.wasm`));
    } catch {
      // Later versions have a module with one long string instead.
      const [base64 = ''] =
        /[\w+/=]{1000,}/.exec(readFileSync(`${base}.wasm-base64.js`, 'latin1')) ?? [];
      return new WebAssembly.Module(Buffer.from(base64, 'base64'));
    }
  });
  const { exports } = new WebAssembly.Instance(module, { './query_engine_bg.js': bindings });
  bindings.__wbg_set_wasm(exports);
  exports['__wbindgen_start']?.();
  instantiated.add(bindings);
  return bindings.QueryEngine;
}

async function createEngine(
  program: SimProgram,
  options: EngineOptions,
  log: unknown,
  ownAdapter: BoundAdapter | undefined,
): Promise<{ readonly engine: Engine; readonly adapter: BoundAdapter }> {
  const { provider, url } = datasourceOf(options);
  if (provider !== 'postgresql' && ownAdapter === undefined)
    program.rejectCall(
      CLAUSE,
      `Its datasource is ${provider}. Without a driver adapter in the program, only PostgreSQL can be simulated.`,
    );
  const folders = [options.configDir, dirname(program.command.file), program.folder];
  const manifestOf = (name: string) => {
    const require = requireOf(program, folders, `${name}/package.json`);
    const file = require?.resolve(`${name}/package.json`);
    return require && file ? { require, file, version: Object(require(file)).version } : undefined;
  };
  const { version = '' } = manifestOf('@prisma/client') ?? {};
  const setup = engineSetupOf(version);
  if (setup === undefined)
    program.rejectCall(CLAUSE, `It needs @prisma/client 5 or later, and has ${version || 'none'}.`);
  const engine = manifestOf(setup.enginePackage);
  const requireAdapter = requireOf(program, folders, '@prisma/adapter-pg');
  const adapter =
    ownAdapter
    ?? (requireAdapter && (await connectAdapter(program, requireAdapter, setup.version, url)));
  if (engine === undefined || adapter === undefined)
    program.rejectCall(
      CLAUSE,
      "The connections of Prisma's native engine cannot be simulated, so its WebAssembly engine runs instead.",
      'That needs the driver adapter of the same version, and no change to your code:',
      `  ${setup.install}`,
    );
  program.reportLimitation(
    `ran the WebAssembly engine of Prisma ${setup.version}, not the native engine`,
  );
  const base = join(dirname(engine.file), `runtime/query_engine_bg.${provider}`);
  const QueryEngine = loadEngine(engine.require, base);
  return { engine: new QueryEngine(options, log, adapter), adapter };
}

/** Returns what the native library would export. */
export function prismaLibraryOf(program: SimProgram): Record<string, unknown> {
  function QueryEngine(options: EngineOptions, log: unknown, own?: BoundAdapter): object {
    // An adapter may connect asynchronously, and this constructor may not.
    const created = createEngine(program, options, log, own);
    created.catch(() => {});
    const forward =
      (name: string) =>
      async (...args: unknown[]) => {
        const { engine, adapter } = await created;
        const result = await engine[name]?.(...args);
        return typeof result === 'string' && !own ? withDriverErrors(result, adapter) : result;
      };
    return Object.fromEntries(ENGINE_METHODS.map((name) => [name, forward(name)]));
  }
  return { version: () => ({ commit: 'unknown', version: 'unknown' }), QueryEngine };
}
