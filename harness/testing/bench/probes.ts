/** # The cost of probes in a real server */
import { readdirSync, readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { join } from 'node:path';
import type { Benchmark, Row, Table } from './benchmark.ts';
import { APIS, startVariant } from './earlier.ts';
import { buildCommit, CURRENT_BUILD } from './earlierBuild.ts';
import { newFolder } from './machine.ts';
import { summarise, summariseField, type Throughput } from './stats.ts';

/** The last commit before the source had probes. */
const WITHOUT_PROBES = 'a747b030';

const REDIS_REQUESTS = 6_000;
const WARM_UP_LOADS = 3;
const MEASURED_LOADS = 2;
const PROFILED_LOADS = 4;

/** Loads a new cluster of each build at the same time. Returns the microseconds for each set, by API and build. */
async function measureTogether(builds: readonly string[], quick: boolean): Promise<number[][]> {
  const variants: Awaited<ReturnType<typeof startVariant>>[] = [];
  for (const build of builds)
    variants.push(await startVariant(build, { requests: REDIS_REQUESTS }));
  const costs: number[][] = [];
  for (const api of APIS) {
    const loads: Throughput[][] = [];
    for (let count = quick ? 1 : WARM_UP_LOADS + MEASURED_LOADS; count > 0; count--)
      loads.push(await Promise.all(variants.map(({ measure }) => measure(api, 'set'))));
    const measured = loads.slice(-MEASURED_LOADS);
    const costOf = (index: number) => measured.map((load) => load[index]?.shares[0] ?? 0);
    costs.push(builds.map((_, index) => summarise(costOf(index)).median));
  }
  await Promise.all(variants.map(({ stop }) => stop()));
  return costs;
}

/** The share of the samples of a cluster's busy main threads that fall into `impl/framework/probes.ts`. */
async function profile(quick: boolean): Promise<Table> {
  const folder = newFolder();
  const nodeOptions = ['--cpu-prof', `--cpu-prof-dir=${folder}`];
  const { measure, stop } = await startVariant(CURRENT_BUILD, { nodeOptions });
  for (let count = quick ? 1 : PROFILED_LOADS; count > 0; count--)
    for (const api of APIS) await measure(api, 'set');
  await stop();
  const nodes = readdirSync(folder).flatMap(
    (name) => (JSON.parse(readFileSync(join(folder, name), 'utf8')) as Profiler.Profile).nodes,
  );
  const samplesIn = (isCounted: (frame: Profiler.ProfileNode['callFrame']) => boolean): number =>
    nodes.reduce(
      (sum, { callFrame, hitCount = 0 }) => sum + (isCounted(callFrame) ? hitCount : 0),
      0,
    );
  const busy = samplesIn(({ functionName }) => functionName !== '(idle)');
  const inProbes = samplesIn(({ url }) => url.endsWith('/impl/framework/probes.js'));
  return {
    caption: 'Samples of the profiler during both loads',
    columns: ['busy', 'in probes and limits', 'percent'],
    rows: [[busy, inProbes, (100 * inProbes) / busy]],
  };
}

export const PROBES: Benchmark = {
  name: 'probes',
  parameters: 'RUNS',
  title: 'The cost of probes in a real server',
  method: `
    The baseline is built from commit ${WITHOUT_PROBES} of this repository, in which the limits were plain constants.
    The cost of [probes](../contribute/server-campaigns.md#probes-and-limits) is smaller than the differences between
    two points in time, or between two processes of one build. So each run starts new clusters, and loads them at the same
    time. The control is a second cluster of the baseline: its ratio shows the noise. A profile is more precise, and
    includes inlined calls, but no indirect cost.`,
  peers: ['redis-benchmark'],
  async measure({ quick, numbers: [times = quick ? 1 : 6] }) {
    const baseline = buildCommit(WITHOUT_PROBES);
    const builds = [baseline, CURRENT_BUILD, baseline];
    const runs: number[][][] = [];
    for (let run = 0; run < times; run++) {
      // Each build is started first in some runs.
      const shift = run % builds.length;
      const costs = await measureTogether(rotate(builds, shift), quick);
      runs.push(costs.map((byBuild) => rotate(byBuild, -shift)));
    }
    const rows = APIS.flatMap((api, apiIndex) =>
      ['with probes', 'control'].map((name, index): Row => {
        const pairs = runs.map((costs) => {
          const [before = 0, ...others] = costs[apiIndex] ?? [];
          const cost = others[index] ?? 0;
          return { cost, before, ratio: cost / before };
        });
        const { median, min, max } = summariseField(pairs, 'ratio');
        const costs = [summariseField(pairs, 'cost'), summariseField(pairs, 'before')];
        return [`${api}, ${name}`, ...costs, { ratio: median }, { ratio: min }, { ratio: max }];
      }),
    );
    const caption =
      "The servers' processor time for each set in microseconds, and each run's ratio";
    const columns = ['client', 'store', 'baseline', 'median ratio', 'min', 'max'];
    return [{ caption, columns, rows }, await profile(quick)];
  },
};

const rotate = <T>(items: readonly T[], shift: number): T[] => [
  ...items.slice(shift),
  ...items.slice(0, shift),
];
