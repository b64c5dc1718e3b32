/**
 * # The environment of a project's server
 *
 * Values come from the start script and from the example file. Connections are pointed to the described servers, and
 * secrets are made up. Of the other variables that the sources read, only connections and secrets get a value.
 */
import { connectionValue } from './connections.ts';
import type { ExampleEnv } from './exampleEnv.ts';
import type { MainModule } from './mainModule.ts';
import type { InitNotes, NodeProject } from './project.ts';
import { isSecret, Secrets } from './secrets.ts';
import { type DatabaseServers, prismaSchemaOf } from './servers.ts';

export interface Environment {
  readonly port: number;
  /** Where the port was found, if anywhere. */
  readonly portOrigin: string | undefined;
  readonly values: Readonly<Record<string, string>>;
  /** Variables that are empty in the example file, or that a schema requires and the file lacks. */
  readonly unset: readonly string[];
}

/** `process.env.A`, `process.env['A']`, Prisma's `env("A")`, convict's `env: 'A'` and Nest's `config.get('A')`. */
const ENV_ACCESS =
  /\b(?:env(?:\.|(?:[[(]|: *)['"])|(?:[cC]onfig(?:Service)?|[eE]nv)\.get\w*(?:<\w+>)?\(['"])([A-Z][A-Z\d_]+)\b/g;
/** A field of a schema of zod, Joi, AdonisJS or envalid. */
const SCHEMA_FIELD =
  /\b([A-Z][A-Z\d_]+): *(?:(?:z|[jJ]oi|Env\.schema)\s*\.|(?:str|port|host|url)\()/g;
/** Reads that fail without the variable, but accept empty text. */
const REQUIRED = /\b(\w+)(?=: *z\.string\(\),)|(?<=getOrThrow(?:<string>)?\(['"])\w+/g;
const OPTIONAL = /optional|nullish|default/i;
const MAX_FIELD_LENGTH = 500;
const DESTRUCTURED = /\{([^{}]*)\}\s*=\s*process\.env\b/g;

/** Without options, the clients of PostgreSQL read the variables of libpq. */
const BARE_CLIENT = /new (?:pg\.)?(?:Pool|Client)\(\)|= postgres\(\)/;
const LIBPQ_VARIABLES = ['PGHOST', 'PGUSER', 'PGDATABASE'];

const LISTEN_PORT = /^(?:(?:APP|API|HTTP|SERVER|FASTIFY)_)?PORT$/;
const LISTEN_HOST = /^(?:(?:APP|API|HTTP|SERVER)_)?HOST$/;
/** Secrets of the server itself. A key of another service that the example omits would turn on its client. */
const OWN_SECRET = /JWT|SESSION|COOKIE|ENCRYPT|^(?:APP_|AUTH_|NEXTAUTH_)?(?:SECRET|KEY)/;
const REFERENCE = /\$\{(\w+)(?::?-([^}]*))?\}|\$([A-Z_]\w*)/g;
const MAX_VALUE_LENGTH = 10_000;

function namesIn(code: string): readonly string[] {
  const destructured = Array.from(code.matchAll(DESTRUCTURED), ([, names]) => names).join();
  return [
    ...[...code.matchAll(ENV_ACCESS), ...code.matchAll(SCHEMA_FIELD)].map(([, name = '']) => name),
    ...(destructured.match(/\b[A-Z][A-Z\d_]+\b/g) ?? []),
  ];
}

/** The fields of a schema that have no default. */
const requiredNamesIn = (code: string): readonly string[] =>
  Array.from(code.matchAll(SCHEMA_FIELD)).flatMap(({ 1: name = '', index }) => {
    const [field = ''] = code.slice(index, index + MAX_FIELD_LENGTH).split(/,\s*$/m, 1);
    const isRequired = /\bjoi\b/i.test(field) ? /required/.test(field) : !OPTIONAL.test(field);
    return isRequired ? name : [];
  });

const PORT_PATTERNS = [
  /\b(?:listen|serve)\(\s*(?:\{[^{}]*?\bport:\s*)?(\d{2,5})\b/,
  /\b(?:const|let|var) +(?:port|PORT) *= *(\d{2,5})\b/,
  /\benv\.(?:(?:APP|API|HTTP|SERVER)_)?PORT\b[ )]*(?:\|\||\?\?) *['"]?(\d{2,5})\b/,
];

function portOf(project: NodeProject, main: MainModule, { file, variables }: ExampleEnv) {
  const inSources = (patterns: readonly RegExp[]) =>
    (main.source === undefined || main.plugin ? [] : patterns).flatMap((pattern) =>
      [...project.sources].map(([path, code]) => [path, pattern.exec(code)?.[1]] as const),
    );
  const candidates = [
    // A literal wins, because no variable changes it.
    ...inSources(PORT_PATTERNS.slice(0, 2)),
    ['the script', main.env?.['PORT']] as const,
    ...[...variables].flatMap(([name, { value }]) =>
      LISTEN_PORT.test(name) ? [[file, value] as const] : [],
    ),
    ...inSources(PORT_PATTERNS.slice(2)),
  ];
  const [portOrigin, port = '3000'] =
    candidates.find(([, each]) => /^[1-9]\d*$/.test(each ?? '') && Number(each) < 65_536) ?? [];
  return { port: Number(port), portOrigin };
}

/** Resolves references such as `${APP_URL}`, as dotenv-expand and the shell do. */
function expand(values: Map<string, string>): void {
  for (const [name, value] of values) {
    const expanded = value.replace(REFERENCE, (text, braced, fallback, bare) => {
      const target = braced ?? bare;
      return (
        (target === name ? undefined : values.get(target)?.slice(0, MAX_VALUE_LENGTH))
        ?? fallback
        ?? text
      );
    });
    if (expanded.length <= MAX_VALUE_LENGTH) values.set(name, expanded);
  }
}

/** The variables that the description sets even if the project does not name them. */
function addDefaults(
  values: Map<string, string>,
  project: NodeProject,
  main: MainModule,
  servers: DatabaseServers,
): void {
  for (const [name, host] of [
    ['DATABASE_URL', /^db$|@db:/],
    ['REDIS_URL', /^redis(?:$|:)/],
  ] as const) {
    const url = connectionValue(name, '', servers);
    if (url && ![...values.values()].some((each) => host.test(each))) values.set(name, url);
  }
  const readsDefaults = [...project.sources.values()].some((code) => BARE_CLIENT.test(code));
  for (const name of readsDefaults && servers.sql === 'postgres' ? LIBPQ_VARIABLES : [])
    values.set(name, connectionValue(name, '', servers) ?? '');
  if (main.path.endsWith('ts') && project.dependency('@fastify/autoload'))
    values.set('FASTIFY_AUTOLOAD_TYPESCRIPT', '1');
  // Next.js serves its build only in production.
  if (main.path.endsWith('/bin/next')) values.set('NODE_ENV', 'production');
}

export function environmentOf(
  project: NodeProject,
  main: MainModule,
  example: ExampleEnv,
  servers: DatabaseServers,
  { guesses, todos }: InitNotes,
): Environment {
  const { port, portOrigin } = portOf(project, main, example);
  const variables = new Map(example.variables);
  for (const [name, value] of Object.entries(main.env ?? {}))
    variables.set(name, { value, comment: '' });
  const secrets = new Secrets();
  const valueFor = (name: string): string | undefined => {
    const variable = variables.get(name);
    const { value = '' } = variable ?? {};
    if (LISTEN_PORT.test(name)) return String(port);
    if (LISTEN_HOST.test(name) && !value.includes('/')) return '0.0.0.0';
    const connection = connectionValue(name, value, servers);
    if (connection !== undefined) return connection;
    if (!isSecret(name, value))
      return value.replace(/(?<=:\/\/)[^/@\s]+@/, 'made:up@') || undefined;
    const isNeeded = variable !== undefined || example.file === undefined || OWN_SECRET.test(name);
    return isNeeded ? secrets.valueFor(name, variable) : undefined;
  };
  const usedNames = [...project.sources.values(), prismaSchemaOf(project)].flatMap(namesIn);
  const values = new Map<string, string>();
  for (const name of new Set([...variables.keys(), ...usedNames, 'PORT'])) {
    const value = valueFor(name);
    if (value !== undefined) values.set(name, value);
  }
  for (const name of [...project.sources.values()].flatMap((code) => code.match(REQUIRED) ?? []))
    if (variables.has(name) && !values.has(name)) values.set(name, '');
  addDefaults(values, project, main, servers);
  expand(values);
  const required = [...project.sources.values()].flatMap(requiredNamesIn);
  const unset = [...new Set([...variables.keys(), ...required])].filter(
    (name) => !values.has(name),
  );
  if (example.file !== undefined) guesses.push(`\`env\` has the values of ${example.file}`);
  if (secrets.count > 0) guesses.push('secrets in `env` are made up');
  if (unset.length > 0)
    todos.push(`Set these variables in \`env\` if api needs them: ${unset.join(', ')}.`);
  return { port, portOrigin, values: Object.fromEntries(values), unset };
}
