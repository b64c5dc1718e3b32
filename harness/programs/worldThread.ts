/**
 * # The way to the world's thread
 *
 * Campaigns are synchronous and programs are not. So programs run in a thread of their own, for which the campaign's
 * thread waits. That thread keeps its compiled modules from one behaviour to the next, and is ended if a program hangs.
 * Native code can crash or block a whole process, so a world moves to a child process when a program first needs some.
 * The same happens when its heap grows large.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { Stopped } from '../simulation/stepTimeout.ts';
import { entryOf, THREAD_OPTIONS } from './hosting/entry.ts';
import { type Failure, ORDERS, type Report, sharedMemory } from './hosting/protocol.ts';
import type { RelayData, RelayMessage } from './hosting/relay.ts';
import {
  ANSWERS,
  type Answer,
  ENDS_STATEMENTS,
  MACHINE,
  type Order,
  type Step,
  type WorldOrder,
} from './world/messages.ts';

export type Stop = Pick<AbortSignal, 'aborted'> | undefined;

/** Work that yields whenever it has to wait for the thread. */
export type Waiting<Result> = Generator<(ms: number) => void, Result>;

export interface Answered extends Answer {
  readonly steps: readonly Step[];
}

const LOOK_MS = 50;

export const HANGS = 'returns to its event loop';

const CLAUSES: Readonly<Record<Failure['kind'], string>> = {
  hang: HANGS,
  crash: 'does not crash its process',
  unsupported: 'uses only what can be simulated',
};

/** Whether a refusal is for a step that hung or crashed. Such a behaviour is too slow to be run many times. */
export const isFatal = (clause: string): boolean =>
  [CLAUSES.hang, CLAUSES.crash, ENDS_STATEMENTS].some((each) => clause.endsWith(each));

/** The relay reports its own errors, also those while it is loaded: the campaign's thread receives no events. */
const RELAY = `
  const { workerData: { failures, entry } } = require('node:worker_threads');
  const report = (error) => failures.postMessage({ kind: 'crash', detail: [String(error?.stack ?? error)] });
  process.on('uncaughtException', report);
  import(entry).catch(report);`;

/** A world that can be waited for. It does not keep the process alive. */
class Connection {
  readonly shared = sharedMemory();
  /** Whether the world has ever answered. */
  isLoaded = false;
  readonly #messages = new MessageChannel();
  readonly #failures = new MessageChannel();
  readonly #relay: Worker;

  constructor(inProcess: boolean) {
    const [port, failures] = [this.#messages.port2, this.#failures.port2];
    const data: RelayData = { port, failures, shared: this.shared, inProcess };
    this.#relay = new Worker(RELAY, {
      ...THREAD_OPTIONS,
      // The child process needs the environment to start, but its world does not get it.
      env: { ...process.env, NODE_OPTIONS: '' },
      eval: true,
      workerData: { ...data, entry: entryOf('./relay.js').href },
      transferList: [port, failures],
    });
    this.#relay.on('error', () => {}).unref();
  }

  send(order: Order): void {
    if ('begin' in order) this.#notify({ folder: order.begin.folder });
    Atomics.add(this.shared, ORDERS, 1);
    this.#messages.port1.postMessage(order);
  }

  receive(): Step | Answer | undefined {
    return receiveMessageOnPort(this.#messages.port1)?.message;
  }

  failure(): Report | undefined {
    return receiveMessageOnPort(this.#failures.port1)?.message;
  }

  end(): void {
    this.#notify('end');
  }

  #notify(message: RelayMessage): void {
    this.#relay.postMessage(message);
  }
}

let connection: Connection | undefined;
let inProcess = false;
/** The orders of the current behaviour, with which a new world catches up. */
let history: Order[] = [];

export function endWorld(): void {
  connection?.end();
  connection = undefined;
}

/** Begins a behaviour. */
export function* begin(order: WorldOrder, signal: Stop): Waiting<void> {
  if (!(yield* ask({ begin: order }, order, signal)).isWorn) return;
  endWorld();
  yield* ask({ begin: order }, order, signal);
}

/** Throws `Stopped` at the signal. A step that hangs or crashes is the last one, and is refused. */
export function* ask(order: Order, world: WorldOrder, signal: Stop): Waiting<Answered> {
  if ('begin' in order) history = [];
  history.push(order);
  let answer = yield* request(order, world, signal);
  if (!answer.needsProcess) return answer;
  endWorld();
  inProcess = true;
  for (const earlier of history) {
    answer = yield* request(earlier, world, signal);
    if (connection === undefined) break;
  }
  return answer;
}

function giveUp(cause: string): never {
  endWorld();
  throw new Error(`programs cannot be simulated on Node ${process.versions.node}: ${cause}`);
}

function* request(order: Order, world: WorldOrder, signal: Stop): Waiting<Answered> {
  connection ??= new Connection(inProcess);
  const current = connection;
  const { shared } = current;
  const steps: Step[] = [];
  current.send(order);
  for (;;) {
    // In this order, so that no message before a failure is missed, and no wake-up.
    const answers = Atomics.load(shared, ANSWERS);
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
      if (!current.isLoaded || !('until' in order)) giveUp(failure.detail.join('\n'));
      endWorld();
      const step = lastStep(failure, world, shared[MACHINE] ?? 0, steps.at(-1)?.time ?? 0);
      return { time: step.time, events: 0, steps: [...steps, step] };
    }
    if (signal?.aborted) {
      endWorld();
      throw new Stopped();
    }
    yield (ms) => void Atomics.wait(shared, ANSWERS, answers, ms);
  }
}

function lastStep(
  { kind, detail }: Failure,
  { machines }: WorldOrder,
  machine: number,
  time: number,
): Step {
  const { name = '', group = '' } = machines[machine] ?? {};
  const refused = { type: 'refused', clause: `${group} ${CLAUSES[kind]}`, detail } as const;
  const action = kind === 'hang' ? 'hang' : 'abort';
  return { program: name, time, action, cause: undefined, sent: [], output: [refused] };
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
