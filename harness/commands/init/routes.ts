/** # Searches the sources for Express, Fastify, Koa, Hono and Nest routes. The results are only suggestions. */
import { posix } from 'node:path';
import type { NodeProject } from './project.ts';

export interface Route {
  readonly method: string;
  readonly path: string;
}

/** Matches a call on a router, or a chained call. The receiver's name excludes calls on HTTP clients. */
const CALL =
  /(?:(?:app|routes?|router|server|fastify|instance)|\)|^)[ \t]*\.(get|post|put|patch|delete)(?:<[^()]{0,200}>)?\(\s*['"`](\/[\w/:.-]*)['"`]\s*,/gim;
const DECORATOR = /@(Controller|Get|Post|Put|Patch|Delete)\(\s*(?:['"]([\w/:.-]*)['"])?/g;
/** Match the prefix of a Koa router or Hono app, and the global prefix of a Nest app. */
const ROUTER_PREFIX = /(?:Router\(\{\s*prefix:|\.basePath\()\s*['"]([\w/.-]+)/;
const GLOBAL_PREFIX = /\.setGlobalPrefix\(\s*['"]([\w/.-]+)/;

/** Matches a router from another module, by variable name or import specifier. */
const ROUTER = String.raw`(?:(?:require|import)\(['"](?<specifier>[^'"]+)['"]\)|(?<name>\w+)(?:\.routes\(\))?)`;
const PREFIX = String.raw`['"](?<prefix>/[\w/:.-]*)['"]`;
const MOUNTS = [
  new RegExp(String.raw`\.(?:use|route)\(\s*(?:${PREFIX},\s*)?(?:\w+,\s*)*${ROUTER}\s*\)`, 'g'),
  new RegExp(String.raw`\.register\(\s*${ROUTER},\s*\{\s*prefix:\s*${PREFIX}`, 'g'),
];

const MAX_DEPTH = 5;

const specifierOf = (name: string, code: string): string | undefined =>
  new RegExp(String.raw`\b${name}\b[\w\s,}]{0,200}?(?:\bfrom|=\s*require\()\s*['"]([^'"]+)`).exec(
    code,
  )?.[1];

/** For each module that is mounted: the module that mounts it, and the prefix. */
function mountsIn(project: NodeProject): ReadonlyMap<string, { parent: string; prefix: string }> {
  const mounts = new Map<string, { parent: string; prefix: string }>();
  for (const [parent, code] of project.sources) {
    for (const { groups = {} } of MOUNTS.flatMap((pattern) => [...code.matchAll(pattern)])) {
      const { prefix = '', name = '', specifier = specifierOf(name, code) } = groups;
      const module =
        specifier?.startsWith('.') && project.moduleAt(posix.join(parent, '..', specifier));
      if (module) mounts.set(module, { parent, prefix });
    }
  }
  return mounts;
}

function decoratedRoutes(code: string, globalPrefix: string): readonly Route[] {
  let controller = '';
  return [...code.matchAll(DECORATOR)].flatMap(([, method = '', path = '']) => {
    if (method !== 'Controller') return { method, path: `${globalPrefix}/${controller}/${path}` };
    controller = path;
    return [];
  });
}

/** Returns the project's distinct routes, with path parameters replaced by 1. */
export function routesOf(project: NodeProject): readonly Route[] {
  const { sources } = project;
  const mounts = mountsIn(project);
  const prefixOf = (module: string, depth = 0): string => {
    const mount = depth < MAX_DEPTH ? mounts.get(module) : undefined;
    const routerPrefix = ROUTER_PREFIX.exec(sources.get(module) ?? '')?.[1] ?? '';
    return mount
      ? `${prefixOf(mount.parent, depth + 1)}/${mount.prefix}/${routerPrefix}`
      : routerPrefix;
  };
  const globalPrefix = [...sources.values()]
    .map((code) => GLOBAL_PREFIX.exec(code)?.[1])
    .find(Boolean);
  const routes = [...sources].flatMap(([module, code]) => [
    ...Array.from(code.matchAll(CALL), ([, method = '', path]) => ({
      method,
      path: `${prefixOf(module)}/${path}`,
    })),
    ...decoratedRoutes(code, globalPrefix ?? ''),
  ]);
  const normalised = routes.map(({ method, path }) => ({
    method: method.toUpperCase(),
    path: `/${path.replace(/:\w+/g, '1').split('/').filter(Boolean).join('/')}`,
  }));
  return [...new Map(normalised.map((route) => [`${route.method} ${route.path}`, route])).values()];
}
