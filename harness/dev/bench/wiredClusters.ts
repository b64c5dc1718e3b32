/** # Clusters of the store and of etcd whose links can be cut or delayed, behind one interface */
import { setTimeout as sleep } from 'node:timers/promises';
import { LEADER_LINE } from '../../../impl/main/rsl/server.ts';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { freePorts } from '../testing/serverProcess.ts';
import { FaultyProxy } from '../testing/servers/faultyProxy.ts';
import { ServerLinkTable, wire } from '../testing/servers/wiredService.ts';
import { etcdStatus, etcdTerm, isEtcdLeader, startEtcdCluster } from './etcd.ts';
import { connectToEtcd } from './etcdClient.ts';
import { withRetries } from './leaderLoss.ts';
import { newFolder } from './machine.ts';
import { startService } from './services.ts';
import type { BenchTarget } from './storeLoad.ts';

export interface WiredCluster {
  readonly links: ServerLinkTable;
  readonly pids: readonly number[];
  /** The index of a server that leads. */
  leader(): Promise<number>;
  /** A number that increases with each change of leader. */
  term(): Promise<number>;
  /** Repeated until it succeeds. */
  set(): Promise<unknown>;
  /**
   * For etcd, a single attempt at the initial leader, as in `get`. The store's library retries, so there it is `set`.
   */
  setOnce(): Promise<unknown>;
  get(): Promise<unknown>;
  stop(): Promise<unknown>;
}

const POLL_MS = 50;

/** Repeats `find`, which returns the leader's index or -1, until there is a leader. */
export async function pollLeader(find: () => Promise<number>): Promise<number> {
  for (; ; await sleep(POLL_MS)) {
    const leader = await find();
    if (leader >= 0) return leader;
  }
}

export async function startWiredStore(
  count: number,
): Promise<WiredCluster & { readonly store: StoreClient; readonly target: BenchTarget }> {
  const ports = await freePorts(count);
  const { service, start, target } = await startService('IronRSLStore', {
    count,
    started: 0,
    isDurable: true,
    optionsOf: (number) => [`http=${ports[number - 1]}`],
  });
  const { links, serviceFiles, close } = await wire(service);
  const servers = await Promise.all(serviceFiles.map((file, index) => start(index + 1, file)));
  const pids = servers.map(({ pid }) => pid);
  const store = await StoreClient.connect(service.serviceFile, { timeout: Infinity });
  const isLeader = async (index: number): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${ports[index]}/status`);
    const { leads, isReady } = (await response.json()) as { leads: number; isReady: boolean };
    return leads === 1 && isReady;
  };
  return {
    links,
    pids,
    store,
    target: { ...target, pids },
    leader: () =>
      pollLeader(async () =>
        (await Promise.all(ports.map((_, index) => isLeader(index)))).indexOf(true),
      ),
    // A server prints this line whenever it becomes the leader, which adds one part to its split output.
    term: async () => servers.flatMap(({ stdout }) => stdout.split(LEADER_LINE)).length,
    set: () => store.set('key', 'value'),
    setOnce: () => store.set('key', 'value'),
    get: () => store.get('key'),
    stop: async () => {
      store.close();
      await Promise.all(servers.map((server) => server.stop('SIGKILL')));
      close();
    },
  };
}

/** Each member has one proxy for all incoming links, which identifies the sender by the header `X-Server-From`. */
export async function startWiredEtcd(count: number): Promise<WiredCluster> {
  const links = new ServerLinkTable();
  const proxies: FaultyProxy[] = [];
  let ids: readonly string[] = [];
  const advertise = async (port: number, index: number): Promise<number> => {
    const proxy = await FaultyProxy.open({ host: '127.0.0.1', port }, (firstBytes) => {
      const [, id = ''] = /^X-Server-From: (\w+)/im.exec(firstBytes.toString('latin1')) ?? [];
      return {
        isCut: () => ids.includes(id) && links.between(ids.indexOf(id), index).isCut(),
        delayMs: () => links.delayMs,
      };
    });
    proxies.push(proxy);
    return proxy.port;
  };
  const { members } = await startEtcdCluster(newFolder(), { count, advertise });
  const statuses = () => Promise.all(members.map(({ url }) => etcdStatus(url)));
  ids = (await statuses()).map((status) => BigInt(status?.header?.member_id ?? 0).toString(16));
  const clients = await Promise.all(members.map(({ url }) => connectToEtcd(url)));
  const leader = () => pollLeader(async () => (await statuses()).findIndex(isEtcdLeader));
  const initialLeader = clients[await leader()];
  return {
    links,
    pids: members.map(({ child }) => child.pid ?? 0),
    leader,
    term: () => etcdTerm(members.map(({ url }) => url)),
    set: () =>
      withRetries(() => Promise.any(clients.map((each) => each.set('key', Buffer.from('value'))))),
    setOnce: async () => initialLeader?.set('key', Buffer.from('value')),
    get: async () => initialLeader?.get('key'),
    stop: async () => {
      for (const client of clients) client.close();
      for (const { child } of members) child.kill('SIGKILL');
      for (const proxy of proxies) proxy.close();
    },
  };
}
