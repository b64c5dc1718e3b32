/**
 * # Benchmark statistics
 *
 * A result is the median and range of several runs, because a single run on a shared machine is unreliable. The speed
 * of such a machine also varies over time, so alternatives are measured in alternating runs.
 */

/** Requests per second, and each process's CPU usage as a share of one core. */
export interface Throughput {
  readonly rate: number;
  readonly shares: readonly number[];
}

export interface Stats {
  readonly median: number;
  readonly min: number;
  readonly max: number;
  /** The median CPU share of each process, if measured. */
  readonly shares: readonly number[];
}

/** Summarises one or more runs. */
export function summarise(runs: readonly (number | Throughput)[]): Stats {
  const sorted = runs
    .map((run) => (typeof run === 'number' ? run : run.rate))
    .sort((a, b) => a - b);
  const middle = sorted.length / 2;
  const valueAt = (index: number): number => sorted[Math.floor(index)] as number;
  const median = Number.isInteger(middle)
    ? (valueAt(middle - 1) + valueAt(middle)) / 2
    : valueAt(middle);
  const shares = runs.flatMap((run) => (typeof run === 'number' ? [] : [run.shares]));
  return {
    median,
    min: valueAt(0),
    max: valueAt(sorted.length - 1),
    shares: (shares[0] ?? []).map(
      (_, index) => summarise(shares.map((each) => each[index] ?? 0)).median,
    ),
  };
}

type Measure = () => number | Throughput | Promise<number | Throughput>;

/** Runs the measurements round-robin, `times` times each. */
export async function alternate<Name extends string>(
  measurements: Readonly<Record<Name, Measure>>,
  times: number,
): Promise<Record<Name, Stats>> {
  const measured = Object.entries<Measure>(measurements).map(([name, measure]) => {
    const runs: (number | Throughput)[] = [];
    return { name, runs, measure };
  });
  for (let run = 0; run < times; run++) {
    for (const { runs, measure } of measured) runs.push(await measure());
  }
  return Object.fromEntries(measured.map(({ name, runs }) => [name, summarise(runs)])) as Record<
    Name,
    Stats
  >;
}

/** Summarises one field of several runs. */
export const summariseField = <Name extends string>(
  runs: readonly Readonly<Record<NoInfer<Name>, number>>[],
  name: Name,
): Stats => summarise(runs.map((run) => run[name]));

export function percentileOf(samples: readonly number[], percentile: number): number {
  const sorted = Float64Array.from(samples).sort();
  return sorted[Math.ceil((percentile * sorted.length) / 100) - 1] ?? Number.NaN;
}

/** Returns the percentile of all samples together in place of a median, with the range of the windows' percentiles. */
export const pooledPercentile = (
  windows: readonly (readonly number[])[],
  percentile: number,
): Stats => ({
  ...summarise(windows.map((window) => percentileOf(window, percentile))),
  median: percentileOf(windows.flat(), percentile),
});
