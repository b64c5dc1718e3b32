/** # What each kind of change of members costs a cluster in three regions */
import { readCredentials } from '../../../impl/identity/identity.ts';
import { RslAdministrator } from '../../../impl/rsl/client/administrator.ts';
import { prepareJoiningServer } from '../../../impl/rsl/client/joiningServer.ts';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { CLI, freePorts, type ServerProcess } from '../testing/serverProcess.ts';
import { FaultyProxy } from '../testing/servers/faultyProxy.ts';
import type { Benchmark, Row } from './benchmark.ts';
import { startService } from './services.ts';
import { completesWithin, fetchText } from './shapedCluster.ts';
import { SteadyWrites } from './steadyWrites.ts';

const HOST = '127.0.0.1';
const WRITE_INTERVAL_MS = 10;
const LIMIT_MS = 120_000;
const QUICK_WINDOW = 8;

/** The regions lie on a line. Each is named by its round trip from the first, in milliseconds. */
const HOME = 0;
const NEAR = 30;
const FAR = 100;
/** By server index. */
const REGIONS = [HOME, NEAR, FAR, FAR, NEAR, FAR, HOME];

/** Servers are named by their indices. */
interface Change {
  readonly name: string;
  readonly leader: number;
  readonly joining?: number;
  readonly leaving?: number;
}

const CHANGES: readonly Change[] = [
  { name: 'add a fourth server', leader: 0, joining: 3 },
  { name: 'add a fifth server', leader: 0, joining: 4 },
  { name: 'remove the leader', leader: 1, leaving: 1 },
  { name: 'remove a follower', leader: 0, leaving: 3 },
  { name: 'replace the nearest follower', leader: 0, joining: 5, leaving: 4 },
  { name: 'replace the leader', leader: 0, joining: 6, leaving: 0 },
];

/** Opens a proxy to each server for those of a region. Returns the variable for `reroutePorts.ts`. */
async function openProxies(region: number, ports: readonly number[]): Promise<string> {
  const proxyPorts: Record<number, number> = {};
  for (const [index, port] of ports.entries()) {
    const delayMs = () => Math.abs(region - (REGIONS[index] ?? region)) / 2;
    const proxy = await FaultyProxy.open({ host: HOST, port }, () => ({
      isCut: () => false,
      delayMs,
    }));
    proxyPorts[port] = proxy.port;
  }
  return `PROXY_PORTS=${JSON.stringify(proxyPorts)}`;
}

/** Returns 0 for a server that does not run. */
async function ballotsStartedBy(httpPort: number): Promise<number> {
  const metrics = await fetchText(`http://${HOST}:${httpPort}/metrics`);
  return Number(metrics?.match(/action="startPhase1"\} (\d+)/)?.[1] ?? 0);
}

async function startInRegions(options: readonly string[]) {
  const httpPorts = await freePorts(REGIONS.length);
  const variables: string[] = [];
  const { service, start } = await startService('IronRSLStore', {
    started: 0,
    useSsl: true,
    administrators: 1,
    isDurable: true,
    program: ['--import', import.meta.resolve('./reroutePorts.js'), CLI, 'rsl-kv-server'],
    prefixOf: (number) => ['env', variables[number - 1] ?? ''],
    optionsOf: (number) => [`http=${httpPorts[number - 1]}`, ...options],
  });
  const { serviceFile, directory: outputDir } = service;
  const founders = service.identity.servers.map(({ port }) => port);
  const ports = [...founders, ...(await freePorts(REGIONS.length - founders.length))];
  for (const region of REGIONS) variables.push(await openProxies(region, ports));
  const servers: ServerProcess[] = await Promise.all(founders.map((_, index) => start(index + 1)));
  const key = readCredentials(service.administratorFile(1));
  const administrator = await RslAdministrator.connect(serviceFile, { key, timeout: LIMIT_MS });
  return {
    serviceFile,
    servers,
    administrator,
    ballots: async () =>
      (await Promise.all(httpPorts.map(ballotsStartedBy))).reduce((sum, count) => sum + count),
    async startJoining({ joining, leaving }: Change) {
      if (joining === undefined) return undefined;
      const address = { host: HOST, port: ports[joining] ?? 0 };
      const settings = { address, leaving, outputDir, now: new Date(), keyBits: 2048 };
      const server = await prepareJoiningServer(
        administrator,
        await administrator.survey(),
        settings,
      );
      const number = joining + 1;
      servers.push(
        await start(number, serviceFile.replace('.service.', `.server${number}.service.`)),
      );
      return server;
    },
  };
}

type Cluster = Awaited<ReturnType<typeof startInRegions>>;

async function measureChange(cluster: Cluster, writes: SteadyWrites, change: Change) {
  const { administrator } = cluster;
  const { name, leader, leaving } = change;
  await administrator.transferLeadership(leader);
  const joining = await cluster.startJoining(change);
  await writes.nextResponse();
  const ballotsBefore = await cluster.ballots();
  writes.completed.length = 0;
  const startedAt = performance.now();
  const changed = administrator.change({ joining, leaving }).then(async () => {
    await writes.nextResponse();
    // Only this write has certainly been decided by the new voters.
    await writes.nextResponse();
  });
  const isComplete = await completesWithin(LIMIT_MS, changed);
  const seconds = (performance.now() - startedAt) / 1_000;
  const row: Row = [name, (await cluster.ballots()) - ballotsBefore, writes.longestWaitMs, seconds];
  if (leaving !== undefined) await cluster.servers[leaving]?.stop();
  return { row, isComplete };
}

export const MEMBER_CHANGES: Benchmark = {
  name: 'member-changes',
  parameters: 'WINDOW',
  title: 'Changes of members in three regions',
  method: `
    A store with data on disk, TLS and default options starts with one server in each of three regions. Proxies add round
    trips of ${NEAR}, ${FAR - NEAR} and ${FAR} ms between the regions. One client reaches all servers without delay, and
    writes ${WRITE_INTERVAL_MS} ms after each response. The changes follow each other, and each is measured once, from the
    first command until the new voters have decided a write. A ballot is a start of phase 1 on any server. Lower is better.`,
  timeoutMinutes: 15,
  async measure({ quick, numbers: [window = quick ? QUICK_WINDOW : undefined] }) {
    const cluster = await startInRegions(window === undefined ? [] : [`window=${window}`]);
    const store = await StoreClient.connect(cluster.serviceFile, { timeout: Infinity });
    const writes = new SteadyWrites(store, WRITE_INTERVAL_MS);
    const rows: Row[] = [];
    const columns = ['change', 'ballots', 'longest write, ms', 'duration, s'];
    const table = { caption: 'One client while the members change', columns, rows };
    for (const change of quick ? CHANGES.slice(0, 1) : CHANGES) {
      console.log(`  ${change.name}`);
      const { row, isComplete } = await measureChange(cluster, writes, change);
      rows.push(row);
      if (!isComplete) return [{ ...table, failures: [`Did not complete: ${change.name}`] }];
    }
    return [table];
  },
};
