/**
 * # Generating fixtures of the on-disk format
 *
 *     npm run stored FOLDER SERVICE…
 *
 * Runs durable servers of these services under a small workload, and copies their data and traces into a new folder.
 * Two servers take snapshots after few records. The third takes none, so its log has the first records too.
 */
import { rejects } from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import type { DurableHost } from '../../../impl/framework/durable.ts';
import type { HostAdapter, RunningHost } from '../../../impl/framework/runningHost.ts';
import { createCerts } from '../../../impl/identity/createCerts.ts';
import { readCredentials } from '../../../impl/identity/identity.ts';
import type { LockHost } from '../../../impl/lock/host.ts';
import { RslAdministrator } from '../../../impl/rsl/client/administrator.ts';
import { CounterClient } from '../../../impl/rsl/client/counterClient.ts';
import { prepareJoiningServer } from '../../../impl/rsl/client/joiningServer.ts';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import type { Replica } from '../../../impl/rsl/replica.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import type { ShtHost } from '../../../impl/sht/host.ts';
import { DurableStore } from '../../../impl/storage/durableStore.ts';
import { makeFolder } from '../../../impl/storage/makeFolder.ts';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import type { StoreValue, Transaction } from '../../../impl/store/machine/storeMessages.ts';
import { StoreUsers } from '../../../impl/store/users.ts';
import { until } from '../testing/servers/transports.ts';
import {
  filesOf,
  SERVERS,
  STORED_SERVICE_NAMES,
  STORED_SERVICES,
  StoredServers,
  type StoredServiceName,
  toPlainJson,
} from './services.ts';

/** The running hosts, by end point. */
const hosts = new Map<string, DurableHost>();

// The servers run in this process. This patch makes their snapshots frequent, and collects their hosts.
const open = DurableStore.open;
DurableStore.open = (disk, identity, id) => {
  const longLogBytes = identity.name?.endsWith('server3') ? 1_000_000 : 1_500;
  const store = open.call(DurableStore, disk, identity, id, { longLogBytes });
  const recover = store.recover;
  store.recover = (host, progress) => {
    hosts.set(identity.host, host);
    recover.call(store, host, progress);
  };
  return store;
};

const runningHosts = <Host extends DurableHost>(): readonly Host[] => [...hosts.values()] as Host[];

/** True once all replicas have executed and checkpointed the same operations. */
const areCheckpointed = (): boolean => {
  const [first, ...others] = runningHosts<Replica>().map(({ executor }) => executor);
  return [first, ...others].every(
    (each) =>
      each?.checkpoint === each?.operationsComplete
      && each?.operationsComplete === first?.operationsComplete,
  );
};

const keyFileOf = (owner: string): string => `Stored.IronRSLStore.${owner}.private.txt`;

const WORKLOADS: Readonly<Record<StoredServiceName, (serviceFile: string) => Promise<void>>> = {
  lock: () => until(() => runningHosts<LockHost>().every(({ epoch }) => epoch > 100)),
  async counter(serviceFile) {
    for (let round = 0; round < 3; round++) {
      const client = await CounterClient.connect(serviceFile);
      for (let count = 0; count < 9; count++) await client.increment();
      client.close();
    }
    await until(areCheckpointed);
  },
  async own(serviceFile) {
    await WORKLOADS.counter(serviceFile);
    // A truncation that is on disk at the stop, but not yet in memory, would be missing from the expected state.
    await sleep(1_000);
  },
  async undo(serviceFile) {
    const counter = await CounterClient.connect(serviceFile);
    for (let count = 0; count < 9; count++) {
      await counter.increment();
      await rejects(counter.client.submit(new Uint8Array(0)));
    }
    counter.close();
    await until(areCheckpointed);
    await sleep(1_000); // As for `own`.
  },
  async forgetting(serviceFile) {
    // New clients begin at the same sequence number, so the first eviction makes the rest of a batch forgotten.
    for (let round = 0; round < 4; round++) {
      const connecting = Array.from({ length: 6 }, () => CounterClient.connect(serviceFile));
      const clients = await Promise.all(connecting);
      await Promise.allSettled(clients.map((client) => client.increment()));
      for (const client of clients) client.close();
    }
    await until(areCheckpointed);
  },
  async kv(serviceFile) {
    const client = await KvClient.connect(serviceFile);
    for (let key = 0; key < 20; key++) await client.set(`key${key % 12}`, `value ${key}`);
    await client.delete('key3');
    await client.set('größe', '♥');
    await until(areCheckpointed);
    client.close();
  },
  async store(serviceFile) {
    const keyOf = (owner: string) => join(dirname(serviceFile), keyFileOf(owner));
    const administrator = await StoreClient.connect(serviceFile, { key: keyOf('admin1') });
    await new StoreUsers(administrator.client).grant('ann', 'closed', 'none');
    const ann = await StoreClient.connect(serviceFile, { key: keyOf('ann') });
    await ann.set('brief', 'gone', { ttl: 1 });
    await ann.set('lasting', 'there', { ttl: 3_600_000 });
    for (let key = 0; key < 20; key++) await ann.set(`key${key % 12}`, `value ${key}`);
    await ann.delete('key3');
    await until(areCheckpointed);
    administrator.close();
    ann.close();
  },
  async queues(serviceFile) {
    const store = await StoreClient.connect(serviceFile);
    // Waits until all replicas have upgraded the store to version 4. Before that, `minCachedReplies` is 0.
    await until(() =>
      runningHosts<Replica>().every(({ executor }) => executor.app.minCachedReplies),
    );
    const requests = new StoreRequests(store.client);
    const enqueue = (value: string) =>
      requests.ask({ type: 'enqueue', key: 'lock', value, ttl: 3_600_000 });
    await store.set('lock', 'holder', { ttl: 3_600_000 });
    for (const value of ['first', 'gone', 'second']) await enqueue(value);
    for (let key = 0; key < 20; key++) await store.set(`key${key % 12}`, `value ${key}`);
    await requests.ask({ type: 'dequeue', key: 'lock', value: 'gone' });
    await enqueue('last');
    await until(areCheckpointed);
    store.close();
  },
  async merged(serviceFile) {
    const store = await StoreClient.connect(serviceFile);
    await until(() =>
      runningHosts<Replica>().every(({ executor }) => executor.app.minCachedReplies),
    );
    for (let round = 0; round < 10; round++) {
      await Promise.all([
        store.set(`key${round}`, `value ${round}`),
        store.compareAndSet('count', round === 0 ? undefined : `${round}`, `${round + 1}`),
        store.get('count'),
        store.delete(`key${round - 1}`),
      ]);
    }
    await until(areCheckpointed);
    store.close();
  },
  async revisions(serviceFile) {
    const store = await StoreClient.connect(serviceFile);
    const requests = new StoreRequests(store.client);
    const setUntil = (key: string, deadline: number) =>
      [
        { type: 'set', key, value: '' },
        { type: 'expireAt', key, ttl: 3_600_000, deadline },
      ] as const;
    const commit = (operations: Transaction['operations']) =>
      requests.expect('committed', {
        type: 'transaction',
        conditions: [],
        operations,
        otherwise: [],
      });
    await commit(setUntil('lasting', Date.UTC(2200, 0)));
    await commit(['old/a', 'old/b', 'kept'].map((key) => ({ type: 'set', key, value: 'first' })));
    // A tick expires only some of these keys, in their order. So a server has the last one expired first if a client waits for it.
    const deadline = Date.now() + 500;
    await commit(Array.from({ length: 510 }, (_, key) => setUntil(`${key}`, deadline)).flat());
    while (Date.now() <= deadline + 100) await store.get('99');
    const { revision } = (await store.read('kept')) as StoreValue;
    for (const value of ['second', 'too late']) {
      const conditions = [{ type: 'revision', key: 'kept', revision }] as const;
      await store.transaction({ conditions, operations: [{ type: 'set', key: 'kept', value }] });
    }
    const watched = {
      ...(await requests.expect('stamp', { type: 'revisionOf', key: 'kept' })),
      key: 'kept',
    };
    await requests.ask({
      type: 'batch',
      watched: [{ ...watched, type: 'untouched' }],
      requests: [{ type: 'deletePrefix', prefix: 'old/' }],
    });
    for (let key = 0; key < 20; key++) await store.set(`key${key % 12}`, `value ${key}`);
    await until(areCheckpointed);
    store.close();
  },
  async members(serviceFile) {
    const client = await CounterClient.connect(serviceFile);
    await client.increment();
    const outputDir = dirname(serviceFile);
    const key = readCredentials(join(outputDir, 'Stored.IronRSLCounter.admin1.private.txt'));
    const administrator = await RslAdministrator.connect(serviceFile, { key });
    const poll = await administrator.survey();
    // The new server is never started, so it remains a learner.
    const joining = await prepareJoiningServer(administrator, poll, {
      address: { host: '127.0.0.1', port: 4 },
      leaving: undefined,
      outputDir,
      now: new Date(),
      keyBits: 2048,
    });
    await administrator.order(poll, { voters: [0, 1, 2], learners: [3] }, joining);
    for (let count = 0; count < 20; count++) await client.increment();
    await until(areCheckpointed);
    administrator.close();
    client.close();
  },
  async sht(serviceFile) {
    const value = (key: number) => Buffer.from(`value ${key} `.padEnd(60, '.'));
    // More clients than the host remembers.
    for (let key = 0; key < 8; key++) {
      const shortLived = await ShtClient.connect(serviceFile);
      await shortLived.set(key, value(key));
      shortLived.close();
    }
    const client = await ShtClient.connect(serviceFile);
    const administrator = await ShtAdministrator.connect(serviceFile);
    await administrator.arrange([{ range: { low: 0n, high: 8n }, recipient: 1 }]);
    for (let key = 8; key < 24; key++) await client.set(key, value(key));
    // The second host lacks the capacity for all keys: it accepts some without acknowledging them, and the rest wait.
    await administrator.order(0, { low: 8n, high: 24n }, 1);
    await until(() => runningHosts<ShtHost>().some(({ isBeyondBudget }) => isBeyondBudget));
    // Pretends that the stored answers exceed the budget for clients. Real ones would make the files too large.
    for (const { answers } of runningHosts<ShtHost>()) answers.bytes = Number.MAX_SAFE_INTEGER;
    for (const key of [0, 23, 0, 23]) await client.set(key, value(key));
    client.close();
    administrator.close();
  },
  election: () =>
    until(() =>
      runningHosts<HostAdapter<RunningHost>>().every(({ state }) => Number(state['term']) > 45),
    ),
};

async function generateFixture(name: StoredServiceName, target: string): Promise<void> {
  // The compiler cannot pair a service with its type of host, so the lock's types stand for all, here and below.
  const { type, durableState } = STORED_SERVICES[name] as (typeof STORED_SERVICES)['lock'];
  const workFolder = mkdtempSync(join(tmpdir(), 'stored-'));
  // The ports are placeholders: `StoredServers` chooses free ones.
  const addresses = SERVERS.flatMap((server) => [
    `addr${server}=127.0.0.1`,
    `port${server}=${server}`,
  ]);
  // Two workloads need keys besides those of the servers. `clients=` implies one administrator.
  const extraKeys = name === 'members' ? ['admins=1'] : name === 'store' ? ['clients=ann'] : [];
  await createCerts(
    ['name=Stored', `type=${type}`, `outputdir=${workFolder}`, ...extraKeys, ...addresses],
    {
      now: new Date(),
      print: () => {},
      keyBits: 2048,
    },
  );
  renameSync(join(workFolder, `Stored.${type}.service.txt`), filesOf(workFolder, 1).service);
  for (const server of SERVERS) {
    renameSync(
      join(workFolder, `Stored.${type}.server${server}.private.txt`),
      filesOf(workFolder, server).key,
    );
  }
  hosts.clear();
  const servers = await StoredServers.start(name, workFolder, true);
  await WORKLOADS[name](servers.serviceFile);
  await servers.stop();
  makeFolder(target);
  if (name === 'store') cpSync(join(workFolder, keyFileOf('ann')), join(target, 'ann.private.txt'));
  const clientKey = `Stored.${type}.client.private.txt`;
  if (existsSync(join(workFolder, clientKey)))
    cpSync(join(workFolder, clientKey), join(target, clientKey));
  for (const [index, server] of SERVERS.entries()) {
    const files = filesOf(workFolder, server);
    const targetFiles = filesOf(target, server);
    for (const each of ['service', 'key', 'data'] as const) {
      cpSync(files[each], targetFiles[each], { recursive: true });
    }
    writeFileSync(`${targetFiles.trace}.gz`, gzipSync(readFileSync(files.trace)));
    const host = runningHosts<LockHost>()[index] as LockHost;
    writeFileSync(
      targetFiles.expectedState,
      `${JSON.stringify(toPlainJson(durableState(host)), null, 1)}\n`,
    );
  }
  rmSync(workFolder, { recursive: true });
}

const [target, ...names] = process.argv.slice(2);
const selected = STORED_SERVICE_NAMES.filter((name) => names.includes(name));
if (target === undefined || existsSync(target)) {
  console.error('Specify a folder that does not exist yet: released data must never change');
  process.exitCode = 2;
} else if (names.length === 0 || selected.length < names.length) {
  console.error(`Specify one or more of these services: ${STORED_SERVICE_NAMES.join(', ')}`);
  process.exitCode = 2;
} else {
  for (const name of selected) await generateFixture(name, join(target, name));
}
