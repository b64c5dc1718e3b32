import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { LACKS } from '../../dev/testing/platform.ts';
import { CLI, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();

const trace = (number: number): string => join(directory, `${number}.trace`);
const SERVER_NUMBERS = [1, 2, 3];

/** Runs a command that must succeed. */
async function succeed(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await ironfleet(...args);
  expect({ command: args[0], code, stderr }).toEqual({ command: args[0], code: 0, stderr: '' });
  return stdout;
}

/** Starts a client program, and waits until it has received some replies. */
async function startClient(
  command: string,
  { serviceFile }: TestService,
  options: readonly string[],
) {
  const client = new ServerProcess([CLI, command, serviceFile, 'rate=200', ...options]);
  await client.printed(/^#req \d 20 /m);
  return client;
}

async function stop(client: ServerProcess): Promise<void> {
  expect(await client.stop('SIGINT')).toMatchObject({ code: 0, stderr: '' });
}

/** Stops the servers and checks their traces at every boundary. */
async function expectLegal(servers: readonly ServerProcess[]): Promise<void> {
  const results = await Promise.all(servers.map((server) => server.stop()));
  expect(results.map(({ code, stderr }) => [code, stderr])).toEqual(servers.map(() => [0, '']));
  await succeed('check-trace', ...SERVER_NUMBERS.map(trace));
}

describe.skipIf(LACKS.signals)('three servers over TLS, and programs that use them', () => {
  test('pass a lock around', async () => {
    const service = await TestService.create('IronLock', directory);
    const servers = SERVER_NUMBERS.map((number) =>
      service.start(number, ['hold=1', `trace=${trace(number)}`]),
    );
    await Promise.all(servers.map((server) => server.printed(/(I hold the lock!\n[\s\S]*){3}/)));
    await expectLegal(servers);
  });

  test('replicate a key-value store', async () => {
    const service = await TestService.create('IronRSLKV', directory);
    const servers = SERVER_NUMBERS.map((number) =>
      service.start(number, [`trace=${trace(number)}`]),
    );
    await Promise.all(servers.map((server) => server.printed('[[READY]]')));
    const history = join(directory, 'clients.history');
    const options = ['sleep=0', 'duration=0', `history=${history}`];
    await stop(await startClient('rsl-kv-client', service, options));
    await succeed('check-history', history);
    await expectLegal(servers);
  });

  test('share the keys of a hash table, and move them', async () => {
    const service = await TestService.create('IronSHT', directory, { administrators: 1 });
    const servers = SERVER_NUMBERS.map((number) =>
      service.start(number, [`trace=${trace(number)}`]),
    );
    await Promise.all(servers.map((server) => server.printed('[[READY]]')));
    const history = join(directory, 'table.history');
    const options = ['workload=m', 'nthreads=2', 'duration=0', `history=${history}`];
    const client = await startClient('sht-client', service, [...options, 'numkeys=100']);
    const key = `key=${service.administratorFile(1)}`;
    await succeed('sht-admin', 'rebalance', service.serviceFile, key);
    const replyCount = () => client.stdout.split('#req').length;
    const before = replyCount();
    await until(() => replyCount() > before + 20);
    await stop(client);
    await succeed('check-history', history);
    await expectLegal(servers);
  });
});
