/**
 * # The thread that owns a world
 *
 * The campaign's thread blocks while it waits, so it cannot receive events. This thread receives them on its behalf. It
 * runs the world either in a thread, which replies to the campaign directly, or in a child process, whose messages it
 * forwards.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { deserialize } from 'node:v8';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { removeTree } from '../../../impl/storage/removePath.ts';
import { MACHINE, type ProgramStep, REPLY_COUNT, type WorldReply } from '../worldMessages.ts';
import { entryUrlOf } from './entry.ts';
import {
  type CrashContext,
  HEADER_BYTES,
  MESSAGES_FD,
  type SupervisorReport,
  type WorldFailure,
} from './protocol.ts';
import { OUT_OF_MEMORY, supervise, type WorldData } from './supervisor.ts';

export interface RelayData extends WorldData {
  readonly failures: MessagePort;
  readonly inProcess: boolean;
}

/** The project's folder, or a request to terminate the world. */
export type RelayMessage = { readonly folder: string } | 'end';

type Message = ProgramStep | WorldReply | CrashContext | WorldFailure;

const MAX_STDERR = 10_000;
/** How many lines of the child's standard error a crash report shows. */
const MAX_LINES = 5;

const { port, shared, failures, inProcess } = workerData as RelayData;
let folder = '';
let terminate: () => void = () => process.exit();

parentPort?.on('message', (message: RelayMessage) => {
  if (message === 'end') terminate();
  else ({ folder } = message);
});

function wakeCampaign(): void {
  Atomics.add(shared, REPLY_COUNT, 1);
  Atomics.notify(shared, REPLY_COUNT);
}

function report(message: SupervisorReport): void {
  failures.postMessage(message);
  wakeCampaign();
}

function readMessages(stream: Readable, receive: (message: Message) => void): void {
  let length: number | undefined;
  stream.on('readable', () => {
    for (;;) {
      const bytes: Buffer | null = stream.read(length ?? HEADER_BYTES);
      if (bytes === null || bytes.length < (length ?? HEADER_BYTES)) return;
      if (length !== undefined) receive(deserialize(new Uint8Array(bytes)));
      length = length === undefined ? bytes.readUInt32LE() : undefined;
    }
  });
}

function diagnoseCrash(exitStatus: string, stderr: string): WorldFailure {
  if (/JavaScript heap out of memory|Fatal JavaScript (?:invalid size|out of memory)/.test(stderr))
    return { kind: 'crash', detail: [OUT_OF_MEMORY] };
  const lines = stderr
    .split('\n')
    .filter((line) => /\w/.test(line) && !/^\s*\d+: |^-+ /.test(line));
  const detail = [
    `Native code terminated the process ${exitStatus}. Correct the call, or replace the package in the test.`,
    ...lines.slice(0, MAX_LINES).map((line) => `  ${line.trim().slice(0, 200)}`),
  ];
  return { kind: 'crash', detail };
}

function removeFolder(folder: string): void {
  try {
    removeTree(folder);
  } catch {
    // The child is still writing to it. Removal is retried after the child exits.
  }
}

function runInChildProcess(): void {
  const scratch = mkdtempSync(join(tmpdir(), 'ironfleet-world-'));
  const source = `import(${JSON.stringify(entryUrlOf('./worldProcess.js'))})`;
  const child = spawn(process.execPath, ['--no-warnings', '-e', source], {
    cwd: scratch,
    env: { ...process.env, TMPDIR: scratch },
    // The child holds the CLI's standard error open, so a reader of that stream waits until the child has cleaned up.
    stdio: ['ignore', 'ignore', 'pipe', 'pipe', 'ipc', 2],
    serialization: 'advanced',
  });
  let stderr = '';
  let failure: WorldFailure | undefined;
  let lastNativeCall: CrashContext['call'] = [];
  let largeHeapStack: readonly string[] = [];
  terminate = () => {
    // Remove first: the CLI may exit at any time, and then only a live child can clean up.
    removeFolder(scratch);
    child.kill('SIGKILL');
  };
  const fail = (cause: WorldFailure): void => {
    failure ??= cause;
    terminate();
  };
  port.on('message', (request) => child.send(request, () => {}));
  child.stderr?.on('data', (chunk) => {
    stderr = `${stderr}${chunk}`.slice(-MAX_STDERR);
  });
  readMessages(child.stdio[MESSAGES_FD] as Readable, (message) => {
    if ('call' in message) {
      shared[MACHINE] = message.machine;
      lastNativeCall = message.call;
    } else if ('kind' in message) fail(message);
    else {
      port.postMessage(message);
      if (!('program' in message)) wakeCampaign();
    }
  });
  child.on('message', (message: SupervisorReport) => {
    if (message.kind === 'largeHeap') largeHeapStack = message.detail;
    else fail(message);
  });
  child.on('error', (error) => {
    failure ??= { kind: 'crash', detail: [`Its process cannot be started: ${error.message}`] };
  });
  child.on('close', (code, signal) => {
    removeFolder(scratch);
    const { kind, detail } =
      failure ?? diagnoseCrash(signal ? `with ${signal}` : `with code ${code}`, stderr);
    report({
      kind,
      detail: [...detail, ...(detail[0] === OUT_OF_MEMORY ? largeHeapStack : lastNativeCall)],
    });
    process.exit();
  });
}

if (inProcess) runInChildProcess();
else supervise({ port, shared }, () => folder, report);
