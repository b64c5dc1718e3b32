/**
 * # The liveness checker
 *
 * Checks that every fair behaviour either reaches a goal and stays there, or makes progress infinitely often. The
 * property fails if a fair behaviour can stay for ever in a set of non-goal states without progress. The counterexample
 * is then a lasso: a path to that set, and a cycle in it.
 *
 * A system may stutter in any state, for as long as fairness allows.
 *
 *     weak fairness of A     A is eventually always enabled  ⇒  A is taken infinitely often
 *     fairness of a key k    k is demanded infinitely often  ⇒  k is granted infinitely often
 */
import { fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { SearchBound } from '../engine/breadthFirst.ts';
import { replayPath } from '../engine/breadthFirst.ts';
import { actionOf, type Behaviour, type BehaviourStep, type Model } from '../engine/model.ts';
import { StateTable } from '../engine/stateTable.ts';
import { components } from './components.ts';
import {
  type Edge,
  type FairnessConditions,
  fairCycle,
  findFairRegion,
  type Region,
  starvedIn,
  withoutRestarts,
} from './fairness.ts';

/** A liveness property, under assumptions of fairness. */
export interface LivenessProperty<State, Label> extends FairnessConditions<Label> {
  readonly name: string;
  isProgress(state: State, label: Label, next: State): boolean;
  /** True if all work is done, so that no further progress is required. */
  isGoal?(state: State): boolean;
  /** True for a state that counts as a goal only because the model is truncated there. */
  isCut?(state: State): boolean;
}

export interface LivenessOptions {
  /** The search keeps every state and so needs a bound. Defaults to 1,000,000. */
  readonly maxStates?: number;
  readonly maxSeconds?: number;
  /** Stop when this is aborted. It is polled before each state, which also serves as a heartbeat. */
  readonly signal?: Pick<AbortSignal, 'aborted'> | undefined;
  /** Returns the time in seconds since an arbitrary origin. */
  readonly clock?: () => number;
}

/** An infinite fair behaviour: a path to a state, and a cycle through it without progress. */
export interface Lasso<State, Label> {
  readonly stem: Behaviour<State, Label>;
  /** Empty if the system stutters for ever. */
  readonly cycle: readonly BehaviourStep<State, Label>[];
}

export interface LivenessResult<State, Label> {
  readonly property: string;
  /**
   * Undefined if a bound stopped the search first, or if the result depends on the lengths of timeouts. Behaviours that
   * the constraint truncates are not considered; the constraint then appears in `bounds`.
   */
  readonly holds: boolean | undefined;
  readonly states: number;
  /** The number of strongly connected components without progress, including single states. */
  readonly components: number;
  readonly bounds: readonly SearchBound[];
  readonly seconds: number;
  readonly lasso: Lasso<State, Label> | undefined;
  /** The classes whose timeouts the lasso restarts for ever. Without a lasso: those on whose delays the answer depends. */
  readonly starved?: readonly string[];
}

/** A cycle without progress. It has no lasso if its timeouts may expire before a round is over. */
type Livelock<State, Label> = Pick<LivenessResult<State, Label>, 'lasso' | 'starved'>;

/** Searches a model for a fair behaviour without progress. */
export function checkLiveness<State, Label = string>(
  model: Model<State, Label>,
  property: LivenessProperty<State, Label>,
  options: LivenessOptions = {},
): LivenessResult<State, Label> {
  const clock = options.clock ?? (() => performance.now() / 1000);
  const startedAt = clock();
  const search = new StateGraph(model, property);
  const bound = search.build(options, clock, startedAt);
  const candidates = components(search.graph()).filter(
    ([state]) => !search.isGoal(state as number),
  );
  let livelock: Livelock<State, Label> | undefined;
  for (const component of candidates) {
    const candidate = search.livelockIn(component);
    if (candidate?.lasso !== undefined || livelock === undefined) livelock = candidate;
    if (livelock?.lasso !== undefined) break;
  }
  model.finish?.();
  const isDecided = bound === undefined && livelock === undefined;
  return {
    property: property.name,
    holds: livelock?.lasso !== undefined ? false : isDecided || undefined,
    states: search.size,
    components: candidates.length,
    bounds: [
      ...(bound === undefined ? [] : [bound]),
      ...(search.truncatedStates > 0
        ? [{ bound: 'constraint', unexpanded: search.truncatedStates } as const]
        : []),
    ],
    seconds: clock() - startedAt,
    lasso: undefined,
    ...livelock,
  };
}

/** All reachable states, and the steps between them that make no progress. */
class StateGraph<State, Label> {
  readonly #model: Model<State, Label>;
  readonly #property: LivenessProperty<State, Label>;
  readonly #table = new StateTable();
  readonly #states: State[] = [];
  readonly #goals: boolean[] = [];
  #signal: LivenessOptions['signal'];
  truncatedStates = 0;
  readonly #offsets: number[] = [0];
  readonly #targets: number[] = [];

  constructor(model: Model<State, Label>, property: LivenessProperty<State, Label>) {
    this.#model = model;
    this.#property = property;
  }

  get size(): number {
    return this.#states.length;
  }

  isGoal(state: number): boolean {
    return this.#goals[state] === true;
  }

  /** Finds the states, as far as the options allow. */
  build(
    { maxStates = 1_000_000, maxSeconds = Number.POSITIVE_INFINITY, signal }: LivenessOptions,
    clock: () => number,
    startedAt: number,
  ): SearchBound | undefined {
    this.#signal = signal;
    let stepIndex = 0;
    for (const state of this.#model.initial()) this.#add(state, -1, stepIndex++);
    for (let stateId = 0; stateId < this.#states.length; stateId++) {
      const unexpanded = this.#states.length - stateId;
      if (this.#states.length >= maxStates) return { bound: 'maxStates', unexpanded };
      if (signal?.aborted) return { bound: 'signal', unexpanded };
      if (stateId % 512 === 511 && clock() - startedAt >= maxSeconds) {
        return { bound: 'maxSeconds', unexpanded };
      }
      this.#expand(stateId);
    }
    return undefined;
  }

  #expand(stateId: number): void {
    const state = this.#states[stateId] as State;
    let stepIndex = 0;
    this.#model.successors(state, (label, next) => {
      const to = next === state ? stateId : this.#add(next, stateId, stepIndex);
      stepIndex++;
      const avoidsGoals = !this.isGoal(stateId) && !this.isGoal(to);
      if (to !== stateId && avoidsGoals && !this.#property.isProgress(state, label, next)) {
        this.#targets.push(to);
      }
    });
    this.#offsets.push(this.#targets.length);
  }

  #add(state: State, parent: number, stepIndex: number): number {
    const { hi, lo } = this.#fingerprintOf(state);
    const stateId = this.#table.add(hi, lo, parent, stepIndex);
    if (stateId === this.#states.length) {
      this.#states.push(state);
      this.#goals.push(this.#property.isGoal?.(state) ?? false);
      if (this.#property.isCut?.(state)) this.truncatedStates++;
    }
    return stateId;
  }

  #fingerprintOf(state: State) {
    return this.#model.fingerprint?.(state) ?? fingerprint(state);
  }

  /** Returns the graph of the steps without progress between non-goal states, omitting self-loops. */
  graph() {
    const offsets = new Int32Array(this.size + 1).fill(this.#targets.length);
    offsets.set(this.#offsets);
    return { offsets, targets: Int32Array.from(this.#targets) };
  }

  /** A fair behaviour that stays in a component for ever, if there is one. */
  livelockIn(component: readonly number[]): Livelock<State, Label> | undefined {
    const region = this.#region(component);
    const property = this.#property;
    // A cycle in which every timeout expires is a counterexample whatever the delays are, so it comes first.
    const expiring = withoutRestarts(property);
    const plain = findFairRegion(region, expiring);
    if (plain !== undefined) return { lasso: this.#lassoOf(fairCycle(plain, expiring)) };
    const part = property.restarts && findFairRegion(region, property);
    if (part === undefined) return undefined;
    const loop = fairCycle(part, property);
    const { classes, isInTime } = starvedIn(loop.cycle, part, property);
    return { lasso: isInTime ? this.#lassoOf(loop) : undefined, starved: classes };
  }

  #lassoOf({ start, cycle }: ReturnType<typeof fairCycle<Label>>): Lasso<State, Label> {
    return {
      stem: replayPath(
        this.#model,
        this.#table.stepIndicesTo(start),
        this.#table.pathMatcher(start),
      ),
      cycle: cycle.map(({ to, label }) => ({
        action: actionOf(this.#model, label),
        label,
        state: this.#states[to] as State,
      })),
    };
  }

  /** Returns a component with all its steps, including self-loops. */
  #region(component: readonly number[]): Region<Label> {
    const members = new Set(component);
    const edges: Edge<Label>[] = [];
    const enabled = new Map<number, Set<string>>();
    for (const from of component) {
      this.#signal?.aborted;
      const state = this.#states[from] as State;
      const classes = new Set<string>();
      enabled.set(from, classes);
      this.#model.successors(state, (label, next) => {
        const fairnessClass = this.#property.weakFairness?.(label);
        if (fairnessClass !== undefined) classes.add(fairnessClass);
        const { hi, lo } = this.#fingerprintOf(next);
        const to = next === state ? from : this.#table.find(hi, lo);
        if (members.has(to) && !this.#property.isProgress(state, label, next)) {
          edges.push({ from, to, label });
        }
      });
    }
    return { states: component, edges, enabled };
  }
}
