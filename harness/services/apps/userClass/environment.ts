/**
 * # Simulated clocks, random numbers and locales for a service class
 *
 * A class may read them, as for a log line, if no reply or state depends on them. By default, runs use `BASELINE`, in which
 * every call reads the same values. `replicaChecks.ts` compares those with runs in each of the `VARIANTS`.
 */
import { Random } from '../../../simulator/random.ts';
import type { OutsideCall } from '../../../simulator/supervision/outsideCalls.ts';
import { TEMPORAL_CLOCKS, temporalAt } from '../../../simulator/temporalNow.ts';
import { currentSource } from './source.ts';

export interface Conditions {
  /** The date at the start of a method call, before `stepMs` is added. `request` is the latest request. */
  dateMs(random: Random, request: Uint8Array): number;
  /** How far all clocks advance at each read. */
  stepMs(random: Random): number;
  /** The next random number, from 0 up to 1. */
  fraction(random: Random): number;
  readonly locale: string;
  /** If true, callbacks of `nextTick` and `setImmediate` run after the sequence, instead of after each call. */
  readonly delaysCallbacks: boolean;
}

const YEAR_MS = 365 * 86_400_000;
/** Over 400 days. It changes each part of a date. */
export const LONG_STEP_MS = 34_582_261_001;
/** Keeps years at four digits. */
const MAX_ELAPSED_MS = 7_000 * YEAR_MS;
/** After this many reads in one call, clocks tick and numbers vary, so that busy waits and retries end. */
const MAX_CONSTANT_READS = 16;
/** Random bytes beyond this many always vary, because libraries cut many unique ids from one buffer. */
const MAX_CONSTANT_BYTES = 8;
/** Finding a read's source line is slow. It is done for the first n reads of each function, and then every n-th. */
const LOCATING_INTERVAL = 199;

const BASELINE: Conditions = {
  dateMs: () => Date.UTC(2020, 0, 15, 12),
  stepMs: () => 0,
  fraction: () => 1 - Number.EPSILON,
  locale: 'en-US',
  delaysCallbacks: false,
};

/** Far from `BASELINE` in every value. Azerbaijani sorts x before i, lowers I to a dotless i, and writes 1.000,5. */
export const OPPOSITE: Conditions = {
  ...BASELINE,
  dateMs: () => Date.UTC(2200, 6, 6, 1),
  stepMs: () => LONG_STEP_MS,
  fraction: () => 0,
  locale: 'az-AZ',
};

export const otherTimeZone = (): string =>
  new Intl.DateTimeFormat().resolvedOptions().timeZone === 'Pacific/Marquesas'
    ? 'UTC'
    : 'Pacific/Marquesas';

export const VARIANTS: readonly (readonly [OutsideCall['kind'], Partial<Conditions>])[] = [
  ['clock', { dateMs: OPPOSITE.dateMs, stepMs: OPPOSITE.stepMs }],
  // From 1970, where generators often start, in steps between 10 microseconds and a day.
  ['clock', { dateMs: () => 0, stepMs: (random) => 10 ** (10 * random.fraction() ** 2 - 2) }],
  ['clock', { dateMs: plausibleDate }],
  ['random', { fraction: OPPOSITE.fraction }],
  ['random', { fraction: (random) => random.fraction() }],
  ['locale', { locale: OPPOSITE.locale }],
  // Danish sorts upper case first, and aa last.
  ['locale', { locale: 'da-DK' }],
  ['async', { delaysCallbacks: true }],
];

/** Returns a date from 2020 to 2040, or one that the request may contain. */
function plausibleDate(random: Random, request: Uint8Array): number {
  const texts = `${Buffer.from(request)}`.match(/\d{4}-\d\d-\d\d(?:T[\d:.]+Z)?|\d+/g) ?? [];
  const dates = texts
    .flatMap((text) => (text.includes('-') ? Date.parse(text) : [+text, 1_000 * +text]))
    .filter((date) => date < MAX_ELAPSED_MS);
  if (dates.length > 0 && random.happens(0.3)) return random.pick(dates);
  return Date.UTC(2020) + 20 * YEAR_MS * random.fraction();
}

export interface Read extends Pick<OutsideCall, 'kind' | 'callee'> {
  readonly source: string | undefined;
}

export const formatRead = ({ callee, source }: Read): string =>
  `\`${callee}\`${source ? ` at ${source}` : ''}`;

export class Environment {
  /** The distinct reads so far, by their `formatRead`. */
  readonly reads = new Map<string, Read>();
  /** The number of times and random numbers read so far. */
  draws = 0;
  /** The number of reads of each function. */
  readonly #counts = new Map<string, number>();
  /** Callbacks to run after the current call. */
  readonly callbacks: (() => void)[] = [];
  readonly #delayed: (() => void)[] = [];
  request: Uint8Array = new Uint8Array();
  #conditions = BASELINE;
  #isVaried: ((read: Read) => boolean) | undefined;
  #random: Random | undefined;
  #dateMs: number | undefined;
  #elapsedMs = 0;
  #readsInCall = 0;

  /** Without arguments, returns to the baseline. `isVaried` limits the variant to some reads. */
  use(variant?: Partial<Conditions>, seed = 0, isVaried?: (read: Read) => boolean): void {
    this.#conditions = variant ? { ...BASELINE, ...variant } : BASELINE;
    this.#random = variant && new Random(seed);
    this.#isVaried = isVaried;
    this.#elapsedMs = 0;
    for (const callback of this.#delayed.splice(0)) this.callbacks.push(callback);
    this.request = new Uint8Array();
  }

  beginCall(): void {
    if (this.#conditions === BASELINE) this.#random = undefined;
    this.#dateMs = undefined;
    this.#readsInCall = 0;
  }

  /** Returns the simulated result of the call. */
  readonly simulate = (call: OutsideCall): unknown => {
    const { kind, args, invoke } = call;
    const conditions = this.#record(call);
    if (kind === 'async') return this.#defer(call, conditions);
    if (kind === 'locale') return invoke(args, conditions.locale);
    this.draws++;
    this.#random ??= new Random(0);
    const random = this.#random;
    const ticks = Math.max(0, ++this.#readsInCall - MAX_CONSTANT_READS);
    if (kind === 'random') {
      return randomResult(call, (index = 0) =>
        ticks > 0 || index >= MAX_CONSTANT_BYTES ? random.fraction() : conditions.fraction(random),
      );
    }
    if (conditions === BASELINE)
      return clockResult(call, BASELINE.dateMs(random, this.request), ticks);
    this.#dateMs ??= conditions.dateMs(random, this.request);
    this.#elapsedMs = Math.min(this.#elapsedMs + conditions.stepMs(random), MAX_ELAPSED_MS);
    return clockResult(call, this.#dateMs, this.#elapsedMs + ticks);
  };

  /** Returns the conditions for this read. */
  #record({ kind, callee }: OutsideCall): Conditions {
    const count = this.#counts.get(callee) ?? 0;
    this.#counts.set(callee, count + 1);
    if (!this.#isVaried && count > LOCATING_INTERVAL && count % LOCATING_INTERVAL !== 0)
      return this.#conditions;
    const read = { kind, callee, source: currentSource() };
    this.reads.set(formatRead(read), read);
    return this.#isVaried?.(read) === false ? BASELINE : this.#conditions;
  }

  #defer(
    { args: [callback, ...args], invoke, callee }: OutsideCall,
    conditions: Conditions,
  ): unknown {
    const queue = conditions.delaysCallbacks ? this.#delayed : this.callbacks;
    queue.push(() => Reflect.apply(callback as () => void, undefined, args));
    if (callee !== 'setImmediate') return undefined;
    const handle = invoke([() => {}]) as NodeJS.Immediate;
    clearImmediate(handle);
    return handle;
  }
}

/** Not 0, which code often takes for "no time". */
const INITIAL_UPTIME_MS = 60_000;

function clockResult({ callee, args, invoke }: OutsideCall, dateMs: number, elapsedMs: number) {
  const now = Math.floor(dateMs + elapsedMs);
  if (callee === 'Date.now') return now;
  if (callee === 'new Date') {
    const date = invoke([now]);
    // Without `new`, Date ignores its argument and returns a string.
    return typeof date === 'string' ? String(new Date(now)) : date;
  }
  const temporalClock = TEMPORAL_CLOCKS.find((name) => callee === `Temporal.Now.${name}`);
  if (temporalClock) return temporalAt(temporalClock, now, args);
  const uptimeMs = INITIAL_UPTIME_MS + elapsedMs;
  if (callee === 'performance.now') return uptimeMs;
  if (callee === 'process.uptime') return uptimeMs / 1_000;
  const [seconds = 0, nanoseconds = 0] = Array.isArray(args[0]) ? args[0] : [];
  const total = Math.max(0, Math.round(uptimeMs * 1e6) - seconds * 1e9 - nanoseconds);
  return callee === 'process.hrtime' ? [Math.floor(total / 1e9), total % 1e9] : BigInt(total);
}

function randomResult({ callee, args, invoke }: OutsideCall, fraction: (index?: number) => number) {
  // The real function validates the arguments.
  const real = invoke(args);
  const below = (count: number, index?: number) => Math.floor(count * fraction(index));
  const [first = 0, second] = args.filter((arg) => typeof arg === 'number');
  if (callee === 'crypto.randomInt')
    return second === undefined ? below(first) : first + below(second - first);
  if (typeof real === 'number') return fraction();
  if (typeof real === 'string') {
    const version = callee === 'crypto.randomUUIDv7' ? 7 : 4;
    const uuid = `xxxxxxxx-xxxx-${version}xxx-8xxx-xxxxxxxxxxxx`;
    return uuid.replace(/x/g, () => below(16).toString(16));
  }
  const view = ArrayBuffer.isView(real) ? real : new Uint8Array(real as ArrayBuffer);
  const unit = 'BYTES_PER_ELEMENT' in view ? Number(view.BYTES_PER_ELEMENT) : 1;
  const offset = callee === 'crypto.randomFillSync' ? first * unit : 0;
  const length = second === undefined ? view.byteLength - offset : second * unit;
  const bytes = new Uint8Array(view.buffer, view.byteOffset + offset, length);
  bytes.set(bytes.map((_, index) => below(256, index)));
  return real;
}
