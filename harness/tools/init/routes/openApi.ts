/** # The routes in a project's OpenAPI or Swagger file */
import { parse } from 'yaml';
import { z } from '../../../../impl/zod.ts';
import type { NodeProject } from '../project.ts';
import { UNKNOWN, type Value } from '../static/values.ts';
import { METHODS, type Route, routeOf } from './route.ts';

const FILE =
  /(?:^|\/)(?:[^/]*(?:open-?api|swagger)[^/]*|api(?:-?(?:docs|spec))?)\.(?:json|ya?ml)$/i;
const MAX_FILES = 5;
const MAX_BYTES = 3_000_000;

const servers = z
  .array(
    z.object({
      url: z.string(),
      variables: z.record(z.string(), z.object({ default: z.coerce.string() })).optional(),
    }),
  )
  .optional();

const document = z.object({
  basePath: z.string().optional(),
  servers,
  paths: z.record(z.string(), z.looseObject({ servers }).catch({})),
});

/** The path that all servers share. Local servers take priority, as a proxy may add to the path of others. */
function basePathOf(all: NonNullable<z.infer<typeof servers>>): Value {
  const urls = all.map(({ url, variables }) =>
    url.replace(/\{(\w+)\}/g, (text, name) => variables?.[name]?.default ?? text),
  );
  const local = urls.filter((url) => /^\/(?!\/)|\/\/(?:localhost|127\.0\.0\.1)\b/.test(url));
  const paths = (local.length > 0 ? local : urls).map((url) =>
    url.replace(/^(?:\w+:)?\/\/[^/]*|\/$/g, ''),
  );
  const [path = ''] = paths;
  return paths.every((each) => each === path) && /^(?:\/[^{]*)?$/.test(path) ? path : UNKNOWN;
}

function routesIn(file: string, text: string): readonly Route[] {
  try {
    const content = file.endsWith('json') ? JSON.parse(text) : parse(text, { logLevel: 'error' });
    const { basePath, servers: common = [], paths } = document.parse(content);
    return Object.entries(paths).flatMap(([path, item]) =>
      METHODS.filter((method) => method.toLowerCase() in item).map((method) =>
        routeOf(method, [basePath ?? basePathOf(item.servers ?? common), path]),
      ),
    );
  } catch {
    // The file only has the name of a specification.
    return [];
  }
}

/** Returns the first file that lists routes. */
export function openApiOf(
  project: NodeProject,
): { readonly file: string; readonly routes: readonly Route[] } | undefined {
  for (const file of project.files.filter((each) => FILE.test(each)).slice(0, MAX_FILES)) {
    const routes = routesIn(file, project.read(file, MAX_BYTES));
    if (routes.length > 0) return { file, routes };
  }
  return undefined;
}
