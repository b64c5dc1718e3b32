import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { backendWith, serverWith, verdictIn } from '../../dev/testing/backends.ts';
import { ROOT } from '../../dev/testing/pages.ts';

const API = `import pg from 'pg';
  const pool = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres' });
  for (const _ of [1, 2]) console.log('starting');
  ${serverWith(`{
    async '/add'() { return [201, (await pool.query("insert into notes values ('a') returning text")).rows]; },
    async '/broken'() { console.error('looking up'); await pool.query('select * from missing where id = $1', [7]); },
    '/crash': () => process.exit(3),
    '/peer': (request) => [400, request.socket.remoteAddress],
  }`).replace('listen(80)', "listen(80, 'localhost')")}`;

const projectFor = (requests: string): string =>
  backendWith(
    { 'api.js': API, 'schema.sql': 'create table notes (text text)' },
    `programs: { db: { database: { kind: 'postgres', prepare: './schema.sql' } }, api: 'api.js' },
     requests: { to: 'http://api', ${requests} }`,
  );

function campaignIn(cwd: string, ...options: string[]) {
  const args = [join(ROOT, 'dist/harness/cli.js'), 'campaign', './system.js', ...options];
  return spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
}

const campaign = (requests: string, ...options: string[]) =>
  campaignIn(projectFor(requests), ...options);

const BROKEN = `POST /broken (concurrent)
  api: looking up
  db: select * from missing where id = 7 → ERROR 42P01: relation "missing" does not exist
  response: 500 "relation \\"missing\\" does not exist"`;

test('--once shows each response with its log and statements', () => {
  const requests = "setup: ['POST /add'], concurrent: ['POST /broken'], after: ['GET /peer']";
  expect(campaign(requests, '--once')).toMatchObject({
    status: 1,
    stdout: `Start
  api: starting (2 times)

POST /add (setup)
  db: insert into notes values ('a') returning text → INSERT 0 1: {text: 'a'}
  response: 201 [{"text":"a"}]

${BROKEN}

GET /peer (after)
  response: 400 "127.0.0.1"

1 of 3 requests succeeded. These did not:
  POST /broken
  GET /peer
`,
  });
});

test.for([
  [
    "concurrent: Array(40).fill('POST /add')",
    0,
    /40 of 40 requests succeeded\.\nNo race was looked for/,
  ],
  [
    "concurrent: ['POST /add', 'POST /crash']",
    1,
    /response: 201.*POST \/crash.*exits with code 3.*1 of 2/s,
  ],
  ["to: 'http://api:81', concurrent: ['POST /add']", 1, /api:81, which listens only on port 80/],
] as const)('--once with %s', { tags: 'deep' }, ([requests, status, text]) => {
  expect(campaign(requests, '--once')).toMatchObject({
    status,
    stdout: expect.stringMatching(text),
  });
});

test('a campaign in which no request succeeds ends at once, and shows why', {
  tags: 'deep',
}, () => {
  const { status, stdout } = campaign("concurrent: ['POST /broken']", '--seed', '1');
  expect(status).toBe(1);
  expect(stdout).toContain(' of 2 behaviours ');
  expect(stdout).toContain(BROKEN);
});

test('a request that fails among others is shown while the campaign goes on', {
  tags: 'deep',
}, () => {
  const options = ['--seed', '1', '--runs', '10', '--jobs', '1'];
  const { status, stdout, stderr } = campaign(
    "concurrent: ['POST /add', 'POST /broken']",
    ...options,
  );
  expect(status).toBe(1);
  expect(stderr).toContain(`NOTE - This request has not succeeded so far:\n${BROKEN}`);
  expect(stdout).toContain(BROKEN);
});

test('a server that never listens ends the campaign, with its log', { tags: 'deep' }, () => {
  const folder = backendWith(
    { 'api.js': "console.log('waiting for the broker'); setInterval(() => {}, 1000);" },
    "programs: { api: 'api.js' }, requests: { to: 'http://api', concurrent: ['POST /a'] }",
  );
  const { status, stdout } = campaignIn(folder, '--seed', '1');
  expect(status).toBe(1);
  expect(stdout).toMatch(/ of 2 behaviours .*api: waiting for the broker\nNo request was sent/s);
});

test('a race between requests that all fail is still found', async () => {
  const api = `let failures = 0; ${serverWith(`{
    async '/login'() { const seen = failures; await sleep(5); failures = seen + 1; return [401]; },
    '/failures': () => [200, failures],
  }`)}`;
  const requests = "{ to: 'http://api', concurrent: ['POST /login'], after: ['GET /failures'] }";
  const folder = backendWith(
    { 'api.js': api },
    `programs: { api: 'api.js' }, requests: ${requests}`,
  );
  expect(await verdictIn(folder, 20)).toMatch(/^refused.*serial order/s);
});
