/** # The highest rates of the deployed store and of etcd, in alternating runs */

import { join } from 'node:path';
import { showCount } from '../../../../impl/commandLine/counts.ts';
import { type Benchmark, beside, type Row, ratio } from '../benchmark.ts';
import { watchProcessors } from '../processors.ts';
import { alternate, type Stats, type Throughput } from '../stats.ts';
import { WARM_UP_METHOD, warmUntilSteady } from '../warmUp.ts';
import type { Deploy } from './deployment.ts';
import { CLIENTS } from './measurement.ts';
import { deployStore } from './ownServers.ts';
import { deployEtcd } from './peerServers.ts';
import { FIXED_RATE, IN_FLIGHT, type Mix, percentileOf, Workload } from './workload.ts';

const KEYS = 100_000;
const VALUE_BYTES = 40;
const SECONDS = 10;
const SHORT_RUNS = 21;
/** etcd's default `--snapshot-count`. */
const ETCD_SNAPSHOT_SETS = 100_000;
/** If the load generator uses this share of a core, it limits the rate, and not the servers. */
const SATURATED_SHARE = 0.9;

interface Load {
  readonly mix: Mix;
  readonly clients: number;
  readonly inFlight: number;
}

const MIX_A: Load = { mix: 'A', clients: CLIENTS, inFlight: IN_FLIGHT };
const LOADS: Readonly<Record<string, Load>> = {
  [`mix A, ${CLIENTS} clients`]: MIX_A,
  [`mix B, ${CLIENTS} clients`]: { mix: 'B', clients: CLIENTS, inFlight: IN_FLIGHT },
  'mix A, one shared client': { mix: 'A', clients: 1, inFlight: IN_FLIGHT },
  'mix B, one shared client': { mix: 'B', clients: 1, inFlight: IN_FLIGHT },
  'one set at a time': { mix: 'sets', clients: 1, inFlight: 1 },
};

/** Starts, fills and warms a system. */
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
  return {
    async highestRate({ mix, inFlight, clients }: Load): Promise<Throughput> {
      const stopWatching = watchProcessors([process.pid]);
      const rate = await workload.saturate(mix, milliseconds, inFlight, clients);
      return { rate, shares: stopWatching().shares };
    },
    async p99(): Promise<number> {
      const { get, set } = await workload.pace('A', (elapsedMs) => elapsedMs >= milliseconds);
      return percentileOf([...get, ...set], 99);
    },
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
    intervals: the store in every run with many calls in flight, and etcd only every ${showCount(ETCD_SNAPSHOT_SETS)} sets. A row has no ratio if a generator has used nearly a whole core. ${WARM_UP_METHOD}`,
  alternatesWithBaseline: true,
  canRunAlone: true,
  peers: ['etcd', 'OpenSSL'],
  async measure({ quick, numbers, runs, windowMs, skipsPeer, baselineFolder }) {
    const [keys = quick ? 1_000 : KEYS, seconds = quick ? 0.2 : SECONDS] = numbers;
    const settings = [keys, 1_000 * seconds, windowMs] as const;
    const ours = await prepare(deployStore, ...settings);
    const peer = skipsPeer ? undefined : await prepare(deployEtcd, ...settings);
    // With `--baseline`, the store of that build is a third system in the comparison.
    const module = baselineFolder && (await import(join(baselineFolder, 'deployed/ownServers.js')));
    const earlier = module ? await prepare(module.deployStore, ...settings) : undefined;
    const rows: Row[] = [];
    for (const [name, load] of Object.entries(LOADS)) {
      const { store, etcd, baseline } = await alternate(
        {
          store: () => ours.highestRate(load),
          etcd: () => peer?.highestRate(load) ?? 0,
          baseline: () => earlier?.highestRate(load) ?? 0,
        },
        runs,
      );
      const cellsOf = (other: Stats): Row => [
        other,
        [store, other].some(isGeneratorBound) ? '' : ratio(store, other),
      ];
      rows.push([
        name,
        store,
        ...(peer ? cellsOf(etcd) : []),
        ...(earlier ? cellsOf(baseline) : []),
      ]);
    }
    const columns = [
      'load',
      'store',
      ...(peer ? ['etcd', 'ratio'] : []),
      ...(earlier ? ['baseline', 'ratio'] : []),
    ];
    return [{ caption: `Calls per second, with ${showCount(keys)} keys`, columns, rows }];
  },
};

export const CHECKSUMS: Benchmark = {
  name: 'checksums',
  parameters: 'KEYS,RUNS',
  title: 'The cost of comparing replicas',
  method: `
    Two deployed stores alternate in many short runs of mix A, at the highest rate and at ${showCount(FIXED_RATE)} requests
    per second. ${WARM_UP_METHOD}`,
  async measure({ quick, numbers, times, windowMs }) {
    const [keys = quick ? 1_000 : KEYS, runs = quick ? 1 : SHORT_RUNS] = numbers;
    const settings = [keys, times.measuredMs, windowMs] as const;
    const on = await prepare(deployStore, ...settings);
    const off = await prepare((period) => deployStore(period, ['checksums=false']), ...settings);
    const rates = await alternate(
      { on: () => on.highestRate(MIX_A), off: () => off.highestRate(MIX_A) },
      runs,
    );
    const p99s = await alternate({ on: on.p99, off: off.p99 }, runs);
    const rows = [
      ['calls per second', ...beside(rates.on, rates.off)],
      ['p99, ms', ...beside(p99s.on, p99s.off)],
    ];
    const columns = ['figure', 'default', 'checksums=false', 'ratio'];
    return [{ caption: `With ${showCount(keys)} keys`, columns, rows }];
  },
};
