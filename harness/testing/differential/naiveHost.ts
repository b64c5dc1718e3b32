/**
 * # One host, as the manual describes it
 *
 * An interpreter of handlers for the naive search. It shares no code with the one that campaigns and the explorer use.
 */

/** A value of a generated description, which has no types. */
// biome-ignore lint/suspicious/noExplicitAny: the descriptions are compiled at run time
export type Untyped = any;

export interface Packet {
  readonly src: string;
  readonly dst: string;
  readonly msg: Untyped;
}

export interface Host {
  readonly name: string;
  readonly state: Untyped;
  /** For each timer that is set, the clock reading from which it may fire. */
  readonly timers: Readonly<Record<string, number>>;
  /** The clock reading from which `after` counts. */
  readonly since: number;
  readonly collected: readonly Packet[];
  /** What `initial` has chosen, the world's time at the latest start, and the speed of the clock. */
  readonly choices: readonly number[];
  readonly startedAt: number;
  readonly rate: number;
}

/** What a host knows of its surroundings. */
export interface Context {
  readonly configuration: object;
  readonly now: number;
  readonly wallClock: readonly number[];
  readonly hasClocks: boolean;
}

export interface Effect {
  state: Untyped;
  timers: Record<string, number>;
  readonly sends: Packet[];
  readonly timersSet: string[];
  isBlocked: boolean;
  hasThrown: boolean;
}

const texts = new WeakMap<object, string>();

/** A text for a value. Unless `isSorted`, it distinguishes the orders of Sets, Maps and records. */
export function textOf(value: unknown, isSorted = false): string {
  if (typeof value !== 'object' || value === null) return String(value);
  const known = isSorted ? undefined : texts.get(value);
  if (known !== undefined) return known;
  const isList = Array.isArray(value);
  const parts =
    Symbol.iterator in value ? [...(value as Iterable<unknown>)] : Object.entries(value);
  const inner = parts.map((part) => textOf(part, isSorted));
  const text = `[${isSorted && !isList ? inner.sort() : inner}]`;
  if (!isSorted && Object.isFrozen(value)) texts.set(value, text);
  return text;
}

export function freeze<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  for (const part of Object.values(value)) freeze(part);
  return Object.freeze(value);
}

export type Choose = <Option>(options: readonly Option[]) => Option;

/** The results of `run` for all sequences of choices. It gets the indices that it has chosen so far. */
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
  const left = [...indices];
  return (options) => options[left.shift() ?? 0] as never;
}

/** Runs a handler once. The result of `initial` is taken for the state. */
export function runHandler(
  handler: (argument: object) => unknown,
  host: Pick<Host, 'name' | 'state' | 'timers' | 'collected'>,
  { configuration, now, wallClock, hasClocks }: Context,
  choose: Choose,
  packet?: Packet,
): Effect {
  const effect: Effect = {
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
    quorum(size: number, like: object) {
      const quorums = quorumsOf(host.collected, size, like);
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

function quorumsOf(collected: readonly Packet[], size: number, like: object): Packet[][] {
  const matching = collected.filter(({ msg }) =>
    Object.entries(like).every(([field, value]) => msg[field] === value),
  );
  const subsets = matching.reduce<Packet[][]>(
    (all, packet) => all.flatMap((subset) => [subset, [...subset, packet]]),
    [[]],
  );
  return subsets.filter(
    (subset) => subset.length === size && new Set(subset.map(({ src }) => src)).size === size,
  );
}
