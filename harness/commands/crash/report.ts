/** # The text report of `ironfleet crash` */

import { showCount } from '../../../impl/commandLine/counts.ts';
import { formatBoundary } from '../../../refinement/framework/violation.ts';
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
  const checked = [
    ...(calls === 0 ? [] : [`Checked ${showCount(calls)} client calls at ${formatBoundary('B7')}`]),
    `Checked ${showCount(steps)} server steps at ${formatBoundary('B0')} to ${formatBoundary('B4')}`,
    `Checked ${showCount(restarts)} restarts at ${formatBoundary('B5')}`,
  ];
  if (failure === undefined) {
    const verdict =
      cycles === 0 ? 'NOTHING CHECKED: no server was killed' : 'GREEN: nothing is lost';
    const lines = [verdict, summary, ...checked];
    if (module !== undefined && load === undefined) lines.push(NO_CLIENTS);
    return lines.join('\n');
  }
  return [`REFUSED: ${failure.reason}`, summary, `All files are in ${failure.folder}`].join('\n');
}

const NO_CLIENTS =
  'No clients used the service: have its module export a function `request`, see ironfleet clients --help';
