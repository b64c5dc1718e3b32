/**
 * # Time to kill mutants
 *
 * Runs every mutant as `npm run mutants` does, on all cores, and measures the time until a boundary check kills it.
 * Uses wall time, because the targets are stated in it.
 */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { MutantSummary } from '../mutants/report.ts';
import { type ReportRow, row } from './stats.ts';

const MUTANTS = fileURLToPath(new URL('../mutants/main.js', import.meta.url));

/** In seconds per mutant. */
const TARGET = { worst: 60, median: 3 };

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

/** Throws if any mutant has an unexpected outcome. */
export async function benchMutants(): Promise<readonly ReportRow[]> {
  const args = [MUTANTS, '--json', '--shrink', '0'];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    maxBuffer: MAX_OUTPUT_BYTES,
  });
  const { summaries } = JSON.parse(stdout) as { readonly summaries: readonly MutantSummary[] };
  return summaries.flatMap(({ service, mutants, seconds }) =>
    seconds === undefined
      ? []
      : [
          row(
            `mutants of ${service}, ${mutants}: seconds until one is killed, median and worst`,
            `${seconds.median.toFixed(1)}, ${seconds.worst.toFixed(1)}`,
            `targets ${TARGET.median} and ${TARGET.worst}`,
          ),
        ],
  );
}
