/**
 * # The environment of a project's server
 *
 * Names come from its sources and its example of `.env`. An example may hold real hosts and secrets too, so only
 * numbers, durations and a few plain words are copied from it.
 */
import { DATABASES } from '../../programs/databases/definitions.ts';
import type { Notes, Project } from './project.ts';
import { prismaSchemaOf, type Servers } from './servers.ts';

export interface Environment {
  readonly port: number;
  readonly values: Readonly<Record<string, string>>;
  /** Variables of the example that have no value here. */
  readonly blanks: readonly string[];
}

const EXAMPLES = ['.env.example', '.env.sample', '.env.template', '.env.dist', 'env.example'];
const ASSIGNMENT = /^(?:export +)?([A-Za-z_]\w*) *= *['"]?([^'"\s#]*)/gm;
/** `process.env.A`, `process.env['A']`, Prisma's `env("A")`, convict's `env: 'A'` and Nest's `config.get('A')`. */
const READ =
  /\b(?:env(?:\.|(?:[[(]|: *)['"])|[cC]onfig(?:Service)?\.get\w*(?:<\w+>)?\(['"])([A-Z][A-Z\d_]+)\b/g;
const DESTRUCTURED = /\{([^{}]*)\}\s*=\s*process\.env\b/g;

const SECRET = /SECRET|PASS|PWD|SALT|CREDENTIAL|(?:TOKEN|KEY|PIN)S?$/;
const HARMLESS =
  /^(?:\d{1,7}(?:ms|[smhd])?|true|false|trace|debug|info|warn|error|development|production|test)$/;
/** Long enough for libraries that require 32 characters. */
const MADE_UP = 'made-up-for-the-simulation-00000';

const OF_SQL = /(?:^|_)(?:DB|DATABASE|POSTGRES(?:QL)?|PG|MYSQL|MARIADB|TYPEORM)_?(\w*)$/;
const OF_REDIS = /(?:^|_)(?:REDIS|VALKEY)_?(\w*)$/;
const OWN_PORT = /^(?:(?:APP|API|HTTP|SERVER)_)?PORT$/;
const OWN_HOST = /^(?:(?:APP|API|HTTP|SERVER)_)?HOST$/;

type Parts = readonly (readonly [part: RegExp, value: string])[];

const URL_PART = /^(?:\w+_)?(?:URL|URI|DSN|CONNECTION_?STRING)$/;

function partsOfSql(kind: NonNullable<Servers['sql']>): Parts {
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

const PARTS_OF_REDIS: Parts = [
  [URL_PART, `redis://redis:${DATABASES.redis.port}`],
  [/^HOST(?:NAME)?$/, 'redis'],
  [/^PORT$/, String(DATABASES.redis.port)],
  [/^(?:USER(?:NAME)?|PASS(?:WORD)?)$/, ''],
];

/** The value that leads a variable such as `DB_HOST` to a simulated server. */
function connectionValue(name: string, { sql, hasRedis }: Servers): string | undefined {
  const find = (parts: Parts, part: string | undefined) =>
    part === undefined ? undefined : parts.find(([pattern]) => pattern.test(part))?.[1];
  if (OF_REDIS.test(name))
    return hasRedis ? find(PARTS_OF_REDIS, OF_REDIS.exec(name)?.[1]) : undefined;
  return sql && find(partsOfSql(sql), name === 'DIRECT_URL' ? 'URL' : OF_SQL.exec(name)?.[1]);
}

function namesIn(code: string): readonly string[] {
  const destructured = Array.from(code.matchAll(DESTRUCTURED), ([, names]) => names).join();
  return [
    ...Array.from(code.matchAll(READ), ([, name = '']) => name),
    ...(destructured.match(/\b[A-Z][A-Z\d_]+\b/g) ?? []),
  ];
}

/** A literal in `listen` wins, because no variable changes it. */
const PORTS = [
  /\b(?:listen|serve)\(\s*(?:\{[^{}]*?\bport:\s*)?(\d{2,5})\b/,
  /\b(?:const|let|var) +(?:port|PORT) *= *(\d{2,5})\b/,
  /\b(?:env\.|_)PORT\b(?<!(?:DB|DATABASE|REDIS|PG|POSTGRES|MYSQL|SMTP|MAIL)_PORT)[ )]*(?:\|\||\?\?) *['"]?(\d{2,5})\b/,
];

function portOf(
  project: Project,
  example: ReadonlyMap<string, string>,
  { guessed }: Notes,
): number {
  const found = PORTS.flatMap((pattern) =>
    [...project.sources].map(([path, code]) => [path, pattern.exec(code)?.[1]] as const),
  );
  const [origin, port = '3000'] =
    [...found, ['the example of .env', example.get('PORT')] as const].find(
      ([, each]) => /^[1-9]\d*$/.test(each ?? '') && Number(each) < 65_536,
    ) ?? [];
  guessed.push(`api listens on port ${port}, ${origin ? `from ${origin}` : 'if it reads PORT'}`);
  return Number(port);
}

/** Fastify does so by default. */
function listensOnLoopback(project: Project): boolean {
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

export function environmentOf(project: Project, servers: Servers, notes: Notes): Environment {
  const assignments = project.read(EXAMPLES.find(project.isFile) ?? '').matchAll(ASSIGNMENT);
  const example = new Map(Array.from(assignments, ([, name = '', value = '']) => [name, value]));
  const port = portOf(project, example, notes);
  if (listensOnLoopback(project))
    notes.left.push("Let api listen on the host '0.0.0.0': requests come from other machines.");
  const read = [...project.sources.values(), prismaSchemaOf(project)].flatMap(namesIn);
  const names = new Set([...example.keys(), ...read, 'PORT']);
  // Without a known name, the conventional ones are the best guess.
  for (const [name, pattern] of [
    ['DATABASE_URL', OF_SQL],
    ['REDIS_URL', OF_REDIS],
  ] as const)
    if (![...names].some((each) => pattern.test(each) && connectionValue(each, servers)))
      names.add(name);
  const valueFor = (name: string): string | undefined => {
    if (OWN_PORT.test(name)) return String(port);
    if (OWN_HOST.test(name)) return '0.0.0.0';
    const given = example.get(name) ?? '';
    return (
      connectionValue(name, servers) ?? (SECRET.test(name) ? MADE_UP : HARMLESS.exec(given)?.[0])
    );
  };
  const values = [...names].flatMap((name) => {
    const value = valueFor(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  const blanks = [...example.keys()].filter((name) => valueFor(name) === undefined);
  if (values.some(([, value]) => value === MADE_UP))
    notes.guessed.push('secrets in `env` are made up');
  if (blanks.length > 0) notes.left.push(`Set in \`env\` what api needs of: ${blanks.join(', ')}.`);
  return { port, values: Object.fromEntries(values), blanks };
}
