/** # Sends messages from the world's thread to the campaign, including errors thrown while the thread loads */

import { writeSync } from 'node:fs';
import { getHeapStatistics, serialize } from 'node:v8';
import { workerData } from 'node:worker_threads';
import { currentThread } from '../../../simulator/supervision/processorTime.ts';
import {
  type CrashContext,
  HEADER_BYTES,
  HEAP_BYTES,
  MESSAGES_FD,
  type WorldFailure,
} from '../../hosting/protocol.ts';
import type { WorldData } from '../../hosting/supervisor.ts';
import { type ProgramStep, REPLY_COUNT, THREAD, type WorldReply } from '../../worldMessages.ts';
import { asSimulator } from './caller.ts';

export const { port, shared, scratch } = workerData as WorldData;

const { wait } = Atomics;

Atomics.store(shared, THREAD, currentThread());
Reflect.set(process, Symbol.for(HEAP_BYTES), () => asSimulator(getHeapStatistics).used_heap_size);

export function send(
  message: Partial<WorldReply> | ProgramStep | CrashContext | WorldFailure,
): void {
  if (scratch === undefined) port.postMessage(message);
  else {
    asSimulator(() => {
      const body = serialize(message);
      const bytes = Buffer.concat([Buffer.alloc(HEADER_BYTES), body]);
      bytes.writeUInt32LE(body.length);
      for (let sent = 0; sent < bytes.length;) sent += writeSync(MESSAGES_FD, bytes, sent);
    });
  }
}

export function sendReply(message: Partial<WorldReply>): void {
  send(message);
  Atomics.add(shared, REPLY_COUNT, 1);
  Atomics.notify(shared, REPLY_COUNT);
}

/** Shared memory is lost in a crash, so a world in a child process reports its current activity in advance. */
export function sendCrashContext(machine: number, call: CrashContext['call'] = []): void {
  if (scratch !== undefined) send({ machine, call });
}

/**
 * Returns the scratch folder of a world in a child process. A world in a thread stops here, and the campaign repeats the
 * behaviour in a child process.
 */
export function requireChildProcess(): string {
  if (scratch !== undefined) return scratch;
  sendReply({ needsProcess: true });
  return blockForever();
}

/** Aborts a world in a child process immediately, so that no native callback reaches a program. */
export function abortWorld(detail: readonly string[]): never {
  send({ kind: 'unsupported', detail });
  return blockForever();
}

function blockForever(): never {
  for (;;) wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

process.on('uncaughtException', (error) => sendReply({ error: error.stack ?? String(error) }));
