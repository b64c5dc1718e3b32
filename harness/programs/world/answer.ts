/** # How the world's thread answers the campaign, also if it fails while it is loaded */
import { writeSync } from 'node:fs';
import { getHeapStatistics, serialize } from 'node:v8';
import { workerData } from 'node:worker_threads';
import { currentThread } from '../../simulation/processorTime.ts';
import {
  type Failure,
  HEADER_BYTES,
  HEAP_BYTES,
  MESSAGES_FD,
  type Position,
} from '../hosting/protocol.ts';
import type { WorldData } from '../hosting/supervisor.ts';
import { ANSWERS, type Answer, type Step, THREAD } from './messages.ts';
import { outside } from './seams.ts';

export const { port, shared, scratch } = workerData as WorldData;

const { wait } = Atomics;

Atomics.store(shared, THREAD, currentThread());
Reflect.set(process, Symbol.for(HEAP_BYTES), () => outside(getHeapStatistics).used_heap_size);

export function send(message: Partial<Answer> | Step | Position | Failure): void {
  if (scratch === undefined) port.postMessage(message);
  else {
    outside(() => {
      const body = serialize(message);
      const bytes = Buffer.concat([Buffer.alloc(HEADER_BYTES), body]);
      bytes.writeUInt32LE(body.length);
      for (let sent = 0; sent < bytes.length; ) sent += writeSync(MESSAGES_FD, bytes, sent);
    });
  }
}

export function answer(message: Partial<Answer>): void {
  send(message);
  Atomics.add(shared, ANSWERS, 1);
  Atomics.notify(shared, ANSWERS);
}

/** A crash takes the shared memory with it, so a world in a child process sends where it is. */
export function sendPosition(machine: number, call: Position['call'] = []): void {
  if (scratch !== undefined) send({ machine, call });
}

/**
 * Returns the scratch folder of a world in a child process. A world in a thread stops here, and the campaign repeats the
 * behaviour in a child process.
 */
export function requireProcess(): string {
  if (scratch !== undefined) return scratch;
  answer({ needsProcess: true });
  return blockForever();
}

/** Ends a world in a child process at once, so that no callback of native code reaches a program. */
export function abandonWorld(detail: readonly string[]): never {
  send({ kind: 'unsupported', detail });
  return blockForever();
}

function blockForever(): never {
  for (;;) wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

process.on('uncaughtException', (error) => answer({ error: error.stack ?? String(error) }));
