/**
 * # One host, as the manual describes it
 *
 * An interpreter of handlers for the naive search. It shares no code with the one that campaigns and the explorer use.
 */

/** A value of a generated description, which has no types. */
// biome-ignore lint/suspicious/noExplicitAny: the descriptions are compiled at run time
export type Untyped = any;

export interface NaivePacket {
  readonly src: string;
  readonly dst: string;
  readonly msg: Untyped;
}

export interface NaiveHost {
  readonly name: string;
  readonly state: Untyped;
  /** For each timer that is set, the clock reading from which it may fire. */
  readonly timers: Readonly<Record<string, number>>;
  /** The clock reading from which `after` counts. */
  readonly since: number;
  readonly collected: readonly NaivePacket[];
  /** The indices of the options chosen in `initial`. A restart repeats them. */
  readonly choices: readonly number[];
  /** The global time of the latest start. The host's clock counts from then, at `rate` times the global speed. */
  readonly startedAt: number;
  readonly rate: number;
}

/** The configuration and clock readings that a handler can access. */
export interface HandlerContext {
  readonly configuration: object;
  readonly now: number;
  readonly wallClock: readonly number[];
  readonly hasClocks: boolean;
}

export interface HandlerEffect {
  state: Untyped;
  timers: Record<string, number>;
  readonly sends: NaivePacket[];
  readonly timersSet: string[];
  /** True if the handler deferred its message or lacked a quorum. The effect is then discarded. */
  isBlocked: boolean;
  hasThrown: boolean;
}

const serialisedCache = new WeakMap<object, string>();

/** Converts a value to a string for comparison. Unless `isSorted`, the order within Sets, Maps and records matters. */
export function serialise(value: unknown, isSorted = false): string {
  if (typeof value !== 'object' || value === null) return String(value);
  const cached = isSorted ? undefined : serialisedCache.get(value);
  if (cached !== undefined) return cached;
  const isList = Array.isArray(value);
  const parts =
    Symbol.iterator in value ? [...(value as Iterable<unknown>)] : Object.entries(value);
  const inner = parts.map((part) => serialise(part, isSorted));
  const text = `[${isSorted && !isList ? inner.sort() : inner}]`;
  if (!isSorted && Object.isFrozen(value)) serialisedCache.set(value, text);
  return text;
}

export function freeze<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  if (ArrayBuffer.isView(value)) return value;
  for (const part of Object.values(value)) freeze(part);
  return Object.freeze(value);
}

export type Choose = <Option>(options: readonly Option[]) => Option;

/** Returns the results of `run` for all sequences of choices. `indices` holds the choices made so far. */
export function allChoices<Result>(
  run: (choose: Choose, indices: readonly number[]) => Result,
): Result[] {
  const results: Result[] = [];
  const prefixes: number[][] = [[]];
  for (const prefix of prefixes) {
    const indices: number[] = [];
    const choose: Choose = (options) => {
      for (let other = 1; indices.length >= prefix.length && other < options.length; other++) {
        prefixes.push([...indices, other]);
      }
      indices.push(prefix[indices.length] ?? 0);
      return options[indices.at(-1) as number] as never;
    };
    results.push(run(choose, indices));
  }
  return results;
}

/** Chooses the options with these indices. */
export function replay(indices: readonly number[]): Choose {
  const remaining = [...indices];
  return (options) => options[remaining.shift() ?? 0] as never;
}

/** Runs a handler once. If it returns a value, as `initial` does, that becomes the state. */
export function runHandler(
  handler: (argument: object) => unknown,
  host: Pick<NaiveHost, 'name' | 'state' | 'timers' | 'collected'>,
  { configuration, now, wallClock, hasClocks }: HandlerContext,
  choose: Choose,
  packet?: NaivePacket,
): HandlerEffect {
  const effect: HandlerEffect = {
    state: host.state,
    timers: { ...host.timers },
    sends: [],
    timersSet: [],
    isBlocked: false,
    hasThrown: false,
  };
  let reading: number | undefined;
  const argument = {
    state: host.state,
    message: packet?.msg,
    from: packet?.src,
    now,
    choose,
    update(change: object) {
      effect.state = freeze({ ...effect.state, ...change });
    },
    send(to: string | string[], msg: unknown) {
      for (const dst of [to].flat()) effect.sends.push(freeze({ src: host.name, dst, msg }));
    },
    set(timer: string, delay: number | number[]) {
      effect.timers[timer] = hasClocks ? now + Math.min(...[delay].flat()) : 0;
      effect.timersSet.push(timer);
    },
    cancel: (timer: string) => void delete effect.timers[timer],
    defer() {
      effect.isBlocked = true;
    },
    quorum(size: number, pattern: object) {
      const quorums = quorumsOf(host.collected, size, pattern);
      effect.isBlocked ||= quorums.length === 0;
      const quorum = quorums.length === 0 ? [] : choose(quorums);
      return quorum.map(({ src, msg }) => ({ from: src, message: msg }));
    },
  };
  Object.assign(argument, configuration);
  if (hasClocks)
    Object.defineProperty(argument, 'wallClock', { get: () => (reading ??= choose(wallClock)) });
  try {
    effect.state = freeze(handler(argument)) ?? effect.state;
  } catch {
    effect.hasThrown = true;
  }
  return effect;
}

function quorumsOf(
  collected: readonly NaivePacket[],
  size: number,
  pattern: object,
): NaivePacket[][] {
  const matching = collected.filter(({ msg }) =>
    Object.entries(pattern).every(([field, value]) => msg[field] === value),
  );
  const subsets = matching.reduce<NaivePacket[][]>(
    (all, packet) => all.flatMap((subset) => [subset, [...subset, packet]]),
    [[]],
  );
  return subsets.filter(
    (subset) => subset.length === size && new Set(subset.map(({ src }) => src)).size === size,
  );
}

/** Resetting a timer that is already set does not make an action enabled. */
export const hasEffect = (
  host: Pick<NaiveHost, 'state' | 'timers'>,
  { state, sends, timers }: HandlerEffect,
): boolean =>
  sends.length > 0
  || serialise(state) !== serialise(host.state)
  || `${Object.keys(timers).sort()}` !== `${Object.keys(host.timers).sort()}`;
