/**
 * # The explorer
 *
 * Visits every state of a model in breadth-first order, and checks every state and step. The first counterexample is
 * therefore a shortest one. Only the frontier is kept in full; earlier states are reduced to a fingerprint and a link
 * to their predecessor.
 *
 * Every bound that limits the search is reported, with the number of states that it left unexpanded.
 */
import { type Fingerprint, fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import { MergeChecker } from './mergeChecker.ts';
import type { Behaviour, BehaviourStep, Counterexample, Model, Visit } from './model.ts';
import { actionOf, withLeadIn } from './model.ts';
import { PackedFrontier, type StateList } from './packedFrontier.ts';
import { collisionProbability, StateTable } from './stateTable.ts';

export interface ExploreOptions {
  /** Stop after this many distinct states. */
  readonly maxStates?: number;
  /** Beyond this many states, stop as at `maxStates` if most of them are not expanded yet: the end is then far off. */
  readonly givesUpAfter?: number;
  /** Stop as at `maxStates` once the model's `work` exceeds this much for each of those states. */
  readonly workPerState?: number;
  /** Do not expand states that are this many steps from an initial state. */
  readonly maxDepth?: number;
  readonly maxSeconds?: number;
  /**
   * Memory for the state table and the frontier, in bytes. If the model has a `packing`, the frontier spills to a file.
   */
  readonly maxMemory?: number;
  /** Stop when this is aborted. It is polled before each state, which also serves as a heartbeat. */
  readonly signal?: Pick<AbortSignal, 'aborted'>;
  /** Whether a deadlock is a violation. */
  readonly checkDeadlock?: boolean;
  readonly onProgress?: (progress: ExplorerProgress) => void;
  /** Seconds between two reports of progress. */
  readonly progressEvery?: number;
  /** Returns the time in seconds since an arbitrary origin. */
  readonly clock?: () => number;
}

export interface ExplorerProgress {
  readonly distinctStates: number;
  readonly transitions: number;
  readonly depth: number;
  /** How many states of this depth wait to be expanded. */
  readonly waiting: number;
  readonly seconds: number;
}

/** A limit that the search reached. */
export interface SearchBound {
  readonly bound:
    | 'maxStates'
    | 'maxDepth'
    | 'maxSeconds'
    | 'maxMemory'
    | 'signal'
    | 'constraint'
    | 'disk';
  /** How many of the distinct states were found but not expanded because of it. */
  readonly unexpanded: number;
}

export interface Exploration<State, Label> {
  readonly model: string;
  readonly distinctStates: number;
  /** The number of steps, including stuttering steps and steps to known states. */
  readonly transitions: number;
  /** The greatest distance of a state from the initial states. */
  readonly depth: number;
  /** Whether every reachable state was visited. */
  readonly complete: boolean;
  /** The limits that the search reached. Empty if it was complete; may be empty if it found a counterexample. */
  readonly bounds: readonly SearchBound[];
  /** States without any step. */
  readonly deadlocks: number;
  /** A shortest behaviour that ends in a deadlock with pending work. */
  readonly stuck?: Behaviour<State, Label> | undefined;
  /** How often each action was taken. */
  readonly coverage: Readonly<Record<string, number>>;
  readonly seconds: number;
  readonly statesPerSecond: number;
  /** The probability that a fingerprint collision hid a state. */
  readonly collisionProbability: number;
  readonly counterexample: Counterexample<State, Label> | undefined;
}

/** Explores a model until all states are visited, a violation is found, or a bound is reached. */
export const explore = <State, Label = string>(
  model: Model<State, Label>,
  options: ExploreOptions = {},
): Exploration<State, Label> => new BreadthFirstSearch(model, options).run();

const STATES_PER_CLOCK_CHECK = 64;

/** A violation in a state, or in a step from it. */
interface LocatedViolation<State, Label> {
  readonly violation: Violation;
  readonly state: number;
  readonly step: BehaviourStep<State, Label> | undefined;
}

class BreadthFirstSearch<State, Label> {
  readonly #model: Model<State, Label>;
  readonly #options: ExploreOptions;
  readonly #clock: () => number;
  readonly #startedAt: number;
  readonly #table = new StateTable();
  readonly #fingerprintOf: (state: State) => Fingerprint;
  readonly #mergeChecker: MergeChecker<State, Label>;
  readonly #actionCounts = new Map<string, { times: number }>();
  readonly #unexpanded = new Map<SearchBound['bound'], number>();
  #transitions = 0;
  #deadlocks = 0;
  /** The id of the first deadlocked state with pending work. */
  #stuck: number | undefined;
  #depth = 0;
  #finding: LocatedViolation<State, Label> | undefined;
  /** The states at the current depth, which have consecutive ids. */
  #level: StateList<State> = [];
  #nextLevel: StateList<State>;
  /** The id of the first state at the next depth. */
  #firstOfNext = 0;
  /** The state being expanded, its id, and the index of its current step. */
  #state: State | undefined;
  #stateId = -1;
  #stepIndex = 0;
  #hasStep = false;
  #untilClockCheck = STATES_PER_CLOCK_CHECK;
  #nextReport: number;

  constructor(model: Model<State, Label>, options: ExploreOptions) {
    this.#model = model;
    this.#options = options;
    this.#clock = options.clock ?? (() => performance.now() / 1000);
    this.#startedAt = this.#clock();
    this.#nextReport = options.progressEvery ?? 1;
    this.#fingerprintOf = model.fingerprint?.bind(model) ?? fingerprint;
    this.#mergeChecker = new MergeChecker(model, this.#fingerprintOf);
    this.#nextLevel = this.#emptyList();
    for (const action of model.actions ?? []) this.#actionCounts.set(action, { times: 0 });
  }

  run(): Exploration<State, Label> {
    try {
      this.#search();
      this.#model.finish?.(this.#finding !== undefined);
      return this.#result();
    } finally {
      this.#level.close?.();
      this.#nextLevel.close?.();
    }
  }

  /** Creates the list for one level: an array, unless memory is bounded. */
  #emptyList(): StateList<State> {
    const { maxMemory } = this.#options;
    const packing = maxMemory === undefined ? undefined : this.#model.packing?.();
    return packing === undefined ? [] : new PackedFrontier(packing, (maxMemory ?? 0) / 16);
  }

  #search(): void {
    for (const state of this.#model.initial()) {
      // Reading the signal is a heartbeat for the watchdog.
      this.#options.signal?.aborted;
      this.#addState(state);
      this.#stepIndex++;
    }
    let first = 0;
    while (this.#nextLevel.length > 0 && this.#finding === undefined) {
      this.#level.close?.();
      this.#level = this.#nextLevel;
      this.#nextLevel = this.#emptyList();
      this.#firstOfNext = first + this.#level.length;
      if (first > 0) this.#depth++;
      if (!this.#expandLevel(first)) break;
      first = this.#firstOfNext;
    }
  }

  /** Expands all states at the current depth. Returns false if the search must stop. */
  #expandLevel(first: number): boolean {
    const { maxDepth = Number.POSITIVE_INFINITY } = this.#options;
    if (this.#depth >= maxDepth) {
      this.#recordUnexpanded('maxDepth', this.#level.length);
      return false;
    }
    for (let index = 0; index < this.#level.length; index++) {
      const bound = this.#reachedBound(index);
      if (bound !== undefined) {
        this.#recordUnexpanded(bound, this.#level.length - index + this.#nextLevel.length);
        return false;
      }
      this.#expand(this.#level.at(index) as State, first + index);
      if (this.#finding !== undefined) return false;
    }
    return true;
  }

  #expand(state: State, stateId: number): void {
    if (this.#model.constraint?.(state) === false) {
      this.#recordUnexpanded('constraint', 1);
      return;
    }
    this.#state = state;
    this.#stateId = stateId;
    this.#stepIndex = 0;
    this.#hasStep = false;
    this.#model.successors(state, this.#visit);
    const dependent = this.#mergeChecker.findOrderDependence(state, this.#transitions);
    if (dependent !== undefined)
      this.#recordViolation(dependent.violation, stateId, dependent.step);
    if (this.#hasStep) return;
    this.#deadlocks++;
    if (this.#model.hasPendingWork?.(state)) this.#stuck ??= stateId;
    if (this.#options.checkDeadlock)
      this.#recordViolation({ failed: 'some step is possible' }, stateId);
  }

  readonly #visit: Visit<State, Label> = (label, next, times = 1) => {
    const action = actionOf(this.#model, label);
    this.#transitions += times;
    this.#hasStep ||= this.#model.isFault?.(label) !== true;
    const count = this.#actionCounts.get(action);
    if (count !== undefined) count.times += times;
    else this.#actionCounts.set(action, { times });
    if (this.#finding !== undefined) return;
    const violation = this.#model.checkStep?.(this.#state as State, label, next);
    if (violation !== undefined)
      this.#recordViolation(violation, this.#stateId, { action, label, state: next });
    else if (next !== this.#state) this.#addState(next);
    this.#stepIndex++;
  };

  /** Records a successor of the current state. A new state is checked and queued. */
  #addState(state: State): void {
    const table = this.#table;
    const sizeBefore = table.size;
    const { hi, lo } = this.#fingerprintOf(state);
    const stateId = table.add(hi, lo, this.#stateId, this.#stepIndex);
    if (stateId < sizeBefore) {
      const existing = this.#stateOf(stateId);
      const violation =
        existing && this.#mergeChecker.findDifference(existing, state, this.#transitions);
      if (violation !== undefined) this.#recordViolation(violation, stateId);
      return;
    }
    this.#nextLevel.push(state);
    const violation = this.#model.checkState?.(state);
    if (violation !== undefined) this.#recordViolation(violation, stateId);
  }

  /** Returns a state of the current or the next level, or `undefined` if it is older or packed. */
  #stateOf(stateId: number): State | undefined {
    const index = stateId - this.#firstOfNext;
    const [list, offset] =
      index < 0 ? [this.#level, index + this.#level.length] : [this.#nextLevel, index];
    return Array.isArray(list) ? list[offset] : undefined;
  }

  #recordViolation(violation: Violation, state: number, step?: BehaviourStep<State, Label>): void {
    this.#finding ??= { violation, state, step };
  }

  #recordUnexpanded(bound: SearchBound['bound'], states: number): void {
    this.#unexpanded.set(bound, (this.#unexpanded.get(bound) ?? 0) + states);
  }

  #reachedBound(index: number): SearchBound['bound'] | undefined {
    const { maxStates = Number.POSITIVE_INFINITY, maxSeconds = Number.POSITIVE_INFINITY } =
      this.#options;
    const { maxMemory = Number.POSITIVE_INFINITY } = this.#options;
    const { givesUpAfter = Number.POSITIVE_INFINITY } = this.#options;
    const { size } = this.#table;
    const unexpanded = this.#level.length - index + this.#nextLevel.length;
    if (size >= maxStates || (size >= givesUpAfter && 2 * unexpanded > size)) return 'maxStates';
    const { workPerState = Number.POSITIVE_INFINITY } = this.#options;
    if ((this.#model.work ?? 0) > workPerState * maxStates) return 'maxStates';
    if (this.#table.bytes > maxMemory / 2) return 'maxMemory';
    if (this.#level.isCut || this.#nextLevel.isCut) return 'disk';
    if (this.#options.signal?.aborted) return 'signal';
    if (--this.#untilClockCheck > 0) return undefined;
    this.#untilClockCheck = STATES_PER_CLOCK_CHECK;
    const seconds = this.#clock() - this.#startedAt;
    if (seconds >= this.#nextReport) {
      this.#nextReport = seconds + (this.#options.progressEvery ?? 1);
      this.#options.onProgress?.({
        distinctStates: this.#table.size,
        transitions: this.#transitions,
        depth: this.#depth,
        waiting: this.#level.length - index,
        seconds,
      });
    }
    return seconds >= maxSeconds ? 'maxSeconds' : undefined;
  }

  #result(): Exploration<State, Label> {
    const seconds = this.#clock() - this.#startedAt;
    const distinctStates = this.#table.size;
    const finding = this.#finding;
    return {
      model: this.#model.name,
      distinctStates,
      transitions: this.#transitions,
      depth: this.#depth,
      complete: finding === undefined && this.#unexpanded.size === 0,
      bounds: [...this.#unexpanded].map(([bound, unexpanded]) => ({ bound, unexpanded })),
      deadlocks: this.#deadlocks,
      ...(this.#stuck !== undefined
        && !finding && { stuck: this.#behaviour({ state: this.#stuck }) }),
      coverage: Object.fromEntries(
        [...this.#actionCounts].map(([name, { times }]) => [name, times]),
      ),
      seconds,
      statesPerSecond: distinctStates / Math.max(seconds, 1e-9),
      collisionProbability: collisionProbability(distinctStates),
      counterexample: finding && {
        violation: finding.violation,
        behaviour: this.#behaviour(finding),
      },
    };
  }

  #behaviour({
    state,
    step,
  }: {
    state: number;
    step?: BehaviourStep<State, Label> | undefined;
  }): Behaviour<State, Label> {
    const path = replayPath(
      this.#model,
      this.#table.stepIndicesTo(state),
      this.#table.pathMatcher(state),
    );
    const behaviour = withLeadIn(this.#model, path);
    return step === undefined ? behaviour : { ...behaviour, steps: [...behaviour.steps, step] };
  }
}

/**
 * Rebuilds a behaviour from the index of its initial state and the index of each step. With `isOnPath`, it takes the
 * first step that leads to the expected state instead, so the model may list successors in a different order.
 */
export function replayPath<State, Label>(
  model: Model<State, Label>,
  [start = 0, ...stepIndices]: readonly number[],
  isOnPath?: (steps: number, hi: number, lo: number) => boolean,
): Behaviour<State, Label> {
  const initials = [...model.initial()];
  if (start >= initials.length)
    throw new Error(`${model.name} returned different initial states on a second call`);
  const initial = initials[start] as State;
  const steps: BehaviourStep<State, Label>[] = [];
  let state = initial;
  for (const stepIndex of stepIndices) {
    let index = 0;
    let step: BehaviourStep<State, Label> | undefined;
    model.successors(state, (label, next) => {
      const { hi, lo } = model.fingerprint?.(next) ?? fingerprint(next);
      if (isOnPath?.(steps.length + 1, hi, lo) ?? index++ === stepIndex)
        step ??= { action: actionOf(model, label), label, state: next };
    });
    if (step === undefined) {
      throw new Error(`${model.name} returned different successors on a second call`);
    }
    steps.push(step);
    state = step.state;
  }
  return { initial, steps };
}
