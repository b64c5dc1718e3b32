import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { RequestRefusedError } from '../../../impl/client/errors.ts';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { CLI } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

/** With this heap the store's budget is 16 MiB. Without a budget, the servers crash at 60 MB of data. */
const SMALL_HEAP = '--max-old-space-size=64';
/** Large enough for the requests that arrive after the warning. */
const LARGER_HEAP = '--max-old-space-size=144';
const VALUE = 'x'.repeat(500_000);

const directory = perTestFolder();
let store: KvClient | undefined;

afterEach(() => {
  store?.close();
});

test('a server without a budget warns before its heap is full', async () => {
  const program = [LARGER_HEAP, CLI, 'rsl-kv-server'];
  const service = await TestService.create('IronRSLKV', directory, {
    count: 1,
    useSsl: false,
    program,
  });
  const server = service.start(1, ['compatible=true']);
  await server.printed('[[READY]]');
  store = await KvClient.connect(service.serviceFile, { timeout: 90_000 });
  for (let count = 0; count < 240 && !server.stderr.includes('WARNING'); count++) {
    await store.set(`key ${count}`, VALUE);
  }
  expect(server.stderr).toMatch(/^WARNING - This server keeps \d+ MiB in a heap of 144 MiB/);
  expect((await server.stop()).code).toBe(0);
});

test('a full store rejects writes, keeps serving, and is transferred to a late replica', {
  timeout: 120_000,
}, async () => {
  const program = [SMALL_HEAP, CLI, 'rsl-kv-server'];
  const service = await TestService.create('IronRSLKV', directory, { useSsl: false, program });
  const first = [service.start(1), service.start(2)];
  await Promise.all(first.map((replica) => replica.printed('[[READY]]')));
  store = await KvClient.connect(service.serviceFile, { timeout: 90_000 });

  let count = 0;
  const fill = async (): Promise<void> => {
    for (; count < 200; count++) await store?.set(`key ${count}`, VALUE);
  };
  await expect(fill()).rejects.toThrow(RequestRefusedError);
  expect(count).toBe(Math.floor((16 * 2 ** 20) / (VALUE.length + 100 + 'key 10'.length)));

  await expect(store.set('key 0', `${VALUE}${VALUE}`)).rejects.toThrow(
    /^The store is full.*storebytes=16777216/,
  );
  expect(await store.get('key 0')).toBe(VALUE);
  expect(await store.delete('key 1')).toBe(true);
  await store.set('another', VALUE);
  await expect(store.set('key 1', VALUE)).rejects.toThrow('The store is full');

  const late = service.start(3);
  await late.printed('[[READY]]');
  await first[0]?.stop();
  expect(await store.get('another')).toBe(VALUE);
  // A client that reaches only the late replica is answered once the state transfer is done.
  const onlyLate = join(directory, 'late.txt');
  let serverNumber = 0;
  const text = readFileSync(service.serviceFile, 'utf8');
  writeFileSync(
    onlyLate,
    text.replaceAll(/"Port":\d+/g, (port) => (++serverNumber < 3 ? '"Port":1' : port)),
  );
  const client = await KvClient.connect(onlyLate, { timeout: 60_000 });
  expect(await client.get('another')).toBe(VALUE);
  client.close();
  await expect(store.set('key 1', VALUE)).rejects.toThrow('The store is full');
  const exits = await Promise.all([...first, late].map((replica) => replica.stop()));
  expect(exits.map(({ code }) => code)).toEqual([0, 0, 0]);
  expect(late.stdout).toMatch(/\badoptState [1-9]/);
});
