/** # Time to kill mutants */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { MutantSummary } from '../mutants/report.ts';
import type { Benchmark } from './benchmark.ts';

const PROGRAM = fileURLToPath(new URL('../mutants/main.js', import.meta.url));

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

export const MUTANTS: Benchmark = {
  name: 'mutants',
  title: 'Time to kill each mutant',
  method: `
    Every mutant runs as in \`npm run mutants\`, on all cores, until a check kills it. The benchmark fails if any has
    an unexpected outcome. These campaigns know where to look; \`npm run mutants -- --default\` shows which mutants a
    default campaign misses.`,
  async measure({ quick }) {
    const args = [PROGRAM, '--json', '--shrink', '0', ...(quick ? ['--every', '1000'] : [])];
    const { stdout } = await promisify(execFile)(process.execPath, args, {
      maxBuffer: MAX_OUTPUT_BYTES,
    });
    const { summaries } = JSON.parse(stdout) as { readonly summaries: readonly MutantSummary[] };
    const rows = summaries.flatMap(({ service, mutants, seconds }) =>
      seconds === undefined ? [] : [[service, mutants, seconds.median, seconds.worst]],
    );
    return [
      {
        caption: 'Elapsed seconds until a mutant is killed',
        columns: ['service', 'mutants', 'median', 'worst'],
        rows,
      },
    ];
  },
};
