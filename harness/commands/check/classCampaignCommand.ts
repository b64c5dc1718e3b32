/** # `ironfleet campaign` and `ironfleet replay` for a module that passes a class to `defineServer` */
import { randomInt } from 'node:crypto';
import { parse } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { exitCodeOf, stopSignal } from '../../../impl/server/stopSignals.ts';
import { prepareFile } from '../../../impl/storage/outputFile.ts';
import { formatCommand } from '../../../impl/support/shellQuote.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { checkedService } from '../../../refinement/apps/checkedService.ts';
import { flagOf } from '../../campaign/generation/settings.ts';
import { loadSystem } from '../../registry/load.ts';
import { transcriptsInOtherProcess } from '../../registry/otherProcess.ts';
import { runEvents } from '../../services/apps/checkService.ts';
import {
  ClassCampaign,
  type Finding,
  type Version,
} from '../../services/apps/userClass/classCampaign.ts';
import {
  eventsAsJson,
  parseClassFailure,
  writeClassFailure,
} from '../../services/apps/userClass/failureFile.ts';
import {
  formatDeployments,
  formatFinding,
  formatTally,
  locate,
  uncheckedBy,
} from '../../services/apps/userClass/report.ts';
import {
  DEFAULT_LENGTH,
  DEFAULT_RUNS,
  requestsOf,
} from '../../services/apps/userClass/sequences.ts';
import { assessClass } from '../../services/apps/userClass/verdict.ts';
import { withoutOutput } from '../../services/apps/userClass/withoutOutput.ts';
import { printReport } from '../output/printReport.ts';
import { showProgress } from '../output/progress.ts';
import { writeResults } from '../output/writeResults.ts';
import { formatAnnotation, locationInRepository, writeJunitChecks } from './ciReport.ts';

interface Options {
  readonly runs?: number;
  readonly time?: number;
  readonly seed?: number;
  readonly steps?: number;
  readonly previous?: string;
  readonly strict?: boolean;
  readonly failureFile?: string;
  readonly ci?: boolean;
  readonly junit?: string;
  readonly json?: boolean;
}

/** `--jobs` and `--verbose` have no effect, but scripts pass them to all campaigns. */
const CAMPAIGN_OPTIONS = [
  'runs',
  'time',
  'seed',
  'steps',
  'previous',
  'strict',
  'failureFile',
  'ci',
  'junit',
  'json',
  'jobs',
  'verbose',
];

const MAX_STEPS = 1_000_000;

/** Returns the exit code. */
export async function classCampaignCommand(module: string, options: Options): Promise<number> {
  rejectOtherOptions(options, CAMPAIGN_OPTIONS);
  const { previous, seed = randomInt(2 ** 31), steps = DEFAULT_LENGTH } = options;
  if (steps > MAX_STEPS) throw new UsageError(`--steps must be at most ${MAX_STEPS}`);
  const { name } = parse(module);
  const path = options.failureFile ?? `${name}.failure.json`;
  const junit = options.junit ?? (options.ci ? `${name}.junit.xml` : undefined);
  if (junit !== undefined) prepareFile(junit, 'the JUnit file');
  if (options.failureFile !== undefined) prepareFile(path, 'a counterexample');
  const campaign = await loadCampaign(module, previous);
  const seconds = await runWithProgress(campaign, { ...options, seed, steps });

  const { findings, hasFailed, deployments, tally } = campaign;
  const service = campaign.current.service.serviceName;
  const signal = stopSignal();
  const { verdict, caveats, conclusion } = assessClass(campaign, {
    strict: options.strict,
    isInterrupted: signal.aborted,
    formatIgnore: (names) => `add to ${module}: export const ignore = ${names};`,
  });
  const unchecked = uncheckedBy(campaign, steps);
  const text = paragraphs(
    `Campaign of the service ${service}, seed ${seed}\n${formatTally(campaign)}`,
    ...findings.map((each) => formatFinding(each, module)),
    formatDeployments(campaign),
    (findings.length === 0 || deployments.length > 0)
      && ['Not checked:', ...unchecked].join('\n  '),
    conclusion,
  );
  const json = {
    verdict,
    service,
    module,
    previous,
    seed,
    seconds,
    tally,
    findings: findings.map((each) => findingAsJson(each, module)),
    deployments,
    caveats,
    unchecked,
  };
  if (signal.aborted) process.stderr.write(`Interrupted by ${signal.reason}; seen so far:\n`);
  printReport(options.json ? JSON.stringify(json) : text);
  const isGreen = verdict === 'green';
  if (options.ci) {
    const at = { ...locationInRepository(json.findings[0]?.source), title: `campaign ${service}` };
    const level = !isGreen ? 'error' : caveats.length > 0 ? 'warning' : 'notice';
    process.stderr.write(`${formatAnnotation(level, at, text)}\n`);
  }
  const testCase = {
    name: 'the class keeps the rules for a service',
    outcome: isGreen ? 'passed' : 'failed',
    text: conclusion,
    details: text,
  } as const;
  const isInterrupted = signal.aborted && !hasFailed;
  return writeResults(
    isInterrupted ? exitCodeOf(signal.reason) : isGreen ? 0 : 1,
    () => junit && writeJunitChecks(junit, { service, level: 'impl' }, [testCase], seconds),
    () => {
      if (!hasFailed) return;
      writeClassFailure(path, { module, previous, findings });
      if (!options.json)
        printReport(`Written to ${path}; see it again with: ${formatCommand('replay', path)}`);
    },
  );
}

/** Returns the exit code. */
export async function replayClassFailure(
  path: string,
  content: unknown,
  options: { readonly system?: string; readonly full?: boolean; readonly json?: boolean },
): Promise<number> {
  rejectOtherOptions(options, ['system', 'full', 'json']);
  const saved = parseClassFailure(path, content);
  const module = options.system ?? saved.module;
  const campaign = await loadCampaign(module, saved.previous);
  const replay = () =>
    saved.findings.flatMap(({ check, events }) => campaign.replay(check, events) ?? []);
  const findings = options.full && !options.json ? replay() : withoutOutput(replay);
  const json = {
    verdict: findings.length > 0 ? 'refused' : 'allowed',
    findings: findings.map((each) => findingAsJson(each, module)),
  };
  const text =
    paragraphs(...findings.map((each) => formatFinding(each, module, options.full)))
    || 'These steps pass now. Run the campaign again, because module state may depend on earlier sequences.';
  printReport(options.json ? JSON.stringify(json) : text);
  return findings.length > 0 ? 1 : 0;
}

function rejectOtherOptions(options: object, supported: readonly string[]): void {
  const other = Object.keys(options).find((name) => !supported.includes(name));
  if (other === undefined) return;
  throw new UsageError(
    `${flagOf(other)} does not apply to a service class; its options are ${supported.map(flagOf).join(', ')}`,
  );
}

async function loadCampaign(module: string, previousModule?: string): Promise<ClassCampaign> {
  const current = await loadVersion(module);
  const previous =
    previousModule === undefined ? undefined : await loadVersion(previousModule, current);
  if (previous?.service === current.service) {
    throw new UsageError(
      `${module} and ${previousModule} have the same class; give --previous a copy of the deployed code, with the files that it imports`,
    );
  }
  return new ClassCampaign(current, previous, (sequences) =>
    transcriptsInOtherProcess(module, sequences),
  );
}

/** A version without a generator uses that of its successor. */
async function loadVersion(module: string, successor?: Version): Promise<Version> {
  const { userClass } = await loadSystem(module, { hostsOnly: true });
  if (userClass === undefined) throw new UsageError(`${module} passes no class to defineServer`);
  const request = userClass.request ?? successor?.request;
  const { service, application, ignore = [] } = userClass;
  if (!Array.isArray(ignore) || ignore.some((name) => typeof name !== 'string'))
    throw new UsageError(`${module} exports \`ignore\`, which must be an array of strings`);
  const checkApplication: Version['checkApplication'] =
    application
    && ((events) => runEvents(checkedService(service, application, { every: 1 }), events));
  if (typeof request === 'function')
    return { ...userClass, checkApplication, requests: requestsOf(request) };
  throw new UsageError(
    `${module} exports no generator of requests; add a function that makes each kind, such as: `
      + "export const request = ({ id, choose }) => new TextEncoder().encode(choose(['tea', 'coffee']));",
  );
}

/** The interval at which the campaign handles signals and shows its progress. */
const TURN_SECONDS = 0.1;

/** Returns the seconds that it took. */
async function runWithProgress(
  campaign: ClassCampaign,
  options: Options & { readonly seed: number; readonly steps: number },
): Promise<number> {
  const { seed, steps, json, time = Number.POSITIVE_INFINITY } = options;
  const runs = options.runs ?? (options.time ? Number.POSITIVE_INFINITY : DEFAULT_RUNS);
  const startedAt = performance.now();
  const seconds = () => (performance.now() - startedAt) / 1_000;
  const progress = showProgress(`campaign ${campaign.current.service.serviceName}`, 100, !json);
  const signal = stopSignal();
  const sequences = campaign.run(seed, runs, steps);
  /** Returns false if the campaign is over. */
  const runTurn = (): boolean => {
    const turnEnd = seconds() + TURN_SECONDS;
    while (!sequences.next().done && seconds() < time && !signal.aborted)
      if (seconds() >= turnEnd) return true;
    return false;
  };
  try {
    while (withoutOutput(runTurn)) {
      const done = campaign.tally.sequences;
      progress.update(100 * Math.max(done / runs, seconds() / time), `${done} sequences`);
      await setImmediate();
    }
    if (!signal.aborted) withoutOutput(() => campaign.compareProcesses());
  } catch (error) {
    // Ctrl-C ends the second process, too, before this one has handled it.
    await setTimeout(1_000 * TURN_SECONDS);
    if (!signal.aborted) throw error;
  } finally {
    progress.stop();
  }
  return seconds();
}

function findingAsJson(finding: Finding, module: string) {
  const { check, events, violation } = finding;
  const { boundary, clause, message } = violation;
  return {
    check,
    boundary,
    clause,
    message,
    source: locate(finding, module),
    events: eventsAsJson(events),
  };
}

const paragraphs = (...texts: readonly (string | false)[]): string =>
  texts.filter(Boolean).join('\n\n');
