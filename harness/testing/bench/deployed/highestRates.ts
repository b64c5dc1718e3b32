/** # The highest rates of the deployed store and of etcd, in alternating runs */
import { showCount } from '../../../../impl/commandLine/counts.ts';
import { type Benchmark, beside, type Row } from '../benchmark.ts';
import { watchProcessors } from '../processors.ts';
import { alternate, type Stats, type Throughput } from '../stats.ts';
import { WARM_UP_METHOD, warmUntilSteady } from '../warmUp.ts';
import type { Deploy } from './deployment.ts';
import { CLIENTS } from './measurement.ts';
import { deployStore } from './ownServers.ts';
import { deployEtcd } from './peerServers.ts';
import { IN_FLIGHT, type Mix, Workload } from './workload.ts';

const KEYS = 100_000;
const VALUE_BYTES = 40;
const SECONDS = 20;
/** etcd's default `--snapshot-count`. */
const ETCD_SNAPSHOT_SETS = 100_000;
/** A generator that uses this share of a core is the limit. */
const SATURATED_SHARE = 0.9;

interface Load {
  readonly mix: Mix;
  readonly clients: number;
  readonly inFlight: number;
}

const LOADS: Readonly<Record<string, Load>> = {
  [`mix A, ${CLIENTS} clients`]: { mix: 'A', clients: CLIENTS, inFlight: IN_FLIGHT },
  [`mix B, ${CLIENTS} clients`]: { mix: 'B', clients: CLIENTS, inFlight: IN_FLIGHT },
  'mix A, one shared client': { mix: 'A', clients: 1, inFlight: IN_FLIGHT },
  'mix B, one shared client': { mix: 'B', clients: 1, inFlight: IN_FLIGHT },
  'one set at a time': { mix: 'sets', clients: 1, inFlight: 1 },
};

/** Starts, fills and warms a system. Returns a function that measures a load. */
async function prepare(deploy: Deploy, keys: number, milliseconds: number, windowMs: number) {
  const deployment = await deploy({
    milliseconds,
    sets: ETCD_SNAPSHOT_SETS,
    valueBytes: VALUE_BYTES,
    unusedKey: keys,
  });
  const workload = new Workload(VALUE_BYTES);
  deployment.start();
  while (workload.clients.length < CLIENTS) workload.clients.push(await deployment.connect());
  await workload.fill(keys);
  await warmUntilSteady(({ measuredMs }) => workload.saturate('A', measuredMs), { windowMs });
  return async ({ mix, inFlight, clients }: Load): Promise<Throughput> => {
    const stopWatching = watchProcessors([process.pid]);
    const rate = await workload.saturate(mix, milliseconds, inFlight, clients);
    return { rate, shares: stopWatching().shares };
  };
}

const isGeneratorBound = ({ shares: [generator = 0] }: Stats): boolean =>
  generator >= SATURATED_SHARE;

export const HIGHEST_RATES: Benchmark = {
  name: 'rates',
  parameters: 'KEYS,SECONDS',
  title: 'Highest rates',
  timeoutMinutes: 30,
  method: `
    The store and etcd are deployed and loaded as in the next section, with ${IN_FLIGHT} calls in flight and values of
    ${VALUE_BYTES} bytes. Their runs alternate, and by default last ${SECONDS} s each. Both write snapshots at their default
    intervals. A row has no ratio if a generator has used nearly a whole core. ${WARM_UP_METHOD}`,
  peers: ['etcd', 'OpenSSL'],
  async measure({ quick, numbers, runs, windowMs, skipsPeer }) {
    const [keys = quick ? 1_000 : KEYS, seconds = quick ? 0.2 : SECONDS] = numbers;
    const settings = [keys, 1_000 * seconds, windowMs] as const;
    const ours = await prepare(deployStore, ...settings);
    const peer = skipsPeer ? undefined : await prepare(deployEtcd, ...settings);
    const rows: Row[] = [];
    for (const [name, load] of Object.entries(LOADS)) {
      const { store, etcd } = await alternate(
        { store: () => ours(load), etcd: () => peer?.(load) ?? 0 },
        runs,
      );
      if (peer === undefined) rows.push([name, store]);
      else if ([store, etcd].some(isGeneratorBound)) rows.push([name, store, etcd, '']);
      else rows.push([name, ...beside(store, etcd)]);
    }
    const columns = ['load', 'store', ...(peer ? ['etcd', 'ratio'] : [])];
    return [{ caption: `Calls per second, with ${showCount(keys)} keys`, columns, rows }];
  },
};
