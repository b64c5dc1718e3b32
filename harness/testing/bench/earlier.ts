/** # The overhead of TTLs and watches on other requests */
import { join } from 'node:path';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { freePorts } from '../serverProcess.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { CURRENT_BUILD, findBuild } from './earlierBuild.ts';
import { benchmarkRedis } from './redis.ts';
import { startService } from './services.ts';
import { alternate, type Throughput } from './stats.ts';
import { cpuMicrosecondsPerRequest, startClients } from './storeClients.ts';
import { SETS } from './storeLoad.ts';

/** It has neither expiry nor watches. */
const BASELINE_COMMIT = '515b9264';
export const APIS = ['library', 'Redis port'] as const;
const CLIENTS = 50;
const MEASURED_MS = 1500;
const REDIS = { ...SETS, clients: CLIENTS, keys: 1000, requests: 20_000 };

interface VariantOptions {
  readonly ttl?: number;
  /** The length of a load at the Redis port. */
  readonly requests?: number;
  readonly nodeOptions?: readonly string[];
}

export async function startVariant(
  build: string,
  { ttl, requests = REDIS.requests, nodeOptions = [] }: VariantOptions = {},
) {
  const ports = await freePorts(3);
  const { target, stop } = await startService('IronRSLStore', {
    program: [...nodeOptions, join(build, 'harness/cli.js'), 'rsl-kv-server'],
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
  return { measure, stop: () => close().then(() => stop()) };
}

export const EARLIER: Benchmark = {
  name: 'earlier',
  parameters: 'RUNS',
  title: 'Sets and gets compared with an earlier commit',
  method: `
    The baseline is built from commit ${BASELINE_COMMIT} of this repository, unless \`--baseline\` names another, and
    uses its own client library. A store with a time to live has a leader that submits ticks.`,
  peers: ['redis-benchmark'],
  async measure({ quick, baseline = BASELINE_COMMIT, numbers: [times = quick ? 1 : 7] }) {
    const variants = [
      await startVariant(findBuild(baseline)),
      await startVariant(CURRENT_BUILD),
      await startVariant(CURRENT_BUILD, { ttl: 3_600_000 }),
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
    const caption = `Requests per second of ${CLIENTS} clients, and the servers' processor time for each, beside ${baseline}`;
    return [
      { caption, columns: ['request', 'store', 'baseline', 'ratio', 'µs', 'baseline, µs'], rows },
    ];
  },
};
