/** # The command `ironfleet campaign`: conducts a campaign in threads, prints its verdict, and writes its files */

import { exitCodeOf, stopSignal } from '../../../impl/server/stopSignals.ts';
import { prepareFile } from '../../../impl/storage/outputFile.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { CampaignRequest, CampaignResult } from '../../campaign/campaign.ts';
import type { Corpus } from '../../campaign/corpus.ts';
import { failuresIn } from '../../campaign/counterexamples/violationSet.ts';
import { conductCampaign } from '../../campaign/phases/conduct.ts';
import { formatStall } from '../../campaign/phases/minority.ts';
import { openCorpus } from '../../campaign/phases/savedFailures.ts';
import { runAsync } from '../../campaign/phases/task.ts';
import { briefReport, formatExploredViolation, report, reportJson } from '../../campaign/report.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import { verdictOf } from '../../campaign/verdict.ts';
import { failureVerdictLine } from '../../campaign/verdictLine.ts';
import type { System } from '../../models/system.ts';
import type { OpenQueue } from '../../queue/openQueue.ts';
import { historyOf } from '../../record/recordHistory.ts';
import { BATCH_THREAD, loadSystem } from '../../registry/load.ts';
import { makeReportFolder, writeReport } from '../../reports/report/writeReport.ts';
import { isBrief } from '../output/brief.ts';
import { printReport, printReportPath } from '../output/printReport.ts';
import { writeResults } from '../output/writeResults.ts';
import {
  earlySaveCallbacks,
  type FormattedFailure,
  saveFailure,
  showFailure,
} from './campaignFailures.ts';
import {
  type CampaignCommandOptions,
  type CampaignPlan,
  campaignOf,
  planCampaign,
  valuesToList,
} from './campaignPlan.ts';
import { threadedRunner } from './campaignRun.ts';
import { annotationOf, writeJunitFile } from './ciReport.ts';

type ResultPrinter = (request: CampaignRequest, result: CampaignResult) => void;

const reportPrinter =
  (options: CampaignCommandOptions): ResultPrinter =>
  (request, result) =>
    printReport((isBrief(options) ? briefReport : report)(request, result));

/** Runs a campaign and reports its result. Returns the exit code. */
export async function campaignCommand(
  nameOrPath: string,
  options: CampaignCommandOptions,
  printResult = reportPrinter(options),
): Promise<number> {
  const system = await loadSystem(nameOrPath, { hostsOnly: options.level !== 'program' });
  if (system.userClass !== undefined) {
    const { classCampaignCommand } = await import('./classCampaignCommand.ts');
    return classCampaignCommand(nameOrPath, options);
  }
  const values = valuesToList(system, options);
  if (values !== undefined) {
    printReport(options.json ? JSON.stringify(values) : values.join('\n'));
    return 0;
  }
  const plan = await planCampaign(system, nameOrPath, options);
  prepareOutputs(plan);
  const corpus =
    options.corpus === undefined
      ? undefined
      : openCorpus(options.corpus, plan.service, plan.request.options, options.corpusSize);
  const queue = await queueFor(nameOrPath, options.queue);
  const outcome = await runPlan(plan, nameOrPath, corpus, queue).finally(() => queue?.close());
  printNotes(corpus?.writeError, corpus?.overflowWarning, hintFor(system, outcome));
  printOutcome(outcome, options, printResult);
  const writers = fileWriters(plan, outcome);
  return writeResults(exitCodeFor(outcome), ...writers, () => queue?.requireRedis());
}

/** Throws a UsageError before the campaign starts if a requested output cannot be written. */
function prepareOutputs({ failureFile, junitFile, options }: CampaignPlan): void {
  if (options.report !== undefined) makeReportFolder(options.report);
  if (junitFile !== undefined) prepareFile(junitFile, 'the JUnit file');
  try {
    prepareFile(failureFile, 'a counterexample');
  } catch (error) {
    // Only warn about the default file: the user did not request it, and a green campaign does not write it.
    if (options.failureFile !== undefined || !(error instanceof UsageError)) throw error;
    printNotes(`${error.message}; give another --failure-file`);
  }
}

/** Opens the queue, if one was requested. Its code is loaded only then. */
async function queueFor(nameOrPath: string, url: CampaignCommandOptions['queue']) {
  if (url === undefined) return undefined;
  const { openQueue } = await import('../../queue/openQueue.ts');
  return openQueue(url, nameOrPath, BATCH_THREAD);
}

type Outcome = Awaited<ReturnType<typeof runPlan>>;

/** Conducts the campaign, and formats its first failure as the counterexample. */
async function runPlan(
  { system, service, request: ownRequest, companions, failureFile, options }: CampaignPlan,
  nameOrPath: string,
  corpus: Corpus | undefined,
  queue: OpenQueue | undefined,
) {
  const serviceOf = ({ service: owner, level }: CampaignFailure): AnyCampaignService =>
    companions.find((each) => each.service.name === owner)?.service ?? campaignOf(system, level);
  const notes: string[] = [];
  const runner = threadedRunner({
    service,
    companions,
    queue,
    corpus,
    showsProgress: !options.json,
    note(text) {
      notes.push(text);
      printNotes(text);
    },
    ...earlySaveCallbacks(failureFile, ownRequest.module, corpus),
  });
  const { request, result } = await runAsync(
    conductCampaign({ service, request: ownRequest, corpus, serviceOf }, runner),
  );
  const { failure, exploredViolation } = result;
  const replayed =
    failure && (await showFailure(serviceOf(failure), failure, options.report !== undefined));
  // The verdict describes the rerun whose steps are printed. A saved failure may have failed at another step.
  const shown = {
    ...result,
    failure: failure && { ...failure, refusal: replayed?.violation ?? failure.refusal },
  };
  const explored = exploredViolation && formatExploredViolation(exploredViolation, nameOrPath);
  const stall = result.minority?.stall;
  const stalled = stall && (await showFailure(service, stall, false));
  const text = [explored, replayed?.text, stalled?.text].filter(Boolean).join('\n\n');
  const counterexample: FormattedFailure | undefined =
    text === '' ? undefined : { violation: undefined, place: undefined, ...replayed, text };
  return { request, result, shown, counterexample, notes };
}

function hintFor({ serverCampaign }: System, { request, result }: Outcome): string | undefined {
  const isGreenAtImpl = request.level === 'impl' && verdictOf(request, result) === 'green';
  return isGreenAtImpl && serverCampaign
    ? `to check sockets and files too, run campaign ${serverCampaign}`
    : undefined;
}

function printOutcome(outcome: Outcome, options: CampaignCommandOptions, print: ResultPrinter) {
  const { request, result, shown, counterexample } = outcome;
  const signal = stopSignal();
  if (signal.aborted) process.stderr.write(`Interrupted by ${signal.reason}; seen so far:\n`);
  if (options.json) printReport(reportJson(request, result));
  else print(request, shown);
  if (counterexample) {
    const stall = shown.minority?.stall;
    const verdict = shown.failure
      ? failureVerdictLine(shown.failure)
      : (shown.exploredViolation?.verdict ?? (stall && `NOT GREEN: ${formatStall(stall)}.`));
    if (!options.json) printReport(`\n${counterexample.text}`);
    if (isBrief(options)) printReport(`\n${verdict}`);
  }
  if (options.ci) process.stderr.write(`${annotationOf(request, shown, counterexample)}\n`);
}

function exitCodeFor({ request, result }: Outcome): number {
  const verdict = verdictOf(request, result);
  if (result.stoppedBy === 'signal' && verdict !== 'refused')
    return exitCodeOf(stopSignal().reason);
  return verdict === 'green' ? 0 : 1;
}

/** Returns one callback for each output: the failure files, the HTML report and the JUnit file. */
function fileWriters(
  { system, name, options, failureFile, junitFile, request: { module } }: CampaignPlan,
  outcome: Outcome,
) {
  const { request, result, shown, counterexample, notes } = outcome;
  return [
    ...[failuresIn(result), result.minority?.stall ?? []].flat().map((each, index) => () => {
      const written = saveFailure(failureFile, module, each, index);
      if (!options.json) printReport(isBrief(options) ? written : `\n${written}`);
    }),
    () => {
      if (options.report === undefined) return;
      const history = historyOf(name, counterexample?.violation);
      const campaign = { request, result, notes: notes.concat(hintFor(system, outcome) ?? []) };
      // A failure that does not reproduce has no behaviour to show.
      const behaviour = result.failure?.repeats === false ? undefined : counterexample?.record;
      printReportPath(writeReport(options.report, { behaviour, history, campaign }));
    },
    () => junitFile !== undefined && writeJunitFile(junitFile, request, shown, counterexample),
  ];
}

function printNotes(...notes: readonly (string | undefined)[]): void {
  for (const note of notes) {
    if (note !== undefined) process.stderr.write(`NOTE - ${note}\n`);
  }
}
