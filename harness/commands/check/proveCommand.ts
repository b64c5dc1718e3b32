/** # The command `ironfleet prove` */

import { parse, resolve } from 'node:path';
import { prepareFile } from '../../../impl/storage/outputFile.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import type { SettingDefinitions } from '../../campaign/generation/settings.ts';
import { failureVerdictLine } from '../../campaign/verdictLine.ts';
import { isModule, type System } from '../../models/system.ts';
import { proofOf } from '../../prover/proofOf.ts';
import { tuneCompiler } from '../../prover/tuneCompiler.ts';
import type { ProofSelection } from '../../prover/verdict/claim.ts';
import type { ProofSolverOptions } from '../../prover/verdict/proofSolver.ts';
import { loadSystem } from '../../registry/load.ts';
import { isBrief } from '../output/brief.ts';
import { printReport } from '../output/printReport.ts';
import { showProgress } from '../output/progress.ts';
import { writeResults } from '../output/writeResults.ts';
import { prepareViews, writeViews } from '../output/writeViews.ts';
import { saveFailure } from './campaignFailures.ts';

/** The system's settings are among the flags too. */
export interface ProveFlags extends ProofSolverOptions {
  readonly hosts?: readonly number[] | 'any';
  readonly infer: boolean;
  readonly only?: readonly string[];
  readonly property?: ProofSelection['property'];
  readonly strict: boolean;
  readonly suggest?: boolean;
  readonly showTypes?: boolean;
  readonly report?: string;
  readonly failureFile?: string;
  readonly verbose?: boolean;
  readonly json?: boolean;
}

/** Returns the exit code. */
export async function proveCommand(
  nameOrPath: string,
  flags: ProveFlags,
  settingsOf: (system: System) => SettingDefinitions,
): Promise<number> {
  const system = await loadSystem(nameOrPath, { hostsOnly: true });
  const { hosts, json, report, failureFile = `${parse(nameOrPath).name}.failure.json` } = flags;
  const isSetting = (name: string): boolean => Object.hasOwn(settingsOf(system), name);
  const settings = Object.fromEntries(Object.entries(flags).filter(([name]) => isSetting(name)));
  // If the system has a setting named `only`, `property` or `seed`, that flag is for the system and not the prover.
  const only = isSetting('only') ? undefined : flags.only;
  const property = isSetting('property') ? undefined : flags.property;
  const proof = await proofOf(
    system,
    { hosts, settings, property, strict: flags.strict, infer: isSetting('infer') || flags.infer },
    { suggest: flags.suggest, only },
  );
  if (!('description' in system)) tuneCompiler();
  const views = report === undefined ? {} : { report };
  prepareViews(views);
  if (flags.failureFile !== undefined) prepareFile(failureFile, 'a counterexample');
  const progress = showProgress('prove', proof.parts, !json);
  const options = isSetting('seed') ? { ...flags, seed: undefined } : flags;
  const verdict = await proof.run(options, progress.update).finally(progress.stop);
  const { failure, record } = verdict.counterexample ?? {};
  const summary = { ...verdict.json, ...(failure && { failureFile }) };
  printReport(
    json ? JSON.stringify(summary) : verdict.format(flags.showTypes ?? false, isBrief(flags)),
  );
  if (failure && isBrief(flags)) printReport(`\n${failureVerdictLine(failure)}`);
  const writeFailure = (): void => {
    if (failure === undefined) return;
    const module = isModule(nameOrPath) ? resolve(nameOrPath) : undefined;
    const message = saveFailure(failureFile, module, failure, 0);
    if (!json) printReport(terminalLine(message));
  };
  return writeResults(
    verdict.isGreen ? 0 : 1,
    writeFailure,
    () => record && writeViews(record, views),
  );
}
