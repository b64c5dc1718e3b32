import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { ironfleet } from '../../testing/commandLine.ts';
import { CLI } from '../../testing/serverProcess.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { type ServiceType, TestService } from '../../testing/testService.ts';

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
 * What a shell sees of a command: its exit code, its output and its errors. With an input, which may be empty, the
 * command is a process of its own, and its output may be any bytes.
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
] as const)('%s of a service of kind %s', (command, store) => {
  const ask = (request: string, args: readonly string[], input?: string | Uint8Array) =>
    shell([command, request, services[store].serviceFile, ...args], input);

  test('sets, gets and deletes a value', async () => {
    expect(await ask('get', ['7'], '')).toEqual([4, '', '']);
    expect(await ask('set', ['7', 'seven'])).toEqual([0, '', '']);
    expect(await ask('get', ['7'])).toEqual([0, 'seven', '']);
    expect(await ask('get', ['7', '--json'])).toEqual([0, '{"key":"7","value":"seven"}\n', '']);
    expect(await ask('delete', ['7'])).toEqual([0, '', '']);
    expect(await ask('get', ['--json', '7'])).toEqual([4, '{"key":"7","value":null}\n', '']);
    expect(await ask('delete', ['7'])).toEqual([0, '', '']);
  });

  test('takes a value from the standard input, to the byte', async () => {
    const value = `a\0b=c\r\n\n${'x'.repeat(100_000)}\n`;
    expect(await ask('set', ['8'], value)).toEqual([0, '', '']);
    expect(await ask('get', ['8'])).toEqual([0, value, '']);
    expect(await ask('set', ['8'], '')).toEqual([0, '', '']);
    expect(await ask('get', ['8'])).toEqual([0, '', '']);
  });

  test('takes values that look like options', async () => {
    expect(await ask('set', ['9', '--', '--json'])).toEqual([0, '', '']);
    expect(await ask('get', ['9'])).toEqual([0, '--json', '']);
    expect(await ask('set', ['9', 'timeout=5'])).toEqual([0, '', '']);
    expect(await ask('get', ['9'])).toEqual([0, 'timeout=5', '']);
  });
});

test('a value that no message can hold is refused', async () => {
  const value = Buffer.alloc(64 * 1024 * 1024 + 1, 'a');
  const [code, , errors] = await shell(['kv', 'set', services.kv.serviceFile, '1'], value);
  expect([code, errors]).toEqual([2, 'ERROR - The value is longer than 67108864 bytes\n']);
});

describe('a store', () => {
  const ask = (request: string, ...args: readonly string[]) =>
    shell(['kv', request, services.store.serviceFile, ...args]);

  test('lists keys in order', async () => {
    const { serviceFile } = services.store;
    for (const key of ['l/b', 'l/a', 'm'])
      expect(await ask('set', key, `${key}!`)).toEqual([0, '', '']);
    expect(await shell(['kv', 'set', serviceFile, 'l/c'], Buffer.of(0xff))).toEqual([0, '', '']);
    expect(await shell(['kv', 'list', serviceFile, 'l/'], '')).toEqual([
      0,
      'l/a\tl/a!\nl/b\tl/b!\nl/c\t\xff\n',
      '',
    ]);
    expect(await ask('list', '--from', 'l/b', '--keys', '--to', 'm')).toEqual([
      0,
      'l/b\nl/c\n',
      '',
    ]);
    const lines = '{"key":"l/b","value":"l/b!"}\n{"key":"l/c","base64":"/w=="}\n';
    expect(await ask('list', 'l/', '--json', '--from', 'l/b', '--limit', '2')).toEqual([
      0,
      lines,
      '',
    ]);
    expect(await ask('list', 'nothing')).toEqual([0, '', '']);
  });

  test('ends a list in good order when nobody reads on', async () => {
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

  test('sets a value only if it is what was seen', async () => {
    expect(await ask('set', 'lock', 'a', '--if-missing')).toEqual([0, '', '']);
    expect(await ask('set', 'lock', 'b', '--if-missing')).toEqual([5, '', '']);
    expect(await ask('set', 'lock', 'b', '--if-value', 'c')).toEqual([5, '', '']);
    expect(await ask('set', 'lock', 'b', '--if-value', 'a')).toEqual([0, '', '']);
    expect(await ask('get', 'lock')).toEqual([0, 'b', '']);
    expect((await ask('set', 'lock', 'b', '--if-value', 'a', '--if-missing'))[0]).toBe(2);
  });

  test('gives a key a time to live, which has a unit', async () => {
    expect(await ask('set', 'brief', 'a', '--ttl', '1h')).toEqual([0, '', '']);
    expect(await ask('ttl', 'brief')).toEqual([0, expect.stringMatching(/^3\d{6}\n$/), '']);
    expect(await ask('set', 'brief', 'b')).toEqual([0, '', '']);
    expect(await ask('ttl', 'brief')).toEqual([0, 'never\n', '']);
    expect(await ask('ttl', 'none')).toEqual([4, '', '']);
    for (const ttl of ['30', '0s', '-1s', '365000d']) {
      expect(await ask('set', 'a', 'b', `--ttl=${ttl}`)).toEqual([
        2,
        '',
        expect.stringContaining('have a unit'),
      ]);
    }
  });

  test('does not watch from a revision that it never had', async () => {
    expect(await ask('watch', '--since', '99999')).toEqual([
      6,
      '',
      expect.stringContaining('Read the keys again'),
    ]);
  });

  test('without users says that it is open', async () => {
    const [code, , errors] = await shell(['users', 'list', services.store.serviceFile]);
    expect([code, errors]).toEqual([2, expect.stringContaining('has no users: every client')]);
  });

  test('of texts says which type has lists and conditions', async () => {
    for (const args of [
      ['list'],
      ['set', 'a', 'b', '--if-missing'],
      ['set', 'a', 'b', '--ttl', '1s'],
    ]) {
      const [request = '', ...others] = args;
      const [code, , errors] = await shell(['kv', request, services.kv.serviceFile, ...others]);
      expect([code, errors]).toEqual([2, expect.stringContaining('type IronRSLStore have')]);
    }
  });
});

test('a hash table takes any bytes, and a key-value store only texts', async () => {
  const bytes = Uint8Array.of(0xff, 0, 0x80);
  const { kv, sht } = services;
  expect(await shell(['sht', 'set', sht.serviceFile, '1'], bytes)).toEqual([0, '', '']);
  expect(await shell(['sht', 'get', sht.serviceFile, '0x1'], '')).toEqual([0, '\xff\0\x80', '']);
  const json = '{"key":"1","base64":"/wCA"}\n';
  expect(await shell(['sht', 'get', sht.serviceFile, '1', '--json'])).toEqual([0, json, '']);
  const [code, , errors] = await shell(['kv', 'set', kv.serviceFile, '1'], bytes);
  expect([code, errors]).toEqual([2, expect.stringContaining('take only texts')]);
});

test('a key of a hash table is a number of 64 bits', async () => {
  for (const key of ['blue', '-', '1.5', '18446744073709551616']) {
    const [code, , errors] = await shell(['sht', 'get', services.sht.serviceFile, key]);
    expect([code, errors]).toEqual([2, expect.stringContaining(`${key} is no key`)]);
  }
});

test('a counter counts', async () => {
  const { serviceFile } = services.counter;
  expect(await shell(['counter', serviceFile])).toEqual([0, '1\n', '']);
  expect(await shell(['counter', serviceFile, '--json'])).toEqual([0, '{"count":"2"}\n', '']);
});

test('a service that does not run, or is another, is said in a line', async () => {
  const stopped = await TestService.create('IronRSLKV', join(directory, 'stopped'), { count: 1 });
  const [code, , errors] = await shell(['kv', 'get', stopped.serviceFile, 'a', '--timeout', '1s']);
  expect([code, errors]).toEqual([1, expect.stringMatching(/^ERROR - No server of Test .+\n$/)]);
  const [wrong, , type] = await shell(['kv', 'get', services.sht.serviceFile, 'a']);
  expect([wrong, type]).toEqual([
    2,
    expect.stringContaining('needs type IronRSLStore or IronRSLKV'),
  ]);
});
