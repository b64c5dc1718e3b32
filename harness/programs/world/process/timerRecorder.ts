/**
 * # Records the timers that are pending after the requests
 *
 * A check of `requests` compares their *outcome*: responses, stored data and calls. A scheduled job may not have run
 * yet when that is read. It may use `setInterval`, a loop that sleeps, or a package. A loop cannot be recognised before
 * it repeats, so every timer that is set outside of a request counts as *background* work.
 * `../../races/pendingTimers.ts` decides whether to wait for a timer, or to report its work as unchecked (a *gap*).
 */
import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import type { RecordedTimer } from '../../worldMessages.ts';
import { asSimulator } from '../core/caller.ts';
import type { ProgramEvent, ProgramWorld, TimerSite } from '../core/simProgram.ts';
import { userLinesOf } from '../tracing/callSites.ts';
import { captureFrames, fileOf, isInUserFile, positionOf } from '../tracing/stackFrames.ts';

/** Enough for the frames of the simulator and of Node, a helper such as `sleep`, and its callers. */
const MAX_FRAMES = 16;

const TIMER_MODULE = /^node:(?:internal\/)?timers/;
/** Such a callback only keeps its process alive. */
const EMPTY_FUNCTION = /^(?:function\s*)?\(\)\s*(?:=>)?\s*\{\s*\}$/;

const PACKAGE_NAME = /.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;
/** The timers of these packages only close or probe idle connections. Waiting for them would slow down every backend. */
const CONNECTION_PACKAGES = new Set([
  'agentkeepalive',
  'generic-pool',
  'ioredis',
  'ironfleet',
  'mariadb',
  'mysql2',
  'pg',
  'pg-pool',
  'postgres',
  'sequelize-pool',
  'tarn',
  'undici',
]);

/** The internals of Node's `Timeout`. */
export interface NodeTimer {
  readonly _onTimeout: unknown;
  readonly _repeat: number | null;
  hasRef(): boolean;
}

interface TrackedTimer {
  readonly timer: NodeTimer;
  readonly event: ProgramEvent;
  readonly site: TimerSite;
  readonly isBackground: boolean;
}

function currentSite({ _onTimeout: callback, _repeat }: NodeTimer): TimerSite | undefined {
  const all = captureFrames(MAX_FRAMES);
  const frames = all.filter((frame) => !frame.isAsync() && fileOf(frame));
  const isOfTimers = (frame: NodeJS.CallSite): boolean => TIMER_MODULE.test(fileOf(frame));
  const callers = frames.slice(frames.findIndex(isOfTimers)).filter((frame) => !isOfTimers(frame));
  const [caller] = callers;
  if (caller === undefined || !isAbsolute(fileOf(caller))) return undefined;
  const positions = callers.filter((frame) => isAbsolute(fileOf(frame))).map(positionOf);
  // Several loops may share `sleep = (ms) => new Promise((done) => setTimeout(done, ms))`, so the timer is named after
  // the loop. `callers` is then [executor, sleep, loop]. The frame of `new Promise` has no file, so only `all` has it.
  const [, , helpersCaller] = callers;
  const isExecutor = all[all.indexOf(caller) + 1]?.getFunctionName() === 'Promise';
  const named = isExecutor && helpersCaller && isInUserFile(helpersCaller) ? helpersCaller : caller;
  const userCall = callers.find(isInUserFile);
  return {
    stack: positions.map(({ file, line, column }) => `${file}:${line}:${column} `).join(''),
    position: isInUserFile(caller) ? positionOf(named) : undefined,
    packageName: PACKAGE_NAME.exec(fileOf(caller))?.[1],
    userCall: userCall && positionOf(userCall),
    callback,
    repeats: Boolean(_repeat),
  };
}

/** A quoted cron expression, with optional seconds. The group has its minutes. */
const CRON_EXPRESSION = /['"`](?:[\d*,/-]+ )?([\d*,/-]+)(?: [\d*,/-]+)(?: [\w*,/?#-]+){3}['"`]/;

const SCHEDULER_PACKAGE = /cron|schedul/;
/** The name of a function that follows a call's first argument. */
const NAMED_JOB = /\([^,]*,\s*(?:[\w$]+\.)*([\w$]+)\s*[,)]/;

/** Returns the source text of `line`, which is a location such as `worker.js:12`, and of the line after it. */
function callAt(line: string, folder: string): string {
  const [, path = '', number = ''] = /^(.*):(\d+)$/.exec(line) ?? [];
  const file = join(folder, path);
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return lines.slice(Number(number) - 1, Number(number) + 1).join('\n');
}

/**
 * Returns the period of the cron expression in `call` if the job is *slow*: it runs less often than each minute. Fixed
 * minutes count as hourly. Some schedulers wake each second to read the clock, so their timers do not show the period.
 */
function slowPeriodOf(call: string): number | undefined {
  const [, minutes = '*'] = CRON_EXPRESSION.exec(call) ?? [];
  const step = minutes === '*' ? 1 : Number(/^\*\/(\d+)$/.exec(minutes)?.[1] ?? 60);
  return step > 1 ? step * 60_000 : undefined;
}

export class TimerRecorder {
  readonly #world: ProgramWorld;
  readonly #sites = new WeakMap<NodeTimer, TimerSite | undefined>();
  readonly #pending = new Map<NodeTimer, TrackedTimer>();
  /** By stack: the longest timer that has fired or was cleared since the latest response. */
  readonly #ended = new Map<string, TrackedTimer>();
  /** The stacks at which a timer was set outside of a request. A loop may set its next one during a request. */
  readonly #backgroundStacks = new Set<string>();
  /** By stack: the user's calls that have started a scheduler. */
  readonly #schedules = new Map<string, TimerSite>();
  #openRequests = 0;

  constructor(world: ProgramWorld) {
    this.#world = world;
  }

  onRequest(): void {
    this.#openRequests++;
  }

  onResponse(): void {
    this.#openRequests--;
    this.#ended.clear();
  }

  /** Called for each period of a timer. Gives the event its `site`. */
  onSet(timer: NodeTimer, event: ProgramEvent): void {
    if (event.program?.machine.config.client) return;
    if (!this.#sites.has(timer)) this.#sites.set(timer, currentSite(timer));
    event.site = this.#sites.get(timer);
    const { site } = event;
    if (site === undefined || CONNECTION_PACKAGES.has(site.packageName ?? '')) return;
    const { stack, repeats } = site;
    if (this.#openRequests === 0) this.#backgroundStacks.add(stack);
    // A loop's later stacks are prefixes of its first: after an `await`, the outer frames that started it are gone.
    const isBackground =
      repeats || [...this.#backgroundStacks].some((each) => each.startsWith(stack));
    // Without `position`, a package has set the timer. With `userCall`, it did so for the user, as a scheduler does.
    if (isBackground && site.userCall && !site.position) this.#schedules.set(stack, site);
    this.#pending.set(timer, { timer, event, site, isBackground });
  }

  /** Called when a timer fires or is cleared. */
  onRemove(timer: NodeTimer): void {
    const tracked = this.#pending.get(timer);
    if (tracked === undefined) return;
    this.#pending.delete(timer);
    const { stack } = tracked.site;
    if (periodOf(tracked) >= periodOf(this.#ended.get(stack))) this.#ended.set(stack, tracked);
  }

  get recorded(): readonly RecordedTimer[] {
    return [
      ...[...this.#pending.values()].flatMap((each) => this.#recordOf(each, true)),
      ...[...this.#ended.values()].flatMap((each) => this.#recordOf(each, false)),
      ...asSimulator(() => [...this.#schedules.values()].flatMap((each) => this.#jobOf(each))),
    ];
  }

  /** Records a scheduler's job, named by its call's `path:line`. `periodMs: 0` with `job` means an unknown period. */
  #jobOf({ userCall, packageName = '' }: TimerSite): readonly RecordedTimer[] {
    const { folder } = this.#world.config;
    const [name] = userLinesOf(userCall ? [userCall] : [], folder);
    if (name === undefined) return [];
    const call = callAt(name, folder);
    const timer = { name, isOfUser: true, isBackground: true, isPending: true };
    const periodMs = slowPeriodOf(call);
    if (periodMs !== undefined) return [{ ...timer, periodMs }];
    if (!SCHEDULER_PACKAGE.test(packageName)) return [];
    return [{ ...timer, periodMs: 0, job: { functionName: NAMED_JOB.exec(call)?.[1] } }];
  }

  #recordOf(tracked: TrackedTimer, isPending: boolean): readonly RecordedTimer[] {
    const { timer, event, site, isBackground } = tracked;
    if (event.program?.isTerminated || EMPTY_FUNCTION.test(String(site.callback))) return [];
    // A scheduler keeps its process alive. A package's own housekeeping does not.
    const isJob = isBackground && timer.hasRef();
    const position = site.position ?? (isJob ? site.userCall : undefined);
    const { folder } = this.#world.config;
    const [line] = position ? asSimulator(() => userLinesOf([position], folder)) : [];
    const name = line ?? site.packageName ?? 'a bundled package';
    return [
      { name, isOfUser: line !== undefined, isBackground, isPending, periodMs: periodOf(tracked) },
    ];
  }
}

const periodOf = (tracked: TrackedTimer | undefined): number => tracked?.event.duration ?? 0;

const recorders = new WeakMap<ProgramWorld, TimerRecorder | undefined>();

/** Returns `undefined` for a world without `requests`. */
export function timerRecorderOf(world: ProgramWorld): TimerRecorder | undefined {
  if (!recorders.has(world)) {
    const hasRequests = world.config.machines.some(({ client }) => client?.requests !== undefined);
    recorders.set(world, hasRequests ? new TimerRecorder(world) : undefined);
  }
  return recorders.get(world);
}
