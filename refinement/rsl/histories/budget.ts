/**
 * # Checking "store is full" replies
 *
 * A store with a budget in bytes rejects a set that does not fit. So calls to different keys depend on each other: the
 * store cannot be full while it holds less than it did at another time. A history does not record the budget, but some
 * budget must explain all replies:
 *
 * 1. It is at least the size of the store when a set succeeded or a value was read.
 * 2. It is less than the size that the store would have had after a rejected set.
 *
 * If calls overlap, the exact size of the store is unknown. But the possible values of each key at any time are known:
 * those whose set had been invoked, and that were not certainly overwritten since. The smallest and the largest of them
 * bound the size of the key. A violation is reported only if no budget fits even these bounds, so there are no false
 * positives.
 */
import { firstIndex } from '../../framework/firstIndex.ts';

/** The size of a key at some time between `from` and `to`. */
export interface SizeObservation {
  readonly from: number;
  /** Infinite for a call without a reply, which may never have taken effect. */
  readonly to: number;
  readonly bytes: number;
}

/** The sizes of a key that its calls imply. A key without a value has size 0. */
export interface KeySizes {
  /** The size after each call that changed it. */
  readonly changes: readonly SizeObservation[];
  /** The sizes that clients have read. */
  readonly seen: readonly SizeObservation[];
  /** The size that it would have had after each rejected set. */
  readonly rejected: readonly SizeObservation[];
}

/** A rejected set that no budget explains: the index of its key, and its index among that key's rejected sets. */
export interface UnexplainedRejection {
  readonly key: number;
  readonly rejection: number;
}

export function findUnexplained(keys: readonly KeySizes[]): UnexplainedRejection | undefined {
  if (keys.every(({ rejected }) => rejected.length === 0)) return undefined;
  const timePoints = new TimePoints(
    keys.flatMap((key) => [...key.changes, ...key.seen, ...key.rejected]),
  );
  const sizes = keys.map(({ changes }) => possibleSizes(changes, timePoints));
  const lowerBound = new StoreSize(
    sizes.map(([smallest]) => smallest),
    timePoints,
  );
  const upperBound = new StoreSize(
    sizes.map(([, largest]) => largest),
    timePoints,
  );
  let budget = 0;
  for (const [key, { seen }] of keys.entries()) {
    for (const each of seen) budget = Math.max(budget, lowerBound.smallestWith(key, each, budget));
  }
  for (const [key, { rejected }] of keys.entries()) {
    const unexplained = rejected.findIndex((each) => !upperBound.everExceeds(budget, key, each));
    if (unexplained !== -1) return { key, rejection: unexplained };
  }
  return undefined;
}

/** The size of a store at each time point, for given sizes of its keys. */
class StoreSize {
  readonly #sizes: readonly StepFunction[];
  readonly #timePoints: TimePoints;
  readonly #total: Float64Array;

  constructor(sizes: readonly StepFunction[], timePoints: TimePoints) {
    this.#sizes = sizes;
    this.#timePoints = timePoints;
    this.#total = sumOf(sizes, timePoints.count);
  }

  /** The smallest size of the store while a key had this size. Stops early once it finds a size of `enough` or less. */
  smallestWith(key: number, observation: SizeObservation, enough: number): number {
    let smallest = Number.POSITIVE_INFINITY;
    for (const total of this.#totalsWith(key, observation)) {
      smallest = Math.min(smallest, total);
      if (smallest <= enough) break;
    }
    return smallest;
  }

  /** True if the store would have exceeded the budget at some point, had the key been this size. */
  everExceeds(budget: number, key: number, observation: SizeObservation): boolean {
    for (const total of this.#totalsWith(key, observation)) if (total > budget) return true;
    return false;
  }

  *#totalsWith(key: number, { from, to, bytes }: SizeObservation): Generator<number> {
    const keySize = this.#sizes[key] as StepFunction;
    const last = this.#timePoints.indexOf(to);
    for (let point = this.#timePoints.indexOf(from); point <= last; point++) {
      yield (this.#total[point] as number) - keySize.at(point) + bytes;
    }
  }
}

/** The smallest and the largest possible size of a key at each time point. */
function possibleSizes(
  changes: readonly SizeObservation[],
  timePoints: TimePoints,
): readonly [min: StepFunction, max: StepFunction] {
  const initial = { from: Number.NEGATIVE_INFINITY, to: Number.NEGATIVE_INFINITY, bytes: 0 };
  const acknowledged = changes
    .filter(({ to }) => to !== Number.POSITIVE_INFINITY)
    .sort((a, b) => a.from - b.from);
  // For each index, the earliest completion among this call and all later ones.
  const earliestEnd: number[] = [];
  for (let index = acknowledged.length - 1; index >= 0; index--) {
    earliestEnd[index] = Math.min(
      acknowledged[index]?.to as number,
      earliestEnd[index + 1] ?? Number.POSITIVE_INFINITY,
    );
  }
  const lifetimes = [initial, ...changes].map(({ from, to, bytes }): ValueInterval => {
    const next = firstIndex(
      acknowledged.length,
      (index) => (acknowledged[index] as SizeObservation).from > to,
    );
    const overwrittenAt = earliestEnd[next];
    return {
      first: timePoints.indexOf(from),
      last: timePoints.indexOf(overwrittenAt ?? Number.POSITIVE_INFINITY),
      value: bytes,
    };
  });
  lifetimes.sort((a, b) => a.value - b.value);
  return [new StepFunction(lifetimes), new StepFunction(lifetimes.reverse())];
}

/**
 * The distinct times at which calls were invoked or completed, numbered from 0 in ascending order. No other times
 * matter.
 */
export class TimePoints {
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

  /** Returns the number of a time point. Times out of range are clamped to the first or the last point. */
  indexOf(time: number): number {
    const times = this.#times;
    const last = Math.max(times.length - 1, 0);
    return firstIndex(last, (point) => (times[point] as number) >= time);
  }
}

/** A possible value between two time points, inclusive. */
export interface ValueInterval {
  readonly first: number;
  readonly last: number;
  readonly value: number;
}

/** A piecewise constant function of time, stored as the few points at which it changes. */
export class StepFunction {
  /** The time point at which each step starts, and its value. */
  readonly starts: Int32Array;
  readonly values: Float64Array;

  /** If intervals overlap, the first one wins. Outside all intervals the value is 0. */
  constructor(intervals: readonly ValueInterval[]) {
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

  at(point: number): number {
    return this.values[this.#stepAt(point)] ?? 0;
  }

  /** The last step that starts at or before a time point; -1 if there is none. */
  #stepAt(point: number): number {
    const { starts } = this;
    return firstIndex(starts.length, (step) => (starts[step] as number) > point) - 1;
  }
}

/** The sum of step functions at each time point. */
export function sumOf(functions: readonly StepFunction[], pointCount: number): Float64Array {
  const sum = new Float64Array(pointCount + 1);
  for (const { starts, values } of functions) {
    let before = 0;
    for (const [step, start] of starts.entries()) {
      const value = values[step] as number;
      (sum[start] as number) += value - before;
      before = value;
    }
  }
  for (let point = 1; point < pointCount; point++) {
    (sum[point] as number) += sum[point - 1] as number;
  }
  return sum;
}
