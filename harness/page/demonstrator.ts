/**
 * # The search for a page's demonstrations
 *
 * The correct protocol should reach a goal, and each value of `wrong` a violation. The explorer comes first, because
 * its behaviours are the shortest. Then a campaign runs random behaviours and deep searches. All limits are counts and
 * the seed is fixed, so a description always gets the same page.
 */
import { plural, showCount } from '../../impl/support/counts.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import type { HandlerHostState } from '../../protocol/framework/described/handlerRunner.ts';
import { equal } from '../../spec/framework/equal.ts';
import { rerun } from '../campaign/counterexamples/rerun.ts';
import type { Source } from '../campaign/counterexamples/sourceLocation.ts';
import type { CampaignSettings } from '../campaign/generation/settings.ts';
import { HANG_TIMEOUT_MS } from '../campaign/phases/exploration.ts';
import { runInThisThread } from '../campaign/phases/runInThisThread.ts';
import type { DescribedModel, DescribedState } from '../explorer/described/describedModel.ts';
import { changesSomething, type DescribedMove } from '../explorer/described/describedMoves.ts';
import { startingAfter } from '../explorer/described/leadIn.ts';
import type { BehaviourStep } from '../explorer/engine/model.ts';
import type { ExploredInstance, SystemExploration } from '../explorer/exploration.ts';
import { checkLiveness, type LivenessOptions } from '../explorer/liveness/liveness.ts';
import { type CompiledSystem, hasChecks } from '../models/compile/compiledSystem.ts';
import { campaignAt } from '../models/system.ts';
import { systemOf } from '../models/systemOf.ts';
import { displayNames } from '../record/displayNames.ts';
import { packetAt, takenStepAt } from '../record/explainStep.ts';
import type { BehaviourRecord } from '../record/record.ts';
import { behaviourData } from '../reports/report/behaviourData.ts';
import { Random } from '../simulator/random.ts';
import {
  isTerminationClause,
  NonTerminationError,
  withHeartbeat,
} from '../simulator/supervision/stepTimeout.ts';
import { type Path, scriptOf, shortestPath } from './scripts.ts';
import { clauseOf, type Demonstration, type Script } from './stepper/demonstration.ts';
import { HOST_COUNT, NO_MUTATION } from './stepper/steppedSystem.ts';

const SEED = 1;

/** For each size. The work is limited as in a campaign's first exploration. */
const EXPLORER_LIMITS = { maxStates: 20_000, workPerState: 200 };

/** With clocks the explorer goes further, because the stepper lacks the times of a campaign's behaviours. */
const TIMED_LIMITS = { ...EXPLORER_LIMITS, maxStates: 100_000 };

/** As in the stepper, hosts may depend on the order of elements. */
const VARIANT = { checksOrder: false, keepsOrder: true };

const RUNS = 1_000;

const MAX_TOUR_STEPS = 60;

/** The check that a campaign violates when it reaches the goal. */
const GOAL_CLAUSE = 'the goal of the page is never reached';

export type DescribedPath = Path<DescribedState, DescribedMove>;

interface Goal {
  readonly text: string;
  isReachedIn(model: DescribedModel): (state: DescribedState) => boolean;
  /** The parts that make a description violate {@link GOAL_CLAUSE} at the goal. */
  readonly parts: Partial<CompiledSystem>;
}

/** The first coverage goal, or a step of the specification. With clients, that step comes first: it serves them. */
function goalOf(system: CompiledSystem): Goal | undefined {
  const goals = [coverageGoalOf(system), specGoalOf(system)].filter(Boolean);
  return goals.at(system.clients ? -1 : 0);
}

function coverageGoalOf({ sometimes, invariants }: CompiledSystem): Goal | undefined {
  const [first] = Object.entries(sometimes);
  if (first === undefined) return undefined;
  const [text, isMet] = first;
  return {
    text,
    isReachedIn: (model) => (state) => isMet(model.wholeOf(state).ghost.snapshot),
    parts: {
      invariants: {
        ...invariants,
        [GOAL_CLAUSE]: (now: Parameters<typeof isMet>[0]) => !isMet(now),
      },
    },
  };
}

function specGoalOf({ spec }: CompiledSystem): Goal | undefined {
  if (spec === undefined || !hasChecks(spec.next)) return undefined;
  return {
    text: 'the specification has taken a step',
    isReachedIn(model) {
      const views = Array.from(model.initial(), model.hosts.specOf);
      return (state) => !views.some((view) => equal(view, model.hosts.specOf(state)));
    },
    parts: { spec: { ...spec, next: { [GOAL_CLAUSE]: () => false } } },
  };
}

export class Demonstrator {
  readonly #system: CompiledSystem;
  readonly #exploration: SystemExploration;
  readonly #sources: readonly Source[];

  constructor(system: CompiledSystem, sources: readonly Source[]) {
    this.#system = system;
    this.#exploration = systemOf(system).exploration;
    this.#sources = sources;
  }

  /** `rule` is a value of `wrong`, or {@link NO_MUTATION}. */
  demonstrate(rule: string, onProgress: (note: string) => void): Demonstration {
    const goal = rule === NO_MUTATION ? goalOf(this.#system) : undefined;
    if (rule === NO_MUTATION && goal === undefined) return this.tour();
    const settings = this.#settingsOf(rule);
    const { sizes } = this.#system;
    for (const hosts of sizes.filter((size) => size <= sizes[0])) {
      onProgress(`exploring ${plural(hosts, 'host')}`);
      const found = explored(this.#instanceOf({ ...settings, hosts }), goal);
      if (found !== undefined) return found;
    }
    const service = campaignAt(systemOf({ ...this.#system, ...goal?.parts }).system, 'protocol');
    const request = { options: { settings }, seed: SEED, runs: RUNS, searchesDeep: true };
    const { failure } = runInThisThread(service, request, ({ behaviours }) => {
      onProgress(`${showCount(behaviours)} of at most ${showCount(RUNS)} behaviours`);
      return false;
    });
    if (failure !== undefined)
      return this.#ofRecord(rerun(service, failure, { why: true }).record, goal);
    return {
      outcome: 'nothing',
      verdict: goal ? `This was not reached: ${goal.text}.` : 'No counterexample was found.',
      explanation: `The search ended after ${showCount(RUNS)} behaviours. A longer campaign, or the prover, may find more.`,
    };
  }

  /** A behaviour of the correct protocol without faults, which takes as many kinds of steps as it can. */
  tour(): Demonstration {
    const instance = this.#instanceOf(this.#settingsOf(NO_MUTATION));
    const found = unlessHung(instance, (model) => {
      const path = tourOf(model);
      const kinds = plural(new Set(path.steps.map(({ action }) => action)).size, 'kind');
      return demonstrationOf(instance, model, path, `the hosts have taken ${kinds} of step`);
    });
    if (found !== undefined) return found;
    throw new UsageError(
      `A function of ${this.#system.name} does not return; a campaign shows where`,
    );
  }

  #settingsOf(rule: string): CampaignSettings {
    const { wrong: values = [] } = this.#system.settings;
    const wrong = values.find((value) => String(value) === rule) ?? values[0];
    return wrong === undefined ? {} : { wrong };
  }

  /** Other settings have their first values. */
  #instanceOf(settings: CampaignSettings): ExploredInstance {
    return this.#exploration.instances(settings)[0] as ExploredInstance;
  }

  #ofRecord(record: BehaviourRecord, goal: Goal | undefined): Demonstration {
    const { hosts, settings } = Object(record.config);
    const { reason = { failed: '' }, boundary } = record.violation ?? {};
    const isGoal = clauseOf(reason) === GOAL_CLAUSE;
    const isStall = boundary === 'liveness';
    const instance = this.#instanceOf({ ...settings, hosts });
    const model = modelOf(instance);
    const path = isStall || isTerminationClause(reason.failed) ? undefined : follow(model, record);
    if (path && (path.violation || isGoal))
      return demonstrationOf(instance, model, path, goal?.text);
    const recorded = behaviourData(
      isGoal ? { ...record, violation: undefined } : record,
      this.#sources,
    );
    const clause = recorded.violation?.clauses.at(-1);
    return {
      outcome: isGoal ? 'goal' : 'violation',
      verdict: isGoal ? `✓ Reached: ${goal?.text}.` : `✗ Violated: ${clause}.`,
      explanation: isStall
        ? 'This is a liveness property. No single step violates it, but in this simulated behaviour the network works again, and the deadline still passes.'
        : 'This simulated behaviour has steps that the stepper lacks, such as those between two ticks of time.',
      recorded,
    };
  }
}

export const modelOf = (instance: ExploredInstance) => instance.model(VARIANT) as DescribedModel;

function unlessHung(
  instance: ExploredInstance,
  search: (
    model: DescribedModel,
    signal: Pick<AbortSignal, 'aborted'>,
  ) => Demonstration | undefined,
): Demonstration | undefined {
  try {
    return withHeartbeat(HANG_TIMEOUT_MS, (signal) => search(modelOf(instance), signal));
  } catch (error) {
    if (error instanceof NonTerminationError) return undefined;
    throw error;
  }
}

/** If a step hangs, the campaign finds it. */
const explored = (instance: ExploredInstance, goal: Goal | undefined) =>
  unlessHung(instance, (model, signal) => {
    const limits = { ...(instance.simulated?.timesOf ? TIMED_LIMITS : EXPLORER_LIMITS), signal };
    const { path, isComplete } = shortestPath(model, goal?.isReachedIn(model), limits);
    if (path !== undefined) return demonstrationOf(instance, model, path, goal?.text);
    return isComplete && goal === undefined ? stallOf(instance, limits) : undefined;
  });

/** Always takes the rarest action so far, and ends with the last new one. */
function tourOf(model: DescribedModel): DescribedPath {
  const [initial] = model.initial() as [DescribedState];
  const random = new Random(SEED);
  const steps: BehaviourStep<DescribedState, DescribedMove>[] = [];
  const timesOf = (action: string) => steps.filter((step) => step.action === action).length;
  let length = 0;
  while (steps.length < MAX_TOUR_STEPS) {
    const enabled: typeof steps = [];
    model.successors(steps.at(-1)?.state ?? initial, (label, state) => {
      const isDuplicate = label.packet && steps.some((step) => step.label.packet === label.packet);
      if (changesSomething(label) && !isDuplicate && !model.isFault(label))
        enabled.push({ action: label.action, label, state });
    });
    const [rarest] = random.shuffled(enabled).sort((a, b) => timesOf(a.action) - timesOf(b.action));
    if (rarest === undefined) break;
    steps.push(rarest);
    if (timesOf(rarest.action) === 1) length = steps.length;
  }
  return untilViolation(model, { initial, steps: steps.slice(0, length) });
}

export function settingsOf({ simulated }: ExploredInstance): NonNullable<Script['settings']> {
  const { hosts, settings } = Object(simulated?.config);
  return Object.fromEntries(
    Object.entries({ ...settings, [HOST_COUNT]: hosts }).map(([name, value]) => [
      name,
      String(value),
    ]),
  );
}

function demonstrationOf(
  instance: ExploredInstance,
  model: DescribedModel,
  path: DescribedPath,
  goal: string | undefined,
): Demonstration {
  const script = { ...scriptOf(model, path), settings: settingsOf(instance) };
  return script.violates === undefined
    ? { outcome: 'goal', verdict: `✓ Reached: ${goal}.`, script }
    : { outcome: 'violation', verdict: `✗ Violated: ${script.violates}.`, script };
}

/** Finds a fair behaviour that violates a liveness property. Its script has one round of the cycle. */
function stallOf(instance: ExploredInstance, limits: LivenessOptions): Demonstration | undefined {
  const check = instance.liveness?.ask(VARIANT);
  const { property, lasso } = (check && checkLiveness(...check, limits)) ?? {};
  if (check === undefined || lasso === undefined) return undefined;
  const [model] = check;
  const { stem, cycle } = lasso;
  const repeated = scriptOf(model, { ...stem, steps: cycle }).steps.filter(
    (step) => !('loses' in step),
  );
  const rename = displayNames(model.hosts?.protocol.hosts ?? []);
  const dead = stem.steps.flatMap(({ label }) => model.hosts?.deathIn?.(label) ?? []).map(rename);
  const ending =
    repeated.length === 0
      ? 'nothing more needs to happen'
      : `the last ${repeated.length === 1 ? 'step repeats' : `${repeated.length} steps repeat`} for ever`;
  const down = dead.length === 0 ? '' : `${dead.join(' and ')} may stay down, and `;
  return {
    outcome: 'violation',
    verdict: `✗ Violated: ${property}.`,
    explanation: `This is a liveness property. No single step violates it, but ${down}${ending}.`,
    script: {
      ...scriptOf(model, { ...stem, steps: [...stem.steps, ...cycle] }),
      settings: settingsOf(instance),
      losesRest: repeated.length === 0,
    },
  };
}

/** Finds a simulated behaviour in the explorer's model, without time. Returns `undefined` if the model lacks a step. */
export function follow(model: DescribedModel, record: BehaviourRecord): DescribedPath | undefined {
  // A shrunk configuration may lack the choices of `initial`, which are then the first options.
  const startOf = (host: unknown): unknown => {
    const { state, began, timers } = host as HandlerHostState;
    return [state, began?.some(Boolean) ? began : undefined, Object.keys(timers)];
  };
  const initial = [...model.initial()].find(({ hosts }) =>
    hosts.every(({ value }, host) =>
      equal(startOf(value), startOf(record.participants[host]?.initial)),
    ),
  );
  const taken = record.steps.map(({ participant, action = '', after, sent, chose }, index) => ({
    host: action === '' ? -1 : participant,
    action,
    packet: takenStepAt(record, index)?.packet,
    state: after,
    sends: sent.map((each) => packetAt(record, each)),
    chose,
    time: 0,
  }));
  try {
    const behaviour = initial && startingAfter(taken).startsAfter?.(model, initial);
    return behaviour && untilViolation(model, behaviour);
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

function untilViolation(model: DescribedModel, { initial, steps }: DescribedPath): DescribedPath {
  let violation = model.checkState(initial);
  let count = 0;
  for (const { label, state } of steps) {
    if (violation !== undefined) break;
    model.take(steps[count++ - 1]?.state ?? initial, label);
    violation = model.checkStep() ?? model.checkState(state);
  }
  return { initial, steps: steps.slice(0, count), violation };
}
