/** # The overhead of TTLs and watches on other requests */
import { join } from 'node:path';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { freePorts } from '../serverProcess.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { buildCommit, CURRENT_BUILD } from './earlierBuild.ts';
import { benchmarkRedis } from './redis.ts';
import { startService } from './services.ts';
import { alternate, summarise, summariseField, type Throughput } from './stats.ts';
import { cpuMicrosecondsPerRequest, startClients } from './storeClients.ts';
import { SETS } from './storeLoad.ts';

const BASELINE_COMMIT = '515b9264';
const APIS = ['library', 'Redis port'] as const;
const CLIENTS = 50;
const MEASURED_MS = 1500;
const REDIS = { ...SETS, clients: CLIENTS, keys: 1000, requests: 20_000 };

async function startVariant(build: string, ttl?: number, { requests } = REDIS) {
  const ports = await freePorts(3);
  const { target, stop } = await startService('IronRSLStore', {
    program: [join(build, 'harness/cli.js'), 'rsl-kv-server'],
    optionsOf: (number) => [`resp=${ports[number - 1]}`],
  });
  const store = await StoreClient.connect(target.serviceFile);
  await store.set('lease', '', { ttl });
  store.close();
  const { load, close } = await startClients({ ...target, build }, CLIENTS);
  const redis = { type: 'redis', port: ports[0] ?? 0, useTls: false, pids: target.pids } as const;
  const measure = async (
    api: (typeof APIS)[number],
    operation: 'get' | 'set',
  ): Promise<Throughput> => {
    const run = await (api === 'library'
      ? load(operation, MEASURED_MS)
      : benchmarkRedis(redis, { ...REDIS, operation, requests }));
    return { rate: run.rate, shares: [cpuMicrosecondsPerRequest(run, 3)] };
  };
  return { measure, stop: () => close().then(() => stop('SIGKILL')) };
}

type Variant = Awaited<ReturnType<typeof startVariant>>;

export const EARLIER: Benchmark = {
  name: 'earlier',
  parameters: 'RUNS',
  title: 'Sets and gets compared with a commit without expiry and watches',
  method: `
    The baseline is built from commit ${BASELINE_COMMIT} of this repository, and uses its own client library. A store
    with a time to live has a leader that submits ticks.`,
  peers: ['redis-benchmark'],
  async measure({ quick, numbers: [times = quick ? 1 : 7] }) {
    const variants = [
      await startVariant(buildCommit(BASELINE_COMMIT)),
      await startVariant(CURRENT_BUILD),
      await startVariant(CURRENT_BUILD, 3_600_000),
    ] as const;
    const rows: Row[] = [];
    for (const api of APIS) {
      for (const operation of ['set', 'get'] as const) {
        const measureVariant = (variant: 0 | 1 | 2) => () =>
          variants[variant].measure(api, operation);
        const measures = {
          before: measureVariant(0),
          'no time to live': measureVariant(1),
          'a key with a time to live': measureVariant(2),
        };
        if (!quick) await alternate(measures, 2);
        const { before, ...current } = await alternate(measures, times);
        for (const [name, rate] of Object.entries(current))
          rows.push([
            `${operation}, ${api}, ${name}`,
            ...beside(rate, before),
            ...rate.shares,
            ...before.shares,
          ]);
      }
    }
    const caption = `Requests per second of ${CLIENTS} clients, and the servers' processor time for each`;
    return [
      { caption, columns: ['request', 'store', 'baseline', 'ratio', 'µs', 'baseline, µs'], rows },
    ];
  },
};

/** The last commit before the source had probes. */
const WITHOUT_PROBES = 'a747b030';

const SHORT_REDIS = { ...REDIS, requests: 6_000 };
const WARM_UP_LOADS = 3;
const MEASURED_LOADS = 2;

/** Loads a new cluster of each build at the same time. Returns the microseconds for each set, by API and build. */
async function measureTogether(builds: readonly string[], quick: boolean): Promise<number[][]> {
  const variants: Variant[] = [];
  for (const build of builds) variants.push(await startVariant(build, undefined, SHORT_REDIS));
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

export const PROBES: Benchmark = {
  name: 'probes',
  parameters: 'RUNS',
  title: 'The cost of probes in a real server',
  method: `
    The baseline is built from commit ${WITHOUT_PROBES} of this repository, in which the limits were plain constants.
    The cost of [probes](../contribute/server-campaigns.md#probes-and-limits) is smaller than the differences between
    two points in time, or between two processes of one build. So each run starts new clusters, and loads them at the same
    time. The control is a second cluster of the baseline: its ratio shows the noise.`,
  peers: ['redis-benchmark'],
  async measure({ quick, numbers: [times = quick ? 1 : 9] }) {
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
    return [{ caption, columns, rows }];
  },
};

const rotate = <T>(items: readonly T[], shift: number): T[] => [
  ...items.slice(shift),
  ...items.slice(0, shift),
];
