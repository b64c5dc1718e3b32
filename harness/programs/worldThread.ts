/**
 * # Client of the world's thread
 *
 * Campaigns are synchronous and programs are not, so programs run in a separate thread while the campaign's thread
 * waits. The world's thread keeps its compiled modules between behaviours, and is terminated if a program hangs. Native
 * code can crash or block the entire process, so the world moves to a child process when a program first loads native
 * code. It also moves when its heap grows large.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { Stopped } from '../simulator/supervision/stepTimeout.ts';
import { entryUrlOf, THREAD_OPTIONS } from './hosting/entry.ts';
import {
  createSharedMemory,
  REQUEST_COUNT,
  type SupervisorReport,
  type WorldFailure,
} from './hosting/protocol.ts';
import type { RelayData, RelayMessage } from './hosting/relay.ts';
import {
  MACHINE,
  type ProgramStep,
  REPLY_COUNT,
  STATEMENTS_FINISH_CLAUSE,
  type WorldConfig,
  type WorldReply,
  type WorldRequest,
} from './worldMessages.ts';

export type CancelSignal = Pick<AbortSignal, 'aborted'> | undefined;

/**
 * A computation that yields a blocking wait function whenever it has to wait. Run it with `runBlocking` or `runAsync`.
 */
export type Coroutine<Result> = Generator<(ms: number) => void, Result>;

export interface ReplyWithSteps extends WorldReply {
  readonly steps: readonly ProgramStep[];
}

const POLL_MS = 50;

export const HANGS = 'returns to its event loop';

const CLAUSES: Readonly<Record<WorldFailure['kind'], string>> = {
  hang: HANGS,
  crash: 'does not crash its process',
  unsupported: 'uses only what can be simulated',
};

/** True if the clause reports a hang or a crash. Such a behaviour is too slow to run many times. */
export const isFatal = (clause: string): boolean =>
  [CLAUSES.hang, CLAUSES.crash, STATEMENTS_FINISH_CLAUSE].some((each) => clause.endsWith(each));

/** The relay posts its own errors, including load errors, because the blocked campaign thread receives no events. */
const RELAY = `
  const { workerData: { failures, entry } } = require('node:worker_threads');
  const report = (error) => failures.postMessage({ kind: 'crash', detail: [String(error?.stack ?? error)] });
  process.on('uncaughtException', report);
  import(entry).catch(report);`;

/** A connection to a world that can be polled synchronously. It does not keep the process alive. */
class WorldConnection {
  readonly shared = createSharedMemory();
  /** Whether the world has ever answered. */
  isLoaded = false;
  readonly #messages = new MessageChannel();
  readonly #failures = new MessageChannel();
  readonly #relay: Worker;

  constructor(inProcess: boolean) {
    const port = this.#messages.port2;
    const failures = this.#failures.port2;
    const data: RelayData = { port, failures, shared: this.shared, inProcess };
    this.#relay = new Worker(RELAY, {
      ...THREAD_OPTIONS,
      // The child process needs the environment to start, but its world does not get it.
      env: { ...process.env, NODE_OPTIONS: '' },
      eval: true,
      workerData: { ...data, entry: entryUrlOf('./relay.js').href },
      transferList: [port, failures],
    });
    this.#relay.on('error', () => {}).unref();
  }

  send(request: WorldRequest): void {
    if ('begin' in request) this.#notify({ folder: request.begin.folder });
    Atomics.add(this.shared, REQUEST_COUNT, 1);
    this.#messages.port1.postMessage(request);
  }

  receive(): ProgramStep | WorldReply | undefined {
    return receiveMessageOnPort(this.#messages.port1)?.message;
  }

  failure(): SupervisorReport | undefined {
    return receiveMessageOnPort(this.#failures.port1)?.message;
  }

  close(): void {
    this.#notify('end');
  }

  #notify(message: RelayMessage): void {
    this.#relay.postMessage(message);
  }
}

let connection: WorldConnection | undefined;
let inProcess = false;
/** The requests of the current behaviour, which are replayed if the world moves to a child process. */
let history: WorldRequest[] = [];

export function stopWorld(): void {
  connection?.close();
  connection = undefined;
}

export function* beginBehaviour(worldConfig: WorldConfig, signal: CancelSignal): Coroutine<void> {
  if (!(yield* callWorld({ begin: worldConfig }, worldConfig, signal)).needsRecycling) return;
  stopWorld();
  yield* callWorld({ begin: worldConfig }, worldConfig, signal);
}

/**
 * Sends a request to the world and returns its reply. Throws `Stopped` if the signal aborts. A step that hangs or
 * crashes becomes the last step, and carries a violation.
 */
export function* callWorld(
  request: WorldRequest,
  world: WorldConfig,
  signal: CancelSignal,
): Coroutine<ReplyWithSteps> {
  if ('begin' in request) history = [];
  history.push(request);
  let reply = yield* roundTrip(request, world, signal);
  if (!reply.needsProcess) return reply;
  stopWorld();
  inProcess = true;
  for (const earlier of history) {
    reply = yield* roundTrip(earlier, world, signal);
    if (connection === undefined) break;
  }
  return reply;
}

function giveUp(cause: string): never {
  stopWorld();
  throw new Error(`programs cannot be simulated on Node ${process.versions.node}: ${cause}`);
}

function* roundTrip(
  request: WorldRequest,
  world: WorldConfig,
  signal: CancelSignal,
): Coroutine<ReplyWithSteps> {
  connection ??= new WorldConnection(inProcess);
  const current = connection;
  const { shared } = current;
  const steps: ProgramStep[] = [];
  current.send(request);
  for (;;) {
    // This order of reads misses neither a wake-up nor a message sent before a failure.
    const replyCount = Atomics.load(shared, REPLY_COUNT);
    const failure = current.failure();
    for (let message = current.receive(); message !== undefined; message = current.receive()) {
      if ('program' in message) steps.push(message);
      else if (message.error !== undefined) giveUp(message.error);
      else if (failure === undefined) {
        current.isLoaded = true;
        return { ...message, steps };
      }
    }
    if (failure?.kind === 'largeHeap') return { time: 0, events: 0, steps: [], needsProcess: true };
    if (failure !== undefined) {
      if (!current.isLoaded || !('until' in request)) giveUp(failure.detail.join('\n'));
      stopWorld();
      const step = lastStep(failure, world, shared[MACHINE] ?? 0, steps.at(-1)?.time ?? 0);
      return { time: step.time, events: 0, steps: [...steps, step] };
    }
    if (signal?.aborted) {
      stopWorld();
      throw new Stopped();
    }
    yield (ms) => void Atomics.wait(shared, REPLY_COUNT, replyCount, ms);
  }
}

function lastStep(
  { kind, detail }: WorldFailure,
  { machines }: WorldConfig,
  machine: number,
  time: number,
): ProgramStep {
  const { name = '', group = '' } = machines[machine] ?? {};
  const violation = { type: 'violation', clause: `${group} ${CLAUSES[kind]}`, detail } as const;
  const action = kind === 'hang' ? 'hang' : 'abort';
  return { program: name, time, action, cause: undefined, sent: [], output: [violation] };
}

export function runBlocking<Result>(work: Coroutine<Result>): Result {
  for (let next = work.next(); ; next = work.next()) {
    if (next.done) return next.value;
    next.value(POLL_MS);
  }
}

/** Like `runBlocking`, but lets the event loop run between waits, so that signals are handled. */
export async function runAsync<Result>(work: Coroutine<Result>): Promise<Result> {
  for (let next = work.next(); ; next = work.next()) {
    if (next.done) return next.value;
    next.value(POLL_MS);
    await nextTurn();
  }
}
