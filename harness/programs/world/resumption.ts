/**
 * # Where a step resumes the user's code
 *
 * An `await` or a `then` is known by the stack at the time when its promise was made. A callback is known by the stack
 * at its first effect: it makes or settles a promise, starts asynchronous work, writes or prints.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { promiseHooks } from 'node:v8';
import { running } from './seams.ts';
import type { Position } from './sourceMaps.ts';
import { fileOf, isInUsersFile, stack } from './stackFrames.ts';

export interface Resumption {
  /** The `await`, or the head of the callback. */
  readonly position: Position;
  /** The line on which the function begins in the compiled code. */
  readonly functionLine: number;
  /** The step that began to wait. */
  readonly since?: StepRef;
}

/** The index of a step in the trace. For a step that is left out, that of its cause. */
export interface StepRef {
  index: number | undefined;
}

/** How many frames are searched for an `await`, and for a callback. */
const [AWAIT_FRAMES, CALLBACK_FRAMES] = [6, 100];

/** A stack costs about 20 microseconds. Later steps have no source line. */
const MAX_STACKS = 1_000_000;

/** The simulator, Node's hooks, and built-in functions such as `then`. */
const isMachinery = (frame: NodeJS.CallSite): boolean =>
  /^(?:file:|node:internal\/(?:promise|async)_hooks|$)/.test(fileOf(frame));

const isUsers = (frame: NodeJS.CallSite): boolean => isInUsersFile(frame) && !frame.isAsync();

function resumptionAt(frame: NodeJS.CallSite, since?: StepRef): Resumption {
  const functionLine = (frame.getEnclosingLineNumber() ?? 1) - 1;
  const [line, column] = since
    ? [(frame.getLineNumber() ?? 1) - 1, frame.getColumnNumber()]
    : [functionLine, frame.getEnclosingColumnNumber()];
  const position = { file: fileOf(frame), line, column: (column ?? 1) - 1 };
  return { position, functionLine, ...(since && { since }) };
}

export class Resumptions {
  step: StepRef = { index: undefined };
  #found: Resumption | undefined;
  /** Where the timer was set that runs, in case its callback has no effect. */
  #timer: Resumption | undefined;
  #stacks = 0;
  readonly #awaits = new WeakMap<object, Resumption>();
  readonly #resources = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type !== 'PROMISE') this.sample();
      if (type === 'Timeout' || type === 'Immediate') this.#initTimer(resource);
    },
    before: () => {
      this.#timer ??= this.#awaits.get(executionAsyncResource());
    },
  }).enable();
  readonly #stopPromises = promiseHooks.createHook({
    init: (promise, parent: unknown) => this.#init(promise, parent !== undefined),
    settled: () => this.sample(),
    before: (promise) => {
      this.#found ??= this.#awaits.get(promise);
    },
  });

  #stack(limit: number): readonly NodeJS.CallSite[] {
    return running.program !== undefined && this.#stacks++ < MAX_STACKS ? stack(limit) : [];
  }

  #init(promise: object, isContinuation: boolean): void {
    this.sample();
    if (!isContinuation) return;
    const caller = this.#stack(AWAIT_FRAMES).find((frame) => !isMachinery(frame));
    if (caller && isUsers(caller)) this.#awaits.set(promise, resumptionAt(caller, this.step));
  }

  #initTimer(timer: object): void {
    const caller = this.#stack(2 * AWAIT_FRAMES).find(
      (frame) => !isMachinery(frame) && !/^node:(?:internal\/)?timers$/.test(fileOf(frame)),
    );
    if (caller && isUsers(caller)) this.#awaits.set(timer, resumptionAt(caller, this.step));
  }

  /** Looks for a callback of the user on the current stack. */
  sample(): void {
    if (this.#found !== undefined) return;
    const outermost = this.#stack(CALLBACK_FRAMES).findLast(isUsers);
    if (outermost) this.#found = resumptionAt(outermost);
  }

  /** Returns the first resumption since the last call. */
  take(): Resumption | undefined {
    const found = this.#found ?? this.#timer;
    this.#found = this.#timer = undefined;
    return found;
  }

  stop(): void {
    this.#resources.disable();
    this.#stopPromises();
  }
}
