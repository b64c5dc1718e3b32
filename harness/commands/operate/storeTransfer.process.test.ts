import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { ChangesForgottenError } from '../../../impl/store/client/storeWatch.ts';
import { STORED } from '../../dev/stored/services.ts';
import { CLI } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { RedisServer } from '../../dev/testing/servers/redisServer.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
const DAY = 86_400_000;
const ABOUT_A_DAY = expect.closeTo(DAY, -7);
let open: TestService;
let withUsers: TestService;
/** Only the tests of rights use a key, because it is slow to load. */
let target: readonly string[];

beforeAll(async () => {
  open = await TestService.create('IronRSLStore', join(directory, 'open'), {
    count: 1,
    useSsl: false,
  });
  withUsers = await TestService.create('IronRSLStore', join(directory, 'users'), {
    count: 1,
    administrators: 1,
    users: ['ann'],
  });
  await Promise.all([open.startAll(), withUsers.startAll(['storebytes=1MiB'])]);
  const right = ['ann', 'none', 'secret/', '--key', withUsers.administratorFile(1)];
  expect(await ironfleet('users', 'grant', withUsers.serviceFile, ...right)).toMatchObject({
    code: 0,
  });
});

beforeEach(() => {
  target = [open.serviceFile];
});

function logIn(): void {
  target = [withUsers.serviceFile, '--key', withUsers.userFile('ann')];
}

const kvArguments = (command: string, ...args: readonly string[]) => [
  'kv',
  command,
  ...target,
  ...args,
];
const kv = (command: string, ...args: readonly string[]) =>
  ironfleet(...kvArguments(command, ...args));
const toLines = (lines: readonly object[]) =>
  lines.map((line) => `${JSON.stringify(line)}\n`).join('');

function importLines(lines: readonly object[], ...args: readonly string[]) {
  const file = join(directory, 'input.jsonl');
  writeFileSync(file, toLines(lines));
  return kv('import', file, ...args);
}

async function exported(prefix: string): Promise<readonly object[]> {
  const { code, stdout } = await kv('export', '--prefix', prefix);
  expect(code).toBe(0);
  return stdout
    .split('\n')
    .slice(1, -2)
    .map((line) => JSON.parse(line));
}

const failure = (pattern: RegExp) => ({ code: 1, stderr: expect.stringMatching(pattern) });

test('copies bytes and times to live, and replaces or keeps existing keys', async () => {
  const binary = { keyBase64: 'YS//', base64: '/wA=' };
  const lines = [{ key: 'a/1', value: 'é', ttlMs: DAY }, binary, { key: 'other', value: '' }];
  expect((await importLines(lines, '--prefix', 'a/')).stdout).toBe(
    'Imported 2 keys; skipped 1 without the prefix\n',
  );
  const file = join(directory, 'a.jsonl');
  await kv('export', file, '--prefix', 'a/');
  await kv('set', 'a/1', 'newer');
  expect((await kv('import', file, '--if-missing')).stdout).toBe(
    'Imported 0 keys; kept 2 existing keys\n',
  );
  expect(await exported('a/')).toEqual([{ key: 'a/1', value: 'newer' }, binary]);
  expect((await kv('import', file)).stdout).toBe('Imported 2 keys, of which 2 existed\n');
  expect(await exported('a/')).toEqual([{ key: 'a/1', value: 'é', ttlMs: ABOUT_A_DAY }, binary]);
});

test('a cut-off file changes nothing, and a cut-off pipe reports what it changed', async () => {
  const lines = [
    { format: 'ironfleet-export', version: 1, revision: 1, prefix: '' },
    { key: 'b/1', value: '' },
  ];
  expect(await importLines(lines)).toMatchObject(failure(/line 3: .*cut off.*\nImported 0 keys/));
  expect(await exported('b/')).toEqual([]);
  const { status, stderr } = spawnSync(process.execPath, [CLI, ...kvArguments('import')], {
    input: toLines(lines),
  });
  expect({ code: status, stderr: `${stderr}` }).toEqual(failure(/cut off.*\nImported 1 key/));
  expect(await exported('b/')).toHaveLength(1);
});

test('a failed export leaves the earlier file', async () => {
  logIn();
  const file = join(directory, 'good.jsonl');
  writeFileSync(file, 'good');
  expect((await kv('export', file, '--prefix', 'c/')).code).toBe(2);
  expect(await kv('export', file, '--overwrite')).toMatchObject(failure(/may not read/));
  await kv('set', 'c/1', 'x'.repeat(10_000));
  const command = [
    process.execPath,
    CLI,
    ...kvArguments('export', file, '--overwrite', '--prefix', 'c/'),
  ];
  const { status, stderr } = spawnSync('sh', ['-c', 'ulimit -f 1; exec "$@"', 'sh', ...command], {
    env: { PATH: process.env['PATH'] },
  });
  expect({ code: status, stderr: `${stderr}` }).toEqual(failure(/EFBIG/));
  expect(readFileSync(file, 'utf8')).toBe('good');
  expect(readdirSync(directory).join()).not.toContain('unfinished');
});

test('names the first line that is denied or does not fit', async () => {
  logIn();
  const lines = ['d/1', 'd/2', 'd/3', 'secret/1', 'd/4'].map((key) => ({ key, value: '' }));
  expect(await importLines(lines)).toMatchObject(
    failure(/line 4, key 'secret\/1': .*may not write.*\nImported 3 keys\n/),
  );
  const large = [
    { key: 'd/5', value: '' },
    { key: 'd/6', value: 'x'.repeat(1 << 20) },
  ];
  expect(await importLines(large)).toMatchObject(
    failure(/line 2, .*limit of 1.0 MiB.*\nImported 1 key\n/),
  );
  expect(await exported('d/')).toHaveLength(4);
  expect(await importLines(lines, '--skip-invalid')).toMatchObject({
    code: 0,
    stdout: 'Imported 4 keys, of which 3 existed; skipped 1 that cannot be imported\n',
    stderr: expect.stringMatching(
      /^WARNING - Skipped line 4, key 'secret\/1': .*may not write.*\n$/,
    ),
  });
});

test('a lease of etcd needs a decision', async () => {
  const reply = [{ header: {}, kvs: [{ key: btoa('e/1'), value: btoa('v'), lease: 7 }], count: 1 }];
  expect(await importLines(reply)).toMatchObject(failure(/entry 1, key 'e\/1': .*--unknown-ttl/));
  expect((await importLines(reply, '--unknown-ttl', 'skip')).stdout).toContain('skipped 1');
  expect(await exported('e/')).toEqual([]);
  await importLines(reply, '--unknown-ttl', '1d');
  expect(await exported('e/')).toEqual([{ key: 'e/1', value: 'v', ttlMs: ABOUT_A_DAY }]);
  await kv('delete', 'e/1');
  await importLines(reply, '--unknown-ttl', 'never');
  expect(await exported('e/')).toEqual([{ key: 'e/1', value: 'v' }]);
});

test('the output of etcdctl with --keys-only replaces no value', async () => {
  await kv('set', 'f/1', 'v');
  const kvs = [{ key: btoa('f/1') }, { key: btoa('f/2') }];
  expect(await importLines([{ kvs }])).toMatchObject(failure(/--if-missing.*\nImported 0 keys/));
  const input = toLines([{ kvs }]);
  expect(spawnSync(process.execPath, [CLI, ...kvArguments('import')], { input }).status).toBe(1);
  expect((await importLines([{ kvs }], '--if-missing')).code).toBe(0);
  expect(await exported('f/')).toMatchObject([{ value: 'v' }, { value: '' }]);
  await importLines([{ kvs: [...kvs, { key: btoa('f/3'), value: btoa('w') }] }]);
  expect(await exported('f/')).toMatchObject([{ value: '' }, { value: '' }, { value: 'w' }]);
});

test('imports the strings of Redis, names its other keys, and never prints its password', async () => {
  const redis = await RedisServer.start();
  onTestFinished(() => redis.stop());
  const { client } = redis;
  await client.select(2);
  await client.mset(Array.from({ length: 1_500 }, (_, index) => [`r[x]/${index}`, 'v']).flat());
  await client.set('r[x]/timed', Buffer.of(255), 'PX', DAY);
  await client.lpush('r[x]/queue', 'job');
  await client.config('SET', 'requirepass', '1/hunter');
  const from = async (password: string, database: number, ...args: readonly string[]) => {
    const result = await kv(
      'import',
      `${redis.url.replace('//', `//default:${password}@`)}/${database}`,
      ...args,
    );
    expect(JSON.stringify(result)).not.toContain('hunter');
    return result;
  };
  expect(await from('hunter', 2)).toMatchObject(failure(/different user or password/));
  expect((await kv('export', `${redis.url.replace('//', '//:hunter@')}/0`)).stderr).toContain(
    'takes no URL',
  );
  expect((await from('x/hunter', 2)).code).toBe(2);
  expect(await from('1%2Fhunter', 99)).toMatchObject(failure(/out of range/));
  expect((await from('1%2Fhunter', 0)).stderr).toContain('Database 2 has keys too');
  expect(await from('1%2Fhunter', 2, '--prefix', 'r[x]')).toMatchObject(
    failure(/1 of type list: 'r\[x\]\/queue'/),
  );
  const entries = await exported('r');
  expect(entries).toHaveLength(1_501);
  expect(entries.at(-1)).toEqual({ key: 'r[x]/timed', base64: '/w==', ttlMs: ABOUT_A_DAY });
  expect((await from('1%2Fhunter', 2, '--strings-only')).code).toBe(0);
});

test('skips and lists the keys of Redis that cannot be imported', async () => {
  const redis = await RedisServer.start();
  onTestFinished(() => redis.stop());
  const { client } = redis;
  await client.mset('s/good', 'v', 's/secret', 'v');
  await client.set('s/late', 'v', 'PXAT', Date.UTC(9999, 0));
  await client.setrange('s/long', 64 * 2 ** 20, 'x');
  await client.lpush('s/list', 'job');
  await client.call('ACL', 'SETUSER', 'ann', 'on', '>pw', '+@all', '~s/good', '~s/l*');
  expect(await kv('import', redis.url, '--prefix', 's/late')).toMatchObject(
    failure(/key 's\/late': the time to live .*--skip-invalid/),
  );
  const url = redis.url.replace('//', '//ann:pw@');
  const { code, stdout, stderr } = await kv('import', url, '--skip-invalid');
  expect([code, stdout]).toEqual([0, 'Imported 1 key; skipped 4 that cannot be imported\n']);
  expect(stderr.trim().split('\n').sort()).toEqual([
    expect.stringMatching(/Skipped database 0, key 's\/late': the time to live/),
    expect.stringMatching(/Skipped database 0, key 's\/list': its type is list/),
    expect.stringMatching(/Skipped database 0, key 's\/long': the value has 67,108,865 bytes/),
    expect.stringMatching(/Skipped database 0, key 's\/secret': NOPERM/),
  ]);
  expect(await exported('s/')).toEqual([{ key: 's/good', value: 'v' }]);
});

test('an earlier export leaves the current holder of a lock', async () => {
  const store = await StoreClient.connect(open.serviceFile);
  onTestFinished(() => store.close());
  const file = join(directory, 'locks.jsonl');
  const earlier = await store.lock('l/report', { ttl: DAY, value: 'earlier' });
  await kv('export', file, '--prefix', 'l/');
  await earlier.release();
  await store.lock('l/report', { ttl: 10 * DAY, value: 'current' });
  expect(await kv('import', file)).toEqual({
    code: 0,
    stdout: 'Imported 0 keys; skipped 1 lock\n',
    stderr: "WARNING - Skipped line 2, key 'l/report': it is a lock that is held\n",
  });
  expect(`${await store.holder('l/report')}`).toBe('current');
  expect(await store.ttl('l/report')).toBeGreaterThan(9 * DAY);
});

const exportOf = (revision: number, key: string) => [
  { format: 'ironfleet-export', version: 1, revision, prefix: '' },
  { key, value: 'v' },
  { end: true, keys: 1 },
];

async function connectAdministrator(): Promise<StoreClient> {
  const key = withUsers.administratorFile(1);
  target = [withUsers.serviceFile, '--key', key];
  const store = await StoreClient.connect(withUsers.serviceFile, { key });
  onTestFinished(() => store.close());
  return store;
}

test("a restricted user imports its own store's export, and another store's only with --keep-revision", async () => {
  const store = await connectAdministrator();
  const since = await store.revision();
  logIn();
  expect(await importLines(exportOf(1, 'u/1'))).toMatchObject(
    failure(/--key that may write every key.*--keep-revision\nImported 0 keys/),
  );
  expect((await importLines(exportOf(1, 'u/1'), '--keep-revision')).code).toBe(0);
  const file = join(directory, 'own.jsonl');
  await kv('export', file, '--prefix', 'u/');
  expect((await kv('import', file)).code).toBe(0);
  expect(await store.revision()).toBe(since + 2);
});

test('an import from another store ends watches once, and keeps locks and their waiters', async () => {
  const store = await connectAdministrator();
  const held = await store.lock('t/lock', { ttl: DAY });
  const waiting = store.lock('t/lock', { ttl: DAY });
  const live = store
    .watch({ prefix: 'idle/' })
    .next()
    .catch((error) => error);
  // The store is ahead of the export, but not of what the source has issued since.
  const lines = exportOf(1, 't/1');
  const startedAt = Date.now();
  expect((await importLines(lines)).code).toBe(0);
  expect(await live).toBeInstanceOf(ChangesForgottenError);
  await expect(store.watch({ since: 1 }).next()).rejects.toThrow(ChangesForgottenError);
  expect(held.isHeld).toBe(true);
  await held.release();
  expect((await waiting).token).toBeGreaterThan(1000 * startedAt);
  const since = await store.revision();
  logIn();
  expect((await importLines(lines)).code).toBe(0);
  expect(await store.revision()).toBe(since + 1);
});

test.for([
  ['an export', (revision: number) => exportOf(revision, 'p/1')],
  ['etcd', (revision: number) => [{ header: { revision }, kvs: [{ key: 'cC8x', value: 'dg==' }] }]],
  ["etcd's gateway", (revision: number) => [{ header: { revision: `${revision}` } }]],
] as const)('a pipe from %s raises a revision that is ahead of the clock', async ([, linesOf]) => {
  const store = await StoreClient.connect(open.serviceFile);
  onTestFinished(() => store.close());
  const revision = (await store.revision()) + 1e15;
  const input = toLines(linesOf(revision));
  expect(spawnSync(process.execPath, [CLI, ...kvArguments('import')], { input }).status).toBe(0);
  expect(await store.revision()).toBeGreaterThan(revision + 1e12);
  expect(await importLines(linesOf(2 ** 53 - 1))).toMatchObject(failure(/no store can continue/));
});

test('exports more keys than its heap holds, and leaves no temporary file', {
  tags: 'deep',
}, async () => {
  const store = await StoreClient.connect(open.serviceFile);
  onTestFinished(() => store.close());
  const entries = Array.from({ length: 150_000 }, (_, index) => ({
    key: `m/${1_000_000 + index}`,
    value: `value ${index}`,
  }));
  for (let start = 0; start < entries.length; start += 10_000) {
    const part = entries.slice(start, start + 10_000);
    await store.transaction({
      operations: part.map((each) => ({ type: 'set' as const, ...each })),
    });
  }
  const folder = mkdtempSync(join(directory, 'large'));
  const file = join(folder, 'keys.jsonl');
  const args = kvArguments('export', file, '--prefix', 'm/', '--timeout', '60');
  expect(spawnSync(process.execPath, ['--max-old-space-size=48', CLI, ...args]).status).toBe(0);
  expect(
    readFileSync(file, 'utf8').includes(toLines([...entries, { end: true, keys: 150_000 }])),
  ).toBe(true);
  expect(readdirSync(folder)).toEqual(['keys.jsonl']);
});

test('imports an export of 0.9.0', async () => {
  const { stdout } = await kv('import', join(STORED, 'export-0.9.0', 'keys.jsonl'));
  expect(stdout).toContain('Imported 3 keys');
  expect([...(await exported('größe')), ...(await exported('session'))]).toEqual([
    { key: 'größe', value: '♥' },
    { key: 'session', value: 'open', ttlMs: ABOUT_A_DAY },
  ]);
});
