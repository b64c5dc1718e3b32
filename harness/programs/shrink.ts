/**
 * # Shrinking a scenario
 *
 * Leaves out faults, requests and programs while the same refusal remains. A run of programs takes a thousand times as
 * long as one of described hosts, so few are tried, and each ends soon after the time of the refusal.
 */
import { plural } from '../../impl/commandLine/counts.ts';
import type { BoundaryRefusal } from '../../refinement/framework/refusal.ts';
import { refuseWith } from '../search/campaign/determinism.ts';
import { describeRefusal, type Failure } from '../search/campaign/failure.ts';
import { unlessStopped } from '../search/campaign/search.ts';
import type { Shrinking } from '../search/campaign/services.ts';
import type { Plan } from '../simulation/plan.ts';
import { behavioursOf, CAUSES, hangs, type Run, run, runOnce } from './behaviour.ts';
import type { Deployment } from './deployment.ts';
import type { Scenario } from './scenario.ts';

/** How many runs are tried at most. It is no time, so that the result does not depend on the machine. */
const MOST_RUNS = 300;
/** How much later a refusal may come in a smaller scenario, in milliseconds. */
const LATER_MS = 1_000;

type Found = Omit<Failure, 'version' | 'service' | 'level' | 'plan'>;

export function shrink(
  deployment: Deployment,
  scenario: Scenario,
  plan: Plan,
  shrinking: Shrinking,
): Found {
  const first = runOnce(deployment, scenario, plan.seed, shrinking.lasting);
  const length = first.judge.steps.length;
  const difference = unlessStopped(() =>
    behavioursOf(deployment, scenario).difference?.(
      plan,
      first.refusal ? shrinking.signal : shrinking.lasting,
    ),
  );
  if (difference !== undefined || first.refusal === undefined) {
    return {
      config: scenario,
      refusal: difference ?? refuseWith(CAUSES, 'two runs were not the same, but more runs were'),
      length,
    };
  }
  const cutter = new Cutter(deployment, scenario, plan.seed, first, shrinking);
  if (!hangs(first)) cutter.cut();
  return {
    ...{ config: cutter.scenario, foundIn: scenario, length: cutter.run.judge.steps.length },
    refusal: describeRefusal(cutter.run.refusal as BoundaryRefusal),
    ...(cutter.isOver && { endedEarly: true }),
  };
}

class Cutter {
  scenario: Scenario;
  run: Run;
  readonly #deployment: Deployment;
  readonly #seed: number;
  readonly #shrinking: Shrinking;
  readonly #tried = new Set<string>();

  constructor(
    deployment: Deployment,
    scenario: Scenario,
    seed: number,
    first: Run,
    shrinking: Shrinking,
  ) {
    [this.#deployment, this.scenario, this.#seed, this.run, this.#shrinking] = [
      deployment,
      scenario,
      seed,
      first,
      shrinking,
    ];
  }

  get isOver(): boolean {
    return this.#tried.size >= MOST_RUNS || this.#shrinking.signal.aborted;
  }

  get #boundary(): string | undefined {
    return this.run.refusal?.boundary;
  }

  /** When the refused step was taken; progress is refused at the very end. */
  get #time(): number {
    const step = this.#boundary === 'liveness' ? undefined : this.run.refusal?.place.step;
    return this.run.judge.steps[step ?? -1]?.time ?? Number.POSITIVE_INFINITY;
  }

  cut(): void {
    if (this.#boundary !== 'B7')
      this.scenario = {
        ...this.scenario,
        faults: this.scenario.faults.filter(({ at }) => at <= this.#time),
      };
    this.#cutList('faults');
    for (const client of this.#deployment.clients)
      this.#try({ calls: this.scenario.calls.filter((call) => call.client !== client) });
    this.#cutList('calls');
    const before = this.scenario;
    for (const [group, counts] of Object.entries(this.#deployment.choices([]).counts)) {
      const fewer = counts
        .filter((count) => count < (this.scenario.counts[group] ?? 0))
        .sort((a, b) => a - b);
      fewer.some((count) => this.#try({ counts: { ...this.scenario.counts, [group]: count } }));
    }
    // Without a program that is needed, others fail or make no progress, and that would explain nothing.
    const copies =
      this.#boundary === 'B3' || this.#boundary === 'B7'
        ? this.#deployment.copies(this.scenario.counts)
        : [];
    for (const { name } of copies.toReversed()) {
      const isInvolved =
        this.scenario.faults.some(({ program }) => program === name)
        || this.run.refusal?.place.host === name;
      if (!isInvolved) this.#try({ leftOut: [...this.scenario.leftOut, name] });
    }
    if (this.scenario !== before || this.scenario.calls.length > 0) this.#cutList('faults');
  }

  /** Leaves out all, then halves, quarters and so on, from the end. */
  #cutList(part: 'faults' | 'calls'): void {
    for (
      let size = this.scenario[part].length;
      size >= 1;
      size = size > 1 ? Math.ceil(size / 2) : 0
    ) {
      for (let end = this.scenario[part].length; end > 0; end -= size) {
        this.#try({ [part]: this.scenario[part].filter((_, at) => at < end - size || at >= end) });
      }
    }
  }

  #try(changes: Partial<Scenario>): boolean {
    const scenario = { ...this.scenario, ...changes };
    const key = JSON.stringify(scenario);
    if (this.isOver || this.#tried.has(key) || key === JSON.stringify(this.scenario)) return false;
    this.#tried.add(key);
    this.#shrinking.onShrink?.(this.run.judge.steps.length);
    // A history that is cut short may be refused, and the whole one not.
    const until = this.#boundary === 'B7' ? undefined : this.#time + LATER_MS;
    const tried = unlessStopped(() =>
      run(this.#deployment, scenario, this.#seed, this.#shrinking.signal, until),
    );
    if (tried?.refusal === undefined || tried.refusal.clause !== this.run.refusal?.clause)
      return false;
    [this.scenario, this.run] = [scenario, tried];
    return true;
  }
}

/** Such as `of db, pay and worker1, with 1 fault`. */
export function tellScenario(
  deployment: Deployment,
  { counts, leftOut, faults, calls }: Scenario,
): string {
  const names = deployment
    .copies(counts)
    .map(({ name }) => name)
    .filter((name) => !leftOut.includes(name));
  const requests = calls.length > 0 ? ` and ${plural(calls.length, 'request')}` : '';
  const without = leftOut.length > 0 ? `, without ${leftOut.join(', ')}` : '';
  return `(${names.join(', ')}${without}) with ${plural(faults.length, 'fault')}${requests}`;
}
