/**
 * # Finds the repeating timers that have not fired since the requests
 *
 * A poller whose period exceeds `settle` has not done its work when the outcome is read. It may use `setInterval`, or a
 * loop that sleeps. A loop cannot be seen before it repeats, so any timer counts that was set outside of a request.
 */
import { isAbsolute } from 'node:path';
import type { UnfiredTimer } from '../../worldMessages.ts';
import { asSimulator } from '../core/caller.ts';
import type { ProgramEvent, ProgramWorld, TimerSite } from '../core/simProgram.ts';
import { userLinesOf } from '../tracing/callSites.ts';
import { captureFrames, fileOf, isInUserFile, positionOf } from '../tracing/stackFrames.ts';

/** Enough for the frames of the simulator and of Node, a helper such as `sleep`, and its callers. */
const MAX_FRAMES = 16;

const TIMER_MODULE = /^node:(?:internal\/)?timers/;
/** Such a callback only keeps its process alive. */
const EMPTY_FUNCTION = /^(?:function\s*)?\(\)\s*(?:=>)?\s*\{\s*\}$/;

/** The internals of Node's `Timeout`. */
export interface NodeTimer {
  readonly _onTimeout: unknown;
  readonly _repeat: number | null;
}

interface UserTimer {
  readonly event: ProgramEvent;
  readonly setAt: number;
}

function currentSite({ _onTimeout: callback, _repeat }: NodeTimer): TimerSite | undefined {
  const all = captureFrames(MAX_FRAMES);
  const frames = all.filter((frame) => !frame.isAsync() && fileOf(frame));
  const isOfTimers = (frame: NodeJS.CallSite): boolean => TIMER_MODULE.test(fileOf(frame));
  const callers = frames.slice(frames.findIndex(isOfTimers)).filter((frame) => !isOfTimers(frame));
  const [caller] = callers;
  if (caller === undefined || !isAbsolute(fileOf(caller))) return undefined;
  const positions = callers.filter((frame) => isAbsolute(fileOf(frame))).map(positionOf);
  // Several loops may share a helper such as `sleep`. Its caller follows the promise's executor and the helper itself.
  const [, , helpersCaller] = callers;
  const isExecutor = all[all.indexOf(caller) + 1]?.getFunctionName() === 'Promise';
  const named = isExecutor && helpersCaller && isInUserFile(helpersCaller) ? helpersCaller : caller;
  return {
    stack: positions.map(({ file, line, column }) => `${file}:${line}:${column} `).join(''),
    position: isInUserFile(caller) ? positionOf(named) : undefined,
    callback,
    repeats: Boolean(_repeat),
  };
}

export class TimerRecorder {
  readonly #world: ProgramWorld;
  readonly #sites = new WeakMap<NodeTimer, TimerSite | undefined>();
  readonly #pending = new Map<NodeTimer, UserTimer>();
  /** The stacks at which a timer was set outside of a request. A loop may set its next one during a request. */
  readonly #backgroundStacks = new Set<string>();
  #openRequests = 0;
  #respondedAt = 0;

  constructor(world: ProgramWorld) {
    this.#world = world;
  }

  onRequest(): void {
    this.#openRequests++;
  }

  onResponse(): void {
    this.#openRequests--;
    this.#respondedAt = this.#world.time;
  }

  /** Called for each period of a timer. Gives the event its `site`. */
  onSet(timer: NodeTimer, event: ProgramEvent): void {
    if (event.program?.machine.config.client) return;
    if (!this.#sites.has(timer)) this.#sites.set(timer, currentSite(timer));
    event.site = this.#sites.get(timer);
    if (event.site?.position === undefined) return;
    const { stack, repeats } = event.site;
    if (this.#openRequests === 0) this.#backgroundStacks.add(stack);
    const mayRepeat = repeats || [...this.#backgroundStacks].some((each) => each.startsWith(stack));
    if (mayRepeat) this.#pending.set(timer, { event, setAt: this.#world.time });
  }

  /** Called when a timer fires or is cleared. */
  onRemove(timer: NodeTimer): void {
    this.#pending.delete(timer);
  }

  /** The timers that have been pending since the latest response. */
  get unfired(): readonly UnfiredTimer[] {
    return [...this.#pending.values()].flatMap(({ event, setAt }) => {
      const { site, program, duration: periodMs = 0 } = event;
      const { position, callback } = site ?? {};
      if (position === undefined || setAt > this.#respondedAt || program?.isTerminated) return [];
      if (EMPTY_FUNCTION.test(String(callback))) return [];
      const lines = asSimulator(() => userLinesOf([position], this.#world.config.folder));
      return lines.map((line) => ({ line, periodMs }));
    });
  }
}

const recorders = new WeakMap<ProgramWorld, TimerRecorder | undefined>();

/** Returns `undefined` for a world without `requests`. */
export function timerRecorderOf(world: ProgramWorld): TimerRecorder | undefined {
  if (!recorders.has(world)) {
    const hasRequests = world.config.machines.some(({ client }) => client?.requests !== undefined);
    recorders.set(world, hasRequests ? new TimerRecorder(world) : undefined);
  }
  return recorders.get(world);
}
