/** # The text report of `ironfleet crash` */
import { showCount } from '../../../impl/commandLine/counts.ts';
import type { LocalService } from '../local/services.ts';
import type { CrashReport } from './program.ts';

export function formatCrashReport(
  { name, module, load }: LocalService,
  seed: number,
  report: CrashReport,
): string {
  const { cycles, kills, allAtOnce, calls, steps, restarts, failure } = report;
  const summary =
    `${showCount(cycles)} cycles of ${name}, seed ${seed}: servers were killed ${showCount(kills)} times, `
    + `${showCount(allAtOnce)} times all at once`;
  const callCount = calls === 0 ? '' : `${showCount(calls)} client calls (B7), `;
  const checked = `Checked ${callCount}${showCount(steps)} server steps (B0 to B4) and ${showCount(restarts)} restarts (B5)`;
  if (failure === undefined) {
    const verdict =
      cycles === 0 ? 'NOTHING CHECKED: no server was killed' : 'GREEN: nothing is lost';
    const lines = [verdict, summary, checked];
    if (module !== undefined && load === undefined) lines.push(NO_CLIENTS);
    return lines.join('\n');
  }
  return [`REFUSED: ${failure.reason}`, summary, `All files are in ${failure.folder}`].join('\n');
}

const NO_CLIENTS =
  'No clients used the service: have its module export a function `request`, see ironfleet clients --help';
