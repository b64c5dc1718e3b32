// @module-tag deep
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../dev/testing/pages.ts';
import { projectWith, simulate } from '../dev/testing/programs.ts';
import { postgres } from './databases/definitions.ts';
import { recordOf } from './record.ts';
import { traceRun, withTrace } from './trace.ts';
import { runBlocking } from './worldThread.ts';

/** Mimics an ORM's query builder: it sends nothing until it is awaited, and then only after awaits of its own. */
const ORM = `const { AsyncResource } = require('node:async_hooks');
exports.lazy = (pool, text) => ({
  then: (...reactions) => new AsyncResource('query').runInAsyncScope(async () => {
    await null;
    const client = await pool.connect();
    try { return await client.query(text); } finally { client.release(); }
  }).then(...reactions),
});`;

/** Each statement selects the number of the line that should be found. */
const API = `import pg from 'pg';
import { lazy } from 'orm';
const pool = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres', max: 1 });
const sql = (text) => pool.query(text);
await pool.query('select 5 as "on a new connection"');
await sql('select 6 as "through a wrapper"');
await sql('select 7 as "through it again"');
await lazy(pool, 'select 8 as "through a thenable"');
const client = await pool.connect();
const waiting = pool.query('select 10 as "sent within release"');
const first = client.query('select 11 as "directly"');
const second = client.query('select 12 as "queued behind it"');
await Promise.all([first, second]);
client.release();
await waiting;
await new Promise((done) => {
  pool.query('select 17 as "with a callback"', () => done());
});
await pool.query('select 19 as "without a result", pg_sleep(100)');`;

test('a statement is traced to its source line through pools, queues, wrappers and thenables', () => {
  const folder = projectWith({
    'node_modules/orm/index.js': ORM,
    'node_modules/orm/package.json': '{}',
    'api.js': API,
  });
  const run = simulate(folder, { programs: { db: postgres(), api: './api.js' } });
  const record = recordOf('test', run.worldConfig, run.checker, run.violation);
  const traced = runBlocking(traceRun(run, undefined));
  expect(traced.filter(({ isSilent }) => !isSilent)).toHaveLength(run.checker.steps.length);
  const { statements = [] } = withTrace(record, traced);
  expect(statements.map(({ text, source }) => `${source} ${text.split(' ')[1]}`)).toEqual(
    [5, 6, 7, 8, 11, 12, 10, 17, 19].map((line) => `api.js:${line} ${line}`),
  );
}, 120_000);

const COUNTER = `import { createServer } from 'node:http';
import { Redis } from 'ioredis';
const db = new Redis('redis://db');
createServer(async (request, response) => {
  const stock = Number((await db.get('stock')) ?? 1);
  if (stock > 0) await db.set('stock', stock - 1);
  response.writeHead(stock > 0 ? 200 : 409).end();
}).listen(80);`;

test('requests that share one connection have a column each in the terminal', () => {
  const cwd = projectWith({
    'api.js': COUNTER,
    'shop.js': `import { definePrograms, redis } from 'ironfleet/harness';
      export default definePrograms({ name: 'shop', programs: { db: redis(), api: './api.js' },
        requests: { to: 'http://api', concurrent: ['POST /buy'] } });`,
  });
  const args = [join(ROOT, 'dist/harness/cli.js'), 'campaign', 'shop.js', '--seed=1', '--jobs=1'];
  const { stdout } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect(stdout).toMatch(/│ client\d \(db ← api #1\) +│ client\d \(db ← api #1\) +│ sent by/);
  const rows = stdout.split('\n').map((line) => line.split('│').map((cell) => cell.trim()));
  for (const column of [1, 2]) {
    const statements = rows.filter((row) => /^[GS]ET /.test(row[column] ?? ''));
    expect(statements.map((row) => `${row[column]} ${row[3]}`)).toEqual([
      'GET stock api.js:5',
      'SET stock 0 api.js:6',
    ]);
  }
  expect(stdout).not.toMatch(/│ (?:INFO|CLIENT|HELLO)/);
}, 120_000);
