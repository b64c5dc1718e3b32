/**
 * # Benchmark statistics
 *
 * A result is the median and range of several runs, because a single run on a shared machine is unreliable. The speed
 * of such a machine also varies over time, so alternatives are measured in alternating runs.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';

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

/** A skipped measurement, such as of a baseline that is not installed, is `undefined`. */
type StatsByName<M> = {
  readonly [Name in keyof M]: undefined extends M[Name] ? Stats | undefined : Stats;
};

/** Runs the measurements round-robin, `times` times each. */
export async function alternate<M extends Readonly<Record<string, Measure | undefined>>>(
  measurements: M,
  times: number,
): Promise<StatsByName<M>> {
  const measured = Object.entries(measurements).flatMap(([name, measure]) => {
    const runs: (number | Throughput)[] = [];
    return measure ? { name, runs, measure } : [];
  });
  for (let run = 0; run < times; run++) {
    for (const { runs, measure } of measured) runs.push(await measure());
  }
  return Object.fromEntries(
    measured.map(({ name, runs }) => [name, summarise(runs)]),
  ) as StatsByName<M>;
}

/** Formats a result as `median (min–max)`. */
export const formatStats = ({ median, min, max }: Stats): string =>
  `${showCount(median)} (${showCount(min)}–${showCount(max)})`;

/** Formats the ratio of two medians. */
export const ratio = (one: Stats, other: Stats): string => (one.median / other.median).toFixed(2);

/** Formats a named baseline and our ratio to it. */
export const formatComparison = (name: string, ours: Stats, other: Stats): string =>
  `${name}: ${formatStats(other)}; ratio ${ratio(ours, other)}`;

/** One row of the report: a label (`what`), the result (`figure`), and a baseline or target (`beside`). */
export interface ReportRow {
  readonly what: string;
  readonly figure: string;
  readonly beside: string;
}

export const row = (what: string, value: string, beside = ''): ReportRow => ({
  what,
  figure: value,
  beside,
});

/** Results that need their own columns. */
export interface ReportTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly lines: readonly (readonly string[])[];
}

export interface BenchOptions {
  /** Runs a shorter version, if the benchmark has one. */
  readonly quick: boolean;
  /** The benchmark's arguments, from `name=1,2` on the command line. */
  readonly numbers: readonly number[];
}

/** After a benchmark, the runner kills its remaining processes and deletes its folders. */
export type Benchmark = (
  options: BenchOptions,
) => readonly (ReportRow | ReportTable)[] | Promise<readonly (ReportRow | ReportTable)[]>;
