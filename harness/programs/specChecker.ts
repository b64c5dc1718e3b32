/** # Checks programs against the properties in their description */

import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../impl/support/usageError.ts';
import {
  type BoundaryViolation,
  describeBoundary,
  LivenessViolation,
  SystemViolation,
} from '../../refinement/framework/violation.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';
import { show } from '../../spec/framework/difference.ts';
import { deepFreeze } from '../../spec/framework/support/deepFreeze.ts';
import type { AnyMessage } from '../../spec/framework/support/messages.ts';
import type { Violation } from '../../spec/framework/verdict.ts';
import type { AddCount, FunctionCounts } from '../campaign/coverage/gaps.ts';
import { callUserFunction } from '../models/compile/checkedFunctions.ts';
import { checkedTable } from '../models/compile/pureFunctions.ts';
import { PurityCheck } from '../models/compile/purityCheck.ts';
import { machineCalls } from '../models/serve/machineCalls.ts';
import type { HistoryCheckStats } from '../simulator/clients/historyRecorder.ts';
import { GoalTracker } from '../simulator/goals/goalTracker.ts';
import { PremiseTracker } from '../simulator/goals/premiseTracker.ts';
import { CommittedState } from './databases/committedState.ts';
import {
  type AnyProgramsDescription,
  type ResolvedDescription,
  suggestName,
} from './description.ts';
import { lostWork } from './lostWork.ts';
import { OBSERVER } from './observe.ts';
import { type CheckSummary, type Observation, ProgramChecker } from './programChecker.ts';
import type { DeploymentScenario } from './scenario.ts';
import { StateChecks } from './stateChecks.ts';
import type { ProgramStep, StepOutput } from './worldMessages.ts';

/** The observation name used for new results of the view. */
const VIEW = 'the view';

export const observedGoal = (name: string): string => `${name} is observed`;

export const goalsOf = ({ spec, sometimes = {} }: AnyProgramsDescription): readonly string[] => [
  ...Object.keys(spec?.next ?? {}).map(observedGoal),
  ...Object.keys(sometimes),
];

export class SpecChecker extends ProgramChecker {
  readonly #sometimes: GoalTracker<[unknown]>;
  readonly #premises: PremiseTracker<unknown>;
  /** The `eventually` conditions. Set when the last fault ends. */
  #livenessGoals: GoalTracker<[unknown, unknown]> | undefined;
  readonly #deployment: ResolvedDescription;
  readonly #scenario: DeploymentScenario;
  readonly #copies: ReturnType<ResolvedDescription['copies']>;
  readonly #purity: PurityCheck;
  readonly #checks: StateChecks;
  readonly #eventually;
  readonly #committed: CommittedState;
  /** The steps in which servers reported results. */
  readonly #commits: number[] = [];
  /** How many changes of the view were checked. */
  #changes = 0;
  #isUndecided = false;
  #stateAtHealing: unknown;
  #historyStats: HistoryCheckStats | undefined;

  constructor(deployment: ResolvedDescription, scenario: DeploymentScenario) {
    super();
    const { name, spec, sometimes = {}, eventually = {} } = deployment.description;
    const purity = new PurityCheck(name, 'campaign');
    this.#purity = purity;
    this.#committed = new CommittedState(deployment.queries);
    this.#checks = new StateChecks(deployment.description, purity);
    this.#eventually = checkedTable(purity, 'eventually', eventually);
    this.#deployment = deployment;
    this.#scenario = scenario;
    this.#copies = deployment.copies(scenario.counts);
    this.states.push(deepFreeze(spec?.initial));
    this.#sometimes = new GoalTracker(checkedTable(purity, 'sometimes', sometimes));
    this.#premises = new PremiseTracker(this.#eventually);
    if (!this.#hasView) this.#evaluateGoals(spec?.initial);
  }

  get #hasView(): boolean {
    return this.#deployment.queries.view.length > 0;
  }

  /** Whether the state is a view that cannot be evaluated now. */
  get #isViewUnknown(): boolean {
    return this.#hasView && this.#committed.view === undefined;
  }

  advanceTo(time: number): number | undefined {
    const { healsAt, endsAt } = this.#scenario;
    const deadline = healsAt + this.#deployment.within;
    if (time < healsAt) return healsAt;
    this.#livenessGoals ??= this.#startLivenessCheck();
    if (this.#livenessGoals.unmet.length === 0) return time < endsAt ? endsAt : undefined;
    if (time < deadline) return deadline;
    // The condition may have held in a state that was skipped.
    this.#isUndecided = this.#isViewUnknown && this.observations.length > 0;
    if (this.#isUndecided) return undefined;
    throw this.#livenessViolation();
  }

  summary(): CheckSummary {
    const { spec, eventually } = this.#deployment.description;
    const hasQueries = this.#deployment.queries.invariants.length > 0;
    const { observations } = this;
    const historyStats = this.#historyStats;
    const observed = (this.#hasView ? [] : this.#checks.names).map((name) => [
      observedGoal(name),
      observations.some((each) => each.name === name),
    ]);
    return {
      checked: spec ? { B3: observations.length } : hasQueries ? { B3: this.#commits.length } : {},
      sometimes: { ...Object.fromEntries(observed), ...this.#sometimes.met },
      liveness: eventually && (this.#isUndecided ? 'undecided' : 'kept'),
      historyStats,
    };
  }

  override countExercised(count: AddCount, _functions: FunctionCounts): void {
    this.#committed.countExercised(count);
    for (const [gap, isMet] of Object.entries(this.#premises.met)) count('expected', gap, isMet);
    if (!this.#hasView || this.observations.length === 0) return;
    // Without `next` a view may well be constant, as a sum of balances is.
    if (this.#checks.names.length > 0)
      count(
        'required',
        'no change of the view was seen, so `spec.next` checked nothing',
        this.#changes,
      );
    else count('notes', 'the view never changed', this.observations.length - 1);
  }

  protected onOutput({ program: name, time }: ProgramStep, output: StepOutput): void {
    const step = this.steps.length - 1;
    const copy = this.#copies.find((each) => each.name === name);
    const observe = (observed: string, value: unknown): void =>
      this.#observe({ step, program: name, time, name: observed, value: deepFreeze(value) });
    if (output.type === 'observed') observe(output.name, output.value);
    if (output.type === 'committed') this.#onCommit(output, { step, program: name, time });
    if (copy && output.type === 'line')
      collectObservations(`\`onLine\` of ${copy.group}`, observe, () =>
        copy.program.onLine?.(output.text, copy),
      );
    if (copy && output.type === 'request')
      collectObservations(`\`onRequest\` of ${copy.group}`, observe, () =>
        copy.program.onRequest?.(output.request, copy),
      );
  }

  #onCommit(
    { of, results }: Extract<StepOutput, { type: 'committed' }>,
    context: Omit<Observation, 'name' | 'value'>,
  ): void {
    const committed = this.#committed;
    const before = this.#committed.view;
    committed.update(of, results);
    const violation = committed.violationOn(of);
    if (violation !== undefined) {
      this.causes = this.#commits.slice(-1);
      throw this.#violation({ failed: violation.clause }, violation.lines);
    }
    this.#commits.push(context.step);
    const { view } = committed;
    if (view === undefined) return;
    if (isDeepStrictEqual(view, this.states.at(-1))) this.#evaluateGoals(view);
    else
      this.#changeView(before, {
        ...context,
        name: VIEW,
        value: view,
        previous: this.states.at(-1),
      });
  }

  /** `before` is undefined for the first state, and after states that were skipped. */
  #changeView(before: unknown, observation: Observation): void {
    const { value: after, previous } = observation;
    const violation = this.#checks.checkChange(before, observation);
    if (violation === undefined) {
      this.#changes += Number(before !== undefined);
      this.#accept(observation, after);
      return;
    }
    this.violatingObservation = observation;
    this.causes = this.observations.slice(-1).map(({ step }) => step);
    throw this.#violation(
      violation,
      previous === undefined
        ? [`    state     ${this.formatState(after)}`]
        : this.#committed.formatChange(previous, after),
    );
  }

  #observe(observation: Observation): void {
    const { names } = this.#checks;
    const { program, name, value } = observation;
    if (this.#deployment.description.spec === undefined) return;
    if (this.#hasView) {
      throw new UsageError(
        `${program} observes "${name}", but the state of this \`spec\` is its \`view\`. Leave out \`observe\`, or check the database with \`invariants\` that are queries, which need no view`,
      );
    }
    if (!names.includes(name)) {
      throw new UsageError(
        `${program} observes "${name}", which \`spec.next\` does not have${suggestName(String(name), names)}`,
      );
    }
    const before = this.states.at(-1);
    const { state, violation } = this.#checks.apply(before, observation);
    if (violation !== undefined) {
      this.causes = this.#checks.causesOf(observation, this);
      this.violatingObservation = observation;
      throw this.#violation(violation, [
        `    observed  ${name} ${show(value, 300)}`,
        `    state     ${this.formatState(before)}`,
      ]);
    }
    this.#accept(observation, state);
  }

  #accept(observation: Observation, state: unknown): void {
    this.observations.push(observation);
    this.states.push(state);
    this.#evaluateGoals(state);
  }

  #evaluateGoals(state: unknown): void {
    this.#sometimes.evaluate(state);
    this.#premises.evaluate(state);
    if (this.#livenessGoals === undefined) return;
    // If the view was unknown when the last fault ended, use its first known value.
    if (this.#hasView && this.#stateAtHealing === undefined) this.#stateAtHealing = state;
    this.#livenessGoals.evaluate(state, this.#stateAtHealing);
  }

  #violation(failedClause: Violation, details: readonly string[]): SystemViolation {
    const violation = new SystemViolation(this.locationOf(this.steps.length - 1), failedClause);
    return Object.assign(violation, { between: describeBoundary('B3', 'program'), details });
  }

  override formatState(state: unknown): string {
    const { spec } = this.#deployment.description;
    if (this.#hasView && state === undefined) return 'not known yet';
    return spec === undefined
      ? ''
      : callUserFunction('`spec.show`', () => String(spec.show?.(state) ?? show(state)));
  }

  override formatView(observation: Observation): string {
    const { previous, value } = observation;
    const isCustom = this.#deployment.description.spec?.show !== undefined;
    if (previous === undefined || isCustom) return super.formatView(observation);
    return `changes the view: ${this.#committed.summarize(previous, value)}`;
  }

  /** Called when the last fault ends. */
  #startLivenessCheck(): GoalTracker<[unknown, unknown]> {
    const goals = new GoalTracker<[unknown, unknown]>(this.#eventually);
    if (this.#isViewUnknown) return goals;
    this.#stateAtHealing = this.states.at(-1);
    goals.evaluate(this.#stateAtHealing, this.#stateAtHealing);
    return goals;
  }

  /** Creates the violation for the first `eventually` condition that is still unmet. */
  #livenessViolation(): BoundaryViolation {
    const [sentence = ''] = this.#livenessGoals?.unmet ?? [];
    const because = [{ failed: `not within ${this.#deployment.within} ms after the last fault` }];
    const violation = new LivenessViolation(
      { host: sentence, step: this.steps.length, action: 'wait' },
      { failed: sentence, because },
    );
    const why = this.#isViewUnknown ? ` (${this.#committed.reason})` : '';
    violation.details = [`    state     ${this.formatState(this.states.at(-1))}${why}`];
    const quietAt = this.#scenario.healsAt + this.#deployment.within / 2;
    this.causes = lostWork(this.steps, quietAt, this.observations.at(-1)?.step ?? -1);
    return violation;
  }

  finish(): void {
    this.#purity.finish();
    const { clients, name } = this.#deployment.description;
    if (clients === undefined) return;
    // The linearizability checker needs bytes, and messages that are never undefined. Here the bytes are an index into
    // `values`.
    const values: unknown[] = [];
    const bytesOf = (value: unknown): Bytes => String(values.push(value ?? null) - 1);
    const handle = (state: unknown, request: unknown) => {
      const next = clients.machine.handle(state, request);
      if (!('state' in Object(next)))
        throw new Error('`clients.machine.handle` must return { state, reply }');
      return { state: next.state, reply: (next.reply ?? null) as AnyMessage };
    };
    const clientSpec = {
      machine: { initial: clients.machine.initial, handle },
      answers: () => true,
    };
    const newModel = () =>
      machineCalls(name, clientSpec, (bytes) => values[Number(bytes)] as AnyMessage);
    const calls = [...this.calls.values()].map((original) => ({
      original,
      request: bytesOf(original.request),
      reply: original.endStep === undefined ? undefined : bytesOf(original.reply),
    }));
    this.#historyStats = this.checkHistory({ newModel, calls });
  }
}

/** Calls a function of the description that may call `observe`. */
function collectObservations(
  label: string,
  observe: (name: string, value: unknown) => void,
  call: () => void,
): void {
  const observed: [string, unknown][] = [];
  Reflect.set(globalThis, OBSERVER, (name: string, value: unknown) =>
    observed.push([name, structuredClone(value)]),
  );
  try {
    callUserFunction(label, call);
  } finally {
    Reflect.deleteProperty(globalThis, OBSERVER);
  }
  for (const [name, value] of observed) observe(name, value);
}
