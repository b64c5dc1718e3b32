/** # The interface between campaigns and whole programs: a user's, or this project's servers */

import type { z } from '../../impl/zod.ts';
import type { BoundaryViolation } from '../../refinement/framework/violation.ts';
import type { ExerciseCounts } from '../campaign/coverage/gaps.ts';
import type { CampaignOptions, SettingDefinitions } from '../campaign/generation/settings.ts';
import type { SerialReport, SystematicSearch } from '../campaign/services.ts';
import type { Random } from '../simulator/random.ts';
import type { ProgramChecker } from './programChecker.ts';
import type { AnyScenario, FaultKind } from './scenario.ts';
import type { GateReport, ProgramStep, WorldConfig, WorldCoverage } from './worldMessages.ts';
import type { CancelSignal, Coroutine } from './worldThread.ts';

export interface ProgramSystem<Scenario extends AnyScenario> {
  readonly name: string;
  readonly schema: z.ZodType<Scenario>;
  /** Default numbers of behaviours. */
  readonly runs: { readonly perCampaign: number; readonly perBatch: number };
  /** Limits on the runs and total events of shrinking. A time limit would make the result depend on the machine. */
  readonly shrinkBudget: { readonly runs: number; readonly events: number };
  /** A history needs at least this many calls to fail, so shrinking tries no fewer. */
  readonly minCalls?: number;
  readonly settings: SettingDefinitions;
  validateOptions(options: CampaignOptions): readonly string[];
  /** `kinds` lists the faults selected on the command line, if any. */
  generateScenario(
    random: Random,
    kinds: readonly FaultKind[] | undefined,
    options: CampaignOptions,
  ): Scenario;
  /** The coverage goals that cannot be met with only these faults and options. */
  unreachableGoals?(
    kinds: readonly FaultKind[] | undefined,
    options: CampaignOptions,
  ): readonly string[];
  /** Defined if the programs have probes. Returns those that are coverage goals. */
  probeGoals?(scenario: Scenario): readonly string[];
  /** One-time setup, which each thread would otherwise repeat before its first behaviour. */
  prepare?(signal: CancelSignal): Coroutine<void>;
  worldConfig(scenario: Scenario, seed: number, signal: CancelSignal): Coroutine<WorldConfig>;
  createChecker(scenario: Scenario): ProgramChecker;
  /** Compares a run that passed the checker with additional runs. Returns the run to report, with its violation. */
  review?(run: ProgramsRun, scenario: Scenario, signal: CancelSignal): Coroutine<ProgramsRun>;
  /** Counts what a run exercised, for the campaign's coverage gaps. If this is defined, the world measures coverage. */
  exercised?(run: ProgramsRun, options: CampaignOptions): ExerciseCounts;
  /** The scenarios that a campaign tries before random ones, and what their search needs to know of a run. */
  systematicSearch?(
    seed: number,
    kinds: readonly FaultKind[] | undefined,
  ): SystematicSearch | undefined;
  feedbackOf?(run: ProgramsRun): unknown;
  runOnce?(seed: number, signal: CancelSignal): Coroutine<SerialReport> | undefined;
  /** Shrinking hooks: `tryShortcuts` runs first, `simplify` after faults and clients have been reduced. */
  tryShortcuts?(shrinker: ScenarioShrinker<Scenario>): void;
  /** True if shrinking ends after `tryShortcuts`. */
  isMinimal?(scenario: Scenario): boolean;
  simplify?(shrinker: ScenarioShrinker<Scenario>): void;
  /** Lists the scenario's programs in a few words. */
  describe(scenario: Scenario): string;
}

/** Holds the smallest failing scenario found so far. */
export interface ScenarioShrinker<Scenario> {
  readonly scenario: Scenario;
  readonly run: ProgramsRun;
  readonly violation: BoundaryViolation;
  /** Time of the violating step; infinite for a liveness violation. */
  readonly time: number;
  /** Keeps the changes if the same violation still occurs. Returns true if it does. */
  try(changes: Partial<Scenario>): boolean;
}

export interface ProgramsRun {
  readonly worldConfig: WorldConfig;
  readonly checker: ProgramChecker;
  readonly events: number;
  readonly violation?: BoundaryViolation | undefined;
  /** Set with `hasCoverage`, unless there was a violation. */
  readonly coverage?: WorldCoverage | undefined;
  /** The probes that were hit. Set with `instrumentation` and `probeGoals`, unless there was a violation. */
  readonly probes?: readonly string[] | undefined;
  /** How often calls have returned each rare result or error. */
  readonly callResults?: Readonly<Record<string, number>> | undefined;
  /** Set with `order`, unless the checker found a violation. */
  readonly gate?: GateReport | undefined;
  /** With `reportsSilentSteps`: the checked steps, and the silent steps between them. */
  readonly trace: readonly ProgramStep[];
}
