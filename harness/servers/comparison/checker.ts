/** # Records the outcomes of one run's calls, and judges them against those of the earlier release */
import { LivenessViolation } from '../../../refinement/framework/violation.ts';
import { type CheckSummary, ProgramChecker } from '../../programs/programChecker.ts';
import type { ProgramStep, StepOutput } from '../../programs/worldMessages.ts';
import { formatCall } from './calls.ts';
import { formatRegression } from './format.ts';
import { goalsOf } from './goals.ts';
import { type Comparison, compare, type Outcome, type Regression } from './rule.ts';
import type { ComparisonScenario, Load } from './scenario.ts';

/** The machine of the client program. */
export const PROGRAM = 'program';

/** A run ends if no call begins or ends for twice the default timeout. Locks and Redis commands have none. */
const MAX_IDLE_MS = 60_000;

export class ComparisonChecker extends ProgramChecker {
  readonly #scenario: ComparisonScenario;
  readonly #outcomes = new Map<string, Outcome>();
  /** By the script's number of each call. */
  readonly #ids = new Map<number, string>();
  #comparison: Comparison = { compared: [], kept: [], skipped: [], regressions: [] };
  #excusedLoads = 0;
  #lastCallAt = 0;
  #isOver = false;

  constructor(scenario: ComparisonScenario) {
    super();
    this.#scenario = scenario;
  }

  protected onOutput({ program, time }: ProgramStep, output: StepOutput): void {
    if (output.type === 'exit') {
      if (program !== PROGRAM || output.code !== 0)
        throw this.runtimeViolation('no server or client exits without a fault', output.detail);
      this.#isOver = true;
    }
    if (!('call' in output)) return;
    this.#lastCallAt = time;
    if (output.type === 'call') this.#ids.set(output.call, (output.value as { op: string }).op);
    const id = this.#ids.get(output.call) ?? '';
    const pending = {
      calledAt: time,
      endedAt: Number.POSITIVE_INFINITY,
      error: 'it never ended',
    };
    const end = { endedAt: time, error: output.type === 'failure' ? output.text : undefined };
    const begun = this.#outcomes.get(id);
    this.#outcomes.set(id, begun ? { ...begun, ...end } : pending);
  }

  advanceTo(time: number): number | undefined {
    const isOver = this.#isOver || time > this.#lastCallAt + MAX_IDLE_MS;
    return isOver ? undefined : Number.POSITIVE_INFINITY;
  }

  finish(): void {
    if (this.#isOver || this.#outcomes.size > 0) return;
    const location = { host: PROGRAM, step: this.steps.length, action: 'wait' };
    throw new LivenessViolation(location, { failed: 'the servers start, and the clients connect' });
  }

  /** Returns the regressions of this run. */
  compareWith(earlier: ComparisonChecker): readonly Regression[] {
    this.#comparison = compare(this.#scenario, earlier.#outcomes, this.#outcomes);
    return this.#comparison.regressions;
  }

  /** Returns true, and counts it, if the load has no regression in this second pair of runs. */
  excuse(load: Load, earlier: ComparisonChecker, later: ComparisonChecker): boolean {
    const own = compare({ ...this.#scenario, calls: [load] }, earlier.#outcomes, later.#outcomes);
    const before = this.#comparison.compared.filter((call) => call.load === load);
    if (own.regressions.length > 0 || own.compared.length < before.length) return false;
    this.#excusedLoads++;
    return true;
  }

  violationOf(regression: Regression): LivenessViolation {
    const { call, clause } = regression;
    const about = `round ${call.load.round}`;
    const location = { host: PROGRAM, step: this.steps.length, action: formatCall(call), about };
    return new LivenessViolation(location, { failed: clause }).withDetails(
      formatRegression(this.#scenario, regression),
    );
  }

  summary(): CheckSummary {
    const { compared, kept, skipped } = this.#comparison;
    return {
      checked: {},
      sometimes: goalsOf(this.#scenario.setup, this.#comparison),
      work: {
        'compared calls': compared.length,
        'kept locks': kept.length,
        'calls that failed in the earlier release': skipped.length,
        'loads that were late in only one of two runs': this.#excusedLoads,
      },
      liveness: compared.length > 0 ? 'kept' : 'undecided',
      historyStats: undefined,
    };
  }
}
