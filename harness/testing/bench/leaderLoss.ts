/**
 * # How long clients wait when the leader goes
 *
 * Clients ask without a pause while the leader of three replicas is told to stop, or is killed. The figure is the
 * longest time that any of them waited for an answer.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { alternate, type BenchOptions, type Row, row, show } from './figures.ts';
import { startService } from './services.ts';

const CLIENTS = 20;
const RUNS = 5;
/** How long clients ask before and after, in milliseconds. */
const BEFORE_MS = 1500;
const AFTER_MS = 2500;

/** The longest time that a client waited, in milliseconds. */
async function longestWait(isDurable: boolean, signal: 'SIGTERM' | 'SIGKILL'): Promise<number> {
  const { service, servers, stop } = await startService('IronRSLKV', { isDurable });
  const stores = await Promise.all(
    Array.from({ length: CLIENTS }, () => KvClient.connect(service.serviceFile)),
  );
  let [longest, isOver] = [0, false];
  const ask = async (store: KvClient, place: number): Promise<void> => {
    while (!isOver) {
      const began = performance.now();
      await store.set(`key ${place}`, `${began}`);
      longest = Math.max(longest, performance.now() - began);
    }
  };
  const asking = Promise.all(stores.map(ask));
  await sleep(BEFORE_MS);
  longest = 0;
  await servers[stores[0]?.client.leader ?? 0]?.stop(signal);
  await sleep(AFTER_MS);
  isOver = true;
  await asking;
  for (const store of stores) store.close();
  await stop('SIGKILL');
  return longest;
}

/** The number is how many times each is measured. */
export async function benchLeaderLoss({
  numbers: [runs = RUNS],
}: BenchOptions): Promise<readonly Row[]> {
  const measured = await alternate(
    {
      'is told to stop': () => longestWait(false, 'SIGTERM'),
      'is killed': () => longestWait(false, 'SIGKILL'),
      'is told to stop, data on disk': () => longestWait(true, 'SIGTERM'),
      'is killed, data on disk': () => longestWait(true, 'SIGKILL'),
    },
    runs,
  );
  return Object.entries(measured).map(([how, figure]) =>
    row(
      `longest wait of ${CLIENTS} clients when the leader of 3 replicas ${how}`,
      `${show(figure)} ms`,
      `target ${how.includes('stop') ? '200' : '1,000'} ms`,
    ),
  );
}
