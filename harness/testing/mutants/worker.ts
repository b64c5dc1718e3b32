/** # What a thread does in which mutants live: each order names the program that carries it out. */
import { parentPort, workerData } from 'node:worker_threads';
import { currentThread } from '../../simulation/processorTime.ts';

Atomics.store(workerData as Int32Array, 0, currentThread());

parentPort?.on('message', async ({ main, order }: { main: string; order: object }) => {
  const { live }: { live(order: object): Promise<unknown> } = await import(main);
  parentPort?.postMessage(await live(order));
});
