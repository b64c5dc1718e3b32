/** # The worker thread for mutants: each message has a job and the module that runs it */
import { parentPort, workerData } from 'node:worker_threads';
import { currentThread } from '../../simulator/supervision/processorTime.ts';

Atomics.store(workerData as Int32Array, 0, currentThread());

parentPort?.on('message', async ({ main, job }: { main: string; job: object }) => {
  const { runJob }: { runJob(job: object): Promise<unknown> } = await import(main);
  parentPort?.postMessage(await runJob(job));
});
