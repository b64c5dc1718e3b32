/**
 * # What a benchmark is, and the data that it returns
 *
 * A *peer* is an installed program that a benchmark compares with or needs, such as etcd. A *baseline* is another
 * commit of this project. *The page* is `harness/docs/reference/benchmarks.md`, which is generated from the results.
 */
import type { Peer } from './peers.ts';
import type { Stats } from './stats.ts';

/** A label, a single figure, the median and range of several, or a ratio. */
export type Cell = string | number | Stats | { readonly ratio: number };
export type Row = readonly Cell[];

export interface Table {
  /** What the figures are, with their unit. */
  readonly caption: string;
  readonly columns: readonly string[];
  readonly rows: readonly Row[];
  /** If true, it is only printed, and not saved for the page. */
  readonly isOffPage?: boolean;
  /** Why some figures are missing or invalid. */
  readonly failures?: readonly string[];
}

/** The heading of the figures of `--baseline`. Their ratios follow in the next column. */
export const BASELINE = 'baseline';

/** Precedes the baseline's part of a cell that has text. */
export const BASELINE_SEPARATOR = `; ${BASELINE}: `;

export const ratio = (ours: Stats, peer: Stats): Cell => ({ ratio: ours.median / peer.median });

/** Returns the cells of a figure, followed by each peer and the ratio to it. */
export const beside = (ours: Stats, ...peers: readonly Stats[]): Row => [
  ours,
  ...peers.flatMap((peer) => [peer, ratio(ours, peer)]),
];

export interface LoadTimes {
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

interface Effort {
  /** Whether to do only enough to show that the benchmark works. */
  readonly quick: boolean;
  /** How often to repeat each measurement. */
  readonly runs: number;
  /** The length of one repetition under load. */
  readonly times: LoadTimes;
  /** The load that a checker gets before the first repetition, so that V8 has compiled its code. */
  readonly warmUp: LoadTimes;
  /** Servers instead warm up in windows of this length, until their rate is steady. */
  readonly windowMs: number;
}

export const FULL: Effort = {
  quick: false,
  runs: 3,
  times: { warmUpMs: 200, measuredMs: 1_000 },
  warmUp: { warmUpMs: 0, measuredMs: 3_000 },
  windowMs: 1_500,
};

export const QUICK: Effort = {
  quick: true,
  runs: 1,
  times: { warmUpMs: 100, measuredMs: 300 },
  warmUp: { warmUpMs: 0, measuredMs: 200 },
  windowMs: 30,
};

export interface BenchOptions extends Effort {
  /** The benchmark's arguments, from `name=1,2` on the command line. */
  readonly numbers: readonly number[];
  /** Whether a benchmark that measures its peer separately may omit it. */
  readonly skipsPeer: boolean;
  /** The root folder of the build of `--baseline`. */
  readonly baselineRoot?: string | undefined;
}

/** A row whose first ratio, which compares the store with etcd, is in the summary of the page. */
export interface Headline {
  readonly title: string;
  /** Selects the table. Defaults to the first. */
  readonly caption?: string;
  /** The row's first cell. */
  readonly row: string;
  readonly better: 'higher' | 'lower';
}

export interface Benchmark {
  readonly name: string;
  /** The names of its optional arguments, such as `KEYS,RUNS`. */
  readonly parameters?: string;
  /** Whether its arguments after the first may be 0. */
  readonly takesZero?: boolean;
  /** What it measures, in a few words. */
  readonly title: string;
  /** Paragraphs of markdown, which the renderer wraps. They contain no measured figure. */
  readonly method: string;
  readonly peers?: readonly Peer[];
  readonly headlines?: readonly Headline[];
  /** If true, it needs none of its peers with {@link BenchOptions.skipsPeer}. */
  readonly canRunAlone?: boolean;
  /** If true, it measures a baseline itself, and is not run again. */
  readonly alternatesWithBaseline?: boolean;
  /** Replaces the default limit in a run of all benchmarks. */
  readonly timeoutMinutes?: number;
  /** Runs in a process of its own. Afterwards the runner kills its child processes and deletes its folders. */
  measure(options: BenchOptions): Promise<readonly Table[]>;
}

export type Outcome = { readonly tables: readonly Table[] } | { readonly failure: string };

/** The raw results of `npm run bench`. */
export interface BenchRun {
  readonly date: string;
  readonly machine: string;
  readonly versions: readonly string[];
  readonly quick: boolean;
  /** By the name of the benchmark. */
  readonly outcomes: Record<string, Outcome>;
  /** The arguments of the benchmarks that were selected by name. */
  readonly numbers: Readonly<Record<string, readonly number[]>>;
}

export interface Section {
  readonly heading: string;
  /** The method that its benchmarks share. */
  readonly introduction?: string;
  readonly benchmarks: readonly Benchmark[];
}

/** A generated page of the manual. */
export interface Page {
  readonly file: string;
  readonly title: string;
  readonly introduction: string;
  /** How to read the figures. It follows the summary. */
  readonly method: string;
  readonly sections: readonly Section[];
}
