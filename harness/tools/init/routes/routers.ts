/**
 * # Models of the routers of Express, Fastify, Koa, Hono and hapi
 *
 * To list a project's routes, `../static/evaluator.ts` evaluates its main module without running it. Where the code
 * creates a router, it gets a `Router`, which records its routes and *mounts*: the routers nested under a prefix.
 */
import type { StaticModules } from '../static/modules.ts';
import {
  callOf,
  defaultOf,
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
import { autoloadedPlugins } from './autoload.ts';
import { METHODS, type Route, routeOf } from './route.ts';

const APPLICATION =
  /^(?:express|fastify(?:\.fastify)?|koa|(?:hono(?:\/\w+)?\.)?Hono|@hono\/zod-openapi\.OpenAPIHono|@hapi\/hapi\.server)$/i;
const ROUTER = /^(?:express\.Router|express-promise-router|(?:@koa\/|koa-)router(?:\.Router)?)$/;
const SERVE = /^(?:https?\.(?:createServer|Server)|@hono\/node-server\.serve)$/;
/** Methods that return their router, or a handler that stands for it. */
const CHAINED =
  /^(?:routes|middleware|callback|withTypeProvider|all|head|options|param|on|onError|notFound|disable|enable|addHook|addSchema|decorate\w*|set[A-Z]\w+)$/;

/** These bound routers that are mounted in a cycle, or many times. */
const MAX_MOUNTS = 1_000;
const MAX_PREFIXES = 30;

/** Returns the first path of an argument, or `UNKNOWN` unless that is empty or begins with a slash. */
const pathOf = (value: Value): Value => {
  const [path] = listOf(value);
  return typeof path === 'string' && /^(?:\/|$)/.test(path) ? path : UNKNOWN;
};

class Router extends StaticObject {
  prefix: Value = '';
  readonly routes: { readonly method: string; readonly path: Value }[] = [];
  readonly mounts: { readonly prefix: Value; readonly router: Router }[] = [];
  /** The router that is served or mounted for this one: itself, or the parent of a result of Hono's `basePath`. */
  root: Router = this;
  /** True for the result of Express' `route(path)`, whose methods take no path. */
  isRoute = false;
  readonly #routers: Routers;

  constructor(routers: Routers) {
    super();
    this.#routers = routers;
    routers.modules.evaluator.created(this);
  }

  override get(key: string): Value {
    if (this.fields.has(key)) return super.get(key);
    if (key === 'fetch') return this;
    const method = this.#method(key);
    return method ? functionOf((args) => (method(args) as Value) ?? this) : UNKNOWN;
  }

  #method(key: string): ((args: readonly Value[]) => unknown) | undefined {
    if (METHODS.includes(key.toUpperCase())) return (args) => this.#verb(key, args);
    switch (key) {
      case 'use':
        return (args) => this.use(args);
      case 'route':
        return (args) => this.#route(args);
      case 'openapi':
        return ([route]) => this.#route([route]);
      case 'register':
        return ([plugin, options]) => this.register(plugin, options);
      case 'basePath':
        return ([path]) => Object.assign(this.#child(path), { root: this.root });
      case 'prefix':
        return ([path]) => {
          this.prefix = this.#ifCertain(path);
        };
      case 'set':
        return ([name, value]) => void this.fields.set(`setting ${String(name)}`, value);
      case 'after':
        return ([callback]) => void callOf(callback);
      case 'listen':
        return ([port]) => this.#routers.serve(this, port);
      default:
        return CHAINED.test(key) ? () => this : undefined;
    }
  }

  #ifCertain(value: Value): Value {
    return this.#routers.modules.evaluator.isCertainFor(this) ? value : UNKNOWN;
  }

  #add(method: Value, path: Value): void {
    if (typeof method === 'string' && METHODS.includes(method.toUpperCase()))
      this.routes.push({ method: method.toUpperCase(), path: this.#ifCertain(pathOf(path)) });
  }

  #mount(prefix: Value, router: Router): Router {
    this.mounts.push({ prefix: this.#ifCertain(prefix), router });
    return router;
  }

  #child = (prefix: Value): Router => this.#mount(prefix, new Router(this.#routers));

  #verb(method: string, [first, second, ...rest]: readonly Value[]): Value {
    if (this.isRoute) this.#add(method, '');
    else if (second === undefined)
      return method === 'get' ? this.get(`setting ${String(first)}`) : this;
    // A route of Koa may have a name before its path.
    else this.#add(method, typeof second === 'string' && rest.length > 0 ? second : first);
    return this;
  }

  use(args: readonly Value[]): void {
    const [first] = args.flatMap(listOf);
    const isHandler = first instanceof StaticObject && isKnown(first);
    for (const each of args.flatMap(listOf))
      if (each instanceof Router) this.#mount(isHandler ? '' : pathOf(first), each.root);
  }

  #route([first, second]: readonly Value[]): Value {
    if (second !== undefined) this.use([first, second]);
    else if (typeof listOf(first)[0] !== 'object' || !isKnown(first))
      return Object.assign(this.#child(pathOf(first)), { isRoute: true });
    else
      for (const route of listOf(first))
        for (const method of listOf(fieldOf(route, 'method')))
          this.#add(method, fieldOf(route, 'url') ?? fieldOf(route, 'path'));
    return this;
  }

  register(module: Value, options: Value = new StaticObject()): void {
    const plugin = defaultOf(module);
    if (Array.isArray(plugin) || (plugin instanceof StaticObject && !plugin.call)) {
      for (const each of listOf(plugin)) this.#registerHapi(each, options);
      return;
    }
    // Fastify ignores the prefix of a plugin that shares its parent's context.
    const isShared = fieldOf(plugin, 'skip-override') === true;
    const prefix =
      options instanceof StaticObject && options.call ? UNKNOWN : fieldOf(options, 'prefix');
    if (/^(?:@fastify\/|fastify-)autoload(?:\.fastifyAutoload)?$/.test(nameOf(plugin))) {
      // Versions of autoload differ in what they do with a prefix beside `options`.
      const parent = this.#child(prefix === undefined ? '' : UNKNOWN);
      for (const each of autoloadedPlugins(this.#routers.modules, options))
        parent.register(...each);
    } else callOf(plugin, [isShared ? this : this.#child(prefix ?? ''), options, UNKNOWN]);
  }

  /** A plugin of hapi is an object, which up to two others may wrap under the key `plugin`. */
  #registerHapi(item: Value, options: Value): void {
    const inner = fieldOf(item, 'plugin') ?? item;
    const plugin = fieldOf(inner, 'plugin') ?? inner;
    const prefix = fieldOf(fieldOf(item, 'routes') ?? fieldOf(options, 'routes'), 'prefix');
    const own = fieldOf(item, 'options') ?? new StaticObject();
    callOf(fieldOf(plugin, 'register'), [this.#child(prefix ?? ''), own], plugin);
  }
}

/** Collects the routers that the evaluated modules create. */
export class Routers {
  readonly modules: StaticModules;
  readonly #applications: Router[] = [];
  /** The port of each application that a server uses. */
  readonly #served = new Map<Router, Value>();

  constructor(modules: StaticModules) {
    this.modules = modules;
    modules.models.push(this.#model);
  }

  #model: Model = (name, args) => {
    const [first, second] = args;
    if (APPLICATION.test(name)) return this.application();
    if (ROUTER.test(name)) {
      const prefix = name.includes('koa') ? fieldOf(first, 'prefix') : '';
      return Object.assign(new Router(this), { prefix: prefix ?? '' });
    }
    if (SERVE.test(name)) {
      const handler = args.map((each) => (each instanceof Router ? each : fieldOf(each, 'fetch')));
      const router = handler.find((each) => each instanceof Router);
      if (router) this.serve(router, name.startsWith('@hono') ? first : UNKNOWN);
      return router && new StaticObject({ listen: router.get('listen') });
    }
    if (name === 'koa-mount' || name === 'koa-compose') {
      const router = new Router(this);
      router.use(args);
      return router;
    }
    if (name === '@hono/zod-openapi.createRoute') return first;
    if (!/^fastify-plugin(?:\.fastifyPlugin)?$/.test(name) || !(first instanceof StaticObject))
      return undefined;
    first.fields.set('skip-override', fieldOf(second, 'encapsulate') !== true);
    return first;
  };

  application(): Router {
    const application = new Router(this);
    this.#applications.push(application);
    return application;
  }

  serve({ root }: Router, address: Value): void {
    this.#served.set(root, address instanceof StaticObject ? address.get('port') : address);
  }

  /** The application that receives the requests: of several, the one on the expected port. */
  #main(port: number): Router | undefined {
    const candidates = this.#served.size > 0 ? [...this.#served.keys()] : this.#applications;
    if (candidates.length === 1) return candidates[0];
    return candidates.find((each) => String(this.#served.get(each)) === String(port));
  }

  portOf(expected: number): Value {
    const main = this.#main(expected);
    return main && this.#served.get(main);
  }

  routes(port: number): readonly Route[] {
    const main = this.#main(port);
    const visits: { router: Router; parts: Value[] }[] = main
      ? [{ router: main, parts: [main.prefix] }]
      : [];
    // The loop also visits the routers that it adds.
    for (const { router: parent, parts } of visits)
      for (const { prefix, router } of parent.mounts)
        if (visits.length < MAX_MOUNTS && parts.length < MAX_PREFIXES)
          visits.push({ router, parts: [...parts, prefix, router.prefix] });
    return visits.flatMap(({ router, parts }) =>
      router.routes.map(({ method, path }) => routeOf(method, [...parts, path])),
    );
  }
}
