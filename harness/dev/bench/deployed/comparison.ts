/** # Deployed systems that are measured in alternating runs, with a column each */
import { BASELINE, type BenchOptions, type Row, ratio, type Table } from '../benchmark.ts';
import type { Stats } from '../stats.ts';
import { Cluster, type DataSet } from './cluster.ts';
import type { Deployment, StoreDeployment } from './deployment.ts';
import { deployHashTable, deployStore } from './ownServers.ts';
import { deployEtcd, deployRedis } from './peerServers.ts';

export interface System<Kind extends Deployment = Deployment> {
  readonly name: string;
  deploy(): Promise<Kind>;
  /** True if this is our system with other settings. It then gets no column of ratios. */
  readonly isVariant?: boolean;
}

/** The fields of `Benchmark` that all benchmarks with a {@link Comparison} share. */
export const COMPARED = { alternatesWithBaseline: true, canRunAlone: true, timeoutMinutes: 30 };

/** Returns our system, then the others that the options select. */
async function select<Kind extends Deployment>(
  name: string,
  deploy: (settings?: { readonly root: string }) => Promise<Kind>,
  peer: System<Kind>,
  { skipsPeer, baselineRoot }: BenchOptions,
): Promise<readonly System<Kind>[]> {
  const systems = [{ name, deploy }, ...(skipsPeer ? [] : [peer])];
  if (baselineRoot === undefined) return systems;
  return [...systems, { name: BASELINE, deploy: () => deploy({ root: baselineRoot }) }];
}

export const stores = (options: BenchOptions): Promise<readonly System<StoreDeployment>[]> =>
  select<StoreDeployment>('store', deployStore, { name: 'etcd', deploy: deployEtcd }, options);

export const hashTables = (options: BenchOptions): Promise<readonly System[]> =>
  select('hash table', deployHashTable, { name: 'Redis', deploy: deployRedis }, options);

/** Running clusters, one for each system, with ours first. Its methods take and return lists in that order. */
export class Comparison<Kind extends Deployment = Deployment> {
  readonly clusters: readonly Cluster<Kind>[];
  readonly #systems: readonly System<Kind>[];

  private constructor(systems: readonly System<Kind>[], clusters: readonly Cluster<Kind>[]) {
    this.#systems = systems;
    this.clusters = clusters;
  }

  /** Starts and fills one system after the other. */
  static async start<Kind extends Deployment>(
    systems: readonly System<Kind>[],
    data: DataSet,
  ): Promise<Comparison<Kind>> {
    const clusters: Cluster<Kind>[] = [];
    for (const { name, deploy } of systems) {
      console.log(`  [${Math.round(process.uptime())} s] filling ${name}`);
      clusters.push(await Cluster.fill(await deploy(), data));
    }
    return new Comparison(systems, clusters);
  }

  async warmUp(windowMs: number): Promise<void> {
    for (const cluster of this.clusters) await cluster.warmUp(windowMs);
  }

  /** Measures the systems round-robin. Returns the runs of each. */
  async alternate<Result>(
    runs: number,
    measure: (cluster: Cluster<Kind>) => Promise<Result>,
  ): Promise<readonly (readonly Result[])[]> {
    const results = this.clusters.map((): Result[] => []);
    for (let run = 0; run < runs; run++) {
      for (const [index, cluster] of this.clusters.entries())
        results[index]?.push(await measure(cluster));
    }
    return results;
  }

  /** A ratio is omitted unless both its figures are comparable. */
  row(label: string, figures: readonly Stats[], isComparable = (_: Stats) => true): Row {
    console.log(`  [${Math.round(process.uptime())} s] measured ${label}`);
    const [ours, ...others] = figures;
    if (ours === undefined) throw new Error(`${label} has no figure`);
    const cells = others.flatMap((other, index): Row => {
      if (this.#systems[index + 1]?.isVariant) return [other];
      return [other, [ours, other].every(isComparable) ? ratio(ours, other) : ''];
    });
    return [label, ours, ...cells];
  }

  table(caption: string, rows: readonly Row[]): Table {
    const headings = this.#systems.flatMap(({ name, isVariant }, index) =>
      index === 0 || isVariant ? [name] : [name, 'ratio'],
    );
    return { caption, columns: ['figure', ...headings], rows };
  }

  async remove(): Promise<void> {
    for (const cluster of this.clusters) await cluster.remove();
  }
}
