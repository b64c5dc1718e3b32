import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { CLI, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let tls: TestService;
let plain: TestService;
let single: TestService;
let withAdmins: TestService;

beforeAll(async () => {
  [tls, plain, single, withAdmins] = await Promise.all([
    TestService.create('IronSHT', join(directory, 'tls')),
    TestService.create('IronSHT', join(directory, 'plain'), { useSsl: false, count: 2 }),
    TestService.create('IronSHT', join(directory, 'alone'), { useSsl: false, count: 1 }),
    TestService.create('IronSHT', join(directory, 'administered'), {
      useSsl: false,
      count: 2,
      administrators: 1,
    }),
  ]);
});

afterEach(killServers);

const fileIn = (name: string): string => join(directory, name);

/** Extracts a number from the summary. */
const summaryNumber = (stdout: string, pattern: RegExp): number =>
  Number(pattern.exec(stdout)?.[1]?.replaceAll(',', ''));

const answered = (stdout: string): number => summaryNumber(stdout, /^ +answered +([\d,]+),/m);
const redirected = (stdout: string): number =>
  summaryNumber(stdout, /^ +redirects +([\d,]+) request/m);

describe('a client of the hash table', () => {
  test.each(['s', 'g'])(
    'prints what the original prints at workload %s, and a summary',
    async (name) => {
      await single.startAll();
      const options = ['nthreads=2', 'duration=0', `workload=${name}`, 'numkeys=50', 'seed=1'];
      const client = new ServerProcess([CLI, 'sht-client', single.serviceFile, ...options]);
      for (const thread of [0, 1]) await client.printed(`#req ${thread} 51 `);
      const { code, stdout, stderr } = await client.stop('SIGINT');
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
      const lines = stdout.trimEnd().split('\n');
      expect(lines.slice(0, 2)).toEqual(['[[READY]]', '[[SETUP COMPLETE]]']);
      expect(lines.at(-1)).toBe('[[DONE]]');
      for (const thread of [0, 1]) {
        const numbers = lines.flatMap(
          (line) => new RegExp(`^#req ${thread} (\\d+) \\d+(?:\\.\\d+)?$`).exec(line)?.[1] ?? [],
        );
        expect(numbers.length).toBeGreaterThan(50);
        expect(numbers).toEqual(numbers.map((_, index) => `${index + 1}`));
      }
      expect(answered(stdout)).toBe(stdout.match(/^#req/gm)?.length);
      expect(stdout).toMatch(
        /^Summary: [\d.]+ m?s of requests by 2 clients, 1 in flight in each; seed 1$/m,
      );
      expect(stdout).toMatch(/^ +latency +p50 .* p90 .* p99 .* p99.9 .* max /m);
      expect(redirected(stdout)).toBe(0);
    },
  );

  test.each([
    ['', []],
    [' with compatible=true', ['compatible=true']],
  ])(
    'follows a range that moves between hosts%s, as the original was meant to',
    async (_, serverOptions) => {
      await plain.startAll(serverOptions);
      const args = [plain.serviceFile, 'workload=f', 'sleep=1'];
      const { code, stdout, stderr } = await ironfleet('sht-client', ...args);
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
      const lines = stdout.trimEnd().split('\n');
      expect(lines.slice(-3)).toEqual([
        expect.stringMatching(/^Redirected to Test\.IronSHT\.server2 /),
        'Successfully received reply',
        '[[DONE]]',
      ]);
      const again = await ironfleet('sht-client', ...args);
      expect(again.code).toBe(1);
      expect(again.stderr).toMatch(/^ERROR - The first host does not have key 150 .*sht-admin/);
    },
  );

  test('needs an administrator key to move a range, if the service has administrators', {
    tags: 'deep',
  }, async () => {
    await withAdmins.startAll();
    const args = [withAdmins.serviceFile, 'workload=f', 'sleep=0'];
    const rejected = await ironfleet('sht-client', ...args);
    expect(rejected.code).toBe(1);
    expect(rejected.stderr).toContain('rejected the command: only an administrator may move keys');
    const key = `key=${withAdmins.administratorFile(1)}`;
    const done = await ironfleet('sht-client', ...args.slice(0, 2), 'sleep=1', key);
    expect(done).toMatchObject({ code: 0, stderr: '' });
    expect(done.stdout).toContain('Successfully received reply');
  });

  test('records a linearizable history of mixed requests while keys move', async () => {
    await tls.startAll();
    const path = fileIn('mixed.history');
    const client = new ServerProcess([
      ...[CLI, 'sht-client', tls.serviceFile, 'workload=m', 'duration=0', 'nthreads=4'],
      ...['inflight=4', 'numkeys=40', 'valuesize=30', 'setfraction=0.5', `history=${path}`],
    ]);
    await client.printed(/^#req \d 50 /m);
    const moves = [
      ['0', '30', '2'],
      ['10', '20', '3'],
      ['-inf', 'inf', '1'],
    ];
    for (const move of moves) {
      const moved = await ironfleet('sht-admin', 'move', tls.serviceFile, ...move);
      expect(moved).toMatchObject({ code: 0, stderr: '' });
      const before = Math.max(...requestNumbers(client.stdout));
      await client.printed(new RegExp(`^#req \\d ${before + 50} `, 'm'));
    }
    const { code, stdout, stderr } = await client.stop('SIGINT');
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(redirected(stdout)).toBeGreaterThan(0);
    const checked = await ironfleet('check-history', path);
    expect(checked.stdout).toMatch(/^LINEARIZABLE: what clients of sht saw/);
    expect(checked.stdout).toMatch(/by 5 clients, on 40 keys/);
    expect(checked.code).toBe(0);
  });

  test('a history with a corrupted value fails the check', async () => {
    await single.startAll();
    const path = fileIn('wrong.history');
    const options = ['workload=m', 'duration=0', 'numkeys=5', 'valuesize=20', `history=${path}`];
    const client = new ServerProcess([CLI, 'sht-client', single.serviceFile, ...options]);
    await client.printed('#req 0 100 ');
    expect((await client.stop('SIGINT')).code).toBe(0);
    const text = readFileSync(path, 'utf8');
    // The last digit of the reply to a get that found something.
    const changed = text.replace(
      /("request":"0{16}[^"]{16}","completed":\d+,"reply":"[^"]{64,})([\da-f])"/,
      (_, before: string, last: string) => `${before}${last === '0' ? 1 : 0}"`,
    );
    expect(changed).not.toBe(text);
    writeFileSync(path, changed);
    const checked = await ironfleet('check-history', path);
    expect(checked.stdout).toMatch(/^REFUSED: what clients of sht saw is not linearizable/);
    expect(checked.code).toBe(1);
  });
});

const requestNumbers = (stdout: string): number[] =>
  [...stdout.matchAll(/^#req \d (\d+) /gm)].map(([, number]) => Number(number));

describe('a client that fails prints a one-line error', () => {
  test('if the host that owns the keys is down', async () => {
    const [first] = await plain.startAll();
    await first?.stop('SIGKILL');
    const options = ['timeout=500', 'duration=1'];
    const { code, stdout, stderr } = await ironfleet('sht-client', plain.serviceFile, ...options);
    expect(code).toBe(1);
    expect(stdout).toBe('[[READY]]\n');
    expect(stderr).toMatch(
      /^ERROR - Not all keys could be read: No reply within 500 ms .*server1.*ECONNREFUSED.*\n$/,
    );
  });

  test('if a key has a live value, which it keeps', async () => {
    await single.startAll();
    await ironfleet('sht', 'set', single.serviceFile, '7', 'live');
    const args = ['sht-client', single.serviceFile, 'workload=g', 'numkeys=9', 'duration=1'];
    const { code, stderr } = await ironfleet(...args);
    expect([code, stderr]).toEqual([2, expect.stringMatching(/^ERROR - The key 7 has .*\n$/)]);
    expect((await ironfleet('sht', 'get', single.serviceFile, '7')).stdout).toContain('live');
    expect((await ironfleet(...args, 'overwritekeys=true')).code).toBe(0);
  });

  test('if it would have to read too many keys first', async () => {
    const args = [single.serviceFile, 'workload=m', 'setup=false', 'numkeys=1000001'];
    const { code, stderr } = await ironfleet('sht-client', ...args);
    expect([code, stderr]).toEqual([2, expect.stringMatching(/too many .*overwritekeys=true\n$/)]);
  });

  test('if a value is longer than the hosts accept', async () => {
    await single.startAll(['valuebytes=100']);
    const { code, stderr } = await ironfleet('sht-client', single.serviceFile, 'duration=1');
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^ERROR - Not all keys could be set: .*the value is too long, it has 1000 .*\n$/,
    );
  });

  test.each<[string, () => readonly string[] | Promise<readonly string[]>, RegExp]>([
    ['a missing file', () => ['no.txt'], /service file no\.txt: .*no such file; create-certs/],
    [
      'the files of another service',
      async () => [(await TestService.create('IronLock', fileIn('lock'))).serviceFile],
      /type IronLock, but this program needs type IronSHT/,
    ],
    ['an unknown option', () => [tls.serviceFile, 'valsize=1'], /did you mean valuesize=\?/],
    ['an unknown workload', () => [tls.serviceFile, 'workload=x'], /must be g, s, f or m/],
    [
      'an option that does not apply to the workload',
      () => [tls.serviceFile, 'workload=g', 'setfraction=0.5'],
      /setfraction= cannot be used with workload=g/,
    ],
  ])('for %s', async (_, args, message) => {
    const { code, stdout, stderr } = await ironfleet('sht-client', ...(await args()));
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
    expect(existsSync('no.txt')).toBe(false);
  });

  test('and prints its help', async () => {
    const { code, stdout } = await ironfleet('sht-client', '--help');
    expect(code).toBe(0);
    for (const word of ['workload=', 'numkeys=', 'valuesize=', '$ ironfleet sht-client My.']) {
      expect(stdout).toContain(word);
    }
    for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(100);
  });
});
