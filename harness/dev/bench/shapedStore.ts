/** # The store on a shaped network, as the manual deploys it: TLS, client keys, data on disk and default options */
import { writeFileSync } from 'node:fs';
import { readPrivateIdentity } from '../../../impl/identity/identity.ts';
import { privateFileText, serviceFileText } from '../../../impl/identity/identityText.ts';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { killServers } from '../testing/serverProcess.ts';
import type { TestService } from '../testing/servers/testService.ts';
import { type ServerLinkTable, wire } from '../testing/servers/wiredService.ts';
import { startService } from './services.ts';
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

const HTTP_PORT = 4_000;
const USER = 'client';
/** The writes of `truncateLog`. Their total size exceeds the default of `catchupbytes=`. */
const FILLER = { writes: 80, bytes: 500_000 };

/** Replaces loopback by the hosts' addresses in the service file and the private key files. */
function moveToHosts(service: TestService, hosts: readonly NetworkHost[]): void {
  const { identity } = service;
  const servers = identity.servers.map((server, index) => ({
    ...server,
    host: hosts[index]?.address ?? server.host,
  }));
  writeFileSync(service.serviceFile, serviceFileText({ ...identity, servers }));
  for (const [index, { host }] of servers.entries()) {
    const file = service.privateKeyFile(index + 1);
    writeFileSync(file, privateFileText({ ...readPrivateIdentity(file), host }));
  }
}

async function connect(service: TestService): Promise<ClusterClient> {
  const key = service.userFile(USER);
  const store = await StoreClient.connect(service.serviceFile, { key, timeout: Infinity });
  return {
    set: (key, value) => untilSuccess(() => store.set(key, value)),
    async holdLock() {
      const lock = await store.lock('lock', { ttl: LOCK_TTL_MS });
      return async () => lock.isHeld;
    },
  };
}

/** With `links`, the servers reach each other through proxies. */
export async function startShapedStore(
  hosts: readonly NetworkHost[],
  links?: ServerLinkTable,
): Promise<ShapedCluster & { readonly ports: readonly number[] }> {
  const httpOf = (index: number): string => `${hosts[index]?.address}:${HTTP_PORT + index}`;
  const { service, start } = await startService('IronRSLStore', {
    started: 0,
    administrators: 1,
    users: [USER],
    useSsl: true,
    isDurable: true,
    prefixOf: (number) => hosts[number - 1]?.prefix ?? [],
    optionsOf: (number) => [`http=${httpOf(number - 1)}`],
  });
  moveToHosts(service, hosts);
  const serviceFiles = links && (await wire(service, links)).serviceFiles;
  const startAt = (index: number) => start(index + 1, serviceFiles?.[index]);
  const servers = await Promise.all(hosts.map((_, index) => startAt(index)));
  const metric = (index: number, name: string) =>
    fetchMetric(`http://${httpOf(index)}`, `${name} `);
  const metrics = (name: string) => Promise.all(hosts.map((_, index) => metric(index, name)));
  return {
    ports: service.identity.servers.map(({ port }) => port),
    connect: () => connect(service),
    leader: () => pollLeader(async () => (await metrics('ironfleet_leads')).indexOf(1)),
    elections: async () =>
      (await metrics('action="startPhase1"}')).reduce((sum, count) => sum + count),
    positions: () => metrics('ironfleet_operation'),
    snapshotsReceived: (index) => metric(index, 'action="adoptState"}'),
    isReady: async (index) => (await fetchText(`http://${httpOf(index)}/readyz`)) !== undefined,
    stop: async (index) => servers[index]?.stop(),
    async start(index) {
      servers[index] = await startAt(index);
    },
    async truncateLog() {
      const { set } = await connect(service);
      for (let count = 0; count < FILLER.writes; count++)
        await set('filler', Buffer.alloc(FILLER.bytes));
      await set('filler', Buffer.of());
    },
    kill: killServers,
  };
}
