/**
 * # The overhead of TTLs and watches on other requests
 *
 * Compares sets and gets, in alternating runs, with the last commit without these features, which is built from this
 * repository. Each variant has its own servers and client library. A third store has one key with a TTL, so its leader
 * submits ticks. The argument is the number of runs.
 */
import { execSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { freePorts } from '../serverProcess.ts';
import { newFolder } from './machine.ts';
import { benchmarkRedis, hasRedis } from './redis.ts';
import { startService } from './services.ts';
import {
  alternate,
  type Benchmark,
  formatStats,
  ratio,
  type Stats,
  type Throughput,
} from './stats.ts';
import { cpuMicrosecondsPerRequest, startClients } from './storeClients.ts';
import { SETS } from './storeLoad.ts';

const BASELINE_COMMIT = '515b9264';
const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const CLIENTS = 50;
const MEASURED_MS = 1500;
const REDIS = { ...SETS, clients: CLIENTS, keys: 1000, requests: 50_000 };

function buildBaseline(): string {
  const folder = newFolder();
  execSync(`git archive ${BASELINE_COMMIT} | tar -x -C '${folder}'`, { cwd: ROOT });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  execSync('npm run build', { cwd: folder });
  return join(folder, 'dist');
}

async function startVariant(build: string, ttl?: number) {
  const ports = await freePorts(3);
  const { target } = await startService('IronRSLStore', {
    program: [join(build, 'harness/cli.js'), 'rsl-kv-server'],
    optionsOf: (number) => [`resp=${ports[number - 1]}`],
  });
  const store = await StoreClient.connect(target.serviceFile);
  await store.set('lease', '', { ttl });
  store.close();
  const { load } = await startClients({ ...target, build }, CLIENTS);
  const redis = { type: 'redis', port: ports[0] ?? 0, useTls: false, pids: target.pids } as const;
  return async (api: 'library' | 'Redis port', operation: 'get' | 'set'): Promise<Throughput> => {
    const run = await (api === 'library'
      ? load(operation, MEASURED_MS)
      : benchmarkRedis(redis, { ...REDIS, operation }));
    return { rate: run.rate, shares: [cpuMicrosecondsPerRequest(run, 3)] };
  };
}

export const benchEarlier: Benchmark = async ({ numbers: [times = 7] }) => {
  const variants = [
    await startVariant(buildBaseline()),
    await startVariant(join(ROOT, 'dist')),
    await startVariant(join(ROOT, 'dist'), 3_600_000),
  ] as const;
  const lines: string[][] = [];
  for (const api of hasRedis() ? (['library', 'Redis port'] as const) : (['library'] as const)) {
    for (const operation of ['set', 'get'] as const) {
      const measureVariant = (variant: 0 | 1 | 2) => () => variants[variant](api, operation);
      const measures = {
        before: measureVariant(0),
        now: measureVariant(1),
        ticking: measureVariant(2),
      };
      await alternate(measures, 2);
      const { before, now, ticking } = await alternate(measures, times);
      const cell = (each: Stats): string =>
        `${formatStats(each)}, ${each.shares[0]?.toFixed(1)} µs; ${ratio(each, before)}`;
      lines.push([`${operation}, ${api}`, ...[before, now, ticking].map(cell)]);
    }
  }
  const title = `Requests a second of ${CLIENTS} clients, processor time of the servers for each, and the ratio; target 1`;
  return [{ title, columns: ['', BASELINE_COMMIT, 'now', 'with a key that expires'], lines }];
};
