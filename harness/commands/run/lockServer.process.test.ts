import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { Transport } from '../../../impl/network/transport.ts';
import { forge } from '../../dev/testing/hosts/traces.ts';
import { killServers, type ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { testCredentials } from '../../dev/testing/servers/testKeys.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { sendText, until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let tls: TestService;
let plain: TestService;
let single: TestService;

const subdirectory = (name: string): string => join(directory, name);

beforeAll(async () => {
  [tls, plain, single] = await Promise.all([
    TestService.create('IronLock', subdirectory('tls')),
    TestService.create('IronLock', subdirectory('plain'), { useSsl: false }),
    TestService.create('IronLock', subdirectory('alone'), { useSsl: false, count: 1 }),
  ]);
});

afterEach(killServers);

const startTraced = (service: TestService, ...options: readonly string[]) =>
  service.startAll((number) => [`trace=${service.traceFile(number)}`, ...options]);

const stopAll = (servers: readonly ServerProcess[]) =>
  Promise.all(servers.map((server) => server.stop()));

/** Reads a counter from a server's summary line. */
const summaryCount = (stdout: string, name: string): number =>
  Number(new RegExp(`^Summary: .*\\b${name} (\\d+)`, 'm').exec(stdout)?.[1] ?? Number.NaN);

/** Runs `check-trace` on the traces of a service. Returns the exit code and the report. */
async function checkTrace(service: TestService, ...options: readonly string[]) {
  const { code, stdout } = await ironfleet(
    'check-trace',
    '--json',
    ...options,
    ...service.traceFiles,
  );
  return { code, report: JSON.parse(stdout) };
}

describe('three lock servers over TLS', () => {
  test('pass the lock and leave legal traces, which fail the check if a byte changes', async () => {
    const servers = await startTraced(tls);
    const passed = servers.map((server) => server.printed(/I grant the lock \d{3}\n/));
    await Promise.all(passed);
    const results = await stopAll(servers);
    expect(results.map(({ code, stderr }) => ({ code, stderr }))).toEqual(
      servers.map(() => ({ code: 0, stderr: '' })),
    );
    // "Connected to" lines can appear at any point.
    const [first = [], second = []] = results.map(({ stdout }) =>
      stdout.split('\n').filter((line) => !line.startsWith('Connected to')),
    );
    expect(first.slice(0, 5)).toEqual([
      'IronLockServer program started',
      'Processing command-line arguments',
      '[[READY]]',
      'I start holding the lock',
      'I grant the lock 1',
    ]);
    expect(second.slice(2, 5)).toEqual(['[[READY]]', 'I hold the lock!', 'I grant the lock 2']);
    for (const { stdout } of results) {
      expect(stdout.split('\n').slice(-2)).toEqual(['[[EXIT]]', '']);
      expect(stdout.match(/^I grant the lock/gm)?.length).toBe(summaryCount(stdout, 'grant'));
    }
    const { code, report } = await checkTrace(tls);
    expect({ code, verdict: report.verdict }).toEqual({ code: 0, verdict: 'legal' });
    expect(report.specSteps).toBe(
      results.reduce((sum, { stdout }) => sum + summaryCount(stdout, 'grant'), 0),
    );
    expect(report.traces.map((trace: { ended: boolean }) => trace.ended)).toEqual([
      true,
      true,
      true,
    ]);

    const path = tls.traceFile(2);
    const bytes = readFileSync(path);
    // Avoid the seals: a line without a valid seal is reported as a damaged file, with exit code 2.
    const middle = bytes.indexOf('"action"', bytes.length >> 1) + 1;
    bytes[middle] = (bytes[middle] ?? 0) ^ 1;
    writeFileSync(path, bytes);
    expect(await checkTrace(tls)).toMatchObject({
      code: 1,
      report: { verdict: 'refused', refusal: { path } },
    });
    bytes[middle] = (bytes[middle] ?? 0) ^ 1;
    writeFileSync(path, bytes);
    forge(path, (lines) => {
      const accepted = lines.findLast(({ action }) => action === 'accept');
      Object.assign(accepted?.state ?? {}, { epoch: 1 });
    });
    expect(await checkTrace(tls)).toMatchObject({
      code: 1,
      report: {
        verdict: 'refused',
        refusal: { path, boundary: 'B1', place: { action: 'accept' } },
      },
    });
  });
});

describe('lock servers', () => {
  test('leave traces that are legal when one of them is killed', async () => {
    const servers = await startTraced(plain, 'hold=1', 'overwrite=true');
    const [first, second, third] = servers as [ServerProcess, ServerProcess, ServerProcess];
    await third.printed(/(I hold the lock!\n[\s\S]*){20}/);
    expect((await second.stop('SIGKILL')).code).toBe('SIGKILL');
    await stopAll([first, third]);
    const { code, report } = await checkTrace(plain, '--allow-torn');
    expect({ code, refusal: report.refusal }).toEqual({ code: 0, refusal: undefined });
    expect(report.traces.map((trace: { ended: boolean }) => trace.ended)).toEqual([
      true,
      false,
      true,
    ]);
  });

  test('reject a peer that is not in the service file', async () => {
    const server = single.start(1, ['hold=100', 'verbose=true']);
    await server.printed('[[READY]]');
    const client = Transport.connect({ service: single.identity, me: await testCredentials() });
    onTestFinished(() => client.close());
    sendText(client, single.identity.servers[0].endPoint, 'hello');
    await until(() =>
      /its key is none of those in the service file/.test(server.stderr + server.stdout),
    );
  });

  test('sleep while there is nothing to do', async () => {
    const server = plain.start(2, ['compatible=true']);
    await server.printed('[[READY]]');
    const before = processorTicks(server.pid);
    await new Promise((resolve) => setTimeout(resolve, 500));
    // A spinning server would use fifty ticks. A sleeping one uses none, however busy the machine is.
    expect(processorTicks(server.pid) - before).toBeLessThan(10);
    const { stdout } = await server.stop('SIGINT');
    expect(summaryCount(stdout, 'steps')).toBe(0);
    expect(summaryCount(stdout, 'wake-ups')).toBe(1);
  });

  test('keep serving and shut down cleanly when their output is not read', async () => {
    const trace = single.traceFile(1);
    const server = single.start(1, [`trace=${trace}`]);
    server.stopReading();
    await until(() => existsSync(trace) && statSync(trace).size > 5_000_000);
    const { code } = await server.stop();
    expect(code).toBe(0);
    const { report } = await checkTrace(single);
    expect(report).toMatchObject({ verdict: 'legal', traces: [{ ended: true }] });
  });
});

/** Hundredths of a second of processor time that a process has used. */
function processorTicks(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/.*\) /, '').split(' ');
  return Number(fields[11]) + Number(fields[12]);
}
