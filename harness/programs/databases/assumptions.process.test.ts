// @module-tag deep
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { backendWith, verdictIn } from '../../dev/testing/backends.ts';
import { projectWith } from '../../dev/testing/programs.ts';
import { runBlocking } from '../worldThread.ts';
import { prepareDatabase } from './prepare.ts';

const CLIENTS = {
  postgres: `import pg from 'pg';
    const pool = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres' });
    const run = (text) => pool.query(text);`,
  mariadb: `import mysql from 'mysql2/promise';
    const pool = mysql.createPool('mysql://root@db/app');
    const run = (text) => pool.query(text);`,
  redis: `import { Redis } from 'ioredis';
    const client = new Redis('redis://db');
    const run = (text) => client.call(...text.split(' '));`,
};

/** Runs one behaviour without faults. */
function verdictOn(
  database: { kind: string },
  schema: string,
  code: string,
  checks: string,
  others = '',
) {
  const db = JSON.stringify({
    database: { ...database, ...(schema && { prepare: './schema.sql' }) },
  });
  const api = `${CLIENTS[database.kind]} ${code}; setInterval(() => {}, 1000);`;
  const folder = backendWith(
    { 'schema.sql': schema, 'api.js': api },
    `programs: { db: ${db}, api: './api.js', ${others} }, faults: [], ${checks}`,
  );
  return verdictIn(folder, 1);
}

const ACCOUNTS =
  'create table accounts (id int, balance int); insert into accounts values (1, 50), (2, 50);';
const SUM = "invariants: { 'the sum is 100': 'select sum(balance) = 100 from accounts' }";

test.for([
  ['is seen where the procedure waits', 'perform pg_sleep(0.005);', /^refused.*✗ the sum is 100/s],
  [
    'gets a note where it does not',
    '',
    /^green: \nNote: a procedure or script ran on db without a flush/,
  ],
] as const)('a commit without a flush %s', async ([, wait, verdict]) => {
  const schema = `${ACCOUNTS} create procedure transfer() language plpgsql as $$ begin
    update accounts set balance = 40 where id = 1; commit; ${wait} update accounts set balance = 60 where id = 2; end $$;`;
  const database = { kind: 'postgres', settings: { synchronous_commit: false } };
  expect(await verdictOn(database, schema, "await run('call transfer()')", SUM)).toMatch(verdict);
});

test('the events of MariaDB run', async () => {
  const schema = `${ACCOUNTS} create event fee on schedule every 1 second starts '2030-01-01 00:00:01' do update accounts set balance = 0;`;
  const database = { kind: 'mariadb', settings: { event_scheduler: true } };
  expect(await verdictOn(database, schema, "await run('select 1')", SUM)).toMatch(
    /✗ the sum is 100/,
  );
});

test.for([
  [
    undefined,
    /^not green: no program used database 0 of db.*\nNote: a program used database 1 of db/,
  ],
  ['1', /✗ there are no jobs/],
] as const)('queries of Redis with the database %s', async ([database, verdict]) => {
  const checks = `invariants: { 'there are no jobs': ['EVAL_RO', "return 1 - redis.call('EXISTS', 'jobs')", '0'] }`;
  const code = "await run('SELECT 1'); await run('RPUSH jobs 1')";
  expect(await verdictOn({ kind: 'redis', database }, '', code, checks)).toMatch(verdict);
});

const eventuallyRows = (count: number) =>
  `spec: { view: 'select 1 from t' }, eventually: { 'all rows are stored': (rows) => rows.length === ${count} }`;

test.for(['standby', 'walreceiver'])('a synchronous standby can be named %s', async (name) => {
  const database = { kind: 'postgres', settings: { synchronous_standby_names: name } };
  const standby = "standby: { database: { kind: 'postgres', replicaOf: 'db' } }";
  const code = "await run('insert into t values (1)')";
  expect(
    await verdictOn(database, 'create table t (n int);', code, eventuallyRows(1), standby),
  ).toBe('green: ');
});

test.for([
  ['postgres', 'clock_timestamp()'],
  ['mariadb', 'sysdate(6)'],
])(
  'in %s, %s advances within a statement, between sessions, and in `prepare`',
  async ([kind, now]) => {
    const insert = `insert into t values (${now}), (${now})`;
    const schema = `create table t (at timestamp(6) primary key); ${insert};`;
    const code = `await Promise.all([run('select 1'), run('select 1')]); await Promise.all([run('${insert}'), run('${insert}')])`;
    expect(await verdictOn({ kind }, schema, code, eventuallyRows(6))).toBe('green: ');
  },
);

test.for([
  ['create table t (\n  source text,\n  system text\n);', 1],
  ["load 'plpgsql';", 0],
] as const)('whether PostgreSQL caches the result of %j', ([sql, count]) => {
  const folder = projectWith({ 'schema.sql': sql });
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const database = { kind: 'postgres', prepare: './schema.sql' } as const;
  runBlocking(prepareDatabase('db', database, { folder, project: folder }, undefined));
  const names = readdirSync(join(folder, 'cache/ironfleet'));
  expect(names.filter((name) => name.startsWith('data-'))).toHaveLength(count);
});

test('prepared data is cached while its inputs are known and the same', () => {
  const folder = projectWith({});
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const entries = () =>
    readdirSync(join(folder, 'cache/ironfleet')).filter((name) => name.startsWith('data-'));
  let count = 0;
  // Each command prepares once, and another spelling of the folder stands for another command.
  const dumpAfter = (prepare: string): string => {
    const folders = { folder, project: folder + '/'.repeat(++count) };
    const { snapshot } = runBlocking(
      prepareDatabase('db', { kind: 'redis', prepare }, folders, undefined),
    );
    return readFileSync(join(snapshot, 'dump.rdb'), 'latin1');
  };
  writeFileSync(join(folder, 'seed.redis'), 'SET key first');
  const first = dumpAfter('./seed.redis');
  const [entry] = entries();
  const { ino } = statSync(join(folder, 'cache/ironfleet', entry));
  expect([dumpAfter('./seed.redis'), entries()]).toEqual([first, [entry]]);
  expect(statSync(join(folder, 'cache/ironfleet', entry)).ino).toBe(ino);
  writeFileSync(join(folder, 'cache/ironfleet', entry), 'damaged');
  expect(dumpAfter('./seed.redis')).toContain('first');
  writeFileSync(join(folder, 'seed.redis'), 'SET key other');
  expect(dumpAfter('./seed.redis')).toContain('other');
  writeFileSync(join(folder, 'seed.redis'), 'SET key first\nMODULE LIST');
  dumpAfter('./seed.redis');
  expect(entries()).toHaveLength(2);
});
