/**
 * # What a budget allows
 *
 * A store with a budget in bytes refuses a set that does not fit. So calls to different keys depend on each other:
 * the store cannot be full with less in it than it held at another time. A history does not say what the budget was,
 * but some budget must explain all replies:
 *
 * 1. It is at least the size of the store when a set succeeded or a value was read.
 * 2. It is less than the size that the store would have had after a set that was refused.
 *
 * If calls overlap, the exact size of the store is unknown. But for each key it is known which values it can have had
 * at a moment: those whose set had begun, and that were not certainly replaced since. The smallest and the largest of
 * them limit the size of the key. A history is refused only if even these limits leave no budget, so no correct store
 * is refused.
 */
import { firstIndex } from '../../framework/firstIndex.ts';

/** The size of a key at some moment between two. */
export interface Sized {
  readonly from: number;
  /** Infinite for a call without a reply, which may never have taken effect. */
  readonly to: number;
  readonly bytes: number;
}

/** What the calls to a key say about its size. Without a value it is 0. */
export interface KeySizes {
  /** The size after each call that changed it. */
  readonly changes: readonly Sized[];
  /** The sizes that clients have read. */
  readonly seen: readonly Sized[];
  /** The sizes that it would have had after each refused set. */
  readonly refused: readonly Sized[];
}

/** A refused set that no budget explains: the index of its key, and its own. */
export interface Unexplained {
  readonly key: number;
  readonly refused: number;
}

export function findUnexplained(keys: readonly KeySizes[]): Unexplained | undefined {
  if (keys.every(({ refused }) => refused.length === 0)) return undefined;
  const moments = new Moments(keys.flatMap((key) => [...key.changes, ...key.seen, ...key.refused]));
  const sizes = keys.map(({ changes }) => possibleSizes(changes, moments));
  const least = new Contents(
    sizes.map(([fewest]) => fewest),
    moments,
  );
  const most = new Contents(
    sizes.map(([, greatest]) => greatest),
    moments,
  );
  let budget = 0;
  for (const [key, { seen }] of keys.entries()) {
    for (const each of seen) budget = Math.max(budget, least.smallestWith(key, each, budget));
  }
  for (const [key, { refused }] of keys.entries()) {
    const unexplained = refused.findIndex((each) => !most.everExceeds(budget, key, each));
    if (unexplained !== -1) return { key, refused: unexplained };
  }
  return undefined;
}

/** The size of a store at each moment, for given sizes of its keys. */
class Contents {
  readonly #sizes: readonly Steps[];
  readonly #moments: Moments;
  readonly #total: Float64Array;

  constructor(sizes: readonly Steps[], moments: Moments) {
    this.#sizes = sizes;
    this.#moments = moments;
    this.#total = sumOf(sizes, moments.count);
  }

  /**
   * The smallest size of the store while a key had this size. Nothing smaller than `enough` is
   * searched for.
   */
  smallestWith(key: number, sized: Sized, enough: number): number {
    let smallest = Number.POSITIVE_INFINITY;
    for (const held of this.#heldWith(key, sized)) {
      smallest = Math.min(smallest, held);
      if (smallest <= enough) break;
    }
    return smallest;
  }

  /** Whether the store would have exceeded a budget at some moment, if a key had had this size. */
  everExceeds(budget: number, key: number, sized: Sized): boolean {
    for (const held of this.#heldWith(key, sized)) if (held > budget) return true;
    return false;
  }

  *#heldWith(key: number, { from, to, bytes }: Sized): Generator<number> {
    const own = this.#sizes[key] as Steps;
    const last = this.#moments.indexOf(to);
    for (let moment = this.#moments.indexOf(from); moment <= last; moment++) {
      yield (this.#total[moment] as number) - own.at(moment) + bytes;
    }
  }
}

/** The smallest and the largest possible size of a key at each moment. */
function possibleSizes(
  changes: readonly Sized[],
  moments: Moments,
): readonly [least: Steps, most: Steps] {
  const beginning = { from: Number.NEGATIVE_INFINITY, to: Number.NEGATIVE_INFINITY, bytes: 0 };
  const certain = changes
    .filter(({ to }) => to !== Number.POSITIVE_INFINITY)
    .sort((a, b) => a.from - b.from);
  // For each index, when the first of this and all later calls had ended.
  const ended: number[] = [];
  for (let index = certain.length - 1; index >= 0; index--) {
    ended[index] = Math.min(
      certain[index]?.to as number,
      ended[index + 1] ?? Number.POSITIVE_INFINITY,
    );
  }
  const lives = [beginning, ...changes].map(({ from, to, bytes }): Interval => {
    const next = firstIndex(certain.length, (index) => (certain[index] as Sized).from > to);
    const undone = ended[next];
    return {
      first: moments.indexOf(from),
      last: moments.indexOf(undone ?? Number.POSITIVE_INFINITY),
      value: bytes,
    };
  });
  lives.sort((a, b) => a.value - b.value);
  return [new Steps(lives), new Steps(lives.reverse())];
}

// Moments. Only the times at which something in a history began or ended matter. They are numbered from 0, and a
// value that changes with time is stored as the few moments at which it changes.

/** The times at which something began or ended, in order. */
export class Moments {
  readonly #times: Float64Array;

  constructor(spans: readonly { readonly from: number; readonly to: number }[]) {
    const times = Float64Array.from(spans.flatMap(({ from, to }) => [from, to]));
    this.#times = times
      .filter(Number.isFinite)
      .sort()
      .filter((time, index, sorted) => time !== sorted[index - 1]);
  }

  get count(): number {
    return this.#times.length;
  }

  /**
   * The moment of a time. A time before or after all others counts as the first or the last moment.
   */
  indexOf(time: number): number {
    const times = this.#times;
    const last = Math.max(times.length - 1, 0);
    return firstIndex(last, (moment) => (times[moment] as number) >= time);
  }
}

/** Something may have this value from the first moment to the last, both included. */
export interface Interval {
  readonly first: number;
  readonly last: number;
  readonly value: number;
}

/** A number that changes at some moments. */
export class Steps {
  /** The moments at which the number may change, and its value from each on. */
  readonly starts: Int32Array;
  readonly values: Float64Array;

  /** If several intervals overlap, the first one counts. Without an interval the value is 0. */
  constructor(intervals: readonly Interval[]) {
    const bounds = new Set(intervals.flatMap(({ first, last }) => [first, last + 1]));
    this.starts = Int32Array.from(bounds).sort();
    this.values = new Float64Array(this.starts.length);
    // For each step, the next one from there on that has no value yet.
    const vacant = Int32Array.from({ length: this.starts.length + 1 }, (_, step) => step);
    const nextVacant = (step: number): number => {
      let next = step;
      while (vacant[next] !== next) {
        vacant[next] = vacant[vacant[next] as number] as number;
        next = vacant[next] as number;
      }
      return next;
    };
    for (const { first, last, value } of intervals) {
      const end = this.#stepAt(last + 1);
      for (let step = nextVacant(this.#stepAt(first)); step < end; step = nextVacant(step)) {
        this.values[step] = value;
        vacant[step] = step + 1;
      }
    }
  }

  at(moment: number): number {
    return this.values[this.#stepAt(moment)] ?? 0;
  }

  /** The last step that begins at a moment or before; -1 if there is none. */
  #stepAt(moment: number): number {
    const { starts } = this;
    return firstIndex(starts.length, (step) => (starts[step] as number) > moment) - 1;
  }
}

/** The sum of changing numbers at each moment. */
export function sumOf(numbers: readonly Steps[], moments: number): Float64Array {
  const sum = new Float64Array(moments + 1);
  for (const { starts, values } of numbers) {
    let before = 0;
    for (const [step, start] of starts.entries()) {
      const value = values[step] as number;
      (sum[start] as number) += value - before;
      before = value;
    }
  }
  for (let moment = 1; moment < moments; moment++) {
    (sum[moment] as number) += sum[moment - 1] as number;
  }
  return sum;
}
