import { expect, test } from 'vitest';
import { backendWith, deploymentIn, serverWith, verdictIn } from '../../dev/testing/backends.ts';
import { run } from '../behaviour.ts';

const DRIVERS = {
  postgres: `import pg from 'pg';
    const pool = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres', connectionTimeoutMillis: 2_000 });
    const connect = () => pool.connect();
    const sql = async (text, db = pool) => (await db.query(text)).rows;`,
  mariadb: `import mysql from 'mysql2/promise';
    const pool = mysql.createPool('mysql://root@db/app');
    const connect = () => pool.getConnection();
    const sql = async (text, db = pool) => (await db.query(text))[0];`,
};

const SCHEMA = `create table tags (id serial primary key, name text, guard varchar(9) unique, made timestamp(6) default current_timestamp(6));
  create table notes (tag int, state text);
  create table counters (n int, changed timestamp(6) null); insert into counters (n) values (0);`;

const HELPERS = `import { Redis } from 'ioredis';
  async function transaction(work) {
    const db = await connect();
    try { await db.query('begin'); const result = await work((text) => sql(text, db)); await db.query('commit'); return result; }
    catch (error) { await db.query('rollback'); throw error; } finally { db.release(); }
  }
  const findOrCreate = async (guard) => {
    if ((await sql('select 1 from tags')).length === 0) await sql(\`insert into tags (name, guard) values ('a', \${guard})\`).catch(() => {});
    return [200];
  };`;

const ROUTES = `{
  '/duplicate': () => findOrCreate('null'),
  '/unique': () => findOrCreate("'a'"),
  async '/next'() { await sql("insert into tags (name) values ('b')"); return [200]; },
  async '/statement'() { await sql("insert into tags (name) select 'a' where not exists (select 1 from tags)"); return [200]; },
  '/nested': () => transaction(async () => [200, await sql('select 1')]),
  '/halves': async () => { await sql("insert into notes values (1, 'a')"); await sql('update counters set n = n + 1'); return [200]; },
  '/whole': () => transaction(async (run) => { await run("insert into notes values (1, 'a')"); await run('update counters set n = n + 1'); return [200]; }),
  async '/logged'() {
    await sql("insert into notes values (1, 'request')");
    const [{ n }] = await sql('select n from counters');
    return [(await sql(\`update counters set n = n + 1, changed = now() where n = \${n} returning 1\`)).length > 0 ? 200 : 409];
  },
  async '/long'() {
    const [{ n }] = await sql('select n from counters');
    await sql('update counters set n = ' + (n + 1));
    for (let index = 0; index < 30; index++) await sql('select name from tags where id = ' + index);
    return [200];
  },
  '/job': () => transaction(async (run) => {
    await run("insert into notes values (1, 'waiting')");
    await (globalThis.redis ??= new Redis('redis://cache')).lpush('jobs', 1);
    return [202];
  }),
  async '/cached'() {
    const redis = (globalThis.redis ??= new Redis('redis://cache/2'));
    await redis.hset('user:7', 'visits', Number(await redis.hget('user:7', 'visits')) + 1, 'at', Date.now());
    return [200];
  },
}`;

const WORKER = `${DRIVERS.postgres} ${HELPERS}
  for (const redis = new Redis('redis://cache'); await redis.brpop('jobs', 0); ) await sql("update notes set state = 'done'");`;

const REDIS = "cache: { database: { kind: 'redis' } }";

function backendFor(requests: string, { kind = 'postgres', programs = '', schema = '' } = {}) {
  return backendWith(
    {
      'schema.sql': SCHEMA + schema,
      'api.js': `${DRIVERS[kind]} ${HELPERS} ${serverWith(ROUTES)}`,
      'worker.js': WORKER,
    },
    `programs: { db: { database: { kind: '${kind}', prepare: './schema.sql' } }, api: './api.js', ${programs} },
      requests: { to: 'http://api', ${requests} }`,
  );
}

test.for(['postgres', 'mariadb'])(
  '%s: a duplicate row that no response shows is refused',
  async (kind) => {
    expect(await verdictIn(backendFor("concurrent: ['POST /duplicate']", { kind }), 1)).toMatch(
      /✗ the stored data and the calls.*db.tags has 1 extra row: {id: \d, name: "a".*ignore: \['db.tags'\]/s,
    );
  },
);

test.for(['postgres', 'mariadb'])(
  '%s: ids and times are learnt, and listed',
  { tags: 'deep' },
  async (kind) => {
    const folder = backendFor("concurrent: ['POST /unique', 'POST /next']", { kind });
    expect(await verdictIn(folder, 9)).toBe(
      'green: \nNot compared (exact value): db.tags.id, db.tags.made.',
    );
  },
);

test.for([
  [
    'a race within one statement',
    "concurrent: ['POST /statement']",
    {},
    8,
    /db.tags has 1 extra row/,
  ],
  [
    'a deadlock of a pool with a timeout',
    "concurrent: ['POST /nested']",
    {},
    3,
    /and then one got 500.*10 connections stayed idle/s,
  ],
  [
    'a log of retryable requests',
    "concurrent: ['POST /logged'], retryable: [409]",
    {},
    1,
    /must have no effect.*db.notes has 1 extra row: .*"request".*ignore: \['db.notes'\]/s,
  ],
  [
    'a request that races with its own job',
    "concurrent: ['POST /job']",
    { programs: `${REDIS}, worker: './worker.js'` },
    30,
    /In db.notes where tag is 1, state is "waiting" instead of "done"/,
  ],
  [
    'a lost update in another database of Redis',
    "concurrent: ['POST /cached']",
    { programs: REDIS },
    1,
    /In cache.2.user:\*, value.visits is "1" instead of "2"/,
  ],
  [
    'a large table',
    "concurrent: ['POST /whole']",
    { schema: "insert into notes select n, 'old' from generate_series(1, 6000) n;" },
    1,
    /Not compared \(too large\): db.notes/,
  ],
] as const)('the verdict on %s', { tags: 'deep' }, async ([, requests, options, runs, verdict]) => {
  expect(await verdictIn(backendFor(requests, options), runs)).toMatch(verdict);
});

test.for(['postgres', 'mariadb'])(
  '%s: each statement and result is a choice of its request, also after a flush',
  async (kind) => {
    const deployment = await deploymentIn(backendFor("concurrent: ['POST /halves']", { kind }));
    const [{ config }] = deployment.systematicSearch(1, undefined).take(1);
    const { choices } = run(deployment, config, 1, undefined).gate;
    const kindsOf = (index: number) =>
      choices
        .filter(({ request }) => request === index)
        .map((each) => each.kind)
        .join(' ')
        .replace(/ (?:wait|flush)/g, '');
    expect([kindsOf(0), kindsOf(1)]).toEqual(
      Array(2).fill('request statement message statement message'),
    );
  },
);

test('a crash between two statements is refused, unless they are one transaction', {
  tags: 'deep',
}, async () => {
  expect(await verdictIn(backendFor("concurrent: ['POST /halves']"), 10, 'crash')).toMatch(
    /insert into notes.*is killed.*Sent once without a crash.*db.notes has 1 extra row/s,
  );
  expect(await verdictIn(backendFor("concurrent: ['POST /whole']"), 14, 'crash')).toBe('green: ');
});

test('of many statements, the table shows those that conflict', { tags: 'deep' }, async () => {
  const text = await verdictIn(backendFor("concurrent: ['POST /long']"), 1);
  expect(
    [/select n from/g, /update counters/g, /from tags/g].map((each) => text.match(each)?.length),
  ).toEqual([2, 2, undefined]);
  expect(text).toMatch(
    /60 that are further from the conflict.*In db.counters where changed is null, n is 1 instead of 2/s,
  );
});
