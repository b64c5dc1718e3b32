/**
 * # Shrinking a scenario
 *
 * Removes faults, requests and programs as long as the same violation occurs. A run of programs takes a thousand times
 * as long as a run of described hosts, so few candidates are tried, and each run stops soon after the time of the
 * violation.
 */

import type { BoundaryViolation } from '../../refinement/framework/violation.ts';
import { determinismViolationWith } from '../campaign/behaviour/determinism.ts';
import { type CampaignFailure, serialiseViolation } from '../campaign/behaviour/failure.ts';
import { unlessStopped } from '../campaign/search.ts';
import type { ShrinkOptions } from '../campaign/services.ts';
import type { Plan } from '../simulator/faults/plan.ts';
import { pinned } from './aimedFaults.ts';
import { behavioursOf, hangs, run, runCached } from './behaviour.ts';
import { CAUSES } from './difference.ts';
import type { ProgramSystem, ProgramsRun, ScenarioShrinker } from './programSystem.ts';
import type { AnyScenario, Fault } from './scenario.ts';

/** How much later the violation may occur in a smaller scenario. */
const SLACK_MS = 1_000;

type ShrunkFailure = Omit<CampaignFailure, 'version' | 'service' | 'level' | 'plan'>;

export function shrink<Scenario extends AnyScenario>(
  programs: ProgramSystem<Scenario>,
  scenario: Scenario,
  plan: Plan,
  options: ShrinkOptions,
): ShrunkFailure {
  const first = runCached(programs, scenario, plan.seed, options.lasting);
  const length = first.checker.steps.length;
  // Shrinking needs a repeatable failure. If two runs differ, or this one passes, report nondeterminism instead.
  const difference = unlessStopped(() =>
    behavioursOf(programs, scenario).difference?.(
      plan,
      first.violation ? options.signal : options.lasting,
    ),
  );
  if (difference !== undefined || first.violation === undefined) {
    return {
      config: scenario,
      refusal:
        difference
        ?? determinismViolationWith(CAUSES, 'two runs were not the same, but more runs were'),
      length,
    };
  }
  const shrinker = new GreedyShrinker(programs, scenario, plan.seed, first, options);
  if (!hangs(first)) shrinker.shrink();
  return {
    config: shrinker.scenario,
    foundIn: scenario,
    length: shrinker.run.checker.steps.length,
    refusal: serialiseViolation(shrinker.violation),
    ...(shrinker.isExhausted && { endedEarly: true }),
  };
}

class GreedyShrinker<Scenario extends AnyScenario> implements ScenarioShrinker<Scenario> {
  scenario: Scenario;
  run: ProgramsRun;
  readonly #programs: ProgramSystem<Scenario>;
  readonly #seed: number;
  readonly #options: ShrinkOptions;
  readonly #tried = new Set<string>();
  #events = 0;

  constructor(
    programs: ProgramSystem<Scenario>,
    scenario: Scenario,
    seed: number,
    first: ProgramsRun,
    options: ShrinkOptions,
  ) {
    this.#programs = programs;
    this.scenario = scenario;
    this.#seed = seed;
    this.run = first;
    this.#options = options;
  }

  get isExhausted(): boolean {
    const { runs, events } = this.#programs.shrinkBudget;
    return this.#tried.size >= runs || this.#events >= events || this.#options.signal.aborted;
  }

  get violation(): BoundaryViolation {
    return this.run.violation as BoundaryViolation;
  }

  /** The time of the violating step. It is infinite if no single step is at fault, as for liveness. */
  get time(): number {
    const step = this.violation.boundary === 'liveness' ? undefined : this.violation.place.step;
    return this.run.checker.steps[step ?? -1]?.time ?? Number.POSITIVE_INFINITY;
  }

  shrink(): void {
    // Ties each fault that aims at a probe to the probe where it struck, so that later changes do not move it.
    this.try({ faults: pinned(this.scenario.faults, this.run.checker.steps) } as Partial<Scenario>);
    // Faults after the violation are dropped without a run, unless the check needs the complete history (B7).
    if (this.violation.boundary !== 'B7') {
      // `afterObservations` can trigger a fault before its time `at`.
      const mayPrecede = (fault: Fault) => fault.at <= this.time || fault.afterObservations;
      this.scenario = { ...this.scenario, faults: this.scenario.faults.filter(mayPrecede) };
    }
    this.#shrinkList(
      Object.entries(this.scenario.rareResults ?? {}),
      (rates) => ({ rareResults: Object.fromEntries(rates) }) as Partial<Scenario>,
    );
    if (this.scenario.steadyDelays) this.try({ steadyDelays: undefined } as Partial<Scenario>);
    this.#programs.tryShortcuts?.(this);
    if (this.#programs.isMinimal?.(this.scenario)) return;
    this.#shrinkFaults();
    const before = this.scenario;
    const { calls } = before;
    const clients = [...new Set(calls.map(({ client }) => client))];
    const withCalls = (subset: typeof calls) => ({ calls: subset }) as Partial<Scenario>;
    // Whole clients are removed first, then single calls. A simpler scenario may then need fewer faults.
    const remainingClients = this.#shrinkList(clients, (subset) =>
      withCalls(calls.filter(({ client }) => subset.includes(client))),
    );
    this.#programs.simplify?.(this);
    this.#shrinkList(
      calls.filter(({ client }) => remainingClients.includes(client)),
      withCalls,
    );
    if (this.scenario !== before) this.#shrinkFaults();
  }

  #shrinkFaults(): void {
    this.#shrinkList(this.scenario.faults, (faults) => ({ faults }) as Partial<Scenario>);
  }

  /** Tries to remove all items, then halves, quarters and so on, starting from the end. Returns the remaining items. */
  #shrinkList<Item>(
    all: readonly Item[],
    changesFor: (subset: Item[]) => Partial<Scenario>,
  ): readonly Item[] {
    let items = all;
    for (let size = items.length; size >= 1; size = size > 1 ? Math.ceil(size / 2) : 0) {
      for (let end = items.length; end > 0 && !this.isExhausted; end -= size) {
        const subset = items.filter((_, index) => index < end - size || index >= end);
        if (this.try(changesFor(subset))) items = subset;
      }
    }
    return items;
  }

  /** Runs the scenario with these changes. Keeps them, and returns true, if it violates the same clause. */
  try(changes: Partial<Scenario>): boolean {
    const scenario = { ...this.scenario, ...changes };
    const key = JSON.stringify(scenario);
    if (this.isExhausted || this.#tried.has(key) || key === JSON.stringify(this.scenario))
      return false;
    const isHistory = this.violation.boundary === 'B7';
    if (isHistory && scenario.calls.length < (this.#programs.minCalls ?? 0)) return false;
    this.#tried.add(key);
    this.#options.onShrink?.(this.run.checker.steps.length);
    // A truncated history may fail the check even though the complete one passes.
    const until = isHistory ? undefined : this.time + SLACK_MS;
    const result = unlessStopped(() =>
      run(this.#programs, scenario, this.#seed, this.#options.signal, until),
    );
    this.#events += result?.events ?? 0;
    if (result?.violation === undefined || result.violation.clause !== this.violation.clause)
      return false;
    this.scenario = scenario;
    this.run = result;
    return true;
  }
}
