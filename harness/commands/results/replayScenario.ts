/** # `ironfleet replay` of a scenario */
import { dirname, resolve } from 'node:path';
import { Command } from 'commander';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignSettings, SettingDefinitions } from '../../campaign/generation/settings.ts';
import { readScenario } from '../../models/scenarios/scenarios.ts';
import { campaignAt } from '../../models/system.ts';
import { loadSystem } from '../../registry/load.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { optionsFor } from '../check/systemCommand.ts';
import { printReport } from '../output/printReport.ts';
import { saveScenario, withoutScenarioExport } from '../output/saveScenario.ts';
import { writeResults } from '../output/writeResults.ts';
import { writeViews } from '../output/writeViews.ts';

export interface ScenarioOptions {
  readonly system?: string;
  readonly level?: Level;
  readonly report?: string;
  readonly export?: string;
  readonly json?: boolean;
}

/** `flags` override the scenario's settings. Returns the exit code. */
export async function replayScenario(
  path: string,
  flags: readonly string[],
  options: ScenarioOptions,
): Promise<number> {
  const { system: named } = readScenario(path);
  const module = options.system ?? (named && resolve(dirname(path), named));
  if (!module)
    throw new UsageError(
      `${path} names no system; start it with \`system: ./mine.ts\`, or pass --system`,
    );
  const system = await loadSystem(module, { hostsOnly: true });
  if (system.scenarios === undefined)
    throw new UsageError(`${system.name} has no scenarios; only systems from \`defineSystem\` do`);
  const { outcome, problem, config, text } = system.scenarios.replay(path, {
    level: options.level,
    settings: parseSettings(campaignAt(system).settings, flags),
  });
  const { record, violation, schedule } = outcome;
  const { boundary, clause } = violation ?? {};
  const verdict = problem === undefined ? 'allowed' : 'refused';
  printReport(
    options.json ? JSON.stringify({ verdict, boundary, clause, message: problem }) : text,
  );
  return writeResults(problem === undefined ? 0 : 1, () => {
    if (record === undefined) return;
    writeViews({ ...record, config }, withoutScenarioExport(options));
    saveScenario(options.export, system, module, () => ({ config, level: record.level, schedule }));
  });
}

function parseSettings(definitions: SettingDefinitions, args: readonly string[]): CampaignSettings {
  const parser = new Command().helpOption(false).configureOutput({
    outputError(text) {
      throw new UsageError(text.replace('error: ', '').trim());
    },
  });
  for (const option of optionsFor(definitions)) parser.addOption(option);
  return parser.parse(args, { from: 'user' }).opts();
}
