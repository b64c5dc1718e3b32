import { expect, test } from 'vitest';
import { LACKS } from '../../dev/testing/platform.ts';
import type { ServiceFolder } from './folder.ts';
import { EventReport } from './report.ts';
import { findService } from './services.ts';

const folderIn = (path: string): ServiceFolder => ({
  path,
  service: `${path}/service.txt`,
  administrator: `${path}/admin.txt`,
  isTraced: true,
  servers: [1, 2].map((number) => ({
    name: `server${number}`,
    port: 4000 + number,
    privateKey: '',
    data: '',
    log: `${path}/server${number}.log`,
    trace: '',
  })),
});

/** Creates a report that collects its lines, with timestamps replaced by "now". */
async function reportOf(service: string, path: string) {
  const lines: string[] = [];
  const print = (line: string) => lines.push(line.replace(/^\d\d:\d\d:\d\d/, 'now'));
  const report = new EventReport(await findService(service), folderIn(path), print);
  return { report, takeLines: () => lines.splice(0) };
}

test('prints how to use a service, which server leads, and why a server exited', async () => {
  const { report, takeLines } = await reportOf('kv', 'kv');
  report.printEvent({ event: 'started', server: 'server1', pid: 1 });
  report.printEvent({ event: 'role', server: 'server2', role: 'leads' });
  expect(takeLines()).toEqual([]);
  report.printEvent({ event: 'ready' });
  expect(takeLines()).toEqual(
    expect.arrayContaining([
      '  server1  127.0.0.1:4001',
      '  server2  127.0.0.1:4002  leads',
      "  const client = await KvClient.connect('kv/service.txt');",
      expect.stringMatching(/^ {2}client\.close\(\);/),
      '  npx ironfleet rsl-kv-client kv/service.txt duration=10 quiet=true',
      '  npx ironfleet monitor kv',
    ]),
  );
  const ended = { event: 'ended', server: 'server2', signal: null, running: ['server1'] } as const;
  report.printEvent({ ...ended, code: 1, isWanted: false, lastLines: ['disk full'] });
  expect(takeLines()).toEqual([
    'now  server2 exited with exit code 1; running: server1',
    'now  the servers elect a leader on the next client request',
    '  Its last lines, from kv/server2.log:',
    '    disk full',
    '  Type "start 2" to start it again.',
  ]);
  report.printEvent({ event: 'started', server: 'server2', pid: 2 });
  report.printEvent({ event: 'role', server: 'server1', role: 'leads' });
  report.printEvent({ ...ended, code: 0, isWanted: true, lastLines: [] });
  report.printEvent({ event: 'refused', reason: 'there is no server 3' });
  report.printEvent({ event: 'help', commands: { 'kill 1': 'ends it' } });
  report.printEvent({ event: 'stopped' });
  expect(takeLines()).toEqual([
    'now  server2 is started',
    'now  server1 leads',
    'now  server2 is stopped; running: server1',
    'This cannot be done: there is no server 3',
    '  kill 1     ends it',
    'Give several servers as in "kill 1 2", or "kill all".',
    'All servers are stopped. Run the same command again to resume.',
    'Check what they did: npx ironfleet check-trace kv',
  ]);
});

test('prints that there is no leader yet', async () => {
  const { report, takeLines } = await reportOf('counter', 'counter');
  report.printEvent({ event: 'ready' });
  expect(takeLines()).toContain('  the servers elect a leader on the next client request');
});

test.skipIf(LACKS.posixShell)('quotes paths, so that examples can be pasted', async () => {
  const { report, takeLines } = await reportOf('sht', "my 'kv'");
  report.printEvent({ event: 'ready' });
  const text = takeLines().join('\n');
  expect(text).toContain(`ShtClient.connect("my 'kv'/service.txt")`);
  expect(text).toContain(`sht-admin show 'my '\\''kv'\\''/service.txt'`);
});
