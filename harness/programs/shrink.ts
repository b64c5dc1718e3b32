/**
 * # Shrinking a scenario
 *
 * Leaves out faults, requests and programs while the same refusal remains. A run of programs takes a thousand times as
 * long as one of described hosts, so few are tried, and each ends soon after the time of the refusal.
 */
import type { BoundaryViolation } from '../../refinement/framework/violation.ts';
import { determinismViolationWith } from '../search/campaign/determinism.ts';
import { type CampaignFailure, serialiseViolation } from '../search/campaign/failure.ts';
import { unlessStopped } from '../search/campaign/search.ts';
import type { ShrinkOptions } from '../search/campaign/services.ts';
import type { Plan } from '../simulation/plan.ts';
import { behavioursOf, hangs, type Run, run, runOnce } from './behaviour.ts';
import { CAUSES } from './difference.ts';
import type { Programs, Smaller } from './programs.ts';
import type { AnyScenario } from './scenario.ts';

/** How much later a refusal may come in a smaller scenario, in milliseconds. */
const LATER_MS = 1_000;

type Found = Omit<CampaignFailure, 'version' | 'service' | 'level' | 'plan'>;

export function shrink<Scenario extends AnyScenario>(
  programs: Programs<Scenario>,
  scenario: Scenario,
  plan: Plan,
  shrinking: ShrinkOptions,
): Found {
  const first = runOnce(programs, scenario, plan.seed, shrinking.lasting);
  const length = first.judge.steps.length;
  const difference = unlessStopped(() =>
    behavioursOf(programs, scenario).difference?.(
      plan,
      first.refusal ? shrinking.signal : shrinking.lasting,
    ),
  );
  if (difference !== undefined || first.refusal === undefined) {
    return {
      config: scenario,
      refusal:
        difference
        ?? determinismViolationWith(CAUSES, 'two runs were not the same, but more runs were'),
      length,
    };
  }
  const cutter = new Cutter(programs, scenario, plan.seed, first, shrinking);
  if (!hangs(first)) cutter.cut();
  return {
    ...{ config: cutter.scenario, foundIn: scenario, length: cutter.run.judge.steps.length },
    refusal: serialiseViolation(cutter.refusal),
    ...(cutter.isOver && { endedEarly: true }),
  };
}

class Cutter<Scenario extends AnyScenario> implements Smaller<Scenario> {
  scenario: Scenario;
  run: Run;
  readonly #programs: Programs<Scenario>;
  readonly #seed: number;
  readonly #shrinking: ShrinkOptions;
  readonly #tried = new Set<string>();
  #events = 0;

  constructor(
    programs: Programs<Scenario>,
    scenario: Scenario,
    seed: number,
    first: Run,
    shrinking: ShrinkOptions,
  ) {
    [this.#programs, this.scenario, this.#seed, this.run, this.#shrinking] = [
      programs,
      scenario,
      seed,
      first,
      shrinking,
    ];
  }

  get isOver(): boolean {
    const { runs, events } = this.#programs.shrinking;
    return this.#tried.size >= runs || this.#events >= events || this.#shrinking.signal.aborted;
  }

  get refusal(): BoundaryViolation {
    return this.run.refusal as BoundaryViolation;
  }

  get time(): number {
    const step = this.refusal.boundary === 'liveness' ? undefined : this.refusal.place.step;
    return this.run.judge.steps[step ?? -1]?.time ?? Number.POSITIVE_INFINITY;
  }

  cut(): void {
    if (this.refusal.boundary !== 'B7')
      this.scenario = {
        ...this.scenario,
        faults: this.scenario.faults.filter(
          (fault) => fault.at <= this.time || fault.afterObservations,
        ),
      };
    this.#programs.guess?.(this);
    this.#cutFaults();
    const before = this.scenario;
    const { calls } = before;
    const clients = [...new Set(calls.map(({ client }) => client))];
    const only = (kept: typeof calls) => ({ calls: kept }) as Partial<Scenario>;
    const left = this.#cutList(clients, (kept) =>
      only(calls.filter(({ client }) => kept.includes(client))),
    );
    this.#programs.simplify?.(this);
    this.#cutList(
      calls.filter(({ client }) => left.includes(client)),
      only,
    );
    if (this.scenario !== before) this.#cutFaults();
  }

  #cutFaults(): void {
    this.#cutList(this.scenario.faults, (faults) => ({ faults }) as Partial<Scenario>);
  }

  /** Leaves out all, then halves, quarters and so on, from the end. Gives what is left. */
  #cutList<Item>(
    all: readonly Item[],
    changesFor: (kept: Item[]) => Partial<Scenario>,
  ): readonly Item[] {
    let items = all;
    for (let size = items.length; size >= 1; size = size > 1 ? Math.ceil(size / 2) : 0) {
      for (let end = items.length; end > 0 && !this.isOver; end -= size) {
        const kept = items.filter((_, at) => at < end - size || at >= end);
        if (this.try(changesFor(kept))) items = kept;
      }
    }
    return items;
  }

  try(changes: Partial<Scenario>): boolean {
    const scenario = { ...this.scenario, ...changes };
    const key = JSON.stringify(scenario);
    if (this.isOver || this.#tried.has(key) || key === JSON.stringify(this.scenario)) return false;
    const isHistory = this.refusal.boundary === 'B7';
    if (isHistory && scenario.calls.length < (this.#programs.minCalls ?? 0)) return false;
    this.#tried.add(key);
    this.#shrinking.onShrink?.(this.run.judge.steps.length);
    // A history that is cut short may be refused, and the whole one not.
    const until = isHistory ? undefined : this.time + LATER_MS;
    const tried = unlessStopped(() =>
      run(this.#programs, scenario, this.#seed, this.#shrinking.signal, until),
    );
    this.#events += tried?.events ?? 0;
    if (tried?.refusal === undefined || tried.refusal.clause !== this.refusal.clause) return false;
    [this.scenario, this.run] = [scenario, tried];
    return true;
  }
}
