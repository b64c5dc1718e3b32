/**
 * # The child process of a world that uses native code
 *
 * The main thread stays idle, so it notices when the CLI exits, whatever the programs are doing. The working directory
 * is the world's scratch folder.
 */
import { MessageChannel } from 'node:worker_threads';
import { removeTree } from '../../../impl/storage/removePath.ts';
import type { WorldRequest } from '../worldMessages.ts';
import { createSharedMemory, REQUEST_COUNT } from './protocol.ts';
import { supervise } from './supervisor.ts';

const scratch = process.cwd();
const shared = createSharedMemory();
const { port1, port2 } = new MessageChannel();
let folder = '';

function cleanUpAndExit(): void {
  try {
    removeTree(scratch);
  } finally {
    // An orderly exit would wait for native code.
    process.kill(process.pid, 'SIGKILL');
  }
}

process.on('disconnect', cleanUpAndExit);
if (!process.connected) cleanUpAndExit();
// A terminal also sends these signals to the CLI, which handles them.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});

process.on('message', (request: WorldRequest) => {
  if ('begin' in request) ({ folder } = request.begin);
  Atomics.add(shared, REQUEST_COUNT, 1);
  port1.postMessage(request);
});

supervise(
  { port: port2, shared, scratch },
  () => folder,
  (report) => process.send?.(report, () => {}),
);
