/** # A campaign in a test: it runs in the test's thread, and throws an Error unless it is green */

import { plural } from '../../impl/support/counts.ts';
import { terminalText } from '../../impl/support/terminalText.ts';
import { show } from '../../spec/framework/difference.ts';
import { addTally, type BatchResult, emptyTally } from '../campaign/batch.ts';
import { type CampaignFailure, isPlanned } from '../campaign/behaviour/failure.ts';
import type { CampaignRequest, CampaignResult } from '../campaign/campaign.ts';
import { explainFailure } from '../campaign/counterexamples/explainFailure.ts';
import { type CampaignTally, neverHappened } from '../campaign/coverage/coverage.ts';
import { formatGaps, missedGoals, notesIn, transcriptsIn } from '../campaign/coverage/gaps.ts';
import type { CampaignOptions } from '../campaign/generation/settings.ts';
import { conductCampaign } from '../campaign/phases/conduct.ts';
import {
  type ExplorationResult,
  formatDeadlock,
  NOTHING_EXPLORED,
} from '../campaign/phases/exploration.ts';
import { type RunChoices, requestFor } from '../campaign/phases/request.ts';
import { runInThisThread } from '../campaign/phases/runInThisThread.ts';
import { runSync } from '../campaign/phases/task.ts';
import { formatExploredViolation, unreachableHint } from '../campaign/report.ts';
import type { AnyCampaignService } from '../campaign/services.ts';
import { assess, verdictOf } from '../campaign/verdict.ts';
import { exploreInThisThread } from '../explorer/campaignExploration.ts';
import type { SystemExploration } from '../explorer/exploration.ts';
import type { Level } from '../simulator/simulatedLevel.ts';
import { pathOrText } from './scenarios/scenarios.ts';
import { campaignAt, type System } from './system.ts';

interface TestOptions
  extends CampaignOptions,
    Pick<RunChoices, 'seed' | 'runs' | 'strict' | 'allowDeadlock'> {
  readonly level?: Level;
  readonly from?: string | URL;
}

/** The seed of the extra behaviours that run while coverage is incomplete. It is fixed, so that a test is not flaky. */
export const FALLBACK_SEED = 1;

export class TestCampaign {
  readonly service: AnyCampaignService;
  readonly request: CampaignRequest;
  readonly #system: System;
  readonly #exploration: SystemExploration | undefined;
  readonly #options: Omit<TestOptions, 'seed' | 'runs'>;
  readonly #tally = emptyTally();
  /** The notes so far, without their counts and examples. */
  readonly #noted = new Set<string>();
  #explored: ExplorationResult | undefined;
  #result: CampaignResult | undefined;
  #failure: CampaignFailure | undefined;
  #repeatHint: string | undefined;

  constructor(
    system: System,
    exploration: SystemExploration | undefined,
    { seed, runs, ...options }: TestOptions,
  ) {
    const { level, strict, allowDeadlock, from: source, ...own } = options;
    const from = source && pathOrText(source);
    const campaignOptions = from ? { ...own, settings: { ...own.settings, from } } : own;
    this.service = campaignAt(
      system,
      level ?? system.scenarios?.levelOf(campaignOptions.settings ?? {}),
    );
    this.request = requestFor(this.service, campaignOptions, { seed, runs, strict, allowDeadlock });
    this.#system = system;
    this.#exploration = exploration;
    this.#options = from ? { ...options, from } : options;
  }

  get behaviours(): number {
    return this.#tally.behaviours;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /**
   * Runs the campaign's phases, and throws unless it is green. `runBehaviours` must run the random phase, through
   * `add`, `runRandom` or `runUntilGreen`. A further call adds behaviours to the same campaign.
   */
  conduct(runBehaviours: (request: CampaignRequest) => void): void {
    const { service, request } = this;
    const serviceOf = ({ level }: CampaignFailure) => campaignAt(this.#system, level);
    this.#failure = undefined;
    const task = conductCampaign(
      { service, request, serviceOf },
      {
        smokeTest: (first) => this.#smokeTest(first),
        explore: () => this.#explore(),
        run: (remaining) => {
          runBehaviours(remaining);
          return this.#resultOf(this.#tally);
        },
        note: (text) => this.#warnOnce([text], `${service.name}: ${text}`),
      },
    );
    const { result } = runSync(task);
    const { failure, exploredViolation } = result;
    const violations = [
      this.#explored?.impurity,
      exploredViolation?.verdict,
      exploredViolation && formatExploredViolation(exploredViolation),
      failure && explainFailure(serviceOf(failure), failure).text,
      failure && this.#repeatHint,
    ].filter((text) => text !== undefined);
    if (violations.length > 0) throw new Error(violations.join('\n\n'));
    if (verdictOf(request, result) !== 'green') throw new Error(this.#formatNotGreen(result));
    this.#result = result;
  }

  /** Records behaviours. `repeatHint` follows their counterexample, if they have one. */
  add({ tally, failure }: BatchResult, repeatHint?: string): void {
    addTally(this.#tally, tally);
    this.#failure = failure;
    this.#repeatHint = repeatHint;
  }

  runRandom(
    { seed, runs, searchesDeep }: Pick<CampaignRequest, 'seed' | 'runs' | 'searchesDeep'>,
    isDone?: (tally: CampaignTally) => boolean,
  ): void {
    const result = runInThisThread(
      this.service,
      { ...this.request, seed, runs, searchesDeep },
      isDone,
    );
    this.#addRandom(result, { seed, runs });
  }

  #addRandom(result: BatchResult, { seed, runs }: Pick<CampaignRequest, 'seed' | 'runs'>): void {
    // The hint keeps `runs` after a deep search or a long behaviour, since fewer might have neither.
    const { failure } = result;
    const isDeep = failure !== undefined && (!isPlanned(failure) || 'counting' in failure.plan);
    const options = { seed, runs: isDeep ? runs : result.tally.behaviours, ...this.#options };
    this.add(result, `Repeat it with check(${show(options)}).`);
  }

  /** Runs up to `runs` further behaviours, while something has not been checked. */
  runUntilGreen(runs: number): void {
    const isDone = (further: CampaignTally): boolean => {
      const sum = emptyTally();
      for (const each of [this.#tally, further]) addTally(sum, each);
      return ['green', 'refused'].includes(verdictOf(this.request, this.#resultOf(sum)));
    };
    if (!isDone(emptyTally())) this.runRandom({ seed: FALLBACK_SEED, runs }, isDone);
  }

  /** Emits a warning that lists what a green campaign left unchecked, unless all of it was listed before. */
  warn(): void {
    if (this.#result === undefined) return;
    const { unchecked, optionalGoals } = assess(this.request, this.#result);
    const notes = notesIn(this.#result.tally.exercised).map((text) => ({ text, isFatal: false }));
    const gaps = [...unchecked, ...missedGoals(optionalGoals), ...notes];
    const keys = gaps.map(({ text }) => text.replace(/\d+ \w+| \(.*/gs, ''));
    this.#warnOnce(keys, this.#formatUnchecked(formatGaps(gaps)));
  }

  #smokeTest(request: CampaignRequest): CampaignResult {
    const result = runInThisThread(this.service, request);
    if (result.failure !== undefined) this.#addRandom(result, request);
    return this.#resultOf(this.#tally);
  }

  #explore(): ExplorationResult {
    if (this.#exploration === undefined) return NOTHING_EXPLORED;
    const protocol = campaignAt(this.#system, 'protocol');
    this.#explored ??= exploreInThisThread(this.#exploration, protocol, this.request);
    return this.#explored;
  }

  #resultOf(tally: CampaignTally): CampaignResult {
    return { tally, failure: this.#failure, never: neverHappened(tally), seconds: 0, jobs: 1 };
  }

  #formatNotGreen(result: CampaignResult): string {
    const { unchecked, requiredGoals } = assess(this.request, result);
    const hint = `If it is only rare, raise \`runs\`. ${unreachableHint(this.request, '`strict: false`')}`;
    const gaps = `NOT GREEN: ${this.#formatUnchecked(formatGaps(unchecked))}`;
    const text = [gaps, ...formatDeadlock(this.request, result)].join('\n');
    const stall = result.minority?.stall;
    const counterexample = stall ? `\n\n${explainFailure(this.service, stall).text}` : '';
    return (requiredGoals.length > 0 ? `${text}\n${hint}` : text) + counterexample;
  }

  #formatUnchecked(gaps: string): string {
    const { behaviours, exercised } = this.#tally;
    const start = `${this.service.name}: no violation was found in ${plural(behaviours, 'behaviour')}`;
    const text = `${start}, but ${terminalText(gaps)}.`;
    return [text, ...(this.request.assumptions ?? []), ...transcriptsIn(exercised).values()].join(
      '\n\n',
    );
  }

  #warnOnce(keys: readonly string[], text: string): void {
    const { size } = this.#noted;
    for (const key of keys) this.#noted.add(key);
    if (this.#noted.size > size) process.emitWarning(text, 'IronfleetWarning');
  }
}
