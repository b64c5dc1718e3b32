/** # `ironfleet campaign` without a system: runs each built-in system in turn. */

import { stopSignal } from '../../../impl/server/stopSignals.ts';
import { showCount } from '../../../impl/support/counts.ts';
import { formatCommand } from '../../../impl/support/shellQuote.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { formatBoundary } from '../../../refinement/framework/violation.ts';
import type { CampaignRequest, CampaignResult } from '../../campaign/campaign.ts';
import { flagOf } from '../../campaign/generation/settings.ts';
import { report, table } from '../../campaign/report.ts';
import { verdictOf } from '../../campaign/verdict.ts';
import { SYSTEMS } from '../../registry/registry.ts';
import { printReport } from '../output/printReport.ts';
import { campaignCommand } from './campaignCommand.ts';
import type { CampaignCommandOptions } from './campaignPlan.ts';

const DEFAULT_TOTAL_SECONDS = 60;

const SINGLE_SYSTEM_OPTIONS = ['failureFile', 'junit', 'hosts', 'replicas'] as const;

/** Divides the time among the systems and prints one summary line for each. Returns the worst exit code. */
export async function campaignAll(options: CampaignCommandOptions): Promise<number> {
  const { time = DEFAULT_TOTAL_SECONDS, ...commonOptions } = options;
  for (const name of SINGLE_SYSTEM_OPTIONS) {
    if (options[name] === undefined) continue;
    throw new UsageError(
      `${flagOf(name)} is for one system; name one, as in: ironfleet campaign lock`,
    );
  }
  const hasTimeLimit = options.time !== undefined || options.runs === undefined;
  const startedAt = performance.now();
  const names = Object.keys(SYSTEMS);
  const rows: (readonly [string, string, string])[] = [];
  const addRow = (request: CampaignRequest, result: CampaignResult): void => {
    if (options.verbose) printReport(`${report(request, result)}\n`);
    const { tally, never, failure } = result;
    const missed = never.length === 0 ? '' : `, ${never.length} coverage goals missed`;
    const steps = `${showCount(tally.steps)} steps`;
    const verdict = verdictOf(request, result) === 'green' ? 'GREEN' : 'NOT GREEN';
    const violation =
      failure && `REFUSED at ${formatBoundary(failure.refusal.boundary, { level: failure.level })}`;
    rows.push([request.service, steps, violation ?? `${verdict}${missed}`]);
  };
  let worstCode = 0;
  for (const [index, name] of names.entries()) {
    const elapsed = (performance.now() - startedAt) / 1_000;
    const share = Math.max(1, (time - elapsed) / (names.length - index));
    const systemOptions = hasTimeLimit ? { ...commonOptions, time: share } : commonOptions;
    worstCode = Math.max(worstCode, await campaignCommand(name, systemOptions, addRow));
    if (stopSignal().aborted) break;
  }
  if (!options.json) {
    printReport(
      `\n${table(rows)}\n\nFor details such as missed goals, run one system: ${formatCommand('campaign', 'lock')}`,
    );
  }
  return worstCode;
}
