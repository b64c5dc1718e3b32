import { connect, type Socket } from 'node:net';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { killServers } from '../../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../../harness/dev/testing/servers/testService.ts';
import { until } from '../../../harness/dev/testing/servers/transports.ts';
import { testFolder } from '../../../harness/dev/testing/testFolder.ts';

const directory = testFolder();
let service: TestService;
const sockets: Socket[] = [];

beforeAll(async () => {
  service = await TestService.create('IronSHT', directory, { count: 1, useSsl: false });
});
afterEach(() => {
  for (const socket of sockets) socket.destroy();
  killServers();
});

test('a server warns when its open file limit is too low, and when it is reached', async () => {
  const limited = ['sh', '-c', 'ulimit -n 150; exec "$@"', 'sh'];
  const server = service.start(1, [], { prefix: limited });
  await server.printed('[[READY]]');
  expect(server.stderr).toMatch(/^WARNING - This process may have 150 files open/);
  const port = service.identity.servers[0]?.port ?? 0;
  for (let count = 0; count < 150; count++) {
    sockets.push(connect({ port, host: '127.0.0.1' }).on('error', () => {}));
  }
  await until(() => server.stderr.includes('as many files open as it may'));
  expect((await server.stop()).code).toBe(0);
});
