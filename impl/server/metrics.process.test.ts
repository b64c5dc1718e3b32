import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../harness/dev/testing/serverProcess.ts';
import { type ServiceType, TestService } from '../../harness/dev/testing/servers/testService.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { IDLE } from '../../protocol/framework/action.ts';
import { lock } from '../../protocol/lock/host.ts';
import { DEFAULT as RSL_DEFAULT } from '../../protocol/rsl/configuration.ts';
import { rsl } from '../../protocol/rsl/rsl.ts';
import { sht } from '../../protocol/sht/sht.ts';
import { counter } from '../../spec/apps/counter.ts';
import { DEFAULT as SHT_DEFAULT } from '../../spec/sht/parameters.ts';
import { KvClient } from '../rsl/client/keyValueClient.ts';
import { ShtClient } from '../sht/client/client.ts';
import { StoreClient } from '../store/client/storeClient.ts';
import { storedActionNames } from '../trace/storedActionNames.ts';

const REFERENCE = readFileSync(
  new URL('../../harness/docs/reference/metrics.md', import.meta.url),
  'utf8',
);

const directory = perTestFolder();

const fetchText = async (port: number, path: string): Promise<string> =>
  (await fetch(`http://127.0.0.1:${port}${path}`)).text();

/** Also checks that each server is live as soon as it has started. */
async function startAll(type: ServiceType, options: readonly string[] = []) {
  const service = await TestService.create(type, join(directory, type));
  const ports = await freePorts(service.count);
  const servers = await service.startAll((number) => [
    `http=${ports[number - 1]}`,
    `data=${join(directory, type, `${number}.data`)}`,
    ...options,
  ]);
  for (const port of ports) expect(await fetchText(port, '/livez')).toBe('ok\n');
  const fetchAll = (path: string) => Promise.all(ports.map((port) => fetchText(port, path)));
  /** The sum of a metric over all servers. Also checks that the manual lists all their metrics. */
  const sum = async (metric: string): Promise<number> => {
    const lines = (await fetchAll('/metrics')).flatMap((text) => text.split('\n'));
    const names = lines.flatMap((line) => line.match(/(?<=^# TYPE )ironfleet_\w+/) ?? []);
    expect(names.filter((name) => !REFERENCE.includes(`\`${name}\``))).toEqual([]);
    const samples = lines.filter((line) => line.startsWith(`${metric} `));
    expect(samples).toHaveLength(ports.length);
    return samples.reduce((total, line) => total + Number(line.slice(metric.length)), 0);
  };
  return { service, servers, ports, fetchAll, sum };
}

test('replicas count the requests of clients and report readiness', async () => {
  const { service, servers, ports, fetchAll, sum } = await startAll('IronRSLKV');
  const ready = ['ok\n', 'ok\n', 'ok\n'];
  await expect.poll(() => fetchAll('/readyz')).toEqual(ready);
  const client = await KvClient.connect(service.serviceFile);
  for (let count = 0; count < 100; count++) await client.set('key', `${count}`);
  client.close();
  expect(await sum('ironfleet_request_duration_seconds_count')).toBe(100);
  expect(await sum('ironfleet_leads')).toBe(1);
  // Labels have the stored names of actions.
  expect((await fetchAll('/metrics')).join()).toContain('{action="hearHeartbeat"}');
  await Promise.all(servers.slice(1).map((server) => server.stop('SIGKILL')));
  const [first = 0] = ports;
  await expect.poll(() => fetchText(first, '/readyz')).toMatch(/too few to serve/);
  // A restart would not help this server.
  expect(await fetchText(first, '/livez')).toBe('ok\n');
});

test('hosts of a hash table count its keys', async () => {
  const { service, sum } = await startAll('IronSHT');
  const client = await ShtClient.connect(service.serviceFile);
  for (let key = 0; key < 50; key++) await client.set(key, Uint8Array.of(key));
  client.close();
  expect(await sum('ironfleet_keys')).toBe(50);
});

/** Sets `count` keys, ignoring rejected writes. */
type Fill = (serviceFile: string, count: number, value: Uint8Array) => Promise<unknown>;

const fillStore: Fill = async (serviceFile, count, value) => {
  const client = await StoreClient.connect(serviceFile);
  for (let key = 0; key < count; key++) await client.set(`${key}`, value).catch(() => {});
  client.close();
};

const fillTable: Fill = async (serviceFile, count, value) => {
  const client = await ShtClient.connect(serviceFile);
  for (let key = 0; key < count; key++) await client.set(key, value).catch(() => {});
  client.close();
};

// A hash table begins with all keys at its first server.
test.each<[ServiceType, Fill, number]>([
  ['IronRSLStore', fillStore, 3],
  ['IronSHT', fillTable, 1],
])('each server reports a full store of type %s', { tags: 'deep' }, async (type, fill, count) => {
  const { service, servers, fetchAll, sum } = await startAll(type, ['storebytes=100000']);
  await fill(service.serviceFile, 120, new Uint8Array(1_000));
  const warning = /The store rejects writes/;
  await expect.poll(() => servers.filter(({ stderr }) => warning.test(stderr)).length).toBe(count);
  expect(await sum('ironfleet_store_budget_bytes')).toBe(300_000);
  expect(await sum('ironfleet_store_bytes')).toBeGreaterThan(90_000 * count);
  const { storeBytes, writesRefused } = JSON.parse((await fetchAll('/status'))[0] ?? '');
  expect(storeBytes).toBeGreaterThan(90_000);
  expect(writesRefused).toBeGreaterThan(10);
});

test.each([
  ['IronRSLCounter', rsl(counter, ['a'], RSL_DEFAULT, { founders: 1, administrators: ['admin'] })],
  ['IronSHT', sht({ hosts: ['a'] }, SHT_DEFAULT)],
  ['IronLock', lock(['a'], { maxEpoch: 1, retryPeriod: 1, compatible: false })],
])('a server of %s counts each action from its start', async (type, { actions }) => {
  const service = await TestService.create(type, directory, { count: 2 });
  const [port] = await freePorts(1);
  await service.start(1, [`http=${port}`]).printed('[[READY]]');
  const text = await fetchText(port, '/metrics');
  const names = [IDLE, ...actions.map(({ name }) => storedActionNames(type).encode(name))];
  expect(new Set(text.match(/(?<=^ironfleet_steps_total\{action=")\w+/gm))).toEqual(new Set(names));
  // `promtool check metrics` rejects such gauges.
  expect(text).not.toMatch(/^# TYPE \w+_total gauge$/m);
});
