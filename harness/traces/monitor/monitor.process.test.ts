import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { SealChain } from '../../../impl/trace/traceFormat.ts';
import { CLI, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
afterEach(killServers);

const ironfleet = (...args: readonly string[]): ServerProcess => new ServerProcess([CLI, ...args]);

/** Clients that use a key-value store until they are stopped. */
const startClients = ({ serviceFile }: TestService): ServerProcess =>
  ironfleet('rsl-kv-client', serviceFile, 'nthreads=4', 'sleep=0', 'rate=200', 'duration=0');

const lines = (text: string): readonly string[] => text.split('\n').filter(Boolean);

test('checks servers under load, across a kill and a restart', { tags: 'deep' }, async () => {
  const service = await TestService.create('IronRSLKV', join(directory, 'kv'));
  const options = (number: number) => [
    `data=${join(directory, `${number}.data`)}`,
    `trace=${service.traceFile(number)}`,
  ];
  const monitor = ironfleet('monitor', '--json', ...service.traceFiles);
  const servers = [...(await service.startAll(options))];
  const clients = startClients(service);
  await monitor.printed(/"steps":\d{3}/);
  await servers[1]?.stop('SIGKILL');
  servers[1] = service.start(2, options(2));
  await servers[1].printed('[[READY]]');
  await monitor.printed('"server":"server2","event":"has started again"');
  expect((await clients.stop('SIGINT')).code).toBe(0);
  expect(monitor.hasExited).toBe(false);
  await Promise.all(servers.map((server) => server.stop()));
  const { code, stdout, stderr } = await monitor.ended;
  expect([code, stderr]).toEqual([0, '']);
  const report = JSON.parse(lines(stdout).at(-1) ?? '');
  expect(report).toMatchObject({ verdict: 'legal', checked: { B5: 1 } });
  const recorded = service.traceFiles.flatMap((path) => lines(readFileSync(path, 'utf8')));
  expect(report.steps).toBe(recorded.filter((line) => line.startsWith('{"action":')).length);
});

test('reports an illegal step while the servers keep running', async () => {
  const service = await TestService.create('IronRSLKV', join(directory, 'wrong'));
  const forged = join(directory, 'forged.trace');
  const folder = join(directory, 'report');
  const servers = await service.startAll((number) => [`trace=${service.traceFile(number)}`]);
  const clients = startClients(service);
  const [first = '', second = '', third = ''] = service.traceFiles;
  const monitor = ironfleet('monitor', '--report', folder, first, second, forged);
  const chain = new SealChain();
  // The monitor follows a copy whose 100th step claims far too many completed operations.
  for (let linesCopied = 0; !monitor.hasExited; await pause(50)) {
    const newLines = readFileSync(third, 'utf8').split('\n').slice(linesCopied, -1);
    const copied = newLines.map((line, index) => {
      const { seal: _, ...content } = JSON.parse(line);
      if (linesCopied + index === 100) Object.assign(content.changes, { complete: 1_000_000 });
      return `${chain.seal(JSON.stringify(content).slice(0, -1))}\n`;
    });
    appendFileSync(forged, copied.join(''));
    linesCopied += newLines.length;
  }
  const { code, stdout } = await monitor.ended;
  expect([code, stdout]).toEqual([1, expect.stringContaining(`REFUSED: ${forged}, line 101`)]);
  expect(stdout).toMatch(/at +\.complete/);
  expect(readdirSync(folder)).not.toEqual([]);
  expect(servers.map(({ hasExited }) => hasExited)).toEqual([false, false, false]);
  expect((await clients.stop('SIGINT')).code).toBe(0);
});

test('exits on Ctrl-C and prints its verdict', { tags: 'deep' }, async () => {
  const service = await TestService.create('IronLock', join(directory, 'lock'));
  await service.startAll((number) => ['hold=5', `trace=${service.traceFile(number)}`]);
  const monitor = ironfleet('monitor', service.directory);
  await monitor.printed(/\d steps checked, all allowed/);
  const { code, stdout } = await monitor.stop('SIGINT');
  expect([code, stdout]).toEqual([0, expect.stringMatching(/^LEGAL: what service Test/m)]);
  expect(stdout).not.toContain('killed');
});
