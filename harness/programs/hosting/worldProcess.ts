/**
 * # The child process of a world that uses native code
 *
 * Its main thread stays free, so it notices the end of the command whatever the programs do. Its working directory is
 * the world's scratch folder.
 */
import { rmSync } from 'node:fs';
import { MessageChannel } from 'node:worker_threads';
import type { Order } from '../world/messages.ts';
import { ORDERS, sharedMemory } from './protocol.ts';
import { supervise } from './supervisor.ts';

const scratch = process.cwd();
const shared = sharedMemory();
const { port1, port2 } = new MessageChannel();
let folder = '';

function end(): void {
  try {
    rmSync(scratch, { recursive: true, force: true, maxRetries: 3 });
  } finally {
    // An orderly exit would wait for native code.
    process.kill(process.pid, 'SIGKILL');
  }
}

process.on('disconnect', end);
if (!process.connected) end();
// A terminal sends these to the command too, which decides what happens.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});

process.on('message', (order: Order) => {
  if ('begin' in order) ({ folder } = order.begin);
  Atomics.add(shared, ORDERS, 1);
  port1.postMessage(order);
});

supervise(
  { port: port2, shared, scratch },
  () => folder,
  (report) => process.send?.(report, () => {}),
);
