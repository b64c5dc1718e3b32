/** # The route handlers and API routes of Next.js */
import type { StaticModules } from '../static/modules.ts';
import {
  callOf,
  defaultOf,
  External,
  fieldOf,
  isKnown,
  StaticObject,
  UNKNOWN,
  type Value,
} from '../static/values.ts';
import { METHODS, type Route, routeOf } from './route.ts';

const HANDLER = /^(?:src\/)?app\/((?:.+\/)?)route\.[jt]s$/;
const API_ROUTE = /^(?:src\/)?pages\/(api(?:\/[^.]+?)?)(?:\/index)?\.[jt]s$/;

/** Reads a setting of next.config.js, also through the plugins that wrap it. */
function settingOf(modules: StaticModules, key: string): Value {
  const path = modules.project.moduleAt('next.config');
  if (path === undefined || !modules.project.sources.get(path)?.includes(key)) return undefined;
  let config = defaultOf(modules.load(path));
  while (config instanceof External) config = config.args[0] ?? UNKNOWN;
  if (config instanceof StaticObject && config.call) config = callOf(config, [UNKNOWN, UNKNOWN]);
  return isKnown(config) ? fieldOf(config, key) : UNKNOWN;
}

/** Route groups and slots are no part of the path. */
function pathOf(folder: string): string {
  const segments = folder.split('/').filter((each) => !/^(?:\(.*\)|@.*|)$/.test(each));
  return segments.join('/').replace(/\[(\w+)\]/g, ':$1');
}

export function nextRoutes(modules: StaticModules): readonly Route[] {
  const basePath = settingOf(modules, 'basePath') ?? '';
  const end = settingOf(modules, 'trailingSlash') === true ? '/' : '';
  const extensions = settingOf(modules, 'pageExtensions') ?? ['js', 'ts'];
  return [...modules.project.sources].flatMap(([file, code]) => {
    const handler = HANDLER.exec(file)?.[1];
    const folder = handler ?? API_ROUTE.exec(file)?.[1];
    if (folder === undefined || /(?:^|\/)_/.test(handler ?? '')) return [];
    const exports = handler === undefined ? undefined : modules.load(file);
    // An API route has one function for all methods, so only those that it names are known.
    const methods = METHODS.filter((method) =>
      exports instanceof StaticObject
        ? exports.fields.has(method)
        : new RegExp(`(?:method *[=!]==?|case) *['"]${method}['"]`).test(code),
    );
    const isPage = Array.isArray(extensions) && extensions.includes(file.slice(-2));
    if (methods.length === 0) return [routeOf('GET', [UNKNOWN])];
    return methods.map((method) =>
      routeOf(method, [basePath, isPage ? pathOf(folder) + end : UNKNOWN]),
    );
  });
}
