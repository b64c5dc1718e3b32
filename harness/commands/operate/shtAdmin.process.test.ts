import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { killServers, type ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let table: TestService;
let tls: TestService;

beforeAll(async () => {
  [table, tls] = await Promise.all([
    TestService.create('IronSHT', join(directory, 'plain'), { useSsl: false }),
    TestService.create('IronSHT', join(directory, 'tls')),
  ]);
});

afterEach(killServers);

/** Starts the hosts, and stores `keys` keys, all on the first host. */
async function startWithKeys(
  service: TestService,
  keys: number,
  options: readonly string[] = [],
): Promise<readonly ServerProcess[]> {
  const hosts = await service.startAll(options);
  const client = await ShtClient.connect(service.serviceFile);
  await Promise.all(Array.from({ length: keys }, (_, key) => client.set(key, new Uint8Array(10))));
  client.close();
  return hosts;
}

interface ShowOutput {
  readonly hosts: readonly { readonly name: string; readonly keys: number }[];
  readonly ranges: readonly {
    readonly low: string;
    readonly high: string;
    readonly owner: string;
  }[];
}

async function show(service: TestService): Promise<ShowOutput> {
  const { code, stdout } = await ironfleet('sht-admin', 'show', service.serviceFile, '--json');
  expect(code).toBe(0);
  return JSON.parse(stdout);
}

const keyCounts = async (service: TestService): Promise<readonly number[]> =>
  (await show(service)).hosts.map(({ keys }) => keys);

/** Returns each range as "low high owner". */
const rangesOf = async (service: TestService): Promise<readonly string[]> =>
  (await show(service)).ranges.map(({ low, high, owner }) => `${low} ${high} ${owner.at(-1)}`);

describe('ironfleet sht-admin', () => {
  test('shows which host has which keys', async () => {
    await startWithKeys(table, 10);
    const { code, stdout, stderr } = await ironfleet('sht-admin', 'show', table.serviceFile);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout.trimEnd().split('\n')).toEqual([
      'Test: 10 keys on 3 hosts',
      '  Test.IronSHT.server1             10 keys in 1 range',
      '  Test.IronSHT.server2              0 keys in 0 ranges',
      '  Test.IronSHT.server3              0 keys in 0 ranges',
      'Owners of key ranges',
      '  [                   0,                  inf)  Test.IronSHT.server1',
    ]);
    expect(await rangesOf(table)).toEqual(['0 inf 1']);
  });

  test('moves ranges with several owners, and accepts hosts by name or number', async () => {
    await startWithKeys(table, 2000, ['delegationkeys=7']);
    const move = (...args: readonly string[]) =>
      ironfleet('sht-admin', 'move', table.serviceFile, ...args);
    const done = await move('100', '0x1f4', 'server2');
    expect(done).toMatchObject({ code: 0, stderr: '' });
    expect(done.stdout).toMatch(
      /^Done: about (?:39\d|40\d) keys moved in .*; hosts have 1,600, 400, 0 keys\n$/,
    );
    expect(await rangesOf(table)).toEqual(['0 100 1', '100 500 2', '500 inf 1']);
    expect(await move('-inf', '200', '3')).toMatchObject({ code: 0, stderr: '' });
    expect(await rangesOf(table)).toEqual(['0 200 3', '200 500 2', '500 inf 1']);
    expect(await move('18446744073709551615', 'inf', 'Test.IronSHT.server2')).toMatchObject({
      code: 0,
    });
    expect(await keyCounts(table)).toEqual([1500, 300, 200]);
    const again = await move('0', '200', '3');
    expect(again.stdout).toBe('The keys are already there; nothing to do\n');
    expect(await move('-inf', 'inf', '1')).toMatchObject({ code: 0, stderr: '' });
    expect(await rangesOf(table)).toEqual(['0 inf 1']);
    expect(await keyCounts(table)).toEqual([2000, 0, 0]);
  });

  test('rebalances keys evenly, and does nothing the second time', async () => {
    await startWithKeys(table, 3000);
    const rebalance = () => ironfleet('sht-admin', 'rebalance', table.serviceFile);
    const { code, stdout, stderr } = await rebalance();
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(/^Done: about (?:1,9|2,0)\d\d keys moved/);
    for (const keys of await keyCounts(table)) {
      expect(keys).toBeGreaterThan(980);
      expect(keys).toBeLessThan(1020);
    }
    const ranges = await rangesOf(table);
    expect(ranges.map((range) => range.at(-1))).toEqual(['1', '2', '3']);
    const again = await rebalance();
    expect(again).toMatchObject({ code: 0, stderr: '' });
    expect(again.stdout).toBe('The keys are already balanced; nothing to do\n');
    expect(await rangesOf(table)).toEqual(ranges);
  });

  test.for([
    [false, 'rsa'],
    [true, 'rsa'],
    [true, 'ed25519'],
  ])(
    'moves keys only for administrators, who can reconnect (TLS: %s, %s)',
    async ([useSsl, keys]) => {
      const options = { useSsl, keys, administrators: 2 };
      const withAdmins = await TestService.create(
        'IronSHT',
        join(directory, `${keys}-${useSsl}`),
        options,
      );
      await startWithKeys(withAdmins, 100);
      const move = (to: string, ...options: readonly string[]) =>
        ironfleet('sht-admin', 'move', withAdmins.serviceFile, '0', '10', to, ...options);
      const key = (number: number) => `key=${withAdmins.administratorFile(number)}`;
      expect(await move('2')).toMatchObject({
        code: 2,
        stderr: expect.stringMatching(
          /^ERROR - Only administrators of Test may move keys \(Test\.IronSHT\.admin1, Test\.IronSHT\.admin2\): give .* key=FILE\n$/,
        ),
      });
      for (const [to, administrator] of [
        ['2', 1],
        ['3', 1],
        ['1', 2],
        ['2', 1],
      ] as const) {
        expect(await move(to, key(administrator))).toMatchObject({ code: 0, stderr: '' });
      }
      expect(await rangesOf(withAdmins)).toEqual(['0 10 2', '10 inf 1']);
      expect(await keyCounts(withAdmins)).toEqual([90, 10, 0]);
      const nonAdmin = await move('2', `key=${withAdmins.privateKeyFile(1)}`);
      expect(nonAdmin.code).toBe(2);
      expect(nonAdmin.stderr).toMatch(
        /server1 is not one of the administrators of service Test, who are/,
      );
    },
  );

  test('names a host that does not answer, and shows the reports of the others', async () => {
    const [, second, third] = await startWithKeys(tls, 10);
    third?.pause();
    const options = ['timeout=2'];
    const { code, stdout } = await ironfleet('sht-admin', 'show', tls.serviceFile, ...options);
    expect(code).toBe(1);
    expect(stdout).toMatch(/^ {2}Test\.IronSHT\.server1 +10 keys in 1 range$/m);
    expect(stdout).toMatch(
      /^ {2}Test\.IronSHT\.server3 +unknown: it is not connected: still connecting$/m,
    );
    const moved = await ironfleet(
      ...['sht-admin', 'move', tls.serviceFile, '0', '5', '2', ...options],
    );
    expect(moved.code).toBe(1);
    expect(moved.stderr).toMatch(
      /^ERROR - Test\.IronSHT\.server3 is not connected: still connecting$/m,
    );
    third?.resume();
    await second?.stop('SIGKILL');
    const lost = await ironfleet('sht-admin', 'show', tls.serviceFile, ...options);
    expect(lost.code).toBe(1);
    expect(lost.stdout).toMatch(/server2 +unknown: it is not connected: .*ECONNREFUSED/);
  });

  test('moves keys between hosts with compatible=true, which do not report their keys', async () => {
    await startWithKeys(table, 200, ['compatible=true']);
    const admin = (...args: readonly string[]) =>
      ironfleet('sht-admin', args[0] ?? '', table.serviceFile, ...args.slice(1));
    const { code, stdout } = await admin('show');
    expect(code).toBe(1);
    expect(stdout).toMatch(/^Test: unknown number of keys, because no host reported$/m);
    expect(stdout).toMatch(/server1 +unknown: it runs in compatible mode \(compatible=true\)/);
    const moved = await admin('move', '0', '100', '2');
    expect(moved).toMatchObject({ code: 0, stderr: '' });
    expect(moved.stdout).toMatch(/^Done: the keys moved in 2 ranges, and Test\.IronSHT\.server2/);
    expect((await admin('move', '10', '20', '2')).stdout).toMatch(/nothing to do/);
    const rebalanced = await admin('rebalance');
    expect(rebalanced.code).toBe(1);
    expect(rebalanced.stderr).toMatch(/cannot report its keys/);
  });
});

describe('sht-admin reports wrong usage:', () => {
  test.each<[string, readonly string[], RegExp]>([
    ['an empty range', ['5', '5', '1'], /no key from 5 up to, but not including, 5/],
    ['bounds the wrong way round', ['inf', '-inf', '1'], /no key from inf up to/],
    [
      'a bound that is not a number',
      ['1e3', '2000', '1'],
      /1e3 is not a bound: it must be a key from 0/,
    ],
    ['a key that is too large', ['0', '18446744073709551616', '1'], /is not a bound/],
    ['an unknown host', ['0', '1', '4'], /4 is not a host of Test; its hosts are 1 Test/],
    ['an unknown option', ['0', '1', '1', 'patient=1'], /did you mean patience=\?/],
    ['an unknown flag', ['0', '--jsn', '1'], /--jsn is not a bound/],
    ['a missing recipient', ['0', '1'], /recipient is missing; add --help/],
  ])('%s', async (_, args, message) => {
    const { code, stdout, stderr } = await ironfleet(
      'sht-admin',
      'move',
      table.serviceFile,
      ...args,
    );
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
  });

  test.each([['show'], ['move'], ['rebalance']])('and %s prints its help', async (name) => {
    const { code, stdout } = await ironfleet('sht-admin', name, '--help');
    expect(code).toBe(0);
    for (const word of ['key=FILE', 'timeout=SECONDS', 'exit code']) expect(stdout).toContain(word);
    for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(100);
  });
});
