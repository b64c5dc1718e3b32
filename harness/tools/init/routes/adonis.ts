/** # A model of the router of AdonisJS */
import type { StaticModules } from '../static/modules.ts';
import { callOf, functionOf, listOf, StaticObject, UNKNOWN, type Value } from '../static/values.ts';
import { METHODS, type Route, routeOf } from './route.ts';

const ROUTER_METHOD =
  /^(?:@adonisjs\/core\/services\/router|@ioc:Adonis\/Core\/Route|use\(\))\.(\w+)$/;

/** The actions of a resource, without those that only render forms. */
const ACTIONS = [
  ['index', 'GET', ''],
  ['store', 'POST', ''],
  ['show', 'GET', ':id'],
  ['update', 'PUT', ':id'],
  ['destroy', 'DELETE', ':id'],
] as const;

interface Declaration {
  readonly method: string;
  readonly parts: Value[];
  readonly action?: string;
  isRemoved?: boolean;
}

/** The result of declaring a route, a group or a resource. Its methods apply to all their routes. */
class Builder extends StaticObject {
  readonly #declarations: readonly Declaration[];

  constructor(declarations: readonly Declaration[]) {
    super();
    this.#declarations = declarations;
  }

  override get(key: string): Value {
    return functionOf(([first]) => {
      const names = listOf(first);
      for (const each of this.#declarations) {
        if (key === 'prefix') each.parts.unshift(first);
        if (key === 'domain') each.parts.unshift(UNKNOWN);
        if (key !== 'only' && key !== 'except') continue;
        each.isRemoved ||= names.includes(each.action) === (key === 'except');
        if (names.some((name) => typeof name !== 'string')) each.parts.unshift(UNKNOWN);
      }
      return this;
    });
  }
}

function declarationsOf(name: string, path: Value): readonly Declaration[] {
  const method = name.toUpperCase();
  const trimmed = typeof path === 'string' ? path.replace(/\/$/, '') : path;
  if (METHODS.includes(method)) return [{ method, parts: [trimmed] }];
  if (name !== 'resource') return [];
  const nested = typeof trimmed === 'string' ? trimmed.replaceAll('.', '/:id/') : trimmed;
  return ACTIONS.map(([action, verb, end]) => ({ action, method: verb, parts: [nested, end] }));
}

export function adonisRoutes(modules: StaticModules): readonly Route[] {
  const declarations: Declaration[] = [];
  modules.models.push((callee, [first]) => {
    const name = ROUTER_METHOD.exec(callee)?.[1];
    if (name === undefined) return undefined;
    const start = declarations.length;
    if (name === 'group') callOf(first);
    else
      declarations.push(
        ...declarationsOf(name, modules.evaluator.uncertainty > 0 ? UNKNOWN : first),
      );
    return new Builder(declarations.slice(start));
  });
  const path = modules.project.moduleAt('start/routes');
  if (path !== undefined) modules.load(path);
  return declarations
    .filter(({ isRemoved }) => !isRemoved)
    .map(({ method, parts }) => routeOf(method, parts));
}
