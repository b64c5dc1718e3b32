/**
 * # The figures of the page
 *
 * They are committed, a line for each benchmark. So the page can be written again after only some benchmarks were
 * measured, or only a text has changed.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../testing/pages.ts';
import {
  BASELINE,
  BASELINE_SEPARATOR,
  type Benchmark,
  type BenchRun,
  type Table,
} from './benchmark.ts';
import { formatCell, type Result, type TextTable, versionsOf } from './render.ts';

export const RESULTS_FILE = 'harness/dev/bench/results.jsonl';

/** The page compares with peers only, so the baseline's texts, its column and its ratios are dropped. */
function withoutBaseline({ caption, columns, rows }: Table): TextTable {
  const isKept = (_: unknown, index: number): boolean =>
    columns[index] !== BASELINE && columns[index - 1] !== BASELINE;
  const ownPart = (text: string): string => text.split(BASELINE_SEPARATOR)[0] ?? text;
  return {
    caption,
    columns: columns.filter(isKept),
    rows: rows.map((row) => row.filter(isKept).map(formatCell).map(ownPart)),
  };
}

export const resultOf = (
  benchmark: Benchmark,
  tables: readonly Table[],
  run: BenchRun,
): Result => ({
  name: benchmark.name,
  numbers: run.numbers[benchmark.name] ?? [],
  date: run.date,
  machine: run.machine,
  versions: versionsOf([benchmark], run),
  tables: tables.filter(({ isOffPage }) => !isOffPage).map(withoutBaseline),
});

export const readResults = (): readonly Result[] =>
  (readFileSync(join(ROOT, RESULTS_FILE), 'utf8').match(/.+/g) ?? []).map((line) =>
    JSON.parse(line),
  );

/** Replaces the earlier result of the same benchmark. */
export function saveResult(result: Result): void {
  const lines = [...readResults().filter(({ name }) => name !== result.name), result]
    .map((each) => `${JSON.stringify(each)}\n`)
    .sort();
  writeFileSync(join(ROOT, RESULTS_FILE), lines.join(''));
}
