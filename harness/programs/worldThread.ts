/**
 * # The way to the world's thread
 *
 * Campaigns are synchronous and programs are not. So programs run in a thread of their own, for which the campaign's
 * thread waits. That thread keeps its compiled modules from one behaviour to the next, and is ended if a program hangs.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  Worker,
} from 'node:worker_threads';
import { Stopped } from '../simulation/endless.ts';
import { type Heartbeat, Watchdog } from '../simulation/watchdog.ts';
import {
  ANSWERS,
  type Answer,
  EVENTS,
  MACHINE,
  type Order,
  type Step,
  THREAD,
  type WorldOrder,
} from './world/messages.ts';

export type Stop = Pick<AbortSignal, 'aborted'> | undefined;

/** Work that yields whenever it has to wait for the thread. */
export type Waiting<Result> = Generator<(ms: number) => void, Result>;

export interface Answered extends Answer {
  readonly steps: readonly Step[];
}

const LOOK_MS = 50;

/** A step hangs when it has taken this much processor time: a database needs some seconds for its first start. */
const HANGS_MS = 20_000;
/** A step that takes no processor time, as in a thread that has run out of memory, is given up after this time. */
const LOST_MS = 300_000;
/** How long the debugger may take to say where a program is. */
const DEBUGGER_MS = 15_000;

const FLAGS = [
  '--expose-internals',
  '--experimental-vm-modules',
  '--experimental-import-meta-resolve',
  '--no-warnings',
];

/** A thread that can be waited for. It does not keep the process alive. */
class Thread implements Heartbeat {
  readonly worker: Worker;
  readonly port: MessagePort;
  readonly shared = new Int32Array(new SharedArrayBuffer(16));

  constructor(module: string, data: object = {}) {
    const { port1, port2 } = new MessageChannel();
    const workerData = { ...data, port: port2, shared: this.shared };
    // Threads need JavaScript, also where this module runs from its source.
    const url = new URL(module, import.meta.url.replace(/harness\/programs\/\w+\.ts$/, 'dist/$&'));
    this.worker = new Worker(url, { execArgv: FLAGS, env: {}, workerData, transferList: [port2] });
    this.worker.on('error', () => {}).unref();
    this.port = port1;
  }

  get thread(): number {
    return Atomics.load(this.shared, THREAD);
  }

  get beats(): number {
    return Atomics.load(this.shared, EVENTS);
  }
}

let thread: Thread | undefined;

function endThread(): void {
  void thread?.worker.terminate();
  thread = undefined;
}

/** Begins a behaviour. */
export function* begin(order: WorldOrder, signal: Stop): Waiting<void> {
  if (!(yield* ask({ begin: order }, order, signal)).isWorn) return;
  endThread();
  yield* ask({ begin: order }, order, signal);
}

/** Throws `Stopped` at the signal. A step that hangs is the last one, and is refused. */
export function* ask(order: Order, world: WorldOrder, signal: Stop): Waiting<Answered> {
  thread ??= new Thread('./world/main.js');
  const { port, shared, worker } = thread;
  const answers = Atomics.load(shared, ANSWERS);
  const steps: Step[] = [];
  const watchdog = new Watchdog(thread);
  port.postMessage(order);
  for (;;) {
    const isAnswered = Atomics.load(shared, ANSWERS) !== answers;
    for (
      let next = receiveMessageOnPort(port);
      next !== undefined;
      next = receiveMessageOnPort(port)
    ) {
      const message = next.message as Step | Answer;
      if ('program' in message) steps.push(message);
      else if (message.error === undefined) return { ...message, steps };
      else {
        endThread();
        throw new Error(
          `programs cannot be simulated on Node ${process.versions.node}: ${message.error}`,
        );
      }
    }
    if (signal?.aborted) {
      endThread();
      throw new Stopped();
    }
    const { computedMs, blockedMs } = watchdog.poll();
    if (computedMs > HANGS_MS || blockedMs > LOST_MS) {
      const step = hangingStep(
        worker.threadId,
        world,
        shared[MACHINE] ?? 0,
        steps.at(-1)?.time ?? 0,
      );
      endThread();
      return { time: step.time, events: 0, steps: [...steps, step] };
    }
    if (!isAnswered) yield (ms) => void Atomics.wait(shared, ANSWERS, answers, ms);
  }
}

export const HANGS = 'returns to its event loop';

function hangingStep(
  threadId: number,
  { machines, folder }: WorldOrder,
  machine: number,
  time: number,
): Step {
  const { name = '', group = '' } = machines[machine] ?? {};
  const asking = new Thread('./whereThread.js', { threadId, folder, patience: DEBUGGER_MS });
  Atomics.wait(asking.shared, ANSWERS, 0, 2 * DEBUGGER_MS);
  const found: unknown = receiveMessageOnPort(asking.port)?.message;
  const frames = typeof found === 'string' ? found : '';
  const what = `One step has run for ${HANGS_MS / 1_000} seconds. Look for a loop that never ends, also of promises or ticks.`;
  const refused = {
    type: 'refused',
    clause: `${group} ${HANGS}`,
    detail: [what, ...frames.split('\n')],
  } as const;
  return { program: name, time, action: 'hang', cause: undefined, sent: [], output: [refused] };
}

export function blocking<Result>(work: Waiting<Result>): Result {
  for (let next = work.next(); ; next = work.next()) {
    if (next.done) return next.value;
    next.value(LOOK_MS);
  }
}

/** The same while the event loop goes on, so that signals are heard. */
export async function awaiting<Result>(work: Waiting<Result>): Promise<Result> {
  for (let next = work.next(); ; next = work.next()) {
    if (next.done) return next.value;
    next.value(LOOK_MS);
    await nextTurn();
  }
}
