import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { ironfleet } from '../../testing/commandLine.ts';
import { killServers } from '../../testing/serverProcess.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';

const directory = testFolder();
let service: TestService;

beforeAll(async () => {
  service = await TestService.create('IronSHT', directory, { count: 2, useSsl: false });
});

const start = async (options: readonly (readonly string[])[]) => {
  const hosts = options.map((each, index) => service.start(index + 1, [...each]));
  await Promise.all(hosts.map((host) => host.printed('Connected to')));
  return hosts;
};

/** Many clients, one after the other: each adds a key and leaves. */
async function come(first: number, count: number): Promise<void> {
  for (let key = first; key < first + count; key++) {
    const client = await ShtClient.connect(service.serviceFile);
    await client.set(BigInt(key), Buffer.from(`${key}`));
    client.close();
  }
}

test('hosts serve more clients than they remember, and those that come back, also after a crash', async () => {
  const traces = [1, 2].map((number) => join(directory, `${number}.trace`));
  const options = traces.map((trace) => [`data=${trace}.data`, `trace=${trace}`, 'peers=4']);
  await start(options);
  const early = await ShtClient.connect(service.serviceFile);
  await early.set(0n, Buffer.from('0'));
  await come(1, 12);
  expect(Buffer.from((await early.get(12n)) ?? []).toString()).toBe('12');
  killServers();
  const hosts = await start(options);
  await come(13, 12);
  for (let key = 0n; key < 25n; key++) {
    expect(Buffer.from((await early.get(key)) ?? []).toString()).toBe(`${key}`);
  }
  early.close();
  const ended = await Promise.all(hosts.map((host) => host.stop()));
  expect(ended.map(({ code, stderr }) => [code, stderr])).toEqual(hosts.map(() => [0, '']));
  const { code, stdout } = await ironfleet('check-trace', ...traces, '--json');
  expect([code, JSON.parse(stdout).verdict]).toEqual([0, 'legal']);
});
