/**
 * # What times to live and watching cost other requests
 *
 * Sets and gets beside the last commit without them, which is built from this repository; in turn. Each side has its own
 * servers and library. A third store has one key with a time to live, so its leader makes ticks. The number is how many
 * runs there are.
 */
import { execSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { StoreClient } from '../../../impl/rsl/client/storeClient.ts';
import { vacantPorts } from '../serverProcess.ts';
import { alternate, type Bench, type Figure, type Rate, ratio, show } from './figures.ts';
import { newFolder } from './machine.ts';
import { benchmarkRedis, hasRedis } from './redis.ts';
import { startService } from './services.ts';
import { microsecondsEach, startClients } from './storeClients.ts';
import { SETS } from './storeLoad.ts';

const COMMIT = '515b9264';
const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const CLIENTS = 50;
const MEASURED_MS = 1500;
const REDIS = { ...SETS, clients: CLIENTS, keys: 1000, requests: 50_000 };

function buildEarlier(): string {
  const folder = newFolder();
  execSync(`git archive ${COMMIT} | tar -x -C '${folder}'`, { cwd: ROOT });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  execSync('npm run build', { cwd: folder });
  return join(folder, 'dist');
}

async function startSide(build: string, ttl?: number) {
  const ports = await vacantPorts(3);
  const { target } = await startService('IronRSLStore', {
    program: [join(build, 'harness/cli.js'), 'rsl-kv-server'],
    optionsOf: (number) => [`resp=${ports[number - 1]}`],
  });
  const store = await StoreClient.connect(target.serviceFile);
  await store.set('lease', '', { ttl });
  store.close();
  const { load } = await startClients({ ...target, build }, CLIENTS);
  const redis = { type: 'redis', port: ports[0] ?? 0, useTls: false, pids: target.pids } as const;
  return async (way: 'library' | 'Redis port', operation: 'get' | 'set'): Promise<Rate> => {
    const run = await (way === 'library'
      ? load(operation, MEASURED_MS)
      : benchmarkRedis(redis, { ...REDIS, operation }));
    return { rate: run.rate, shares: [microsecondsEach(run, 3)] };
  };
}

export const benchEarlier: Bench = async ({ numbers: [times = 7] }) => {
  const sides = [
    await startSide(buildEarlier()),
    await startSide(join(ROOT, 'dist')),
    await startSide(join(ROOT, 'dist'), 3_600_000),
  ] as const;
  const lines: string[][] = [];
  for (const way of hasRedis() ? (['library', 'Redis port'] as const) : (['library'] as const)) {
    for (const operation of ['set', 'get'] as const) {
      const of = (side: 0 | 1 | 2) => () => sides[side](way, operation);
      const measures = { before: of(0), now: of(1), ticking: of(2) };
      await alternate(measures, 2);
      const { before, now, ticking } = await alternate(measures, times);
      const cell = (each: Figure): string =>
        `${show(each)}, ${each.shares[0]?.toFixed(1)} µs; ${ratio(each, before)}`;
      lines.push([`${operation}, ${way}`, ...[before, now, ticking].map(cell)]);
    }
  }
  const title = `Requests a second of ${CLIENTS} clients, processor time of the servers for each, and the ratio; target 1`;
  return [{ title, columns: ['', COMMIT, 'now', 'with a key that expires'], lines }];
};
