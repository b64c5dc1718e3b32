/**
 * # Client latency when the leader is lost
 *
 * Clients send requests continuously while the leader of three replicas is stopped gracefully or killed. The result is
 * the maximum latency of any request.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { startService } from './services.ts';
import { alternate, type BenchOptions, formatStats, type ReportRow, row } from './stats.ts';

const CLIENTS = 20;
const RUNS = 5;
/** How long the load runs before and after the leader is lost. */
const BEFORE_MS = 1500;
const AFTER_MS = 2500;

/** Returns the maximum latency of one run, in milliseconds. */
async function maxLatency(isDurable: boolean, signal: 'SIGTERM' | 'SIGKILL'): Promise<number> {
  const { service, servers, stop } = await startService('IronRSLKV', { isDurable });
  const stores = await Promise.all(
    Array.from({ length: CLIENTS }, () => KvClient.connect(service.serviceFile)),
  );
  let [longest, isDone] = [0, false];
  const runClient = async (store: KvClient, index: number): Promise<void> => {
    while (!isDone) {
      const startedAt = performance.now();
      await store.set(`key ${index}`, `${startedAt}`);
      longest = Math.max(longest, performance.now() - startedAt);
    }
  };
  const running = Promise.all(stores.map(runClient));
  await sleep(BEFORE_MS);
  longest = 0;
  await servers[stores[0]?.client.leader ?? 0]?.stop(signal);
  await sleep(AFTER_MS);
  isDone = true;
  await running;
  for (const store of stores) store.close();
  await stop('SIGKILL');
  return longest;
}

/** The argument is the number of runs of each scenario. */
export async function benchLeaderLoss({
  numbers: [runs = RUNS],
}: BenchOptions): Promise<readonly ReportRow[]> {
  const measured = await alternate(
    {
      'stops gracefully': () => maxLatency(false, 'SIGTERM'),
      'is killed': () => maxLatency(false, 'SIGKILL'),
      'stops gracefully, data on disk': () => maxLatency(true, 'SIGTERM'),
      'is killed, data on disk': () => maxLatency(true, 'SIGKILL'),
    },
    runs,
  );
  return Object.entries(measured).map(([scenario, stats]) =>
    row(
      `longest wait of ${CLIENTS} clients when the leader of 3 replicas ${scenario}`,
      `${formatStats(stats)} ms`,
      `target ${scenario.includes('stop') ? '200' : '1,000'} ms`,
    ),
  );
}
