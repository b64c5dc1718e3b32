/** # The store and the hash table, deployed */
import { readdirSync } from 'node:fs';
import { ShtClient, StoreClient } from '../../../../impl/client.ts';
import { snapshotFile } from '../../../../impl/storage/recovery.ts';
import type { ServerProcess } from '../../serverProcess.ts';
import type { ServiceType } from '../../servers/testService.ts';
import { startService } from '../services.ts';
import {
  type Client,
  type Deploy,
  keyName,
  type SnapshotPeriod,
  scramble,
  TIMEOUT_MS,
  waitFor,
} from './deployment.ts';

const CLIENT_OPTIONS = { timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS };
const PADDING_BYTES = 100_000;
const MAX_PADDING_WRITES = 10_000;

/** A folder has two snapshots while the newer one is being written. */
const snapshotsIn = (folder: string): readonly number[] =>
  readdirSync(folder).flatMap((name) => {
    const number = Number(/\d+/.exec(name));
    return name === snapshotFile(number) ? [number] : [];
  });

/**
 * Servers have no command to write a snapshot. So this counts the large writes from one snapshot to the next, and
 * repeats all but the last few.
 */
async function padLog(folder: string, client: Client, period: SnapshotPeriod): Promise<void> {
  const padding = Buffer.alloc(PADDING_BYTES, 'a');
  const pad = () => client.set(period.unusedKey, padding);
  const latest = () => Math.max(0, ...snapshotsIn(folder));
  const padUntilSnapshot = async (): Promise<number> => {
    let writes = 0;
    for (const before = latest(); latest() === before; writes++) {
      if (writes === MAX_PADDING_WRITES) throw new Error('a long log caused no snapshot');
      await pad();
    }
    await waitFor('a snapshot to complete', () => snapshotsIn(folder).length === 1);
    return writes;
  };
  await padUntilSnapshot();
  const interval = await padUntilSnapshot();
  const halfPeriodBytes = (period.sets / 2) * (keyName(1).length + period.valueBytes);
  // A snapshot's file can appear one write late.
  const omitted = 1 + Math.ceil(halfPeriodBytes / PADDING_BYTES);
  for (let writes = omitted; writes < interval; writes++) await pad();
}

const deployService =
  (type: ServiceType, count: number, connect: (serviceFile: string) => Promise<Client>): Deploy =>
  async (period) => {
    const settings = { count, started: 0, useSsl: true, administrators: 1 };
    const { service, dataOf } = await startService(type, settings);
    const folders = Array.from({ length: count }, (_, index) => dataOf(index + 1));
    let servers: readonly ServerProcess[] = [];
    const isMajorityReady = (): boolean => {
      const exited = servers.find(({ hasExited }) => hasExited);
      if (exited !== undefined) throw new Error(`a server exited: ${exited.stderr}`);
      return servers.filter(({ stdout }) => stdout.includes('[[READY]]')).length > count / 2;
    };
    return {
      folders,
      start() {
        servers = folders.map((folder, index) => service.start(index + 1, [`data=${folder}`]));
        return servers.map(({ pid }) => pid);
      },
      kill: () => Promise.all(servers.map((server) => server.stop('SIGKILL'))),
      async connect() {
        // Connecting earlier would add the client's back-off to a restart.
        await waitFor('the servers to start', isMajorityReady);
        return connect(service.serviceFile);
      },
      scheduleSnapshot: (folder, client) => padLog(folder, client, period),
      countSnapshots: (folder) => Math.min(...snapshotsIn(folder)),
    };
  };

export const deployStore = deployService('IronRSLStore', 3, async (serviceFile) => {
  const store = await StoreClient.connect(serviceFile, CLIENT_OPTIONS);
  return {
    get: (key) => store.get(keyName(key)),
    set: (key, value) => store.set(keyName(key), value),
    close: () => store.close(),
  };
});

export const deployHashTable = deployService('IronSHT', 1, async (serviceFile) => {
  const table = await ShtClient.connect(serviceFile, CLIENT_OPTIONS);
  return {
    get: (key) => table.get(scramble(key)),
    set: (key, value) => table.set(scramble(key), value),
    close: () => table.close(),
  };
});
