/**
 * # A user's module that exports a system
 *
 * TypeScript is loaded as it is, by tsx: it knows more of TypeScript than those versions of Node that read some of it, and
 * is the same for all. The package that the module imports may be another copy than this one, so a system is known by
 * its shape.
 */
import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { basename, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ServiceClass } from '../../impl/apps/service.ts';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { COLLECTOR } from '../../impl/rsl/defineServer.ts';
import type { Application } from '../../spec/apps/application.ts';
import type { AskedByClients, System } from './system.ts';

/** A module with a system, or one that calls `defineServer`. */
interface Exported {
  readonly default?: unknown;
  /** What the class given to `defineServer` is meant to be, see checkService. */
  readonly application?: Application;
  /** What clients of this class ask. */
  readonly request?: AskedByClients;
}

/** What modules gave to `defineServer` when they were loaded, which a thread does once. */
const services = new Map<string, ServiceClass>();

const TYPESCRIPT = /\.m?ts$/;

/** Throws a {@link UsageError} that says why there is no system. */
export async function importSystem(path: string): Promise<System> {
  requireFile(path);
  const file = resolve(path);
  if (TYPESCRIPT.test(file)) await readTypeScript();
  let exported: Exported;
  Reflect.set(globalThis, COLLECTOR, (service: ServiceClass) => services.set(file, service));
  try {
    exported = await import(pathToFileURL(file).href);
  } catch (error) {
    throw new UsageError(problemWith(path, error));
  } finally {
    Reflect.deleteProperty(globalThis, COLLECTOR);
  }
  // What was compiled to CommonJS has its default export inside of Node's.
  const found = [exported.default, Object(exported.default).default].find(isSystem);
  if (found !== undefined) return found;
  const service = services.get(file);
  if (service !== undefined) {
    const { userService: ownService } = await import('../services/rsl/userService.ts');
    return ownService(service, exported.application, exported.request);
  }
  throw new UsageError(
    `${path} exports no system; its default export must be what defineSystem or definePrograms returns, and is `
      + describe(exported.default),
  );
}

function requireFile(path: string): void {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) {
    throw new UsageError(`There is no file ${path}; give a module that exports a system`);
  }
  if (found.isDirectory()) {
    throw new UsageError(`${path} is a folder; give the module in it that exports a system`);
  }
}

function isSystem(value: unknown): value is System {
  const { name, campaigns } = Object(value) as Partial<System>;
  return (
    typeof name === 'string'
    && Array.isArray(campaigns)
    && campaigns.every((each) => typeof Object(each).behaviours === 'function')
  );
}

function describe(value: unknown): string {
  if (value === undefined) return 'missing';
  if (typeof value !== 'object' || value === null)
    return `a ${value === null ? 'null' : typeof value}`;
  const names = Object.keys(value).slice(0, 5);
  return names.length === 0 ? 'an empty object' : `an object with ${names.join(', ')}`;
}

/** What cannot be compiled is told with its line, and so is what throws. */
function problemWith(path: string, error: unknown): string {
  const { name, message, stack = '' } = error instanceof Error ? error : new Error(String(error));
  const isSyntax = name === 'SyntaxError' || name === 'TransformError';
  const at =
    lineIn(path, `${message}\n${stack}`) ?? (isSyntax ? lineIn(path, checked(path)) : undefined);
  // The compiler's own message comes after a line that only counts errors.
  const what = /ERROR: (.*)/.exec(message)?.[1] ?? message.split('\n')[0];
  const place = at === undefined ? path : `${path}, line ${at},`;
  return isSyntax
    ? `${place} does not compile: ${what}`
    : `${place} failed while it was loaded: ${what}`;
}

/** The first line of the file that a text speaks of. */
const lineIn = (path: string, text: string): string | undefined =>
  new RegExp(`${basename(path).replace(/\W/g, '\\$&')}:(\\d+)`).exec(text)?.[1];

/** What Node says of a program's syntax. */
const checked = (path: string): string =>
  spawnSync(process.execPath, ['--check', path], { encoding: 'utf8', timeout: 5_000 }).stderr;

type Resolve = (specifier: string, context: unknown) => { readonly url: string };

/** What newer versions of Node have in place of `register`. */
interface NewerNode {
  registerHooks?(hooks: {
    resolve(specifier: string, context: unknown, next: Resolve): ReturnType<Resolve>;
  }): void;
}

let isReady = false;

/** TypeScript outside of packages is made of ES modules, whatever their package.json says. */
export async function readTypeScript(): Promise<void> {
  if (isReady) return;
  isReady = true;
  // Node loads modules more slowly once hooks are registered, so what every system imports is loaded first.
  await import('../index.ts');
  const { register } = await import('tsx/esm/api');
  register();
  const { registerHooks } = nodeModule as unknown as NewerNode;
  if (registerHooks !== undefined) {
    registerHooks({
      resolve(specifier, context, next) {
        const found = next(specifier, context);
        return IS_OURS.test(found.url) ? { ...found, format: 'module' } : found;
      },
    });
    return;
  }
  nodeModule.register(`data:text/javascript,${encodeURIComponent(ASYNC_HOOK)}`);
}

const IS_OURS = /^file:(?!.*\/node_modules\/).*\.ts$/;

/** The same for versions of Node that run hooks in a thread of their own. */
const ASYNC_HOOK = `export async function resolve(specifier, context, next) {
  const found = await next(specifier, context);
  return ${IS_OURS}.test(found.url) ? { ...found, format: 'module' } : found;
}`;
