/** # The process of one trial on a shaped network; see `shapedTrials.ts` */
import { ServerLinkTable } from '../testing/servers/wiredService.ts';
import { measureBurst } from './burst.ts';
import { measureDeadConnection } from './deadConnection.ts';
import { LOOPBACK_HOSTS, measureDistantFollower } from './distantFollower.ts';
import { measureRollingRestart } from './rollingRestart.ts';
import { type ShapedCluster, untilTrue } from './shapedCluster.ts';
import { startShapedEtcd } from './shapedEtcd.ts';
import { createShapedNetwork } from './shapedNetwork.ts';
import { startShapedStore } from './shapedStore.ts';
import type { TrialSettings } from './shapedTrials.ts';

const settings: TrialSettings = JSON.parse(process.argv[2] ?? '');
const network = await createShapedNetwork();

async function whenReady<Cluster extends ShapedCluster>(cluster: Cluster): Promise<Cluster> {
  process.once('exit', cluster.kill);
  for (const index of network.hosts.keys()) await untilTrue(() => cluster.isReady(index));
  return cluster;
}

const startStore = async () => whenReady(await startShapedStore(network.hosts));
const startEtcd = async () => whenReady(await startShapedEtcd(network.hosts));
const start = settings.system === 'store' ? startStore : startEtcd;

const TRIALS = {
  burst: async () => measureBurst(await start(), network, settings),
  rollingRestart: async () => measureRollingRestart(await start(), network, settings),
  async distantFollower() {
    const links = new ServerLinkTable();
    const startWired = settings.system === 'store' ? startShapedStore : startShapedEtcd;
    const cluster = await whenReady(await startWired(LOOPBACK_HOSTS, links));
    return measureDistantFollower(cluster, links, settings);
  },
  deadConnection: async () => measureDeadConnection(await startStore(), network, settings),
};

process.send?.(await TRIALS[settings.name](), () => process.exit());
