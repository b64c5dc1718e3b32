/**
 * # Saving and printing the failures of a campaign
 *
 * A signal may end a campaign at any time. So a failure is saved before it is shrunk, and it is run again to show its
 * steps only if that does not delay the end.
 */

import { statSync } from 'node:fs';
import { join, parse } from 'node:path';
import { stopSignal } from '../../../impl/server/stopSignals.ts';
import { formatCommand } from '../../../impl/support/shellQuote.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { type CampaignFailure, writeFailureFile } from '../../campaign/behaviour/failure.ts';
import type { Corpus } from '../../campaign/corpus.ts';
import { explainFailure } from '../../campaign/counterexamples/explainFailure.ts';
import { unlessInterrupted } from '../../campaign/phases/confirmation.ts';
import { runAsync } from '../../campaign/phases/task.ts';
import { headline } from '../../campaign/report.ts';
import { type AnyCampaignService, defaultConfigFor } from '../../campaign/services.ts';

/** Saves a failure in case the process is killed. Skips pipes and ignores I/O errors: the final write handles both. */
function saveEarly(path: string, failure: CampaignFailure, module: string | undefined): void {
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== false)
      writeFailureFile(path, failure, module);
  } catch (error) {
    if (!(error instanceof UsageError) && Object(error).syscall === undefined) throw error;
  }
}

/** Callbacks that save failures during a campaign. `onInterim` may get one before shrinking; `onFailure` follows it. */
export function earlySaveCallbacks(
  path: string,
  module: string | undefined,
  corpus: Corpus | undefined,
) {
  let hasFailure = false;
  const onInterim = (failure: CampaignFailure): void => {
    if (!hasFailure) saveEarly(path, failure, module);
  };
  const onFailure = (failure: CampaignFailure): void => {
    onInterim(failure);
    hasFailure = true;
    corpus?.saveFailure(failure, module);
  };
  return { onInterim, onFailure };
}

/** Saves the campaign's failure number `index`. Returns a message with its path. */
export function saveFailure(
  firstPath: string,
  module: string | undefined,
  failure: CampaignFailure,
  index: number,
): string {
  const { dir, name, ext } = parse(firstPath);
  const path = index === 0 ? firstPath : join(dir, `${name}-${index + 1}${ext}`);
  writeFailureFile(path, failure, module);
  const prefix = index === 0 ? 'Written' : `${failure.refusal.clause}: written`;
  const replayHint =
    failure.repeats === false ? '' : `; see it again with: ${formatCommand('replay', path)}`;
  return `${prefix} to ${path}${replayHint}`;
}

type ReplayedFailure = ReturnType<typeof explainFailure>;
export type FormattedFailure = Pick<ReplayedFailure, 'text' | 'violation' | 'place'>
  & Partial<ReplayedFailure>;

/** Formats a failure with its steps or, after a signal, with only the message of its violation. */
export async function showFailure(
  service: AnyCampaignService,
  failure: CampaignFailure,
  explain: boolean,
): Promise<FormattedFailure> {
  const withSteps = await runAsync(
    unlessInterrupted(service, failure, stopSignal(), () =>
      explainFailure(service, failure, false, explain),
    ),
  );
  if (withSteps !== undefined) return withSteps;
  const text = [
    headline(failure, defaultConfigFor(service, failure.config), service.programs),
    '',
    failure.refusal.message,
    '',
    'Its steps are not shown, because the campaign was interrupted.',
  ].join('\n');
  return { text, violation: failure.refusal, place: undefined };
}
