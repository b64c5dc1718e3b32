/** # etcd as the store's peer in the benchmarks on a shaped network: one with limited bandwidth or added delay */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachConcurrently } from '../../load/program.ts';
import { FaultyProxy } from '../testing/servers/faultyProxy.ts';
import type { ServerLinkTable } from '../testing/servers/wiredService.ts';
import { etcdStatus, etcdTerm, isEtcdLeader, startEtcdCluster } from './etcd.ts';
import { connectToEtcd, type EtcdClient } from './etcdClient.ts';
import { withRetries } from './leaderLoss.ts';
import { newFolder } from './machine.ts';
import {
  type ClusterClient,
  fetchMetric,
  fetchText,
  LOCK_TTL_MS,
  type ShapedCluster,
  untilSuccess,
} from './shapedCluster.ts';
import type { NetworkHost } from './shapedNetwork.ts';
import { pollLeader } from './wiredClusters.ts';

/** With the default of 100,000, it would take a minute of writes until a member needs a snapshot. */
export const SNAPSHOT_COUNT = 2_000;
/** etcd keeps this many entries before its snapshot, for members that lag. */
const CATCH_UP_ENTRIES = 5_000;
const FILLER = { writes: CATCH_UP_ENTRIES + 2 * SNAPSHOT_COUNT, concurrency: 100 };
/** As in etcd's own client. */
const RENEWAL_MS = LOCK_TTL_MS / 3;

/** Runs a request until it succeeds. */
type Send = (request: (client: EtcdClient) => Promise<unknown>) => Promise<unknown>;

/** Returns a function that returns a connection to the member, and reconnects if that has closed. */
function reconnecting(url: string): () => Promise<EtcdClient> {
  let connection: Promise<EtcdClient> | undefined;
  return async () => {
    const previous = connection;
    const client = await previous?.catch(() => undefined);
    if (client !== undefined && !client.isClosed()) return client;
    // A concurrent request may have reconnected meanwhile.
    if (connection === undefined || connection === previous) connection = connectToEtcd(url);
    return connection;
  };
}

/** Repeats a request only after it has failed, so that a slow link gets no needless copies. */
function sendToOne(url: string): Send {
  const connection = reconnecting(url);
  return (request) => untilSuccess(() => connection().then(request));
}

function sendToAll(urls: readonly string[]): Send {
  const connections = urls.map(reconnecting);
  return (request) =>
    withRetries(() => Promise.any(connections.map((connection) => connection().then(request))));
}

/** A lease counts as lost if it has expired, or if no renewal was confirmed within its time to live. */
async function holdLease(send: Send, url: string): Promise<() => Promise<boolean>> {
  const connection = reconnecting(url);
  const lease = await (await connection()).grantLease(LOCK_TTL_MS / 1_000);
  let renewedAt = performance.now();
  const isFresh = (): boolean => performance.now() - renewedAt < LOCK_TTL_MS;
  const keepRenewing = async (): Promise<void> => {
    while (isFresh()) {
      renewedAt = performance.now();
      await sleep(RENEWAL_MS);
      await send((client) => client.renewLease(lease));
    }
  };
  void keepRenewing();
  return async () => {
    const attached = send((client) => client.attach('lock', lease)).then(() => true);
    return isFresh() && Promise.race([attached, sleep(LOCK_TTL_MS, false)]);
  };
}

/** With `links`, the members reach each other through proxies, which apply its delay. */
export async function startShapedEtcd(
  hosts: readonly NetworkHost[],
  links?: ServerLinkTable,
): Promise<ShapedCluster> {
  const flags = [`--snapshot-count=${SNAPSHOT_COUNT}`];
  const advertise = async (port: number): Promise<number> => {
    if (links === undefined) return port;
    const conditions = { isCut: () => false, delayMs: () => links.delayMs };
    return (await FaultyProxy.open({ host: '127.0.0.1', port }, () => conditions)).port;
  };
  const { members } = await startEtcdCluster(newFolder(), { hosts, flags, advertise });
  const urls = members.map(({ url }) => url);
  const statuses = () => Promise.all(urls.map(etcdStatus));
  const leader = () => pollLeader(async () => (await statuses()).findIndex(isEtcdLeader));
  const connect: ShapedCluster['connect'] = async (options): Promise<ClusterClient> => {
    const url = urls[await leader()] ?? '';
    const send = options?.outlastsRestarts ? sendToAll(urls) : sendToOne(url);
    return {
      set: (key, value) => send((client) => client.set(key, value)),
      holdLock: () => holdLease(send, url),
    };
  };
  return {
    connect,
    leader,
    elections: () => etcdTerm(urls),
    positions: async () =>
      (await statuses()).map((status) => Number(status?.raftAppliedIndex ?? 0)),
    snapshotsReceived: (index) => fetchMetric(urls[index] ?? '', 'snapshot_receive_success'),
    isReady: async (index) => (await fetchText(`${urls[index]}/health`)) !== undefined,
    async stop(index) {
      const child = members[index]?.child;
      if (child?.kill()) await once(child, 'exit');
    },
    async start(index) {
      const member = members[index];
      if (member !== undefined) member.child = member.start();
    },
    async truncateLog() {
      const { set } = await connect();
      await forEachConcurrently(FILLER.writes, FILLER.concurrency, () =>
        set('filler', Buffer.of()),
      );
    },
    kill() {
      for (const { child } of members) child.kill('SIGKILL');
    },
  };
}
