/**
 * # Finds the line at which a step resumes user code
 *
 * An `await` or a `then` is located from the stack at the creation of its promise. A callback is located from the stack
 * at its first effect: creating or settling a promise, starting asynchronous work, writing or printing.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { promiseHooks } from 'node:v8';
import { running } from '../core/seams.ts';
import type { SourcePosition } from '../core/simProgram.ts';
import { captureFrames, fileOf, isInUserFile } from './stackFrames.ts';

export interface Resumption {
  /** The `await`, or the start of the callback. */
  readonly position: SourcePosition;
  /** The line on which the function begins in the compiled code. */
  readonly functionLine: number;
  /** The step that began to wait. */
  readonly since?: StepRef;
}

/** The index of a step in the trace. An omitted step has the index of its cause. */
export interface StepRef {
  index: number | undefined;
}

const AWAIT_FRAMES = 6;
const CALLBACK_FRAMES = 100;

/** Capturing a stack costs about 20 microseconds. Steps beyond this limit get no source line. */
const MAX_STACKS = 1_000_000;

/** True for frames of the simulator, of Node's hooks, and of built-in functions such as `then`. */
const isInternalFrame = (frame: NodeJS.CallSite): boolean =>
  /^(?:file:|node:internal\/(?:promise|async)_hooks|$)/.test(fileOf(frame));

const isUserFrame = (frame: NodeJS.CallSite): boolean => isInUserFile(frame) && !frame.isAsync();

function resumptionAt(frame: NodeJS.CallSite, since?: StepRef): Resumption {
  const functionLine = (frame.getEnclosingLineNumber() ?? 1) - 1;
  const [line, column] = since
    ? [(frame.getLineNumber() ?? 1) - 1, frame.getColumnNumber()]
    : [functionLine, frame.getEnclosingColumnNumber()];
  const position = { file: fileOf(frame), line, column: (column ?? 1) - 1 };
  return { position, functionLine, ...(since && { since }) };
}

export class ResumptionTracker {
  step: StepRef = { index: undefined };
  #firstResumption: Resumption | undefined;
  /** Where the running timer was set. Used if its callback has no effect. */
  #timerSite: Resumption | undefined;
  #stackCount = 0;
  readonly #awaits = new WeakMap<object, Resumption>();
  readonly #resourceHook = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type !== 'PROMISE') this.sample();
      if (type === 'Timeout' || type === 'Immediate') this.#initTimer(resource);
    },
    before: () => {
      this.#timerSite ??= this.#awaits.get(executionAsyncResource());
    },
  }).enable();
  readonly #stopPromiseHook = promiseHooks.createHook({
    init: (promise, parent: unknown) => this.#initPromise(promise, parent !== undefined),
    settled: () => this.sample(),
    before: (promise) => {
      this.#firstResumption ??= this.#awaits.get(promise);
    },
  });

  #captureStack(limit: number): readonly NodeJS.CallSite[] {
    return running.program !== undefined && this.#stackCount++ < MAX_STACKS
      ? captureFrames(limit)
      : [];
  }

  #initPromise(promise: object, isContinuation: boolean): void {
    this.sample();
    if (!isContinuation) return;
    const caller = this.#captureStack(AWAIT_FRAMES).find((frame) => !isInternalFrame(frame));
    if (caller && isUserFrame(caller)) this.#awaits.set(promise, resumptionAt(caller, this.step));
  }

  #initTimer(timer: object): void {
    const caller = this.#captureStack(2 * AWAIT_FRAMES).find(
      (frame) => !isInternalFrame(frame) && !/^node:(?:internal\/)?timers$/.test(fileOf(frame)),
    );
    if (caller && isUserFrame(caller)) this.#awaits.set(timer, resumptionAt(caller, this.step));
  }

  /** Searches the current stack for a user callback. */
  sample(): void {
    if (this.#firstResumption !== undefined) return;
    const outermost = this.#captureStack(CALLBACK_FRAMES).findLast(isUserFrame);
    if (outermost) this.#firstResumption = resumptionAt(outermost);
  }

  /** Returns the first resumption since the last call. */
  take(): Resumption | undefined {
    const resumption = this.#firstResumption ?? this.#timerSite;
    this.#firstResumption = this.#timerSite = undefined;
    return resumption;
  }

  stop(): void {
    this.#resourceHook.disable();
    this.#stopPromiseHook();
  }
}
