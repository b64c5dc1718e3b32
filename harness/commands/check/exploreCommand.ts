/**
 * # The command `ironfleet explore`
 *
 * Model-checks each *instance*, a small configuration of the system, in parallel if possible. A *mutant* has a bug that
 * `--wrong` planted. Its instances are explored in turn, and only until one has a violation, which *kills* it.
 */

import { plural, showCount } from '../../../impl/support/counts.ts';
import { storedActionNames } from '../../../impl/trace/storedActionNames.ts';
import { firstItems } from '../../campaign/firstItems.ts';
import { type CampaignSettings, LIST } from '../../campaign/generation/settings.ts';
import type { ExploreOptions, SearchBound } from '../../explorer/engine/breadthFirst.ts';
import {
  type ExploredInstance,
  type SystemExploration,
  settingsBySize,
} from '../../explorer/exploration.ts';
import {
  exploreInstance,
  hasCounterexample,
  NOT_REQUESTED,
} from '../../explorer/exploreInstance.ts';
import { exploreUntilViolation } from '../../explorer/exploreUntilViolation.ts';
import {
  type Consent,
  explorationGaps,
  type Unexplored,
} from '../../explorer/results/explorationGaps.ts';
import {
  counterexampleRecord,
  findingsOf,
  type InstanceFindings,
} from '../../explorer/results/findings.ts';
import {
  assumptionsOf,
  combinedJson,
  type InstanceStatistics,
  type SummaryOptions,
  summary,
} from '../../explorer/results/systemReport.ts';
import { simulatePath } from '../../explorer/simulatedPath.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { loadExploration, loadSystem } from '../../registry/load.ts';
import { isScenarioFile } from '../../reports/export/exportFile.ts';
import { checkExitCode, formatGaps, gapsJson } from '../../traces/gaps.ts';
import { isBrief, repeatHint } from '../output/brief.ts';
import { printReport } from '../output/printReport.ts';
import { saveScenario, withoutScenarioExport } from '../output/saveScenario.ts';
import { writeResults } from '../output/writeResults.ts';
import { prepareViews, writeViews } from '../output/writeViews.ts';
import type { ExploreCommandOptions } from './exploreCommandOptions.ts';
import { checksOf, exploreInParallel, TimeBudget } from './exploreInParallel.ts';
import { exploreWithProgress } from './exploreProgress.ts';

/** Explores the instances of a system and reports the results. Returns the exit code. */
export async function exploreCommand(
  nameOrPath: string,
  options: ExploreCommandOptions,
): Promise<number> {
  const { name, exploration } = await loadExploration(nameOrPath);
  const { settings, mistakes, note } = exploration;
  const entries = Object.entries(options).filter(([option]) => Object.hasOwn(settings, option));
  const chosenSettings = Object.fromEntries(entries) as CampaignSettings;
  const isMutant = mistakes !== undefined && chosenSettings['wrong'] !== undefined;
  if (isMutant && chosenSettings['wrong'] === LIST) {
    process.stdout.write(`${options.json ? JSON.stringify(mistakes) : mistakes.join('\n')}\n`);
    return 0;
  }
  // Each read of `aborted` is a heartbeat for the main thread. This first one starts its detection of hung user code.
  options.signal.aborted;
  const { json = false, strict, report: folder } = options;
  const startedAt = performance.now();
  const { results, unexplored } = await exploreAllSizes(
    { system: nameOrPath, name, exploration, settings: chosenSettings, isMutant },
    options,
  );
  const figures = results.map((result) => result.figures);
  const hasViolation = figures.some(hasCounterexample);
  const gaps = explorationGaps(figures, unexplored, consentOf(options, chosenSettings));
  const mutantSurvived = isMutant && !hasViolation && isExhaustive(results, unexplored);
  const seconds = (performance.now() - startedAt) / 1_000;
  const otherSizes = sizesLeftOut(exploration, chosenSettings);
  const bounds = typedBounds(figures, options);
  const lines = json
    ? [
        storedActionNames(nameOrPath).encodeAll(
          formatJson(results, unexplored, {
            otherSizes,
            typedBounds: bounds,
            ...gapsJson(gaps, strict),
          }),
        ),
      ]
    : [
        formatSummary(
          results,
          unexplored,
          {
            note: mutantSurvived ? MUTANT_SURVIVED : note,
            seconds,
            missing: [
              ...(otherSizes.length > 0
                ? [`--hosts left out ${otherSizes.join(' and ')} hosts`]
                : []),
              ...(bounds.length > 0 ? [`you set ${bounds.join(', ')}`] : []),
            ],
          },
          options,
        ),
        ...formatGaps(gaps, strict),
      ];
  process.stdout.write(`${lines.join('\n')}\n`);
  const system = isScenarioFile(options.export ?? '') ? await loadSystem(nameOrPath) : undefined;
  return writeResults(checkExitCode(hasViolation, gaps, strict), () => {
    if (folder !== undefined || options.export !== undefined)
      writeCounterexamples(results, withoutScenarioExport(options));
    const first = results.find((result) => hasCounterexample(result.figures));
    if (system && first)
      saveScenario(options.export, system, nameOrPath, () => simulate(system, first));
  });
}

interface Subject {
  /** The name or path, as it was typed. */
  readonly system: string;
  readonly name: string;
  readonly exploration: SystemExploration;
  readonly settings: CampaignSettings;
  readonly isMutant: boolean;
}

/** Explores the instances of each size (number of hosts) in turn, until one has a violation. */
async function exploreAllSizes(
  { system, name, exploration, settings: chosenSettings, isMutant }: Subject,
  options: ExploreCommandOptions,
): Promise<{ readonly results: readonly InstanceFindings[]; readonly unexplored: Unexplored }> {
  const { json = false, signal, jobs } = options;
  const results: InstanceFindings[] = [];
  const onResult = (result: InstanceFindings): void => {
    if (!json) printInstance(result, results, options);
    results.push(result);
  };
  const time = new TimeBudget(options.maxSeconds);
  let startedCount = 0;
  /** Returns `undefined` if the time has run out or a signal has arrived. The first search starts regardless. */
  const exploreOne = (
    instance: ExploredInstance,
    maxStates = options.maxStates,
    searchesLeft = 1,
  ): InstanceFindings | undefined => {
    const maxSeconds = time.share(searchesLeft);
    if (startedCount++ > 0 && (signal.aborted || maxSeconds === 0)) return undefined;
    const search = (bounds: ExploreOptions) =>
      exploreInstance(instance, { ...bounds, ...checksOf(options) });
    return findingsOf(name, exploreWithProgress({ ...options, maxStates, maxSeconds }, search));
  };
  const sizes = settingsBySize(exploration, chosenSettings);
  const notBegun: string[] = [];
  let leftOut = 0;
  for (const [sizeIndex, settings] of sizes.entries()) {
    const instances = exploration.instances(settings);
    if (sizeIndex === 0) prepareViews(options);
    // An estimate of the instances of later sizes, which share the time limit.
    const later = instances.length * (sizes.length - sizeIndex - 1);
    if (isMutant) {
      for (const result of exploreUntilViolation(instances, options.maxStates, exploreOne))
        onResult(result);
    } else if (Math.min(jobs, instances.length) > 1) {
      const task = { system, settings, instances: instances.length, later };
      await exploreInParallel(task, { ...options, time }, onResult);
    } else {
      for (const [index, instance] of instances.entries()) {
        const result = exploreOne(instance, options.maxStates, instances.length - index + later);
        if (result === undefined) break;
        onResult(result);
      }
    }
    const hasViolation = results.some(({ figures }) => hasCounterexample(figures));
    const explored = new Set(results.map(({ figures }) => figures.instance.name));
    // Once a mutant is killed, the remaining instances are not needed.
    if (!(isMutant && hasViolation))
      notBegun.push(...instances.flatMap((each) => (explored.has(each.name) ? [] : each.name)));
    leftOut += exploration.leftOut?.(settings) ?? 0;
    if (hasViolation) break;
  }
  return { results, unexplored: { notBegun, leftOut, isInterrupted: signal.aborted } };
}

const LIMIT_FLAGS = [
  ['maxStates', '--max-states'],
  ['maxSeconds', '--max-seconds'],
  ['maxMemory', '--max-memory'],
] as const;

/** The limits that the user typed. Unlike a default limit, reaching one of them does not make the result NOT GREEN. */
const consentOf = ({ typed }: ExploreCommandOptions, settings: CampaignSettings): Consent => ({
  ...typed,
  limits: LIMIT_FLAGS.flatMap(([limit]) => (typed[limit] === undefined ? [] : limit)),
  hasLivenessLimit: typed.maxLivenessStates !== undefined,
  isNarrowed: Object.values(settings).some((value) => value !== undefined),
});

/** The listed sizes that `--hosts` excludes. */
const sizesLeftOut = (
  { sizes = [] }: SystemExploration,
  { hosts }: CampaignSettings,
): readonly number[] => (hosts === undefined ? [] : sizes.filter((size) => size !== hosts));

/** The user's own bounds that have cut a check short. */
function typedBounds(
  figures: readonly InstanceStatistics[],
  { typed }: ExploreCommandOptions,
): readonly string[] {
  const cutsOf = (bounds: readonly SearchBound[] = []) => bounds.map(({ bound }) => bound);
  const cuts = figures.flatMap(({ found }) => cutsOf(found.bounds));
  const livenessCuts = figures.flatMap(({ liveness }) => cutsOf(liveness?.bounds));
  if (livenessCuts.includes('maxSeconds')) cuts.push('maxSeconds');
  const isTooLarge =
    livenessCuts.includes('maxStates') || figures.some((each) => each.isTooLargeForLiveness);
  const hasConstraint = figures[0]?.instance.named?.constraint === 'exploreWhile';
  return [
    ...(hasConstraint && cuts.includes('constraint') ? ['`exploreWhile`'] : []),
    ...LIMIT_FLAGS.flatMap(([limit, flag]) =>
      typed[limit] !== undefined && cuts.includes(limit) ? `${flag} ${typed[limit]}` : [],
    ),
    ...(typed.maxLivenessStates !== undefined && isTooLarge
      ? [`--max-liveness-states ${typed.maxLivenessStates}`]
      : []),
    ...(figures.some((each) => each.whyNotLiveness === NOT_REQUESTED) ? ['--no-liveness'] : []),
  ];
}

/** True if all instances were explored, and only the system's own state constraint limited the searches. */
const isExhaustive = (
  results: readonly InstanceFindings[],
  { notBegun, leftOut }: Unexplored,
): boolean =>
  notBegun.length + leftOut === 0
  && results.every(({ figures: { found } }) =>
    found.bounds.every(({ bound }) => bound === 'constraint'),
  );

const formatJson = (
  results: readonly InstanceFindings[],
  { notBegun, leftOut }: Unexplored,
  verdict: object,
): string =>
  JSON.stringify({
    ...combinedJson(
      results.map(({ figures }) => figures),
      results.map((result) => result.json),
      notBegun,
    ),
    ...(leftOut > 0 && { leftOut }),
    ...verdict,
  });

function formatSummary(
  results: readonly InstanceFindings[],
  { notBegun, leftOut }: Unexplored,
  { note, seconds, missing = [] }: SummaryOptions,
  options: ExploreCommandOptions,
): string {
  const omittedNote = `${showCount(leftOut)} more combinations of settings are too many to explore; choose some`;
  const text = summary(
    results.map(({ figures }) => figures),
    {
      notBegun,
      missing: [...(leftOut > 0 ? [omittedNote] : []), ...missing],
      note,
      seconds,
      isBrief: isBrief(options),
    },
  );
  if (!isBrief(options)) return text;
  const unlisted = results.length - MAX_BRIEF_INSTANCES;
  const notes = [...new Set(results.flatMap(({ brief }) => brief.notes))];
  return [
    ...(unlisted > 0 ? [`and ${plural(unlisted, 'more instance')}`] : []),
    ...firstItems(notes, MAX_BRIEF_NOTES),
    formatBriefViolation(results, options) ?? text,
  ].join('\n');
}

const MAX_BRIEF_INSTANCES = 14;
const MAX_BRIEF_NOTES = 5;

function printInstance(
  result: InstanceFindings,
  earlier: readonly InstanceFindings[],
  options: ExploreCommandOptions,
): void {
  if (!isBrief(options)) {
    // `about` is the instance's description, which the short report omits.
    const isKnown = earlier.some(({ about }) => about.join() === result.about.join());
    process.stdout.write(`${isKnown ? result.shortReport : result.report}\n\n`);
  } else if (earlier.length < MAX_BRIEF_INSTANCES) {
    const { line } = result.brief;
    const width = process.stdout.columns || line.length;
    printReport(line.length > width ? `${line.slice(0, width - 1)}…` : line);
  }
}

/** Shows the first counterexample, and repeats its verdict. */
function formatBriefViolation(
  results: readonly InstanceFindings[],
  options: ExploreCommandOptions,
): string | undefined {
  const [first, ...others] = results.filter(({ figures }) => hasCounterexample(figures));
  if (first === undefined) return undefined;
  const { counterexample = '' } = first.brief;
  const more = others.length > 0 ? `, and in ${others.length} more; --verbose shows all` : '';
  return [
    '',
    counterexample,
    '',
    `Found in ${first.figures.instance.name}${more}.`,
    ...assumptionsOf([first.figures]),
    ...counterexample.split('\n', 1),
    repeatHint(options),
  ].join('\n');
}

const MUTANT_SURVIVED =
  'This mutant survives in all of these small instances. Campaigns try larger ones, with other settings.';

/** Repeats a counterexample in the simulator. There is no schedule if it has no violation there. */
function simulate(system: System, { simulated }: InstanceFindings) {
  const { config, path = [] } = simulated ?? {};
  const outcome =
    simulated && simulatePath(campaignAt(system, 'protocol').behaviours(config), path);
  return { config, level: 'protocol', schedule: outcome?.violation && outcome.schedule } as const;
}

/** Writes an HTML report for each counterexample, and exports only the first. */
function writeCounterexamples(
  results: readonly InstanceFindings[],
  options: Pick<ExploreCommandOptions, 'report' | 'export'>,
): void {
  const records = results.flatMap((result) => counterexampleRecord(result) ?? []);
  for (const [index, record] of records.entries()) {
    writeViews(record, index === 0 ? options : { ...options, export: undefined });
  }
  if (records.length > 0) return;
  process.stderr.write('No violation was found, so there is no counterexample to show\n');
}
