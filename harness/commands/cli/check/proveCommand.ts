/** # The command `ironfleet prove` */
import { parse, resolve } from 'node:path';
import { terminalLine } from '../../../../impl/commandLine/terminalText.ts';
import { prepareFile } from '../../../../impl/storage/outputFile.ts';
import { formatSuggestion, proveOrSuggest } from '../../../prover/suggest/report.ts';
import { claimOf } from '../../../prover/verdict/claim.ts';
import { type ProofSolverOptions, proveClaim } from '../../../prover/verdict/proveClaim.ts';
import { formatVerdict, verdictJson } from '../../../prover/verdict/report.ts';
import { loadSystem } from '../../../registry/load.ts';
import type { SettingDefinitions } from '../../../search/campaign/generation/settings.ts';
import { isModule, type System } from '../../../system/system.ts';
import { printReport } from '../output/printReport.ts';
import { showProgress } from '../output/progress.ts';
import { writeResults } from '../output/writeResults.ts';
import { prepareViews, writeViews } from '../output/writeViews.ts';
import { saveFailure } from './campaignFailures.ts';

/** The system's settings are among the flags too. */
export interface ProveFlags extends ProofSolverOptions {
  readonly hosts?: readonly number[];
  readonly suggest?: boolean;
  readonly showTypes?: boolean;
  readonly report?: string;
  readonly failureFile?: string;
  readonly json?: boolean;
}

const EXIT_CODES = { proved: 0, counterexample: 1, undecided: 2 };

/** Returns the exit code. */
export async function proveCommand(
  nameOrPath: string,
  flags: ProveFlags,
  settingsOf: (system: System) => SettingDefinitions,
): Promise<number> {
  const system = await loadSystem(nameOrPath);
  const { hosts, json, report, failureFile = `${parse(nameOrPath).name}.failure.json` } = flags;
  const settings = Object.entries(flags).filter(([name]) =>
    Object.hasOwn(settingsOf(system), name),
  );
  const claim = await claimOf(system, { hosts, settings: Object.fromEntries(settings) });
  const views = report === undefined ? {} : { report };
  prepareViews(views);
  if (flags.failureFile !== undefined) prepareFile(failureFile, 'a counterexample');
  const progress = showProgress('prove', claim.configurations.length, !json);
  const prove: typeof proveOrSuggest = flags.suggest ? proveOrSuggest : proveClaim;
  const { suggestion, ...result } = await prove(claim, flags, progress.update).finally(
    progress.stop,
  );
  const { failure, record } = result.unproved?.counterexample ?? {};
  const summary = { ...verdictJson(result), ...(failure && { failureFile }), suggestion };
  printReport(json ? JSON.stringify(summary) : formatVerdict(result, flags.showTypes));
  if (suggestion && !json) printReport(formatSuggestion(claim, suggestion));
  const writeFailure = (): void => {
    if (failure === undefined) return;
    const module = isModule(nameOrPath) ? resolve(nameOrPath) : undefined;
    const message = saveFailure(failureFile, module, failure, 0);
    if (!json) printReport(terminalLine(message));
  };
  return writeResults(
    EXIT_CODES[summary.verdict],
    writeFailure,
    () => record && writeViews(record, views),
  );
}
