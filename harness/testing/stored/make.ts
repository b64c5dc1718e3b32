/**
 * # Making data to be kept with the project
 *
 *     npm run stored FOLDER SERVICE…
 *
 * Runs servers of these services with their data on disk, uses them, and puts what they wrote into a new
 * folder. Whole states are due after few records here, so that the files are small.
 */
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../../impl/commandLine/makeFolder.ts';
import type { DurableHost } from '../../../impl/framework/durable.ts';
import type { HostAdapter, RunningHost } from '../../../impl/framework/runningHost.ts';
import { createCerts } from '../../../impl/identity/createCerts.ts';
import { readCredentials } from '../../../impl/identity/identity.ts';
import type { LockHost } from '../../../impl/lock/host.ts';
import { RslAdministrator } from '../../../impl/rsl/client/administrator.ts';
import { CounterClient } from '../../../impl/rsl/client/counterClient.ts';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { newcomer } from '../../../impl/rsl/client/newcomer.ts';
import { StoreClient } from '../../../impl/rsl/client/storeClient.ts';
import type { Replica } from '../../../impl/rsl/replica.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import type { ShtHost } from '../../../impl/sht/host.ts';
import { DurableStore } from '../../../impl/storage/durableStore.ts';
import { StoreUsers } from '../../../impl/store/users.ts';
import { until } from '../transports.ts';
import {
  filesOf,
  KIND_NAMES,
  KINDS,
  type Kind,
  plain,
  SERVERS,
  StoredServers,
} from './services.ts';

/** The hosts that run, by their end points. */
const hosts = new Map<string, DurableHost>();

const open = DurableStore.open;
DurableStore.open = (disk, identity, id) => {
  const store = open.call(DurableStore, disk, identity, id, { longLogBytes: 1_500 });
  const recover = store.recover;
  store.recover = (host, progress) => {
    hosts.set(identity.host, host);
    recover.call(store, host, progress);
  };
  return store;
};

const running = <Host extends DurableHost>(): readonly Host[] => [...hosts.values()] as Host[];

/** Everything that was executed can be recovered. */
const areLevel = (): boolean => {
  const [first, ...others] = running<Replica>().map(({ executor }) => executor);
  return [first, ...others].every(
    (one) =>
      one?.checkpoint === one?.operationsComplete
      && one?.operationsComplete === first?.operationsComplete,
  );
};

const keyFileOf = (whose: string): string => `Stored.IronRSLStore.${whose}.private.txt`;

const USES: Readonly<Record<Kind, (serviceFile: string) => Promise<void>>> = {
  lock: () => until(() => running<LockHost>().every(({ epoch }) => epoch > 100)),
  async counter(serviceFile) {
    for (let round = 0; round < 3; round++) {
      const client = await CounterClient.connect(serviceFile);
      for (let count = 0; count < 9; count++) await client.increment();
      client.close();
    }
    await until(areLevel);
  },
  async kv(serviceFile) {
    const client = await KvClient.connect(serviceFile);
    for (let key = 0; key < 20; key++) await client.set(`key${key % 12}`, `value ${key}`);
    await client.delete('key3');
    await client.set('größe', '♥');
    await until(areLevel);
    client.close();
  },
  async store(serviceFile) {
    const keyOf = (whose: string) => join(dirname(serviceFile), keyFileOf(whose));
    const administrator = await StoreClient.connect(serviceFile, { key: keyOf('admin1') });
    await new StoreUsers(administrator.client).grant('ann', 'closed', 'none');
    const ann = await StoreClient.connect(serviceFile, { key: keyOf('ann') });
    await ann.set('brief', 'gone', { ttl: 1 });
    await ann.set('lasting', 'there', { ttl: 3_600_000 });
    for (let key = 0; key < 20; key++) await ann.set(`key${key % 12}`, `value ${key}`);
    await ann.delete('key3');
    await until(areLevel);
    administrator.close();
    ann.close();
  },
  async members(serviceFile) {
    const client = await CounterClient.connect(serviceFile);
    await client.increment();
    const outputDir = dirname(serviceFile);
    const key = readCredentials(join(outputDir, 'Stored.IronRSLCounter.admin1.private.txt'));
    const administrator = await RslAdministrator.connect(serviceFile, { key });
    const survey = await administrator.survey();
    // It is never started, so it goes on learning for ever.
    const joining = await newcomer(administrator, survey, {
      address: { host: '127.0.0.1', port: 4 },
      leaving: undefined,
      outputDir,
      now: new Date(),
      keyBits: 2048,
    });
    await administrator.order(survey, { voters: [0, 1, 2], learners: [3] }, joining);
    for (let count = 0; count < 20; count++) await client.increment();
    await until(areLevel);
    administrator.close();
    client.close();
  },
  async sht(serviceFile) {
    const value = (key: number) => Buffer.from(`value ${key} `.padEnd(60, '.'));
    // More clients than the host remembers.
    for (let key = 0; key < 8; key++) {
      const passing = await ShtClient.connect(serviceFile);
      await passing.set(key, value(key));
      passing.close();
    }
    const client = await ShtClient.connect(serviceFile);
    const administrator = await ShtAdministrator.connect(serviceFile);
    await administrator.arrange([{ range: { low: 0n, high: 8n }, recipient: 1 }]);
    for (let key = 8; key < 24; key++) await client.set(key, value(key));
    // The second host has no room for all: it accepts some without acknowledging them, others wait.
    await administrator.order(0, { low: 8n, high: 24n }, 1);
    await until(() => running<ShtHost>().some(({ isBeyondBudget }) => isBeyondBudget));
    client.close();
    administrator.close();
  },
  election: () =>
    until(() =>
      running<HostAdapter<RunningHost>>().every(({ state }) => Number(state['term']) > 100),
    ),
};

async function make(name: Kind, target: string): Promise<void> {
  const { type, remembered } = KINDS[name] as (typeof KINDS)['lock'];
  const work = mkdtempSync(join(tmpdir(), 'stored-'));
  const addresses = SERVERS.flatMap((server) => [
    `addr${server}=127.0.0.1`,
    `port${server}=${server}`,
  ]);
  const admins = name === 'members' ? ['admins=1'] : name === 'store' ? ['clients=ann'] : [];
  await createCerts(['name=Stored', `type=${type}`, `outputdir=${work}`, ...admins, ...addresses], {
    now: new Date(),
    print: () => {},
    keyBits: 2048,
  });
  renameSync(join(work, `Stored.${type}.service.txt`), filesOf(work, 1).service);
  for (const server of SERVERS) {
    renameSync(join(work, `Stored.${type}.server${server}.private.txt`), filesOf(work, server).key);
  }
  hosts.clear();
  const servers = await StoredServers.start(name, work);
  await USES[name](servers.serviceFile);
  await servers.stop();
  makeFolder(target);
  if (name === 'store') cpSync(join(work, keyFileOf('ann')), join(target, 'ann.private.txt'));
  for (const [index, server] of SERVERS.entries()) {
    const files = filesOf(work, server);
    const kept = filesOf(target, server);
    for (const each of ['service', 'key', 'data'] as const) {
      cpSync(files[each], kept[each], { recursive: true });
    }
    const host = running<LockHost>()[index] as LockHost;
    writeFileSync(kept.remembered, `${JSON.stringify(plain(remembered(host)), null, 1)}\n`);
  }
  rmSync(work, { recursive: true });
}

const [target, ...names] = process.argv.slice(2);
const wanted = KIND_NAMES.filter((name) => names.includes(name));
if (target === undefined || existsSync(target)) {
  console.error('Give a folder that does not exist: data that was released never changes');
  process.exitCode = 2;
} else if (names.length === 0 || wanted.length < names.length) {
  console.error(`Give services whose data to make, of ${KIND_NAMES.join(', ')}`);
  process.exitCode = 2;
} else {
  for (const name of wanted) await make(name, join(target, name));
}
