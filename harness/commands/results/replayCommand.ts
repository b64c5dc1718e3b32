/**
 * # The command `ironfleet replay`: prints a counterexample step by step
 *
 * The file is one of five kinds. ITF is the JSON format for traces that Quint and Apalache write.
 * - A failure file, as a campaign writes it. Its behaviour runs again.
 * - An ITF trace from `--export`, which embeds such a failure. The new run is also compared with the trace's states.
 * - A trace of the user's TLA+ or Quint model, in ITF or from TLC. It embeds no failure, and goes to `replayModel`.
 * - A scenario, whose name ends with `.scenario`. It goes to `replayScenario`.
 * - The failure file of a class that is passed to `defineServer`. It goes to `replayClassFailure`.
 */

import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { storedActionNames } from '../../../impl/trace/storedActionNames.ts';
import {
  type CampaignFailure,
  parseFailure,
  readFailureJson,
} from '../../campaign/behaviour/failure.ts';
import { explainFailure } from '../../campaign/counterexamples/explainFailure.ts';
import { reproduceInCurrentWorld } from '../../campaign/counterexamples/worldVersion.ts';
import { formatStepTable } from '../../campaign/report.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import { campaignAt, isModule, type System } from '../../models/system.ts';
import { withDisplayNames } from '../../record/displayNames.ts';
import { historyOf } from '../../record/recordHistory.ts';
import { transcriptOf } from '../../record/transcript.ts';
import { loadSystem } from '../../registry/load.ts';
import { NAMED_SYSTEMS } from '../../registry/registry.ts';
import { isScenarioFile } from '../../reports/export/exportFile.ts';
import { isItf, reproductionIn } from '../../reports/export/modelTrace.ts';
import { findDivergence, followTrace, formatDivergence } from '../../reports/export/replayTrace.ts';
import { convertTlcTrace } from '../../reports/export/tlcTrace.ts';
import { CLASS_FAILURE_FORMAT } from '../../services/apps/userClass/failureFile.ts';
import { checkExitCode, formatGaps, gapsJson, isNotGreen } from '../../traces/gaps.ts';
import { campaignOf } from '../check/campaignPlan.ts';
import { printReport } from '../output/printReport.ts';
import { saveScenario, withoutScenarioExport } from '../output/saveScenario.ts';
import { writeResults } from '../output/writeResults.ts';
import { prepareViews, writeViews } from '../output/writeViews.ts';
import { replayScenario, type ScenarioOptions } from './replayScenario.ts';

export interface ReplayOptions extends ScenarioOptions {
  readonly full?: boolean;
  readonly strict?: boolean;
  /** The step to debug, or true if `--inspect` has no value. */
  readonly inspect?: string | true;
  readonly inspectPort?: number;
}

/** `args` has the file, and for a scenario also the flags of its description's settings. */
export async function replayCommand(
  args: readonly string[],
  options: ReplayOptions,
): Promise<number> {
  const path = args.find(isScenarioFile) ?? args[0] ?? '';
  prepareViews(options);
  if (!isScenarioFile(path)) return replayFile(path, options);
  validateInspectOptions(path, undefined, options);
  return replayScenario(path, args.toSpliced(args.indexOf(path), 1), options);
}

async function replayFile(path: string, options: ReplayOptions): Promise<number> {
  const content = convertTlcTrace(path, readFailureJson(path));
  if (Object(content).format === CLASS_FAILURE_FORMAT) {
    const { replayClassFailure } = await import('../check/classCampaignCommand.ts');
    // This replay is never NOT GREEN.
    const { strict: _, ...classOptions } = options;
    return replayClassFailure(path, content, classOptions);
  }
  const isTrace = isItf(content);
  const failureJson = isTrace ? reproductionIn(content) : content;
  const saved = failureJson === undefined ? undefined : parseFailure(path, failureJson);
  validateInspectOptions(path, saved, options);
  if (saved === undefined) return replayModel(path, content, options);
  const system = options.system ?? systemOf(path, saved);
  const loaded = await loadSystem(system, { hostsOnly: saved.level !== 'program' });
  const service = campaignOfFailure(loaded, saved);
  // If another version of the simulator wrote the file, the same violation may need another seed.
  const { failure, isReproduced, note } = reproduceInCurrentWorld(service, saved, options.full);
  const writesViews = options.report !== undefined || options.export !== undefined;
  const {
    text,
    violation,
    transcript: steps,
    record,
  } = explainFailure(service, failure, options.full, writesViews);
  // No seed led to the saved violation, and this run has no other. That does not show that the bug is fixed.
  if (!isReproduced && violation === undefined) {
    const { json, strict } = options;
    printReport(
      json
        ? JSON.stringify({ verdict: 'unrepeatable', note, ...gapsJson(UNREPEATABLE, strict) })
        : [note, ...formatGaps(UNREPEATABLE, strict)].join('\n'),
    );
    return checkExitCode(false, UNREPEATABLE, strict);
  }
  const divergence = isTrace ? findDivergence(path, content, record) : undefined;
  const isAllowed = violation === undefined && divergence === undefined;
  if (options.json) {
    const { boundary, clause, message } = violation ?? {};
    const verdict = isAllowed ? 'allowed' : 'refused';
    printJson(system, {
      verdict,
      boundary,
      clause,
      message,
      story: steps,
      parting: divergence,
      note,
    });
  } else {
    printReport(note === undefined ? text : `${text}\n\n${note}`);
    for (const assumption of service.assumptions?.({}) ?? []) printReport(assumption);
    if (isTrace)
      printReport(`\n${divergence ? formatDivergence(divergence) : 'This matches the trace.'}`);
  }
  const history = historyOf(service.name, violation);
  const exitCode = writeResults(isAllowed ? 0 : 1, () => {
    const embedded = failureToEmbed(failure, system, options);
    writeViews(record, withoutScenarioExport(options), embedded, history);
    saveScenario(options.export, loaded, system, () => withSchedule(service, embedded));
  });
  const { inspect: step, inspectPort: port = INSPECT_PORT } = options;
  if (step !== undefined) {
    const log = (lines: string): void => void process.stderr.write(`\n${lines}\n`);
    const inspection = { step: step === true ? undefined : step, port, log };
    service.programs?.inspect({ config: record.config, plan: failure.plan }, inspection);
  }
  return exitCode;
}

/** A failure that was not shrunk has only its plan. */
const withSchedule = (service: AnyCampaignService, failure: CampaignFailure): CampaignFailure => ({
  ...failure,
  schedule:
    failure.schedule
    ?? service.behaviours(failure.config).run(failure.plan, { schedule: true }).schedule,
});

const UNREPEATABLE = [{ text: 'the saved behaviour was not checked', remedy: 'Run a campaign' }];

const printJson = (system: string, result: object): void =>
  printReport(storedActionNames(system).encodeAll(JSON.stringify(result)));

/** The default port of Node's inspector. */
const INSPECT_PORT = 9_229;

function validateInspectOptions(
  path: string,
  failure: CampaignFailure | undefined,
  options: ReplayOptions,
): void {
  const { inspect, inspectPort } = options;
  if (inspect === undefined && inspectPort !== undefined)
    throw new UsageError('--inspect-port needs --inspect');
  if (typeof inspect === 'string' && !/^\d+(?:\.\d+)?$/.test(inspect))
    throw new UsageError(`--inspect takes a step, such as 12 or 12.1, and not "${inspect}"`);
  if (inspect !== undefined && failure?.level !== 'program') {
    throw new UsageError(
      `--inspect is for failures of whole programs, and ${path} is not one; --report shows the state of its hosts at each step`,
    );
  }
}

/** Returns the failure to embed in an exported trace for replay. Its module path is relative to the export folder. */
function failureToEmbed(
  { foundIn, schedule, ...failure }: CampaignFailure,
  system: string,
  { export: path = '', full = false }: ReplayOptions,
): CampaignFailure {
  return {
    ...failure,
    // `--full` replays the behaviour before shrinking: in its original configuration, without the shrunk schedule.
    ...(full ? foundIn !== undefined && { config: foundIn } : { schedule }),
    ...(isModule(system) && {
      module: withSlashes(relative(dirname(resolve(path)), resolve(system))),
    }),
  };
}

/**
 * Returns the name or module path of the failure's system. A module is resolved against the failure file's folder, then
 * against the working directory. Throws a UsageError if it is not found.
 */
function systemOf(path: string, { service, module }: CampaignFailure): string {
  if (module === undefined && Object.hasOwn(NAMED_SYSTEMS, service)) return service;
  const modulePath =
    module === undefined
      ? undefined
      : [resolve(dirname(path), module), resolve(module)].find((file) => existsSync(file));
  if (modulePath !== undefined) return modulePath;
  const problem = module === undefined ? 'is not built in' : `is not in ${module} any more`;
  throw new UsageError(
    `${path} belongs to the system "${service}", which ${problem}; give its module: --system ./ring.ts`,
  );
}

function campaignOfFailure(system: System, { level }: CampaignFailure): AnyCampaignService {
  try {
    return campaignAt(system, level);
  } catch (error) {
    throw new UsageError(`in the failure file, ${(error as RangeError).message}`);
  }
}

/** Only this many steps at the end of a trace are printed. */
const MAX_PRINTED_STEPS = 60;

/** `ironfleet replay` of a model's trace: the system takes the same steps. */
export async function replayModel(
  path: string,
  content: unknown,
  options: ReplayOptions,
): Promise<number> {
  const { system, level, json, strict } = options;
  if (system === undefined) {
    throw new UsageError(`${path} is the trace of a model; specify its system: --system ./mine.ts`);
  }
  const {
    record,
    violation,
    parting: divergence,
    compared,
    others: unmatched,
    gaps: uncompared,
  } = followTrace(campaignOf(await loadSystem(system), level), path, content);
  const steps = transcriptOf(record);
  const matchesTrace = violation === undefined && divergence === undefined;
  const gaps = matchesTrace ? uncompared : [];
  if (json) {
    const passed = isNotGreen(gaps, strict) ? 'incomplete' : 'allowed';
    const verdict = matchesTrace ? passed : 'refused';
    const { boundary, clause, message } = violation ?? {};
    printJson(system, {
      verdict,
      boundary,
      clause,
      message,
      story: steps,
      parting: divergence,
      compared,
      ...gapsJson(gaps, strict),
    });
  } else {
    const shown = withDisplayNames(record);
    const skipped = Math.max(0, steps.length - MAX_PRINTED_STEPS);
    printReport(
      [
        formatStepTable([
          ...(skipped > 0 ? [{ leftOut: skipped }] : []),
          ...transcriptOf(shown).slice(skipped),
        ]),
        '',
        (shown.violation ?? violation)?.message
          ?? (divergence ? formatDivergence(divergence) : 'The system matches the trace.'),
        `Compared: ${compared.join(', ')}.`
          + (unmatched.length === 0 ? '' : ` The system does not have: ${unmatched.join(', ')}.`),
        ...formatGaps(gaps, strict),
      ].join('\n'),
    );
  }
  return writeResults(checkExitCode(!matchesTrace, gaps, strict), () =>
    writeViews(record, options),
  );
}
