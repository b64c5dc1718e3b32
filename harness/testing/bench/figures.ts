/**
 * # Figures
 *
 * What is measured, summed up: the median of several runs with the range, for a single run on a
 * shared machine says little. Such a machine is faster at one time than at another. So things that
 * are compared are measured in turn, several times over.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';

/** Requests a second, and the share of a processor that each process had meanwhile. */
export interface Rate {
  readonly rate: number;
  readonly shares: readonly number[];
}

export interface Figure {
  readonly median: number;
  readonly min: number;
  readonly max: number;
  /** Medians of the shares of a processor, where these were measured. */
  readonly shares: readonly number[];
}

/** Sums up some runs, of which there must be at least one. */
export function figure(runs: readonly (number | Rate)[]): Figure {
  const sorted = runs
    .map((run) => (typeof run === 'number' ? run : run.rate))
    .sort((a, b) => a - b);
  const middle = sorted.length / 2;
  const at = (index: number): number => sorted[Math.floor(index)] as number;
  const median = Number.isInteger(middle) ? (at(middle - 1) + at(middle)) / 2 : at(middle);
  const shares = runs.flatMap((run) => (typeof run === 'number' ? [] : [run.shares]));
  return {
    median,
    min: at(0),
    max: at(sorted.length - 1),
    shares: (shares[0] ?? []).map(
      (_, index) => figure(shares.map((each) => each[index] ?? 0)).median,
    ),
  };
}

type Measure = () => number | Rate | Promise<number | Rate>;

/** What is not measured, such as a peer that is not installed, has no figure. */
type Figures<M> = {
  readonly [Name in keyof M]: undefined extends M[Name] ? Figure | undefined : Figure;
};

/** Measures each of several things in turn, `times` times. */
export async function alternate<M extends Readonly<Record<string, Measure | undefined>>>(
  measurements: M,
  times: number,
): Promise<Figures<M>> {
  const measured = Object.entries(measurements).flatMap(([name, measure]) => {
    const runs: (number | Rate)[] = [];
    return measure ? { name, runs, measure } : [];
  });
  for (let run = 0; run < times; run++) {
    for (const { runs, measure } of measured) runs.push(await measure());
  }
  return Object.fromEntries(measured.map(({ name, runs }) => [name, figure(runs)])) as Figures<M>;
}

/** A figure for a reader: `median (min–max)`. */
export const show = ({ median, min, max }: Figure): string =>
  `${showCount(median)} (${showCount(min)}–${showCount(max)})`;

/** How many times as much one figure is as the other. */
export const ratio = (one: Figure, other: Figure): string => (one.median / other.median).toFixed(2);

/** Another figure under its name, and how ours compares with it. */
export const beside = (name: string, ours: Figure, other: Figure): string =>
  `${name}: ${show(other)}; ratio ${ratio(ours, other)}`;

/** One line of the report; the target is what the figure should reach. */
export interface Row {
  readonly what: string;
  readonly figure: string;
  readonly beside: string;
}

export const row = (what: string, shown: string, beside = ''): Row => ({
  what,
  figure: shown,
  beside,
});

/** Figures that are better read in columns. */
export interface Table {
  readonly title: string;
  readonly columns: readonly string[];
  readonly lines: readonly (readonly string[])[];
}

export interface BenchOptions {
  /** Whether a part will do, where a benchmark knows one. */
  readonly quick: boolean;
  /** What its user has given after its name. */
  readonly numbers: readonly number[];
}

/** Measures something. Processes that it leaves running are ended, and its folders deleted. */
export type Bench = (
  options: BenchOptions,
) => readonly (Row | Table)[] | Promise<readonly (Row | Table)[]>;
