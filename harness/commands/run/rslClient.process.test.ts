import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { CLI, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let keyValue: TestService;
let counter: TestService;

beforeAll(async () => {
  [keyValue, counter] = await Promise.all([
    TestService.create('IronRSLKV', join(directory, 'kv')),
    TestService.create('IronRSLCounter', join(directory, 'counter'), { useSsl: false, count: 1 }),
  ]);
});

afterEach(killServers);

const startClient = (...args: readonly string[]): ServerProcess =>
  new ServerProcess([CLI, ...args], {});

/** Parses a history file, without its first and last lines. */
const callsOf = (path: string): readonly Record<string, string>[] =>
  readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .slice(1, -1)
    .map((line) => JSON.parse(line));

describe('a client of a counter', () => {
  test('prints what the original prints, and a summary', async () => {
    await counter.startAll();
    const options = ['nthreads=2', 'duration=0', 'print=true', 'sleep=0', 'seed=1'];
    const client = startClient('rsl-counter-client', counter.serviceFile, ...options);
    for (const thread of [0, 1]) await client.printed(`#req ${thread} 11 `);
    const { code, stdout, stderr } = await client.stop('SIGINT');
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    const lines = stdout.trimEnd().split('\n');
    expect([lines[0], lines.at(-1)]).toEqual(['[[READY]]', '[[DONE]]']);
    const counts = lines.flatMap(
      (line) => /^Received increment reply with counter (\d+)$/.exec(line)?.[1] ?? [],
    );
    expect(counts.length).toBeGreaterThan(20);
    expect(new Set(counts).size).toBe(counts.length);
    for (const thread of [0, 1]) {
      const numbers = lines.flatMap(
        (line) => new RegExp(`^#req ${thread} (\\d+) \\d+(?:\\.\\d+)?$`).exec(line)?.[1] ?? [],
      );
      expect(numbers.length).toBeGreaterThan(10);
      expect(numbers).toEqual(numbers.map((_, index) => `${index + 1}`));
    }
    const answered = Number(/^ +answered +([\d,]+),/m.exec(stdout)?.[1]?.replaceAll(',', ''));
    expect(answered).toBe(counts.length);
    expect(stdout).toMatch(
      /^Summary: [\d.]+ m?s of requests by 2 clients, 1 in flight in each; seed 1$/m,
    );
    expect(stdout).toMatch(/^ +latency +p50 .* p90 .* p99 .* p99.9 .* max /m);
  });

  test('waits before its first request, and fails if it sent none', async () => {
    await counter.startAll();
    const { code, stdout } = await ironfleet(
      'rsl-counter-client',
      counter.serviceFile,
      'duration=2',
    );
    expect(code).toBe(1);
    expect(stdout).not.toContain('#req');
    expect(stdout).toContain('latency          unknown');
  });
});

describe('a client of a key-value store over TLS', () => {
  test('continues when the leader is killed, and exits immediately on SIGINT', async () => {
    const [leader] = await keyValue.startAll();
    const path = join(directory, 'kv.history');
    const options = ['duration=0', 'sleep=0', 'nthreads=10', 'setfraction=0.5', `history=${path}`];
    const client = startClient('rsl-kv-client', keyValue.serviceFile, ...options);
    await client.printed(/^#req \d 50 /m);
    await leader?.stop('SIGKILL');
    const before = Math.max(...requestNumbers(client.stdout));
    await client.printed(new RegExp(`^#req \\d ${before + 50} `, 'm'));
    const { code, stdout, stderr } = await client.stop('SIGINT');
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(/^ +leaders +changed \d+ times?, as \d+ clients? saw$/m);
    expect(stdout).toMatch(/^ +longest silence +[\d.]+ m?s without/m);
    const calls = callsOf(path);
    expect(stdout).toMatch(/^ +wrong answers +0$/m);
    expect((await ironfleet('check-history', path)).code).toBe(0);
    expect(calls.length).toBeGreaterThan(500);
    expect(new Set(calls.map((call) => call['client'])).size).toBe(10);
    expect(calls.filter(({ reply }) => reply !== undefined).length).toBeGreaterThanOrEqual(
      stdout.match(/^#req/gm)?.length ?? Number.NaN,
    );
  });

  test('runs on its own values, but refuses to overwrite a live one', async () => {
    await keyValue.startAll();
    const run = () => ironfleet('rsl-kv-client', keyValue.serviceFile, 'duration=1', 'sleep=0');
    await ironfleet('kv', 'set', keyValue.serviceFile, 'aaa', 'AAAA17...');
    await ironfleet('kv', 'set', keyValue.serviceFile, 'www', 'live');
    const { code, stderr } = await run();
    expect([code, stderr]).toEqual([2, expect.stringMatching(/^ERROR - The key www has /)]);
    expect((await ironfleet('kv', 'get', keyValue.serviceFile, 'www')).stdout).toContain('live');
  });

  test('waits for a late majority, however short its timeout', { tags: 'deep' }, async () => {
    await keyValue.start(1).printed('[[READY]]');
    const options = ['duration=0', 'sleep=0', 'timeout=200'];
    const client = startClient('rsl-kv-client', keyValue.serviceFile, ...options);
    await client.printed('[[READY]]');
    await setTimeout(2000);
    keyValue.start(2);
    await client.printed('#req 0 1 ');
    expect((await client.stop('SIGINT')).code).toBe(0);
  });

  test('supports quiet=, rate= and together=', { tags: 'deep' }, async () => {
    await keyValue.startAll();
    const load = ['nthreads=20', 'rate=200', 'valuesize=1000'];
    const options = ['quiet=true', 'duration=1', 'sleep=0', 'together=true', ...load];
    const { code, stdout } = await ironfleet('rsl-kv-client', keyValue.serviceFile, ...options);
    expect(code).toBe(0);
    expect(stdout).not.toContain('#req');
    // However long connecting took, requests run for only slightly more than the requested second.
    expect(stdout).toMatch(/^Summary: 1\.\d s of requests by 20 clients, 200 a second;/m);
  });

  test('warns if the duration ends before the first request', { tags: 'deep' }, async () => {
    await keyValue.startAll();
    const options = ['duration=1', 'together=true'];
    const { code, stderr } = await ironfleet('rsl-kv-client', keyValue.serviceFile, ...options);
    expect(code).toBe(1);
    expect(stderr).toContain('duration=1 includes the wait of sleep=3');
  });
});

const requestNumbers = (stdout: string): number[] =>
  [...stdout.matchAll(/^#req \d (\d+) /gm)].map(([, number]) => Number(number));

test('reports each server of an unreachable service', async () => {
  const history = join(directory, 'unreachable.history');
  const options = ['duration=1', `history=${history}`];
  const { code, stdout, stderr } = await ironfleet(
    'rsl-kv-client',
    keyValue.serviceFile,
    ...options,
  );
  expect(code).toBe(1);
  expect(stdout).toBe('[[READY]]\n');
  expect(stderr).toMatch(/^ERROR - No server of Test could be reached within 1000 ms: .*\n$/);
  expect(existsSync(history)).toBe(false);
  expect(stderr.match(/ECONNREFUSED/g)?.length).toBe(3);
});

describe('a client that cannot start prints a one-line error', () => {
  const existing = (): string => {
    const path = join(directory, 'existing');
    writeFileSync(path, 'as it was');
    return path;
  };

  test.each<[string, () => readonly string[], RegExp]>([
    ['a missing file', () => ['no.txt'], /service file no\.txt: .*no such file; create-certs/],
    [
      'the files of another service',
      () => [counter.serviceFile],
      /type IronRSLCounter, but this program needs type IronRSLStore or IronRSLKV/,
    ],
    [
      'an argument that is not an option',
      () => [keyValue.serviceFile, 'fast'],
      /"fast" is not an option/,
    ],
    [
      'an unknown option',
      () => [keyValue.serviceFile, 'nthread=1'],
      /no option "nthread"; did you mean nthreads=\?/,
    ],
    ['no threads', () => [keyValue.serviceFile, 'nthreads=0'], /nthreads must be .* from 1 to/],
    [
      'a fraction above one',
      () => [keyValue.serviceFile, 'setfraction=1.5'],
      /setfraction must be a number from 0 to 1, such as 0\.25/,
    ],
    [
      'a malformed fraction',
      () => [keyValue.serviceFile, 'deletefraction=1e-1'],
      /deletefraction must be a number from 0 to 1/,
    ],
    [
      'an existing history',
      () => [keyValue.serviceFile, `history=${existing()}`],
      /existing exists already; give overwrite=true or another history=/,
    ],
    [
      'an option that depends on a missing option',
      () => [keyValue.serviceFile, 'overwrite=true'],
      /overwrite= cannot be used without history=/,
    ],
  ])('for %s', async (_, args, message) => {
    const { code, stdout, stderr } = await ironfleet('rsl-kv-client', ...args());
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(message);
    expect(stderr.trimEnd().split('\n').length).toBeLessThanOrEqual(2);
    const path = join(directory, 'existing');
    if (existsSync(path)) expect(readFileSync(path, 'utf8')).toBe('as it was');
  });

  test('for an option of another program', async () => {
    const { code, stderr } = await ironfleet(
      'rsl-counter-client',
      counter.serviceFile,
      'setfraction=0.1',
    );
    expect(code).toBe(2);
    expect(stderr).toMatch(/no option "setfraction"/);
  });

  test.each(['rsl-counter-client', 'rsl-kv-client'])('and %s prints its help', async (name) => {
    const { code, stdout } = await ironfleet(name, '--help');
    expect(code).toBe(0);
    for (const word of ['nthreads=', 'duration=', '#req THREAD', `$ ironfleet ${name} My.`]) {
      expect(stdout).toContain(word);
    }
    for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(100);
  });
});
