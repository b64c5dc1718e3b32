import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { afterAll, expect, test } from 'vitest';
import { TestService } from '../../../harness/dev/testing/servers/testService.ts';
import { CounterService } from '../../apps/counter.ts';
import { runRslServer } from './server.ts';

const folder = mkdtempSync(join(tmpdir(), 'versions-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('servers with different request versions reject each other', async () => {
  const service = await TestService.create('IronRSLCounter', folder, { count: 2, useSsl: false });
  const stop = new AbortController();
  const run = (number: number, requestsVersion: number) => {
    const output = new PassThrough();
    const { serviceName, initialize, deserialize } = CounterService;
    const exitCode = runRslServer(
      { serviceName, initialize, deserialize, requestsVersion },
      {
        serviceFile: service.serviceFile,
        privateKeyFile: service.privateKeyFile(number),
        options: [],
      },
      { stdout: output, stderr: output, signal: stop.signal },
    );
    return { output, ended: exitCode };
  };
  const rejectionLine = async ({ output }: { output: PassThrough }) => {
    for await (const line of createInterface(output)) if (line.includes('Refused')) return line;
    return 'none';
  };
  const servers = [run(1, 1), run(2, 2)];
  const [aboutNew, aboutOld] = await Promise.all(servers.map(rejectionLine));
  expect(aboutNew).toContain(
    'it runs with requestsversion=2, and this server with no requestsversion=',
  );
  expect(aboutOld).toContain(
    'it runs with no requestsversion=, and this server with requestsversion=2',
  );
  stop.abort();
  expect(await Promise.all(servers.map(({ ended: exitCode }) => exitCode))).toEqual([0, 0]);
});
