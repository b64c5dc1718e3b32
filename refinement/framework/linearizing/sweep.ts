/**
 * # Tracking all orders simultaneously
 *
 * Passes over the timeline once, event by event, and tracks every configuration that the calls so far can have led to.
 * A configuration is the machine's state, and the pending and unanswered calls that have taken effect. A call takes
 * effect as late as possible: when its reply arrives, perhaps after other calls. If no configuration is left, there is
 * no order. Unanswered calls with the same operation form a *kind* (`timeline.ts`), and are only counted. Where a
 * call's index is expected, a negative number `~kind` stands for one of them.
 *
 * The cost depends on the number of simultaneous configurations, not on the length of the history. A depth-first search
 * is much faster at best, and much slower at worst. A sweep can also start from several states.
 *
 * It uses the same pruning rules as the search, and also drops dominated configurations. This is the just-in-time
 * linearization of Lowe, "Testing for Linearizability" (2017).
 */
import { NO_UNANSWERED } from './choices.ts';
import { GoalStates } from './goalStates.ts';
import { ILLEGAL, NO_STATE, type SequentialMachine } from './machine.ts';
import { NEVER, StateIndex } from './stateIndex.ts';
import type { Timeline } from './timeline.ts';

/** The verdict of a sweep. `looks` is the number of visits to calls, including repeated ones. */
export type SweepResult = { readonly looks: number } & SweepVerdict;

type SweepVerdict =
  | { readonly verdict: 'order' }
  /** There may be an order up to this position, but there is none for all calls. */
  | { readonly verdict: 'none'; readonly place: number }
  /** There were too many configurations. */
  | { readonly verdict: 'unsure' };

/** The limits of a sweep. */
export interface SweepLimits {
  /** The maximum number of simultaneous configurations. */
  readonly configurations: number;
  /** The maximum number of visits to calls, including repeated ones. */
  readonly looks: number;
  /** Polled periodically. Returning true aborts the sweep. */
  readonly isOver?: (() => boolean) | undefined;
}

/** The number of calls tried between polls of `isOver`. */
const POLL_INTERVAL = 1 << 10;

/** This many comparisons of configurations count as one visit to a call. */
const COMPARISONS_PER_VISIT = 16;

/** Sweeps a timeline, from any of these states. */
export const sweep = (
  timeline: Timeline,
  machine: SequentialMachine,
  limits: SweepLimits,
  states: Iterable<number> = [machine.initial],
): SweepResult => new Sweep(timeline, machine, limits, states).run();

class LimitExceeded extends Error {}

class Sweep {
  readonly #timeline: Timeline;
  readonly #machine: SequentialMachine;
  readonly #stateIndex: StateIndex;
  /** Present only if some call neither overwrites nor is read-only. */
  readonly #goals: GoalStates | undefined;
  readonly #limits: SweepLimits;
  #configurations: readonly SweepConfiguration[];
  #position = 0;
  /** The calls that are waiting for their replies, in invocation order. */
  #pending: number[] = [];
  /** How many unanswered calls of each kind have been invoked. */
  readonly #invokedByKind: Int32Array;
  #visits = 0;
  #tries = 0;

  constructor(
    timeline: Timeline,
    machine: SequentialMachine,
    limits: SweepLimits,
    states: Iterable<number>,
  ) {
    this.#timeline = timeline;
    this.#machine = machine;
    this.#stateIndex = new StateIndex(timeline, machine);
    if (!this.#stateIndex.allOverwrite) this.#goals = new GoalStates(timeline, machine);
    this.#limits = limits;
    this.#invokedByKind = new Int32Array(timeline.unanswered.length);
    this.#configurations = Array.from(new Set(states), (state) => ({ state, done: [], used: [] }));
  }

  run(): SweepResult {
    const verdict = this.#processEvents();
    return { ...verdict, looks: this.#visits };
  }

  #processEvents(): SweepVerdict {
    const { events } = this.#timeline;
    try {
      for (let position = 0; position < events.length; position++) {
        const event = events[position] as number;
        this.#position = position;
        if (event >= 0) this.#onInvocation(event);
        else this.#onReply(~event);
        if (this.#configurations.length === 0) return { verdict: 'none', place: position };
      }
      return { verdict: 'order' };
    } catch (error) {
      if (!(error instanceof LimitExceeded)) throw error;
      return { verdict: 'unsure' };
    }
  }

  #onInvocation(call: number): void {
    const kind = this.#timeline.kinds[call] as number;
    if (kind >= 0) {
      (this.#invokedByKind[kind] as number)++;
      return;
    }
    this.#pending.push(call);
    const op = this.#timeline.ops[call] as number;
    if (!this.#machine.observes(op)) return;
    this.#configurations = this.#configurations.map((configuration) => {
      const { state, done, used } = configuration;
      return this.#machine.step(state, op) === ILLEGAL
        ? configuration
        : { state, done: [...done, call], used };
    });
  }

  #onReply(call: number): void {
    const onCompare = (count: number): void => {
      this.#visits += Math.floor(count / COMPARISONS_PER_VISIT);
      if (this.#visits > this.#limits.looks) throw new LimitExceeded();
    };
    const frontier = new Frontier(onCompare);
    const seen = new Frontier(onCompare);
    const addToFrontier = ({ state, done, used }: SweepConfiguration): void => {
      frontier.add({ state, done: done.filter((each) => each !== call), used });
      if (frontier.size > this.#limits.configurations) throw new LimitExceeded();
    };
    for (const configuration of this.#configurations) {
      if (configuration.done.includes(call)) addToFrontier(configuration);
      else this.#reachReply(call, configuration, seen, addToFrontier);
    }
    this.#pending = this.#pending.filter((each) => each !== call);
    this.#configurations = frontier.configurations();
  }

  /** Finds all configurations in which `call` has just taken effect, immediately or after other calls. */
  #reachReply(
    call: number,
    from: SweepConfiguration,
    seen: Frontier,
    addToFrontier: (configuration: SweepConfiguration) => void,
  ): void {
    const goal = this.#timeline.ops[call] as number;
    const stack: [SweepConfiguration, stateBeforeUnanswered: number][] = [[from, NO_UNANSWERED]];
    for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
      const [configuration, stateBeforeUnanswered] = top;
      const candidates = this.#candidates(configuration);
      this.#visits += this.#pending.length;
      const isLegal = this.#machine.step(configuration.state, goal) !== ILLEGAL;
      if (!isLegal && !this.#canBeEnabled(goal, configuration, candidates)) continue;
      this.#updateGoals(configuration);
      for (const next of candidates) {
        this.#visits += this.#pending.length;
        if (this.#visits > this.#limits.looks) throw new LimitExceeded();
        if (++this.#tries % POLL_INTERVAL === 0 && this.#limits.isOver?.())
          throw new LimitExceeded();
        const after = this.#take(configuration, next, stateBeforeUnanswered);
        if (after === undefined) continue;
        if (after.done.includes(call)) addToFrontier(after);
        else if (seen.add(after)) {
          const wasUseful = next >= 0 || after.done.length > configuration.done.length;
          stack.push([after, wasUseful ? NO_UNANSWERED : configuration.state]);
        }
      }
    }
  }

  /** The calls, or `~kind`, that may take effect next and are needed. They need not be legal. */
  #candidates({ state, done, used }: SweepConfiguration): readonly number[] {
    const { ops, completedAt, unanswered } = this.#timeline;
    const machine = this.#machine;
    const earliest = new Map<number, number>();
    const { allOverwrite, requires } = this.#stateIndex;
    const usable = new Set<number>(allOverwrite ? [] : unanswered.keys());
    for (const call of this.#pending) {
      if (done.includes(call)) continue;
      const op = ops[call] as number;
      const other = earliest.get(op);
      if (other === undefined || (completedAt[call] as number) < (completedAt[other] as number)) {
        earliest.set(op, call);
      }
      if (!allOverwrite || machine.step(state, op) !== ILLEGAL) continue;
      const required = requires[call] as number;
      for (const kind of required === NO_STATE ? unanswered.keys() : this.#producersOf(required)) {
        const after = machine.step(state, unanswered[kind]?.op as number);
        if (machine.step(after, op) !== ILLEGAL) usable.add(kind);
      }
    }
    const candidates = [...earliest.values()];
    for (const kind of usable) if (this.#hasUnused(kind, used)) candidates.push(~kind);
    return candidates;
  }

  #producersOf(state: number): readonly number[] {
    return this.#stateIndex.producers[state] as readonly number[];
  }

  #hasUnused(kind: number, used: readonly number[]): boolean {
    return countOf(used, kind) < (this.#invokedByKind[kind] as number);
  }

  /**
   * Returns the configuration after a call and all pending read-only calls that are then legal. Returns `undefined` if
   * the call is illegal or not needed, or loses a required state.
   */
  #take(
    configuration: SweepConfiguration,
    next: number,
    stateBeforeUnanswered: number,
  ): SweepConfiguration | undefined {
    const { ops } = this.#timeline;
    const machine = this.#machine;
    const op = this.#opOf(next);
    const state = machine.step(configuration.state, op);
    if (state === ILLEGAL) return undefined;
    if (
      stateBeforeUnanswered !== NO_UNANSWERED
      && machine.step(stateBeforeUnanswered, op) === state
    )
      return undefined;
    if (state !== configuration.state && this.#losesRequiredState(configuration, next, state))
      return undefined;
    const done = [...configuration.done];
    if (next >= 0) done.push(next);
    for (const call of this.#pending) {
      const other = ops[call] as number;
      if (!machine.observes(other) || done.includes(call)) continue;
      if (machine.step(state, other) !== ILLEGAL) done.push(call);
    }
    const used = next >= 0 ? configuration.used : incrementCount(configuration.used, ~next);
    return { state, done: done.sort(byNumber), used };
  }

  #opOf(next: number): number {
    const { ops, unanswered } = this.#timeline;
    return (next >= 0 ? ops[next] : unanswered[~next]?.op) as number;
  }

  #updateGoals({ done, used }: SweepConfiguration): void {
    if (this.#goals === undefined) return;
    const pending = this.#pending.filter((call) => !done.includes(call));
    const usedOf = (kind: number): number => countOf(used, kind);
    this.#goals.moveTo({ pending, place: this.#position, usedOf });
  }

  /** True if another call requires a state that is unreachable afterwards. */
  #losesRequiredState(
    { state, done, used }: SweepConfiguration,
    next: number,
    after: number,
  ): boolean {
    const stateIndex = this.#stateIndex;
    if (this.#goals !== undefined) return this.#goals.isLost(next, after);
    const stateId = stateIndex.idOf(state);
    if (stateId === NO_STATE) return false;
    let until = stateIndex.requiredBy(stateId, this.#position);
    for (const call of this.#pending) {
      if (call === next || done.includes(call)) continue;
      if (stateIndex.produces[call] === stateId) return false;
      if (stateIndex.requires[call] !== stateId) continue;
      until = Math.min(until, this.#timeline.completedAt[call] as number);
    }
    return (
      until !== NEVER
      && stateIndex.producedAt(stateId, this.#position) > until
      && !stateIndex.mayBeProduced(stateId, until, (kind) => countOf(used, kind))
    );
  }

  #canBeEnabled(
    goal: number,
    { done }: SweepConfiguration,
    candidates: readonly number[],
  ): boolean {
    const { ops } = this.#timeline;
    const enables = (op: number): boolean => this.#machine.enables(op, goal);
    return (
      candidates.some((next) => enables(this.#opOf(next)))
      || this.#pending.some((call) => enables(ops[call] as number) && !done.includes(call))
    );
  }
}

/** The count of a kind in a list of kinds and counts. */
function countOf(used: readonly number[], kind: number): number {
  for (let index = 0; index < used.length; index += 2) {
    if (used[index] === kind) return used[index + 1] as number;
  }
  return 0;
}

function incrementCount(used: readonly number[], kind: number): readonly number[] {
  let index = 0;
  while (index < used.length && (used[index] as number) < kind) index += 2;
  return used[index] === kind
    ? used.with(index + 1, (used[index + 1] as number) + 1)
    : used.toSpliced(index, 0, kind, 1);
}

const byNumber = (a: number, b: number): number => a - b;

/** A state that the machine may have after the calls so far. */
export interface SweepConfiguration {
  readonly state: number;
  /** The pending calls that have taken effect, ascending. */
  readonly done: readonly number[];
  /** The unanswered calls that have taken effect, as a flat list of (kind, count) pairs, sorted by kind. */
  readonly used: readonly number[];
}

/**
 * A set of configurations in which none dominates another. Given the same state and the same calls done, the one that
 * has used fewer unanswered calls dominates.
 */
export class Frontier {
  readonly #groups = new Map<string, SweepConfiguration[]>();
  readonly #onCompare: (count: number) => void;
  #size = 0;

  /** `onCompare` is called by each `add` with the number of configurations to compare against. */
  constructor(onCompare: (count: number) => void = () => {}) {
    this.#onCompare = onCompare;
  }

  get size(): number {
    return this.#size;
  }

  configurations(): readonly SweepConfiguration[] {
    return [...this.#groups.values()].flat();
  }

  /** Adds a configuration, unless an existing one dominates or equals it. Returns whether it was added. */
  add(configuration: SweepConfiguration): boolean {
    const key = `${configuration.state};${configuration.done}`;
    const group = this.#groups.get(key) ?? [];
    this.#onCompare(group.length);
    if (group.some(({ used }) => usesNoMore(used, configuration.used))) return false;
    const undominated = group.filter(({ used }) => !usesNoMore(configuration.used, used));
    this.#size += undominated.length + 1 - group.length;
    undominated.push(configuration);
    this.#groups.set(key, undominated);
    return true;
  }
}

/** True if `less` uses no more of each kind than `more`. Both are flat lists of (kind, count) pairs, sorted by kind. */
function usesNoMore(less: readonly number[], more: readonly number[]): boolean {
  if (less.length > more.length) return false;
  let moreIndex = 0;
  for (let index = 0; index < less.length; index += 2) {
    while (moreIndex < more.length && (more[moreIndex] as number) < (less[index] as number))
      moreIndex += 2;
    if (more[moreIndex] !== less[index]) return false;
    if ((less[index + 1] as number) > (more[moreIndex + 1] as number)) return false;
  }
  return true;
}
