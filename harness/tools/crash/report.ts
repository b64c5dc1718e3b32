/** # The verdict and the text report of `ironfleet crash` */

import { showCount } from '../../../impl/support/counts.ts';
import { formatBoundary } from '../../../refinement/framework/violation.ts';
import { formatGaps, type Gap, isNotGreen } from '../../traces/gaps.ts';
import type { LocalService } from '../local/services.ts';
import type { CrashReport } from './program.ts';

/** Lists all that the test has left out. `isInterrupted` means that a signal ended it before its last cycle. */
export function crashGaps(
  { missingLoad }: Pick<LocalService, 'missingLoad'>,
  { cycles, failure, gaps }: CrashReport,
  isInterrupted: boolean,
): readonly Gap[] {
  if (failure !== undefined) return [];
  if (cycles === 0) return [NO_CYCLES];
  return [
    ...(isInterrupted ? [INTERRUPTED] : []),
    ...(missingLoad === undefined ? [] : [{ text: NO_CLIENTS, remedy: missingLoad }]),
    ...gaps,
  ];
}

const NO_CYCLES: Gap = { text: 'no crash was checked', remedy: 'Let the test run for longer' };

const INTERRUPTED: Gap = {
  text: 'the test was interrupted',
  remedy: 'Let it finish, or set a limit with --cycles or --time',
};

const NO_CLIENTS = 'no client used the service, so no write could be lost';

export function formatCrashReport(
  { name }: Pick<LocalService, 'name'>,
  seed: number,
  report: CrashReport,
  strict = true,
): string {
  const { cycles, kills, allAtOnce, calls, steps, restarts, failure, gaps } = report;
  const summary =
    `${showCount(cycles)} cycles of ${name}, seed ${seed}: servers were killed ${showCount(kills)} times, `
    + `${showCount(allAtOnce)} times all at once`;
  if (failure !== undefined)
    return [`REFUSED: ${failure.reason}`, summary, `All files are in ${failure.folder}`].join('\n');
  const verdict = isNotGreen(gaps, strict) ? 'No violation was found.' : 'GREEN: nothing is lost';
  return [
    cycles === 0 ? 'NOTHING CHECKED: no server was killed' : verdict,
    summary,
    ...(calls === 0 ? [] : [`Checked ${showCount(calls)} client calls at ${formatBoundary('B7')}`]),
    `Checked ${showCount(steps)} server steps at ${formatBoundary('B0')} to ${formatBoundary('B4')}`,
    `Checked ${showCount(restarts)} restarts at ${formatBoundary('B5')}`,
    ...formatGaps(gaps, strict),
  ].join('\n');
}
