/**
 * # `--export` to a `.scenario` file
 *
 * A *scenario* is a behaviour as an editable list of steps. Writing one needs the system's description, so it is done
 * here and not in `writeViews.ts`, which writes the other formats.
 */
import { writeFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { System } from '../../models/system.ts';
import { isScenarioFile } from '../../reports/export/exportFile.ts';

/** Removes `export` if it names a scenario, so that the options can be passed to `writeViews`. */
export const withoutScenarioExport = <Options extends { readonly export?: string | undefined }>(
  options: Options,
): Options => (isScenarioFile(options.export ?? '') ? { ...options, export: undefined } : options);

/** Does nothing unless `path` names a scenario. Throws a UsageError if the behaviour cannot be saved as one. */
export function saveScenario(
  path: string | undefined,
  { name, scenarios }: System,
  modulePath: string,
  behaviourOf: () => Pick<CampaignFailure, 'config' | 'level' | 'schedule'>,
): void {
  if (path === undefined || !isScenarioFile(path)) return;
  if (scenarios === undefined)
    throw new UsageError(`${name} has no scenarios; only systems from \`defineSystem\` do`);
  const { config, level, schedule } = behaviourOf();
  if (schedule === undefined)
    throw new UsageError(
      'the simulator cannot repeat this counterexample, so it cannot become a scenario',
    );
  const module = withSlashes(relative(dirname(resolve(path)), resolve(modulePath)));
  const text = scenarios.save({ config, level, schedule, module });
  try {
    writeFileSync(path, text);
  } catch (error) {
    throw new UsageError(`could not write ${path}: ${(error as Error).message}`);
  }
  process.stderr.write(`Written to ${terminalLine(path)}\n`);
}
