/** # A route of a project's server */
import { concatenate, type Value } from '../static/values.ts';

export const METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'];

export interface Route {
  readonly method: string;
  /** The full path, with 1 for each parameter. It is `undefined` if it is not certain. */
  readonly path: string | undefined;
}

/** Joins prefixes and a path. Wildcards and parameters with a pattern leave the path uncertain. */
export function routeOf(method: string, parts: readonly Value[]): Route {
  const text = concatenate(['', ...parts], '/');
  if (typeof text !== 'string') return { method, path: undefined };
  const path = text.replace(/:\w+\??|\{\w+\}/g, '1').replace(/\/+/g, '/');
  // Some routers distinguish a slash that ends the route's own path.
  const keepsSlash = path === '/' || /[^/]\/$/.test(String(parts.at(-1)));
  if (!/^[\w/.~@-]+$/.test(path)) return { method, path: undefined };
  return { method, path: keepsSlash ? path : path.replace(/\/$/, '') };
}
