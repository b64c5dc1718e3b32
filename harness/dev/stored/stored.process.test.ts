import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CounterClient } from '../../../impl/rsl/client/counterClient.ts';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { until } from '../testing/servers/transports.ts';
import { FIXTURES, StoredServers, type StoredServiceName } from './services.ts';

/** For each fixture of `service`, starts servers on a copy, runs `check`, and stops them. */
async function withServers(
  service: StoredServiceName,
  check: (servers: StoredServers) => Promise<void>,
): Promise<void> {
  for (const { directory } of FIXTURES.filter(({ name }) => name === service)) {
    const folder = mkdtempSync(join(tmpdir(), 'stored-'));
    cpSync(directory, folder, { recursive: true });
    const servers = await StoredServers.start(service, folder);
    await check(servers);
    expect(await servers.stop()).toEqual([0, 0, 0]);
    expect(servers.printed[0]).toContain('Recovered the data');
    rmSync(folder, { recursive: true });
  }
}

test('lock servers resume passing the lock', () =>
  withServers('lock', (servers) =>
    until(() => servers.printed.every((text) => text.includes('I hold the lock!'))),
  ));

test.each(['counter', 'own'])('the service %s resumes from its stored value', (name) =>
  withServers(name, async ({ serviceFile }) => {
    const client = await CounterClient.connect(serviceFile);
    expect(await client.increment()).toBe(28n);
    client.close();
  }),
);

test.each([
  ['undo', 'failed calls', 10n],
  ['forgetting', 'forgotten requests', 13n],
])('the service %s resumes without the effects of its %s', (name, _, next) =>
  withServers(name, async ({ serviceFile }) => {
    const client = await CounterClient.connect(serviceFile);
    expect(await client.increment()).toBe(next);
    client.close();
  }),
);

test('a key-value store recovers its values', () =>
  withServers('kv', async ({ serviceFile }) => {
    const client = await KvClient.connect(serviceFile);
    expect(await Promise.all(['key3', 'key7', 'größe'].map((key) => client.get(key)))).toEqual([
      undefined,
      'value 19',
      '♥',
    ]);
    client.close();
  }));

test('a store recovers its users, TTLs and changes', () =>
  withServers('store', async ({ serviceFile }) => {
    const ann = await StoreClient.connect(serviceFile, {
      key: join(serviceFile, '..', 'ann.private.txt'),
    });
    await expect(ann.get('closed')).rejects.toMatchObject({ failure: 'denied' });
    expect((await ann.ttl('lasting')) / 3_600_000).toBeCloseTo(1, 1);
    const brief = ann.watch({ prefix: 'brief', since: 1 });
    expect((await brief.next()).value.type).toBe('expired');
    ann.close();
  }));

test('a store recovers the waiters for a lock, in order', () =>
  withServers('queues', async ({ serviceFile }) => {
    const store = await StoreClient.connect(serviceFile);
    for (const holder of ['holder', 'first', 'second', 'last', undefined]) {
      expect((await store.get('lock'))?.toString()).toBe(holder);
      await store.delete('lock');
    }
    store.close();
  }));

test('a store recovers the writes that shared a request', () =>
  withServers('merged', async ({ serviceFile }) => {
    const store = await StoreClient.connect(serviceFile);
    const values = await Promise.all(['count', 'key8', 'key9'].map((key) => store.get(key)));
    expect(values.map((value) => value?.toString())).toEqual(['10', undefined, 'value 9']);
    store.close();
  }));

test('a store recovers the revisions of keys, its commits and its deadlines', () =>
  withServers('revisions', async ({ serviceFile }) => {
    const store = await StoreClient.connect(serviceFile);
    const { value, revision } = await store.read('kept');
    expect([`${value}`, revision, await store.get('old/a')]).toEqual(['second', 1025, undefined]);
    const commits = store.watchTransactions({ prefix: 'old/', since: 0 });
    for (const type of ['set', 'deleted'])
      expect((await commits.next()).value.changes).toMatchObject([{ type }, { type }]);
    // Its key was expired ahead of the others that the first tick had left.
    const expired = await store.watch({ since: 1014 }).next();
    expect(expired.value).toMatchObject({ type: 'expired', key: Buffer.from('99') });
    expect((await store.ttl('lasting')) / 3_600_000).toBeCloseTo(1, 1);
    store.close();
  }));

test('a hash table recovers its values, including those being moved', () =>
  withServers('sht', async ({ serviceFile }) => {
    const client = await ShtClient.connect(serviceFile);
    for (let key = 0; key < 24; key++) {
      expect(Buffer.from((await client.get(key)) ?? []).toString()).toContain(`value ${key} .`);
    }
    client.close();
  }));

test('hosts of a described system recover and reconnect', () =>
  withServers('election', (servers) =>
    until(() => servers.printed.every((text) => text.includes('Connected to 2 of 2'))),
  ));
