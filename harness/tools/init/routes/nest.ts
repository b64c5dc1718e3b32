/**
 * # A model of the application, modules and controllers of NestJS
 *
 * To list a project's routes, `../static/evaluator.ts` evaluates its main module without running it. This model stands
 * in for the calls into NestJS, and records the root module and the prefixes. `routes` then reads the decorators.
 */
import type { StaticModules } from '../static/modules.ts';
import {
  callOf,
  concatenate,
  External,
  fieldOf,
  functionOf,
  isKnown,
  listOf,
  type Model,
  nameOf,
  StaticObject,
  UNKNOWN,
  type Value,
} from '../static/values.ts';
import { METHODS, type Route, routeOf } from './route.ts';

const shortName = (name: string): string => name.replace(/^@nestjs\/\w+\./, '');

/** Returns the arguments of a decorator, or `undefined` if the member lacks it. */
function argumentsOf(
  decorators: readonly Value[] = [],
  name: string,
): readonly Value[] | undefined {
  for (const each of decorators) {
    if (!(each instanceof External)) continue;
    if (shortName(each.name).toUpperCase() === `${name.toUpperCase()}()`) return each.args;
    const nested = each.name.endsWith('applyDecorators()') && argumentsOf(each.args, name);
    if (nested) return nested;
  }
  return undefined;
}

const trimmed = (path: Value): Value =>
  typeof path === 'string' ? path.replace(/\/+/g, '/').replace(/^\/|\/$/g, '') : path;

export class Nest {
  port: Value;
  readonly #modules: StaticModules;
  /** The arguments of the calls that configure the application. */
  readonly #settings = new Map<string, readonly Value[]>();
  /** What `ConfigModule` has loaded. */
  readonly #config = new StaticObject();
  /** The prefixes that `RouterModule` assigns to modules. The key is unknown if a module is. */
  readonly #prefixes = new Map<Value, Value>();
  #root: Value;

  constructor(modules: StaticModules) {
    this.#modules = modules;
    modules.models.push(this.#model);
  }

  #model: Model = (name, [first, second]) => {
    switch (shortName(name)) {
      case 'NestFactory.create':
        this.#root ??= first;
        return this.#application();
      case 'registerAs':
        return functionOf(() => new StaticObject({ [String(first)]: callOf(second) }));
      case 'ConfigModule.forRoot':
        for (const load of listOf(fieldOf(first, 'load'))) this.#config.assign(callOf(load));
        this.#config.isOpen ||= !!(
          fieldOf(first, 'validationSchema') ?? fieldOf(first, 'validate')
        );
        return UNKNOWN;
      case 'RouterModule.register':
        this.#addPrefixes(first, '');
        return UNKNOWN;
      default:
        return undefined;
    }
  };

  #addPrefixes(routes: Value, parent: Value): void {
    for (const route of listOf(routes)) {
      const path = fieldOf(route, 'path');
      const prefix = concatenate([parent, path ?? ''], '/');
      const module = path === undefined || !isKnown(route) ? route : fieldOf(route, 'module');
      this.#prefixes.set(isKnown(module) ? module : UNKNOWN, prefix);
      if (isKnown(route)) this.#addPrefixes(fieldOf(route, 'children'), prefix);
    }
  }

  #application(): StaticObject {
    const { evaluator, env } = this.#modules;
    const application = evaluator.created(new StaticObject());
    const read = functionOf(([key, fallback]) => {
      if (typeof key !== 'string') return UNKNOWN;
      const value = env.get(key) ?? key.split('.').reduce<Value>(fieldOf, this.#config);
      return value ?? (fallback instanceof StaticObject ? undefined : fallback);
    });
    const config = new StaticObject({ get: read, getOrThrow: read });
    const get = functionOf(([token]) =>
      nameOf(token).endsWith('ConfigService') ? config : UNKNOWN,
    );
    const listen = functionOf(([port]) => {
      this.port = port;
      return UNKNOWN;
    });
    application.assign(new StaticObject({ get, listen })).isOpen = true;
    for (const name of ['setGlobalPrefix', 'enableVersioning']) {
      const configure = functionOf((args) => {
        this.#settings.set(name, evaluator.isCertainFor(application) ? args : [UNKNOWN]);
        return application;
      });
      application.fields.set(name, configure);
    }
    return application;
  }

  /** A call that is in the sources, but that evaluation did not reach, has unknown arguments. */
  #setting(name: string): readonly Value[] | undefined {
    if (!this.#settings.has(name) && this.#modules.project.mentions(`.${name}(`))
      this.#settings.set(name, [UNKNOWN]);
    return this.#settings.get(name);
  }

  #versionPrefix(declared: Value): Value {
    const setting = this.#setting('enableVersioning');
    if (setting === undefined) return '';
    const [options] = setting;
    const [version] = listOf(declared ?? fieldOf(options, 'defaultVersion'));
    if (version === undefined || nameOf(version).endsWith('VERSION_NEUTRAL')) return '';
    if (options !== undefined && !nameOf(fieldOf(options, 'type')).endsWith('.URI')) return UNKNOWN;
    const prefix = fieldOf(options, 'prefix') ?? 'v';
    return concatenate([prefix === false ? '' : prefix, version]);
  }

  #globalPrefix(method: string, path: Value): Value {
    const [prefix = '', options] = this.#setting('setGlobalPrefix') ?? [];
    for (const each of listOf(fieldOf(options, 'exclude'))) {
      const isText = typeof each === 'string';
      const excluded = trimmed(isText ? each : fieldOf(each, 'path'));
      if (typeof excluded !== 'string' || typeof path !== 'string') return UNKNOWN;
      const verb = isText ? 'ALL' : nameOf(fieldOf(each, 'method')).split('.').at(-1);
      const [stem = '', pattern] = excluded.split(/\/?[:*({]/);
      if (pattern === undefined ? path !== excluded : !path.startsWith(stem)) continue;
      if (pattern !== undefined || !verb) return UNKNOWN;
      if (verb === 'ALL' || verb === method) return '';
    }
    return prefix;
  }

  #controllerRoutes(controller: Value, modulePrefix: Value): readonly Route[] {
    if (!(controller instanceof StaticObject)) return [];
    const [options]: readonly Value[] = argumentsOf(
      controller.decorators.get(''),
      'Controller',
    ) ?? [UNKNOWN];
    const settings =
      options instanceof StaticObject ? options : new StaticObject({ path: options });
    const base = settings.get('host') ? UNKNOWN : (listOf(settings.get('path'))[0] ?? '');
    const prototype = controller.get('prototype');
    const members = prototype instanceof StaticObject ? [...prototype.decorators.values()] : [];
    return members.flatMap((decorators) =>
      METHODS.flatMap((method) => {
        const args = argumentsOf(decorators, method);
        if (args === undefined) return [];
        const path = trimmed(concatenate([modulePrefix, base, listOf(args[0])[0] ?? ''], '/'));
        const version = argumentsOf(decorators, 'Version')?.[0] ?? settings.get('version');
        return routeOf(method, [
          this.#globalPrefix(method, path),
          this.#versionPrefix(version),
          path,
        ]);
      }),
    );
  }

  /** The routes of the controllers in the root module and in all modules that it imports. */
  routes(): readonly Route[] {
    const modules = new Set([this.#root]);
    const routes: Route[] = [];
    // The loop also visits the modules that it adds.
    for (const module of modules) {
      if (module instanceof External && module.name.endsWith('forwardRef()'))
        modules.add(callOf(module.args[0]));
      if (!(module instanceof StaticObject) || !isKnown(module)) continue;
      // A dynamic module is its own metadata, and names its class.
      const [metadata] = argumentsOf(module.decorators.get(''), 'Module') ?? [module];
      const moduleClass = fieldOf(metadata, 'module') ?? module;
      for (const each of [moduleClass, ...listOf(fieldOf(metadata, 'imports'))]) modules.add(each);
      const prefix =
        this.#prefixes.get(moduleClass) ?? (this.#prefixes.has(UNKNOWN) ? UNKNOWN : '');
      for (const controller of listOf(fieldOf(metadata, 'controllers')))
        routes.push(...this.#controllerRoutes(controller, prefix));
    }
    return routes;
  }
}
