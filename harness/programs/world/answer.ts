/** # How a thread answers the one that waits for it, also if it fails while it is loaded */
import { type MessagePort, workerData } from 'node:worker_threads';
import { currentThread } from '../../simulation/processorTime.ts';
import { ANSWERS, type Answer, THREAD } from './messages.ts';

export const { port, shared } = workerData as { port: MessagePort; shared: Int32Array };

Atomics.store(shared, THREAD, currentThread());

export function answer(message: Partial<Answer> | string | undefined): void {
  port.postMessage(message);
  Atomics.add(shared, ANSWERS, 1);
  Atomics.notify(shared, ANSWERS);
}

process.on('uncaughtException', (error) => answer({ error: error.stack ?? String(error) }));
