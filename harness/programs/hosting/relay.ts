/**
 * # The thread that owns a world
 *
 * The campaign's thread is blocked while it waits, so it receives no events. This thread receives them in its place. It
 * runs the world in a thread, which answers the campaign directly, or in a child process, whose messages it forwards.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { deserialize } from 'node:v8';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { ANSWERS, type Answer, MACHINE, type Step } from '../world/messages.ts';
import { entryOf } from './entry.ts';
import { type Failure, HEADER_BYTES, MESSAGES_FD, type Position, type Report } from './protocol.ts';
import { OUT_OF_MEMORY, supervise, type WorldData } from './supervisor.ts';

export interface RelayData extends WorldData {
  readonly failures: MessagePort;
  readonly inProcess: boolean;
}

/** The project's folder, or the request to end the world. */
export type RelayMessage = { readonly folder: string } | 'end';

type Message = Step | Answer | Position | Failure;

/** How much of the child's standard error is kept, in characters, and how many of its lines are shown. */
const [MAX_STDERR, MAX_LINES] = [10_000, 5];

const { port, shared, failures, inProcess } = workerData as RelayData;
let folder = '';
let end: () => void = () => process.exit();

parentPort?.on('message', (message: RelayMessage) => {
  if (message === 'end') end();
  else ({ folder } = message);
});

function wakeCampaign(): void {
  Atomics.add(shared, ANSWERS, 1);
  Atomics.notify(shared, ANSWERS);
}

function report(message: Report): void {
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

function crashOf(how: string, stderr: string): Failure {
  if (/JavaScript heap out of memory|Fatal JavaScript (?:invalid size|out of memory)/.test(stderr))
    return { kind: 'crash', detail: [OUT_OF_MEMORY] };
  const lines = stderr
    .split('\n')
    .filter((line) => /\w/.test(line) && !/^\s*\d+: |^-+ /.test(line));
  const detail = [
    `Native code ends the process ${how}. Correct the call, or replace the package in the test.`,
    ...lines.slice(0, MAX_LINES).map((line) => `  ${line.trim().slice(0, 200)}`),
  ];
  return { kind: 'crash', detail };
}

function removeFolder(folder: string): void {
  try {
    rmSync(folder, { recursive: true, force: true });
  } catch {
    // The child still writes to it. It is removed again when the child has ended.
  }
}

function runInProcess(): void {
  const scratch = mkdtempSync(join(tmpdir(), 'ironfleet-world-'));
  const source = `import(${JSON.stringify(entryOf('./worldProcess.js'))})`;
  const child = spawn(process.execPath, ['--no-warnings', '-e', source], {
    cwd: scratch,
    env: { ...process.env, TMPDIR: scratch },
    // It holds the command's standard error open, so a reader of that waits until it has cleaned up.
    stdio: ['ignore', 'ignore', 'pipe', 'pipe', 'ipc', 2],
    serialization: 'advanced',
  });
  let stderr = '';
  let failure: Failure | undefined;
  let call: Position['call'] = [];
  let growth: readonly string[] = [];
  end = () => {
    // In this order: the command may exit at any moment, and only a child that lives can clean up after it.
    removeFolder(scratch);
    child.kill('SIGKILL');
  };
  const fail = (cause: Failure): void => {
    failure ??= cause;
    end();
  };
  port.on('message', (order) => child.send(order, () => {}));
  child.stderr?.on('data', (chunk) => {
    stderr = `${stderr}${chunk}`.slice(-MAX_STDERR);
  });
  readMessages(child.stdio[MESSAGES_FD] as Readable, (message) => {
    if ('call' in message) [shared[MACHINE], call] = [message.machine, message.call];
    else if ('kind' in message) fail(message);
    else {
      port.postMessage(message);
      if (!('program' in message)) wakeCampaign();
    }
  });
  child.on('message', (message: Report) => {
    if (message.kind === 'largeHeap') growth = message.detail;
    else fail(message);
  });
  child.on('error', (error) => {
    failure ??= { kind: 'crash', detail: [`Its process cannot be started: ${error.message}`] };
  });
  child.on('close', (code, signal) => {
    removeFolder(scratch);
    const { kind, detail } =
      failure ?? crashOf(signal ? `with ${signal}` : `with code ${code}`, stderr);
    report({ kind, detail: [...detail, ...(detail[0] === OUT_OF_MEMORY ? growth : call)] });
    process.exit();
  });
}

if (inProcess) runInProcess();
else supervise({ port, shared }, () => folder, report);
