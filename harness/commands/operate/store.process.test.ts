import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { CLI, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { type ServiceType, TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let services: Readonly<Record<'kv' | 'store' | 'sht' | 'counter', TestService>>;

beforeAll(async () => {
  const create = (type: ServiceType) =>
    TestService.create(type, join(directory, type), { count: 1, useSsl: false });
  services = {
    kv: await create('IronRSLKV'),
    store: await create('IronRSLStore'),
    sht: await create('IronSHT'),
    counter: await create('IronRSLCounter'),
  };
  await Promise.all(Object.values(services).map((service) => service.startAll()));
});

/**
 * Runs a command, and returns its exit code, stdout and stderr. With `input`, even an empty one, the command runs as a
 * separate process, and its output may be binary.
 */
async function shell(args: readonly string[], input?: string | Uint8Array) {
  if (input === undefined) {
    const { code, stdout, stderr } = await ironfleet(...args);
    return [code, stdout, stderr];
  }
  const { status, stdout, stderr } = spawnSync(process.execPath, [CLI, ...args], { input });
  return [status, stdout.toString('latin1'), stderr.toString()];
}

describe.each([
  ['kv', 'kv'],
  ['kv', 'store'],
  ['sht', 'sht'],
] as const)('ironfleet %s with a %s service', (command, store) => {
  const run = (request: string, args: readonly string[], input?: string | Uint8Array) =>
    shell([command, request, services[store].serviceFile, ...args], input);

  test('sets, gets and deletes a value', async () => {
    expect(await run('get', ['7'], '')).toEqual([4, '', '']);
    expect(await run('set', ['7', 'seven'])).toEqual([0, '', '']);
    expect(await run('get', ['7'])).toEqual([0, 'seven', '']);
    expect(await run('get', ['7', '--json'])).toEqual([0, '{"key":"7","value":"seven"}\n', '']);
    expect(await run('delete', ['7'])).toEqual([0, '', '']);
    expect(await run('get', ['--json', '7'])).toEqual([4, '{"key":"7","value":null}\n', '']);
    expect(await run('delete', ['7'])).toEqual([0, '', '']);
  });

  test('reads a value from standard input, byte for byte', async () => {
    const value = `a\0b=c\r\n\n${'x'.repeat(100_000)}\n`;
    expect(await run('set', ['8'], value)).toEqual([0, '', '']);
    expect(await run('get', ['8'])).toEqual([0, value, '']);
    expect(await run('set', ['8'], '')).toEqual([0, '', '']);
    expect(await run('get', ['8'])).toEqual([0, '', '']);
  });

  test('accepts values that look like options', async () => {
    expect(await run('set', ['9', '--', '--json'])).toEqual([0, '', '']);
    expect(await run('get', ['9'])).toEqual([0, '--json', '']);
    expect(await run('set', ['9', 'timeout=5'])).toEqual([0, '', '']);
    expect(await run('get', ['9'])).toEqual([0, 'timeout=5', '']);
  });
});

test('a value that is too large for a message is rejected', async () => {
  const value = Buffer.alloc(64 * 1024 * 1024 + 1, 'a');
  const [code, , stderr] = await shell(['kv', 'set', services.kv.serviceFile, '1'], value);
  expect([code, stderr]).toEqual([2, 'ERROR - The value is longer than 67108864 bytes\n']);
});

describe('a store', () => {
  const run = (request: string, ...args: readonly string[]) =>
    shell(['kv', request, services.store.serviceFile, ...args]);

  test('lists keys in order', async () => {
    const { serviceFile } = services.store;
    for (const key of ['l/b', 'l/a', 'm'])
      expect(await run('set', key, `${key}!`)).toEqual([0, '', '']);
    expect(await shell(['kv', 'set', serviceFile, 'l/c'], Buffer.of(0xff))).toEqual([0, '', '']);
    expect(await shell(['kv', 'list', serviceFile, 'l/'], '')).toEqual([
      0,
      'l/a\tl/a!\nl/b\tl/b!\nl/c\t\xff\n',
      '',
    ]);
    expect(await run('list', '--from', 'l/b', '--keys', '--to', 'm')).toEqual([
      0,
      'l/b\nl/c\n',
      '',
    ]);
    const lines = '{"key":"l/b","value":"l/b!"}\n{"key":"l/c","base64":"/w=="}\n';
    expect(await run('list', 'l/', '--json', '--from', 'l/b', '--limit', '2')).toEqual([
      0,
      lines,
      '',
    ]);
    expect(await run('list', 'nothing')).toEqual([0, '', '']);
  });

  test('stops listing cleanly when the reader closes the pipe', async () => {
    const { serviceFile } = services.store;
    expect(await shell(['kv', 'set', serviceFile, 'long'], 'x'.repeat(1_000_000))).toEqual([
      0,
      '',
      '',
    ]);
    const args = [
      '-c',
      '"$0" "$1" kv list "$2" long | head -c 5',
      process.execPath,
      CLI,
      serviceFile,
    ];
    const { stdout, stderr } = spawnSync('sh', args, { encoding: 'utf8' });
    expect([stdout, stderr]).toEqual(['long\t', '']);
  });

  test('sets a value only if the condition holds', async () => {
    expect(await run('set', 'lock', 'a', '--if-missing')).toEqual([0, '', '']);
    expect(await run('set', 'lock', 'b', '--if-missing')).toEqual([5, '', '']);
    expect(await run('set', 'lock', 'b', '--if-value', 'c')).toEqual([5, '', '']);
    expect(await run('set', 'lock', 'b', '--if-value', 'a')).toEqual([0, '', '']);
    expect(await run('get', 'lock')).toEqual([0, 'b', '']);
    expect((await run('set', 'lock', 'b', '--if-value', 'a', '--if-missing'))[0]).toBe(2);
  });

  test('sets a time to live, which must have a unit', async () => {
    expect(await run('set', 'brief', 'a', '--ttl', '1h')).toEqual([0, '', '']);
    expect(await run('ttl', 'brief')).toEqual([0, expect.stringMatching(/^3\d{6}\n$/), '']);
    expect(await run('set', 'brief', 'b')).toEqual([0, '', '']);
    expect(await run('ttl', 'brief')).toEqual([0, 'never\n', '']);
    expect(await run('ttl', 'none')).toEqual([4, '', '']);
    for (const ttl of ['30', '0s', '-1s', '365000d']) {
      expect(await run('set', 'a', 'b', `--ttl=${ttl}`)).toEqual([
        2,
        '',
        expect.stringContaining('have a unit'),
      ]);
    }
  });

  const revisionOf = async (key: string) => Number((await run('get', key, '--revision'))[1]);
  const json = (value: object): string => `${JSON.stringify(value)}\n`;

  test('shows revisions, and writes only at the given one', async () => {
    expect(await run('get', 'r', '--revision')).toEqual([4, '', '']);
    await run('set', 'r', 'a');
    const first = await revisionOf('r');
    const revision = first + 1;
    const ifFirst = ['--if-revision', `${first}`, '--json'];
    expect(await run('set', 'r', 'b', ...ifFirst)).toEqual([
      0,
      json({ key: 'r', set: true, revision }),
      '',
    ]);
    expect(await run('set', 'r', 'c', ...ifFirst)).toEqual([5, json({ key: 'r', set: false }), '']);
    expect(await run('delete', 'r', ...ifFirst)).toEqual([5, json({ key: 'r', deleted: 0 }), '']);
    const entry = json({ key: 'r', value: 'b', revision });
    expect(await run('get', 'r', '--revision', '--json')).toEqual([0, entry, '']);
    expect(await run('list', 'r', '--revisions', '--json')).toEqual([0, entry, '']);
    expect(await run('list', 'r', '--revisions')).toEqual([0, `${revision}\tr\tb\n`, '']);
    expect(await run('delete', 'r', '--if-value', 'a')).toEqual([5, '', '']);
    expect(await run('delete', 'r', '--if-revision', `${revision}`)).toEqual([0, '', '']);
    expect(await run('get', 'r', '--revision', '--json')).toEqual([
      4,
      json({ key: 'r', value: null }),
      '',
    ]);
  });

  test('deletes a prefix, but everything only with --all', async () => {
    for (const key of ['p/1', 'p/2', 'p0']) await run('set', key, 'a');
    for (const args of [
      [],
      ['--prefix', ''],
      ['p0', '--all'],
      ['p0', '--prefix', 'p'],
      ['--prefix', 'p', '--if-value', 'a'],
    ])
      expect(await run('delete', ...args)).toEqual([2, '', expect.any(String)]);
    expect(await run('delete', '--prefix', 'p/*')).toEqual([
      0,
      'Deleted 0 keys\n',
      expect.stringContaining('not a pattern'),
    ]);
    expect(await run('delete', '--prefix', 'p/', '--json')).toEqual([
      0,
      json({ prefix: 'p/', deleted: 2 }),
      '',
    ]);
    expect(await run('list', 'p')).toEqual([0, 'p0\ta\n', '']);
    expect((await run('delete', '--all'))[0]).toBe(0);
    expect(await run('list')).toEqual([0, '', '']);
  });

  test('watches one key, and whole transactions', async () => {
    for (const key of ['w', 'w2']) await run('set', key, 'a');
    const since = await revisionOf('w2');
    await run('delete', '--prefix', 'w');
    const watch = async (end: string, ...flags: readonly string[]) => {
      const args = ['kv', 'watch', services.store.serviceFile, 'w', '--since', `${since}`];
      const watcher = new ServerProcess([CLI, ...args, ...flags]);
      await watcher.printed(end);
      return (await watcher.stop()).stdout;
    };
    const revision = since + 2;
    const first = `${since + 1}\tdeleted\tw\n`;
    expect(await watch('\n', '--exact')).toBe(first);
    expect(await watch('committed', '--transactions')).toBe(
      `${first}${revision}\tdeleted\tw2\n${revision}\tcommitted\n`,
    );
    expect(await watch('\n', '--transactions', '--exact', '--json')).toBe(
      json({ revision, changes: [{ revision: since + 1, type: 'deleted', key: 'w' }] }),
    );
  });

  test('does not watch from a revision that it never had', async () => {
    expect(await run('watch', '--since', '99999')).toEqual([
      6,
      '',
      expect.stringContaining('Read the keys again'),
    ]);
  });

  test('without users reports that it is open to every client', async () => {
    const [code, , stderr] = await shell(['users', 'list', services.store.serviceFile]);
    expect([code, stderr]).toEqual([2, expect.stringContaining('has no users')]);
  });

  test('of type IronRSLKV names the type that has lists and conditions', async () => {
    for (const args of [
      ['list'],
      ['set', 'a', 'b', '--if-missing'],
      ['set', 'a', 'b', '--ttl', '1s'],
    ]) {
      const [request = '', ...rest] = args;
      const [code, , stderr] = await shell(['kv', request, services.kv.serviceFile, ...rest]);
      expect([code, stderr]).toEqual([2, expect.stringContaining('type IronRSLStore have')]);
    }
  });
});

test('a hash table accepts any bytes, and IronRSLKV only text', async () => {
  const bytes = Uint8Array.of(0xff, 0, 0x80);
  const { kv, sht } = services;
  expect(await shell(['sht', 'set', sht.serviceFile, '1'], bytes)).toEqual([0, '', '']);
  expect(await shell(['sht', 'get', sht.serviceFile, '0x1'], '')).toEqual([0, '\xff\0\x80', '']);
  const json = '{"key":"1","base64":"/wCA"}\n';
  expect(await shell(['sht', 'get', sht.serviceFile, '1', '--json'])).toEqual([0, json, '']);
  const [code, , stderr] = await shell(['kv', 'set', kv.serviceFile, '1'], bytes);
  expect([code, stderr]).toEqual([2, expect.stringContaining('accept only text')]);
});

test('a hash table key is a 64-bit number', async () => {
  for (const key of ['blue', '-', '1.5', '18446744073709551616']) {
    const [code, , stderr] = await shell(['sht', 'get', services.sht.serviceFile, key]);
    expect([code, stderr]).toEqual([2, expect.stringContaining(`${key} is not a key`)]);
  }
});

test('a counter counts', async () => {
  const { serviceFile } = services.counter;
  expect(await shell(['counter', serviceFile])).toEqual([0, '1\n', '']);
  expect(await shell(['counter', serviceFile, '--json'])).toEqual([0, '{"count":"2"}\n', '']);
});

test('a stopped service, or one of the wrong type, causes a one-line error', async () => {
  const stopped = await TestService.create('IronRSLKV', join(directory, 'stopped'), { count: 1 });
  const [code, , stderr] = await shell(['kv', 'get', stopped.serviceFile, 'a', '--timeout', '1s']);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^ERROR - No server of Test .+\n$/)]);
  const [wrong, , type] = await shell(['kv', 'get', services.sht.serviceFile, 'a']);
  expect([wrong, type]).toEqual([
    2,
    expect.stringContaining('needs type IronRSLStore or IronRSLKV'),
  ]);
});
