/** # `ironfleet replay`: a refused behaviour, told step by step. */
import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { historyOf } from '../../evidence/record/historyRecord.ts';
import { storyOf } from '../../evidence/record/story.ts';
import { explainFailure } from '../../search/campaign/explainFailure.ts';
import {
  type CampaignFailure,
  parseFailure,
  readFailureJson,
} from '../../search/campaign/failure.ts';
import { formatStepTable } from '../../search/campaign/report.ts';
import type { AnyCampaignService } from '../../search/campaign/services.ts';
import { reproduceInCurrentWorld } from '../../search/campaign/worldVersion.ts';
import type { Level } from '../../simulation/simulatedLevel.ts';
import { loadSystem } from '../../system/load.ts';
import { isModule, NAMED_SYSTEMS } from '../../system/registry.ts';
import { campaignAt, type System } from '../../system/system.ts';
import { isItf, reproductionIn } from '../../views/export/modelTrace.ts';
import { followTrace, partingFrom, tellParting } from '../../views/export/replayTrace.ts';
import { withoutTlc } from '../../views/export/tlcTrace.ts';
import { printReport } from './printReport.ts';
import type { ReplayOptions } from './replay.ts';
import { writeResults } from './writeResults.ts';
import { prepareViews, writeViews } from './writeViews.ts';

export async function replayCommand(path: string, options: ReplayOptions): Promise<number> {
  prepareViews(options);
  const content = withoutTlc(path, readFailureJson(path));
  const isTrace = isItf(content);
  const reproduction = isTrace ? reproductionIn(content) : content;
  const written = reproduction === undefined ? undefined : parseFailure(path, reproduction);
  checkInspect(path, written, options);
  if (written === undefined) return replayModel(path, content, options);
  const system = options.system ?? systemOf(path, written);
  const service = campaignOf(await loadSystem(system), written);
  const {
    failure,
    isReproduced: isRepeated,
    note,
  } = reproduceInCurrentWorld(service, written, options.full);
  const why = options.report !== undefined || options.export !== undefined;
  const { text, refusal, story, record } = explainFailure(service, failure, options.full, why);
  if (!isRepeated && refusal === undefined) {
    printReport(options.json ? JSON.stringify({ verdict: 'unrepeatable', note }) : `${note}`);
    return 1;
  }
  const parting = isTrace ? partingFrom(path, content, record) : undefined;
  if (options.json) {
    const { boundary, clause, message } = refusal ?? {};
    const verdict = refusal === undefined ? 'allowed' : 'refused';
    printReport(JSON.stringify({ verdict, boundary, clause, message, story, parting, note }));
  } else {
    printReport(note === undefined ? text : `${text}\n\n${note}`);
    if (isTrace) printReport(`\n${parting ? tellParting(parting) : 'The trace says the same.'}`);
  }
  const history = historyOf(service.name, refusal);
  const code = refusal === undefined && parting === undefined ? 0 : 1;
  const exitCode = writeResults(code, () =>
    writeViews(record, options, reproductionOf(failure, system, options), history),
  );
  const { inspect: step, inspectPort: port = INSPECT_PORT } = options;
  if (step !== undefined) {
    const log = (lines: string): void => void process.stderr.write(`\n${lines}\n`);
    const inspection = { step: step === true ? undefined : step, port, log };
    service.programs?.inspect({ config: record.config, plan: failure.plan }, inspection);
  }
  return exitCode;
}

/** Where debuggers look for Node. */
const INSPECT_PORT = 9_229;

function checkInspect(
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

/** What an exported trace needs to make the behaviour again, from the folder where it will be. */
function reproductionOf(
  { foundIn, schedule, ...failure }: CampaignFailure,
  system: string,
  { export: path = '', full = false }: ReplayOptions,
): CampaignFailure {
  return {
    ...failure,
    ...(full ? foundIn !== undefined && { config: foundIn } : { schedule }),
    ...(isModule(system) && { module: relative(dirname(resolve(path)), resolve(system)) }),
  };
}

/**
 * What the failure is of. A module is looked for from the folder of the file, and from the working
 * directory. Throws a UsageError if it is not found.
 */
function systemOf(path: string, { service, module }: CampaignFailure): string {
  if (module === undefined && Object.hasOwn(NAMED_SYSTEMS, service)) return service;
  const found =
    module === undefined
      ? undefined
      : [resolve(dirname(path), module), resolve(module)].find((file) => existsSync(file));
  if (found !== undefined) return found;
  const where = module === undefined ? 'is not built in' : `is not in ${module} any more`;
  throw new UsageError(
    `${path} is of the system "${service}", which ${where}; give its module: --system ./ring.ts`,
  );
}

function campaignOf(system: System, { level }: CampaignFailure): AnyCampaignService {
  try {
    return campaignAt(system, level);
  } catch (error) {
    throw new UsageError(`in the failure file, ${(error as RangeError).message}`);
  }
}

/** How many of the last steps are told. */
const TOLD = 60;

/** `ironfleet replay` of a model's trace: the system takes the same steps. */
export async function replayModel(
  path: string,
  content: unknown,
  options: ReplayOptions,
): Promise<number> {
  const { system, level, json } = options;
  if (system === undefined) {
    throw new UsageError(
      `${path} is the trace of a model; say of which system: --system ./mine.ts`,
    );
  }
  const { record, refusal, parting, compared, others } = followTrace(
    serviceAt(await loadSystem(system), level),
    path,
    content,
  );
  const story = storyOf(record);
  const isSame = refusal === undefined && parting === undefined;
  if (json) {
    const verdict = isSame ? 'allowed' : 'refused';
    const { boundary, clause, message } = refusal ?? {};
    printReport(JSON.stringify({ verdict, boundary, clause, message, story, parting, compared }));
  } else {
    const skipped = Math.max(0, story.length - TOLD);
    printReport(
      [
        formatStepTable([...(skipped > 0 ? [{ leftOut: skipped }] : []), ...story.slice(skipped)]),
        '',
        refusal?.message ?? (parting ? tellParting(parting) : 'The system does as the trace says.'),
        `Compared: ${compared.join(', ')}.`
          + (others.length === 0 ? '' : ` The system does not have: ${others.join(', ')}.`),
      ].join('\n'),
    );
  }
  return writeResults(isSame ? 0 : 1, () => writeViews(record, options));
}

function serviceAt(system: System, level: Level | undefined): AnyCampaignService {
  try {
    return campaignAt(system, level);
  } catch (error) {
    throw new UsageError((error as RangeError).message);
  }
}
