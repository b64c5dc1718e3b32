/**
 * # The environment of a project's server
 *
 * Variable names come from the sources and from `.env.example` or a similar file. That file may hold real hosts and
 * secrets too, so only numbers, durations and a few plain words are copied from it.
 */
import { DATABASES } from '../../programs/databases/definitions.ts';
import type { InitNotes, NodeProject } from './project.ts';
import { type DatabaseServers, prismaSchemaOf } from './servers.ts';

export interface Environment {
  readonly port: number;
  readonly values: Readonly<Record<string, string>>;
  /** Variables in the example file for which no value was chosen. */
  readonly unset: readonly string[];
}

const EXAMPLE_FILES = ['.env.example', '.env.sample', '.env.template', '.env.dist', 'env.example'];
const ASSIGNMENT = /^(?:export +)?([A-Za-z_]\w*) *= *['"]?([^'"\s#]*)/gm;
/** `process.env.A`, `process.env['A']`, Prisma's `env("A")`, convict's `env: 'A'` and Nest's `config.get('A')`. */
const ENV_ACCESS =
  /\b(?:env(?:\.|(?:[[(]|: *)['"])|[cC]onfig(?:Service)?\.get\w*(?:<\w+>)?\(['"])([A-Z][A-Z\d_]+)\b/g;
const DESTRUCTURED = /\{([^{}]*)\}\s*=\s*process\.env\b/g;

const SECRET = /SECRET|PASS|PWD|SALT|CREDENTIAL|(?:TOKEN|KEY|PIN)S?$/;
const HARMLESS =
  /^(?:\d{1,7}(?:ms|[smhd])?|true|false|trace|debug|info|warn|error|development|production|test)$/;
/** Long enough for libraries that require 32 characters. */
const FAKE_SECRET = 'made-up-for-the-simulation-00000';

const SQL_VARIABLE = /(?:^|_)(?:DB|DATABASE|POSTGRES(?:QL)?|PG|MYSQL|MARIADB|TYPEORM)_?(\w*)$/;
const REDIS_VARIABLE = /(?:^|_)(?:REDIS|VALKEY)_?(\w*)$/;
const LISTEN_PORT = /^(?:(?:APP|API|HTTP|SERVER)_)?PORT$/;
const LISTEN_HOST = /^(?:(?:APP|API|HTTP|SERVER)_)?HOST$/;

type ConnectionParts = readonly (readonly [part: RegExp, value: string])[];

const URL_PART = /^(?:\w+_)?(?:URL|URI|DSN|CONNECTION_?STRING)$/;

function sqlParts(kind: NonNullable<DatabaseServers['sql']>): ConnectionParts {
  const [scheme, user, password, database] =
    kind === 'postgres'
      ? ['postgres', 'postgres', 'any', 'postgres']
      : ['mysql', 'root', '', 'app'];
  const { port } = DATABASES[kind];
  return [
    [URL_PART, `${scheme}://${user}@db:${port}/${database}`],
    [/^HOST(?:NAME)?$/, 'db'],
    [/^PORT$/, String(port)],
    [/^USER(?:NAME)?$/, user],
    [/^(?:PASS(?:WORD)?|PWD)$/, password],
    [/^(?:NAME|DATABASE|DB)$/, database],
    [/^(?:DIALECT|TYPE)$/, scheme],
    [/^SSL$/, 'false'],
  ];
}

const REDIS_PARTS: ConnectionParts = [
  [URL_PART, `redis://redis:${DATABASES.redis.port}`],
  [/^HOST(?:NAME)?$/, 'redis'],
  [/^PORT$/, String(DATABASES.redis.port)],
  [/^(?:USER(?:NAME)?|PASS(?:WORD)?)$/, ''],
];

/** Returns the value that points a variable such as `DB_HOST` to a simulated server. */
function connectionValue(name: string, { sql, hasRedis }: DatabaseServers): string | undefined {
  const find = (parts: ConnectionParts, part: string | undefined) =>
    part === undefined ? undefined : parts.find(([pattern]) => pattern.test(part))?.[1];
  if (REDIS_VARIABLE.test(name))
    return hasRedis ? find(REDIS_PARTS, REDIS_VARIABLE.exec(name)?.[1]) : undefined;
  return sql && find(sqlParts(sql), name === 'DIRECT_URL' ? 'URL' : SQL_VARIABLE.exec(name)?.[1]);
}

function namesIn(code: string): readonly string[] {
  const destructured = Array.from(code.matchAll(DESTRUCTURED), ([, names]) => names).join();
  return [
    ...Array.from(code.matchAll(ENV_ACCESS), ([, name = '']) => name),
    ...(destructured.match(/\b[A-Z][A-Z\d_]+\b/g) ?? []),
  ];
}

/** A literal in `listen` wins, because no variable changes it. */
const PORT_PATTERNS = [
  /\b(?:listen|serve)\(\s*(?:\{[^{}]*?\bport:\s*)?(\d{2,5})\b/,
  /\b(?:const|let|var) +(?:port|PORT) *= *(\d{2,5})\b/,
  /\b(?:env\.|_)PORT\b(?<!(?:DB|DATABASE|REDIS|PG|POSTGRES|MYSQL|SMTP|MAIL)_PORT)[ )]*(?:\|\||\?\?) *['"]?(\d{2,5})\b/,
];

function portOf(
  project: NodeProject,
  example: ReadonlyMap<string, string>,
  { guesses }: InitNotes,
): number {
  const candidates = PORT_PATTERNS.flatMap((pattern) =>
    [...project.sources].map(([path, code]) => [path, pattern.exec(code)?.[1]] as const),
  );
  const [origin, port = '3000'] =
    [...candidates, ['the example .env file', example.get('PORT')] as const].find(
      ([, each]) => /^[1-9]\d*$/.test(each ?? '') && Number(each) < 65_536,
    ) ?? [];
  guesses.push(`api listens on port ${port}, ${origin ? `from ${origin}` : 'if it reads PORT'}`);
  return Number(port);
}

/** True if the server seems to listen only on localhost, which is Fastify's default. */
function listensOnLoopback(project: NodeProject): boolean {
  const calls = [...project.sources.values()].flatMap(
    (code) => code.match(/\.listen\([^;]{0,120}/g) ?? [],
  );
  const isFastify = project.dependency('fastify', '@nestjs/platform-fastify') !== undefined;
  return calls.some((call) =>
    /['"](?:localhost|127\.0\.0\.1)['"]/.test(call)
      ? !/env\.\w*HOST/.test(call)
      : isFastify && !/\bhost\b|0\.0\.0\.0/i.test(call),
  );
}

export function environmentOf(
  project: NodeProject,
  servers: DatabaseServers,
  notes: InitNotes,
): Environment {
  const assignments = project.read(EXAMPLE_FILES.find(project.isFile) ?? '').matchAll(ASSIGNMENT);
  const example = new Map(Array.from(assignments, ([, name = '', value = '']) => [name, value]));
  const port = portOf(project, example, notes);
  if (listensOnLoopback(project))
    notes.todos.push("Let api listen on the host '0.0.0.0': requests come from other machines.");
  const usedNames = [...project.sources.values(), prismaSchemaOf(project)].flatMap(namesIn);
  const names = new Set([...example.keys(), ...usedNames, 'PORT']);
  // Without a known name, the conventional ones are the best guess.
  for (const [name, pattern] of [
    ['DATABASE_URL', SQL_VARIABLE],
    ['REDIS_URL', REDIS_VARIABLE],
  ] as const)
    if (![...names].some((each) => pattern.test(each) && connectionValue(each, servers)))
      names.add(name);
  const valueFor = (name: string): string | undefined => {
    if (LISTEN_PORT.test(name)) return String(port);
    if (LISTEN_HOST.test(name)) return '0.0.0.0';
    const exampleValue = example.get(name) ?? '';
    return (
      connectionValue(name, servers)
      ?? (SECRET.test(name) ? FAKE_SECRET : HARMLESS.exec(exampleValue)?.[0])
    );
  };
  const values = [...names].flatMap((name) => {
    const value = valueFor(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  const unset = [...example.keys()].filter((name) => valueFor(name) === undefined);
  if (values.some(([, value]) => value === FAKE_SECRET))
    notes.guesses.push('secrets in `env` are made up');
  if (unset.length > 0)
    notes.todos.push(`Set these variables in \`env\` if api needs them: ${unset.join(', ')}.`);
  return { port, values: Object.fromEntries(values), unset };
}
