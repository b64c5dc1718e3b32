/** # Finds the routes whose full path is certain, and the port on which they are served */
import type { Environment } from '../environment.ts';
import type { MainModule } from '../mainModule.ts';
import type { InitNotes, NodeProject } from '../project.ts';
import { StaticModules } from '../static/modules.ts';
import { StaticObject, UNKNOWN, type Value } from '../static/values.ts';
import { adonisRoutes } from './adonis.ts';
import { Nest } from './nest.ts';
import { nextRoutes } from './next.ts';
import { openApiOf } from './openApi.ts';
import type { Route } from './route.ts';
import { Routers } from './routers.ts';

export interface Api {
  /** Such as `POST /orders`. */
  readonly routes: readonly string[];
  /** True if the project seems to have further routes. */
  readonly isIncomplete: boolean;
  /** The argument of `listen`, if it is known. */
  readonly port?: number | undefined;
}

/** Text that looks like the declaration of a route. */
const DECLARATION =
  /@(?:Get|Post|Put|Patch|Delete)\(|(?:(?:app|routes?|router|server|fastify|instance)|^)[ \t]*\.(?:get|post|put|patch|delete)(?:<[^()]{0,200}>)?\(\s*['"`]\/[^'"`]{0,200}['"`]\s*,/gim;

function evaluate(
  modules: StaticModules,
  { source, plugin }: MainModule,
  expectedPort: number,
): { readonly routes: readonly Route[]; readonly port?: Value } {
  if (modules.project.dependency('@adonisjs/core')) return { routes: adonisRoutes(modules) };
  if (source === undefined)
    return { routes: modules.project.dependency('next') ? nextRoutes(modules) : [] };
  const routers = new Routers(modules);
  const nest = new Nest(modules);
  const exports = modules.load(source);
  if (plugin) routers.application().register(exports, new StaticObject(plugin));
  const pages = modules.project.dependency('next') ? nextRoutes(modules) : [];
  return {
    routes: [...nest.routes(), ...routers.routes(expectedPort), ...pages],
    port: nest.port ?? routers.portOf(expectedPort),
  };
}

function evaluateWithinLimits(project: NodeProject, main: MainModule, environment: Environment) {
  // The user may yet set the variables that have no value.
  const unset = Object.fromEntries(environment.unset.map((name) => [name, UNKNOWN] as const));
  try {
    const modules = new StaticModules(project, { ...unset, ...environment.values });
    return evaluate(modules, main, environment.port);
  } catch (error) {
    if (error instanceof RangeError) return { routes: [], port: undefined };
    throw error;
  }
}

const certainOf = (routes: readonly Route[]): readonly string[] =>
  routes.flatMap(({ method, path }) => (path === undefined ? [] : `${method} ${path}`));

export function apiOf(
  project: NodeProject,
  main: MainModule,
  environment: Environment,
  { guesses }: InitNotes,
): Api {
  const { routes, port } = evaluateWithinLimits(project, main, environment);
  const inSources = new Set(certainOf(routes));
  const openApi = openApiOf(project);
  const specified = certainOf(openApi?.routes ?? []);
  // A file that shares no route with the sources lacks a prefix, or describes another service.
  const usesFile = specified.some((each) => inSources.size === 0 || inSources.has(each));
  if (usesFile) guesses.push(`api has the routes of ${openApi?.file}`);
  const all = [...new Set([...(usesFile ? specified : []), ...inSources])];
  const declared = [...project.sources.values()].flatMap((code) => code.match(DECLARATION) ?? []);
  const hasUncertain = [...routes, ...(openApi?.routes ?? [])].some(({ path }) => !path);
  return {
    routes: all,
    isIncomplete: hasUncertain || all.length === 0 || declared.length > all.length,
    port: /^[1-9]\d{1,4}$/.test(String(port)) ? Number(port) : undefined,
  };
}
