import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { RslClient } from '../../../impl/rsl/client/client.ts';
import { OriginalClient, requestBytes } from '../../dev/testing/original/originalClient.ts';
import { killServers, type ProcessResult, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let _keyValue: TestService;
let counter: TestService;
let single: TestService;
const clients: { close(): void }[] = [];

beforeAll(async () => {
  [_keyValue, counter, single] = await Promise.all([
    TestService.create('IronRSLKV', join(directory, 'kv')),
    TestService.create('IronRSLCounter', join(directory, 'counter'), { useSsl: false }),
    TestService.create('IronRSLCounter', join(directory, 'alone'), { count: 1 }),
  ]);
});

afterEach(() => {
  for (const client of clients.splice(0)) client.close();
  killServers();
});

const stopAll = (servers: readonly ServerProcess[]): Promise<ProcessResult[]> =>
  Promise.all(servers.map((server) => server.stop()));

async function connectOriginal(service: TestService): Promise<OriginalClient> {
  const client = await OriginalClient.connect(service.identity);
  clients.push(client);
  return client;
}

async function connect(service: TestService): Promise<RslClient> {
  const client = await RslClient.connect(service.serviceFile);
  clients.push(client);
  return client;
}

/** Reads a counter from a server's summary line, which omits counters that are zero. */
const summaryCount = (stdout: string, name: string): number =>
  Number(new RegExp(`^Summary: .*\\b${name} (\\d+)`, 'm').exec(stdout)?.[1] ?? 0);

const bytes = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex');
const INCREMENT = bytes('0000000000000000');

describe('three replicas of a key-value store over TLS', () => {
  test('serve a client of the original, byte for byte, and in memory delete their keys', async () => {
    const service = await TestService.create('IronRSLKV', join(directory, 'guarded'));
    const keyFiles = [1, 2, 3].map((number) => service.privateKeyFile(number));
    const servers = keyFiles.map(
      (file) => new ServerProcess(service.commandLine(file, ['data=:memory:'])),
    );
    await Promise.all(servers.map((server) => server.printed('[[READY]]')));
    const client = await connectOriginal(service);
    const exchanges = [
      ['00000001 00000003 616161', '00000002'], // get aaa: unfound
      ['00000002 00000003 616161 00000002 4242', '00000003'], // set aaa => BB: success
      ['00000001 00000003 616161', '00000001 00000002 4242'], // get aaa: found
      ['00000003 00000003 616161', '00000005'], // delete aaa: found
      ['00000003 00000003 616161', '00000006'], // delete aaa: unfound
      ['', '00000007'], // invalid, like the next three, which crash the original
      ['00000001', '00000007'],
      ['00000001 000000', '00000007'],
      ['00000002 00000003 616161 0000', '00000007'],
      ['00000001 00000003 616161', '00000002'],
    ] as const;
    for (const [request, reply] of exchanges) {
      expect((await client.submit(bytes(request))).toString('hex')).toBe(reply.replaceAll(' ', ''));
    }
    expect(keyFiles.map((file) => existsSync(file))).toEqual([false, false, false]);
    const results = await stopAll(servers);
    for (const { code, stdout, stderr } of results) {
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
      expect(stdout.split('\n').slice(0, 4)).toEqual([
        'IronRSLKVServer program started',
        'Processing command-line arguments',
        'Deleted private key file after reading it since RSL servers should never run twice.',
        '[[READY]]',
      ]);
      expect(stdout.split('\n').slice(-2)).toEqual(['[[EXIT]]', '']);
    }
    // Followers may not know yet that the last request is chosen, and on a busy machine one may lag.
    const executed = results
      .map(({ stdout }) => summaryCount(stdout, 'execute'))
      .sort((a, b) => b - a);
    expect(executed[0]).toBe(exchanges.length);
    expect(executed[1]).toBeGreaterThanOrEqual(exchanges.length - 1);
    const restarted = await new ServerProcess(service.commandLine(keyFiles[0] as string)).ended;
    expect(restarted.code).toBe(2);
    expect(restarted.stderr).toMatch(/^ERROR - .*private key file .*no such file.*\n$/);
  });
});

describe('replicas of a counter without TLS', () => {
  test.each([
    ['by default', []],
    ['with compatible=true', ['compatible=true']],
  ])('count each request of an original client once, %s', async (_, options) => {
    const servers = await counter.startAll(['progress=true', ...options]);
    const client = await connectOriginal(counter);
    for (let count = 1; count <= 20; count++) {
      expect((await client.submit(INCREMENT)).readBigUInt64BE()).toBe(BigInt(count));
    }
    const isReplyFromFirstServer = ({ from, bytes }: (typeof client.received)[number]): boolean =>
      from === 0 && bytes.readBigUInt64BE(24) === 20n;
    // In compatible mode every replica replies, and the first replica may reply last.
    if (options.length > 0) await until(() => client.received.some(isReplyFromFirstServer));
    // Retransmit the request, as a client does that has missed the reply.
    const receivedBefore = client.received.length;
    client.send(0, requestBytes(19, INCREMENT));
    await until(() => client.received.slice(receivedBefore).some(isReplyFromFirstServer));
    expect((await client.submit(INCREMENT)).readBigUInt64BE()).toBe(21n);
    // If a replica is slow the client tries the next, so one replica may not receive every request.
    const lines = (await stopAll(servers)).flatMap(({ stdout }) => stdout.split('\n'));
    const linesWith = (prefix: string) =>
      lines.filter((line) => line.startsWith(`${prefix} client `));
    const seqnos = (prefix: string) =>
      new Set(linesWith(prefix).map((line) => line.split(' ').at(-1)));
    expect(linesWith('Received request from').length).toBeGreaterThanOrEqual(22);
    expect(seqnos('Received request from').size).toBe(21);
    expect(seqnos('Sending reply to').size).toBe(21);
    expect(seqnos('Sending cached reply to')).toContain('19');
    // Only in compatible mode do all replicas reply to every request.
    expect(linesWith('Sending reply to').length > 2 * 21).toBe(options.length > 0);
  });

  test('keep their keys with safeguard=false, and print a warning', async () => {
    const server = new ServerProcess(
      counter.commandLine(counter.privateKeyFile(1), ['data=:memory:', 'safeguard=false']),
    );
    await server.printed('[[READY]]');
    const { code, stdout } = await server.stop('SIGINT');
    expect(code).toBe(0);
    expect(stdout.split('\n').slice(2, 6)).toEqual([
      expect.stringMatching(/^ {2}\*\*\* DANGER: {2}safeguard=false/),
      expect.stringMatching(/^ {2}\*\*\* .* \*\*\*$/),
      expect.stringMatching(/^ {2}\*\*\* .* \*\*\*$/),
      '[[READY]]',
    ]);
    expect(existsSync(counter.privateKeyFile(1))).toBe(true);
  });
});

describe('a replica of a counter', () => {
  test('records a trace, and replaces an existing one only with overwrite=true', async () => {
    const trace = single.traceFile(1);
    const server = single.start(1, [`trace=${trace}`]);
    await server.printed('[[READY]]');
    const client = await connect(single);
    expect(Buffer.from(await client.submit(INCREMENT)).readBigUInt64BE()).toBe(1n);
    await server.stop();
    const recorded = readFileSync(trace, 'utf8');
    const header = JSON.parse(recorded.slice(0, recorded.indexOf('\n')));
    expect(header).toMatchObject({
      serviceType: 'IronRSLCounter',
      parameters: { maxLogLength: 256, compatible: false },
    });
    expect(recorded).toContain('"action":"execute"');
    const second = await single.start(1, [`trace=${trace}`]).ended;
    expect(second.code).toBe(2);
    expect(second.stderr).toMatch(/exists already; give overwrite=true/);
    expect(readFileSync(trace, 'utf8')).toBe(recorded);
    const third = single.start(1, [`trace=${trace}`, 'overwrite=true']);
    await third.printed('[[READY]]');
    await third.stop();
    expect(statSync(trace).size).toBeLessThan(recorded.length);
  });

  test('prints the timings of its actions with profile=true', async () => {
    const server = single.start(1, ['profile=true']);
    await server.printed('[[READY]]');
    const client = await connect(single);
    await Promise.all(Array.from({ length: 20_000 }, () => client.submit(INCREMENT)));
    const { stdout } = await server.stop();
    const statistics = stdout.slice(stdout.indexOf('Profiler statistics'));
    expect(statistics).toMatch(
      /^Aggregate receiveRequest: avg_usec [\d.]+ conf95plusorminus [\d.]+ stdev [\d.]+ count \d+ sum [\d.]+$/m,
    );
  });
});
