/** # The values that point variables such as `DB_HOST` to the described servers */
import { DATABASES } from '../../programs/databases/definitions.ts';
import { type DatabaseServers, DIALECTS } from './servers.ts';

const SQL_VARIABLE =
  /(?:^|_)(?:DB|DATABASE|POSTGRES(?:QL)?|PG|MYSQL|MARIADB|TYPEORM|SQL|RDS)_?(\w*)$/;
const REDIS_VARIABLE = /(?:^|_)(?:REDIS|VALKEY)_?(\w*)$/;
const OTHER_SERVER = /MONGO|INFLUX|CLICKHOUSE|DYNAMO|ELASTIC|PGADMIN|MSSQL/;

/** Pairs of a pattern for the end of a variable's name, such as `HOST` in `DB_HOST`, and the value that it gets. */
type Parts = readonly (readonly [part: RegExp, value: string | undefined])[];

const URL_PART = /(?:^|_)(?:URL|URI|DSN|CONNECTION_?STRING)(?:_UNPOOLED|_NON_POOLING)?$/;
const HOST_PART = /(?:^|_)HOST(?:NAME)?$/;
const PORT_PART = /(?:^|_)PORT$/;
const USER_PART = /(?:^|_)USER(?:_?NAME)?$/;
const PASSWORD_PART = /(?:^|(?<!USE)_)(?:PASS(?:WORD|WD)?|PWD)$/;

const HOST_AND_PORT = /^[\w.-]+:\d+$/;
const OFF = new Map(Object.entries({ true: 'false', 1: '0' }));

/** Values that turn TLS off. A program may treat any text as true, so only the example's enabled flags are set. */
const tlsParts = (example: string): Parts => [
  [/^SSL_?MODE$/, example === '' ? undefined : 'disable'],
  [/^(?:USE_|ENABLE_)?(?:SSL|TLS)(?:_ENABLED?|_REQUIRED)?$/, OFF.get(example)],
];

/** Returns the value of a variable for the SQL server `db`. `example` is its value in a file such as .env.example. */
function sqlValue(name: string, example: string, kind: keyof typeof DIALECTS): string | undefined {
  const [scheme, driver, user, database] =
    kind === 'postgres'
      ? ['postgres', 'pg', 'postgres', 'postgres']
      : ['mysql', 'mysql2', 'root', 'app'];
  const { port } = DATABASES[kind];
  const exampleScheme = /^(\w+):\/\//.exec(example)?.[1];
  const isOwnScheme = DIALECTS[kind].test(exampleScheme ?? '');
  const url = `${isOwnScheme ? exampleScheme : scheme}://${user}@db:${port}/${database}`;
  if (isOwnScheme || name === 'DIRECT_URL') return url;
  if (/^(?:http|mongo|redis)/.test(exampleScheme ?? '')) return undefined;
  return partOf(SQL_VARIABLE.exec(name)?.[1], [
    [URL_PART, HOST_AND_PORT.test(example) ? `db:${port}` : url],
    [HOST_PART, 'db'],
    [PORT_PART, String(port)],
    [USER_PART, user],
    [PASSWORD_PART, 'any'],
    [/^(?:(?:DB_?|DATABASE_)?NAME|DATABASE|DB)(?:_DEV\w*|_PROD\w*)?$/, database],
    [
      /^$/,
      /^(?!true$|false$)[a-z]\w*$/.test(example) && !DIALECTS[kind].test(example)
        ? database
        : undefined,
    ],
    [/^(?:DIALECT|TYPE)$/, DIALECTS[kind].test(example) ? example : scheme],
    [/^(?:CLIENT|CONNECTION|DRIVER)$/, example.includes('sqlite') ? driver : undefined],
    ...tlsParts(example),
  ]);
}

function redisValue(name: string, example: string): string | undefined {
  const { port } = DATABASES.redis;
  const url = `redis://redis:${port}${/\/\d+$/.exec(example)?.[0] ?? ''}`;
  if (/^rediss?:\/\//.test(example)) return url;
  if (example.startsWith('http')) return undefined;
  return partOf(REDIS_VARIABLE.exec(name)?.[1], [
    [URL_PART, HOST_AND_PORT.test(example) ? `redis:${port}` : url],
    [HOST_PART, 'redis'],
    [PORT_PART, String(port)],
    [USER_PART, ''],
    [PASSWORD_PART, ''],
    [/^ENABLED?$/, example === 'false' ? 'true' : undefined],
    ...tlsParts(example),
  ]);
}

const partOf = (part: string | undefined, parts: Parts): string | undefined =>
  part === undefined ? undefined : parts.find(([pattern]) => pattern.test(part))?.[1];

/** Returns `undefined` if the variable does not describe a connection to one of the servers. */
export function connectionValue(
  name: string,
  example: string,
  { sql, hasRedis }: DatabaseServers,
): string | undefined {
  if (OTHER_SERVER.test(name)) return undefined;
  if (REDIS_VARIABLE.test(name) || example.startsWith('redis'))
    return hasRedis ? redisValue(name, example) : undefined;
  return sql && sqlValue(name, example, sql);
}
