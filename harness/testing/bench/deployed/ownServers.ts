/** # The store and the hash table with TLS and disks, as the benchmarks of deployed services start and use them */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ConnectionOptions } from '../../../../impl/client/caller.ts';
import { ShtClient, StoreClient } from '../../../../impl/client.ts';
import type { Credentials } from '../../../../impl/identity/certificate.ts';
import { transientIdentity } from '../../../../impl/identity/transientIdentity.ts';
import { snapshotFile } from '../../../../impl/storage/recovery.ts';
import type { ServerProcess } from '../../serverProcess.ts';
import type { ServiceType } from '../../servers/testService.ts';
import { startService } from '../services.ts';
import {
  type Client,
  type Deployment,
  keyName,
  type SnapshotPeriod,
  scramble,
  TIMEOUT_MS,
  waitFor,
} from './deployment.ts';

const CLIENT_OPTIONS = { timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS };
/** A measurement starts its servers once, and restarts them twice. */
const STARTS = 3;
const PADDING_BYTES = 100_000;
const MAX_LOG_BYTES = 1e9;
const MAX_ATTEMPTS = 3;
const SIZE_TOLERANCE = 0.05;

/** A folder has two snapshots while the newer one is being written. */
const snapshotsIn = (folder: string): readonly number[] =>
  readdirSync(folder).flatMap((name) => {
    const number = Number(/\d+/.exec(name));
    return name === snapshotFile(number) ? [number] : [];
  });

/**
 * Extends the log until a snapshot is almost due, so that one falls into the measured period. Servers have no command
 * for that. So this counts the large writes from one snapshot to the next, and repeats all but the last few.
 * A snapshot is due when the log is longer than both a fixed minimum and the last snapshot.
 */
async function padLog(folder: string, client: Client, period: SnapshotPeriod): Promise<void> {
  const padding = Buffer.alloc(PADDING_BYTES, 'a');
  const pad = () => client.set(period.unusedKey, padding);
  const latest = () => Math.max(0, ...snapshotsIn(folder));
  const sizeOf = (number: number): number =>
    statSync(join(folder, snapshotFile(number)), { throwIfNoEntry: false })?.size ?? 0;
  /** Writes until a snapshot begins, and waits for it. Predicts how many bytes of log will cause the next one. */
  const padUntilSnapshot = async (): Promise<number> => {
    let logBytes = 0;
    let previousBytes = 0;
    for (const previous = latest(); latest() === previous; logBytes += PADDING_BYTES) {
      if (logBytes > MAX_LOG_BYTES) throw new Error('a long log caused no snapshot');
      previousBytes = sizeOf(previous);
      await pad();
    }
    await waitFor('a snapshot to complete', () => snapshotsIn(folder).length === 1);
    // If the previous snapshot's size limited this log, the new one's limits the next. Sizes vary with stored votes.
    const isLimitedBySize = Math.abs(logBytes - previousBytes) < SIZE_TOLERANCE * logBytes;
    return logBytes + (isLimitedBySize ? sizeOf(latest()) - previousBytes : 0);
  };
  // Padding stops short by at least half of the period's sets, so that the measured load causes the snapshot.
  const halfPeriodBytes = (period.sets / 2) * (keyName(1).length + period.valueBytes);
  await padUntilSnapshot(); // Begins a new log, so that the next count is complete.
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    // A snapshot's file can appear one write late.
    const marginBytes = attempt * (halfPeriodBytes + PADDING_BYTES);
    let writes = Math.floor(((await padUntilSnapshot()) - marginBytes) / PADDING_BYTES);
    const previous = latest();
    while (writes-- > 0 && latest() === previous) await pad();
    if (latest() === previous) return;
  }
  throw new Error('each snapshot began earlier than predicted');
}

type Connect = (serviceFile: string, options: ConnectionOptions) => Promise<Client>;

const deployService =
  (type: ServiceType, count: number, connect: Connect) =>
  async (period: SnapshotPeriod, options: readonly string[] = []): Promise<Deployment> => {
    const settings = { count, started: 0, useSsl: true, administrators: 1 };
    const { service, dataOf } = await startService(type, settings);
    const folders = Array.from({ length: count }, (_, index) => dataOf(index + 1));
    let servers: readonly ServerProcess[] = [];
    // The first client after each start is timed. Its key is generated in advance, as with etcd and Redis.
    const identities = await Promise.all(
      Array.from({ length: STARTS }, () => transientIdentity(settings)),
    );
    let identity: Credentials | undefined;
    const isMajorityReady = (): boolean => {
      const exited = servers.find(({ hasExited }) => hasExited);
      if (exited !== undefined) throw new Error(`a server exited: ${exited.stderr}`);
      return servers.filter(({ stdout }) => stdout.includes('[[READY]]')).length > count / 2;
    };
    return {
      folders,
      start() {
        identity = identities.pop();
        servers = folders.map((folder, index) =>
          service.start(index + 1, [`data=${folder}`, ...options]),
        );
        return servers.map(({ pid }) => pid);
      },
      kill: () => Promise.all(servers.map((server) => server.stop('SIGKILL'))),
      async connect() {
        // Connecting earlier would add the client's back-off to a restart.
        await waitFor('the servers to start', isMajorityReady);
        const client = await connect(service.serviceFile, { ...CLIENT_OPTIONS, identity });
        identity = undefined;
        return client;
      },
      scheduleSnapshot: (folder, client) => padLog(folder, client, period),
      // Snapshots are numbered consecutively. Of two, the newer may be incomplete.
      countSnapshots: (folder) => Math.min(...snapshotsIn(folder)),
    };
  };

export const deployStore = deployService('IronRSLStore', 3, async (serviceFile, options) => {
  const store = await StoreClient.connect(serviceFile, options);
  return {
    get: (key) => store.get(keyName(key)),
    set: (key, value) => store.set(keyName(key), value),
    close: () => store.close(),
  };
});

export const deployHashTable = deployService('IronSHT', 1, async (serviceFile, options) => {
  const table = await ShtClient.connect(serviceFile, options);
  return {
    get: (key) => table.get(scramble(key)),
    set: (key, value) => table.set(scramble(key), value),
    close: () => table.close(),
  };
});
