/** # The routes that a search of the sources finds for Express, Fastify, Koa, Hono and Nest. They are only suggestions. */
import { posix } from 'node:path';
import type { Project } from './project.ts';

export interface Route {
  readonly method: string;
  readonly path: string;
}

/** A call on a router, or one in a chain. Those of HTTP clients have other receivers. */
const CALL =
  /(?:(?:app|routes?|router|server|fastify|instance)|\)|^)[ \t]*\.(get|post|put|patch|delete)(?:<[^()]{0,200}>)?\(\s*['"`](\/[\w/:.-]*)['"`]\s*,/gim;
const DECORATOR = /@(Controller|Get|Post|Put|Patch|Delete)\(\s*(?:['"]([\w/:.-]*)['"])?/g;
/** A prefix for all routes of a Koa router or a Hono app, and for all of Nest. */
const OWN_PREFIX = /(?:Router\(\{\s*prefix:|\.basePath\()\s*['"]([\w/.-]+)/;
const GLOBAL_PREFIX = /\.setGlobalPrefix\(\s*['"]([\w/.-]+)/;

/** A router of another module, by its name or its specifier, below a prefix. */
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
function mountsIn(project: Project): ReadonlyMap<string, { parent: string; prefix: string }> {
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

function decoratedIn(code: string, globalPrefix: string): readonly Route[] {
  let controller = '';
  return [...code.matchAll(DECORATOR)].flatMap(([, method = '', path = '']) => {
    if (method !== 'Controller') return { method, path: `${globalPrefix}/${controller}/${path}` };
    controller = path;
    return [];
  });
}

/** Parameters are replaced by 1. */
export function routesOf(project: Project): readonly Route[] {
  const { sources } = project;
  const mounts = mountsIn(project);
  const prefixOf = (module: string, depth = 0): string => {
    const mount = depth < MAX_DEPTH ? mounts.get(module) : undefined;
    const own = OWN_PREFIX.exec(sources.get(module) ?? '')?.[1] ?? '';
    return mount ? `${prefixOf(mount.parent, depth + 1)}/${mount.prefix}/${own}` : own;
  };
  const globalPrefix = [...sources.values()]
    .map((code) => GLOBAL_PREFIX.exec(code)?.[1])
    .find(Boolean);
  const routes = [...sources].flatMap(([module, code]) => [
    ...Array.from(code.matchAll(CALL), ([, method = '', path]) => ({
      method,
      path: `${prefixOf(module)}/${path}`,
    })),
    ...decoratedIn(code, globalPrefix ?? ''),
  ]);
  const plain = routes.map(({ method, path }) => ({
    method: method.toUpperCase(),
    path: `/${path.replace(/:\w+/g, '1').split('/').filter(Boolean).join('/')}`,
  }));
  return [...new Map(plain.map((route) => [`${route.method} ${route.path}`, route])).values()];
}
