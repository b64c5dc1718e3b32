/** # A worker that test-loads a user's module, and posts the error message if that fails */
import { parentPort, workerData } from 'node:worker_threads';
import { importSystem } from './module.ts';

// No top-level await: Node would print a warning if the import never settled.
importSystem(workerData as string).then(
  () => parentPort?.postMessage(undefined),
  (error: Error) => parentPort?.postMessage(error.message),
);
