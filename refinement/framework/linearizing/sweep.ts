/**
 * # Following all orders at once
 *
 * Follows the timeline once, event by event, with every configuration in which the calls so far can have left the
 * machine: its state, which of the calls that wait for their replies have taken effect, and which calls without a
 * reply have. A call takes effect as late as possible: when its reply comes, perhaps after others. If no
 * configuration is left, there is no order.
 *
 * The time and memory depend on the number of configurations at any moment, not on the length of the history. A lucky
 * search is much faster, and an unlucky one much slower. A sweep may also begin in one of several states.
 *
 * It skips what the search skips, for the same reasons, and configurations that allow less than another one. This is
 * the just-in-time linearization of Lowe, "Testing for Linearizability" (2017).
 */
import { Goals } from './goals.ts';
import { ILLEGAL, type Machine, NO_STATE } from './machine.ts';
import { NEVER, Needs } from './needs.ts';
import type { Timeline } from './timeline.ts';

/** The result of a sweep, and how many calls were looked at. A call counts each time. */
export type Swept = { readonly looks: number } & SweepVerdict;

type SweepVerdict =
  | { readonly verdict: 'order' }
  /** There may be an order up to this place, but there is none of all calls. */
  | { readonly verdict: 'none'; readonly place: number }
  /** There were too many configurations. */
  | { readonly verdict: 'unsure' };

/** The limits of a sweep. */
export interface SweepLimits {
  /** Configurations at a time. */
  readonly configurations: number;
  /** Calls looked at in total. A call counts each time. */
  readonly looks: number;
  /** Called from time to time. If it returns true, the sweep is given up. */
  readonly isOver?: (() => boolean) | undefined;
}

/** After how many calls the limits are checked again. */
const ASKED_AFTER = 1 << 10;

/** The number of comparisons of configurations that count as one look at a call. */
const COMPARISONS = 16;

const NOTHING_IDLE = -1;

/** Sweeps a timeline, from any of these states. */
export const sweep = (
  timeline: Timeline,
  machine: Machine,
  limits: SweepLimits,
  states: Iterable<number> = [machine.initial],
): Swept => new Sweep(timeline, machine, limits, states).run();

class TooMuch extends Error {}

class Sweep {
  readonly #timeline: Timeline;
  readonly #machine: Machine;
  readonly #needs: Needs;
  /** Only if not all calls overwrite. */
  readonly #goals: Goals | undefined;
  readonly #limits: SweepLimits;
  #configurations: readonly Configuration[];
  #place = 0;
  /** The calls that wait for their replies, in the order in which they were made. */
  #pending: number[] = [];
  /** How many calls of each kind without a reply were made. */
  readonly #made: Int32Array;
  #looks = 0;
  #tries = 0;

  constructor(timeline: Timeline, machine: Machine, limits: SweepLimits, states: Iterable<number>) {
    this.#timeline = timeline;
    this.#machine = machine;
    this.#needs = new Needs(timeline, machine);
    if (!this.#needs.areComplete) this.#goals = new Goals(timeline, machine);
    this.#limits = limits;
    this.#made = new Int32Array(timeline.unknown.length);
    this.#configurations = Array.from(new Set(states), (state) => ({ state, done: [], used: [] }));
  }

  run(): Swept {
    const verdict = this.#judge();
    return { ...verdict, looks: this.#looks };
  }

  #judge(): SweepVerdict {
    const { events } = this.#timeline;
    try {
      for (let place = 0; place < events.length; place++) {
        const event = events[place] as number;
        this.#place = place;
        if (event >= 0) this.#call(event);
        else this.#reply(~event);
        if (this.#configurations.length === 0) return { verdict: 'none', place };
      }
      return { verdict: 'order' };
    } catch (error) {
      if (!(error instanceof TooMuch)) throw error;
      return { verdict: 'unsure' };
    }
  }

  #call(call: number): void {
    const kind = this.#timeline.kinds[call] as number;
    if (kind >= 0) {
      (this.#made[kind] as number)++;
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

  #reply(call: number): void {
    const compares = (count: number): void => {
      this.#looks += Math.floor(count / COMPARISONS);
      if (this.#looks > this.#limits.looks) throw new TooMuch();
    };
    const reached = new Frontier(compares);
    const seen = new Frontier(compares);
    const reach = ({ state, done, used }: Configuration): void => {
      reached.add({ state, done: done.filter((each) => each !== call), used });
      if (reached.size > this.#limits.configurations) throw new TooMuch();
    };
    for (const configuration of this.#configurations) {
      if (configuration.done.includes(call)) reach(configuration);
      else this.#reachReply(call, configuration, seen, reach);
    }
    this.#pending = this.#pending.filter((each) => each !== call);
    this.#configurations = reached.configurations();
  }

  /** All configurations in which `call` has just taken effect, after others or at once. */
  #reachReply(
    call: number,
    from: Configuration,
    seen: Frontier,
    reach: (configuration: Configuration) => void,
  ): void {
    const goal = this.#timeline.ops[call] as number;
    const stack: [Configuration, idle: number][] = [[from, NOTHING_IDLE]];
    for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
      const [configuration, idle] = top;
      const candidates = this.#candidates(configuration);
      this.#looks += this.#pending.length;
      const isLegal = this.#machine.step(configuration.state, goal) !== ILLEGAL;
      if (!isLegal && !this.#isWithinReach(goal, configuration, candidates)) continue;
      this.#aimFrom(configuration);
      for (const next of candidates) {
        this.#looks += this.#pending.length;
        if (this.#looks > this.#limits.looks) throw new TooMuch();
        if (++this.#tries % ASKED_AFTER === 0 && this.#limits.isOver?.()) throw new TooMuch();
        const after = this.#take(configuration, next, idle);
        if (after === undefined) continue;
        if (after.done.includes(call)) reach(after);
        else if (seen.add(after)) {
          const wasUseful = next >= 0 || after.done.length > configuration.done.length;
          stack.push([after, wasUseful ? NOTHING_IDLE : configuration.state]);
        }
      }
    }
  }

  /** The calls, or `~kind`, that may take effect next and are needed. They need not be legal. */
  #candidates({ state, done, used }: Configuration): readonly number[] {
    const { ops, completedAt, unknown } = this.#timeline;
    const machine = this.#machine;
    const earliest = new Map<number, number>();
    const { areComplete, wants } = this.#needs;
    const usable = new Set<number>(areComplete ? [] : unknown.keys());
    for (const call of this.#pending) {
      if (done.includes(call)) continue;
      const op = ops[call] as number;
      const other = earliest.get(op);
      if (other === undefined || (completedAt[call] as number) < (completedAt[other] as number)) {
        earliest.set(op, call);
      }
      if (!areComplete || machine.step(state, op) !== ILLEGAL) continue;
      const wanted = wants[call] as number;
      for (const kind of wanted === NO_STATE ? unknown.keys() : this.#giversOf(wanted)) {
        const after = machine.step(state, unknown[kind]?.op as number);
        if (machine.step(after, op) !== ILLEGAL) usable.add(kind);
      }
    }
    const candidates = [...earliest.values()];
    for (const kind of usable) if (this.#isLeft(kind, used)) candidates.push(~kind);
    return candidates;
  }

  #giversOf(state: number): readonly number[] {
    return this.#needs.givers[state] as readonly number[];
  }

  #isLeft(kind: number, used: readonly number[]): boolean {
    return countOf(used, kind) < (this.#made[kind] as number);
  }

  /**
   * The configuration after a call, and after every legal call that waits and only observes.
   * Nothing if the call is not legal or not needed, or if a wanted state is lost.
   */
  #take(configuration: Configuration, next: number, idle: number): Configuration | undefined {
    const { ops } = this.#timeline;
    const machine = this.#machine;
    const op = this.#opOf(next);
    const state = machine.step(configuration.state, op);
    if (state === ILLEGAL) return undefined;
    if (idle !== NOTHING_IDLE && machine.step(idle, op) === state) return undefined;
    if (state !== configuration.state && this.#loses(configuration, next, state)) return undefined;
    const done = [...configuration.done];
    if (next >= 0) done.push(next);
    for (const call of this.#pending) {
      const other = ops[call] as number;
      if (!machine.observes(other) || done.includes(call)) continue;
      if (machine.step(state, other) !== ILLEGAL) done.push(call);
    }
    const used = next >= 0 ? configuration.used : oneMore(configuration.used, ~next);
    return { state, done: done.sort(byNumber), used };
  }

  #opOf(next: number): number {
    const { ops, unknown } = this.#timeline;
    return (next >= 0 ? ops[next] : unknown[~next]?.op) as number;
  }

  #aimFrom({ done, used }: Configuration): void {
    if (this.#goals === undefined) return;
    const pending = this.#pending.filter((call) => !done.includes(call));
    const usedOf = (kind: number): number => countOf(used, kind);
    this.#goals.at({ pending, place: this.#place, usedOf });
  }

  /** Whether another call wants a state that can no longer be reached afterwards. */
  #loses({ state, done, used }: Configuration, next: number, after: number): boolean {
    const needs = this.#needs;
    if (this.#goals !== undefined) return this.#goals.isLost(next, after);
    const place = needs.of(state);
    if (place === NO_STATE) return false;
    let until = needs.wantedBy(place, this.#place);
    for (const call of this.#pending) {
      if (call === next || done.includes(call)) continue;
      if (needs.gives[call] === place) return false;
      if (needs.wants[call] !== place) continue;
      until = Math.min(until, this.#timeline.completedAt[call] as number);
    }
    return (
      until !== NEVER
      && needs.givenAt(place, this.#place) > until
      && !needs.mayBeGiven(place, until, (kind) => countOf(used, kind))
    );
  }

  #isWithinReach(goal: number, { done }: Configuration, candidates: readonly number[]): boolean {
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

function oneMore(used: readonly number[], kind: number): readonly number[] {
  let index = 0;
  while (index < used.length && (used[index] as number) < kind) index += 2;
  return used[index] === kind
    ? used.with(index + 1, (used[index + 1] as number) + 1)
    : used.toSpliced(index, 0, kind, 1);
}

const byNumber = (a: number, b: number): number => a - b;

// Configurations of a sweep. Of the configurations that a sweep has reached, keeps those that allow the most.

/** A state that the machine may have after the calls so far. */
export interface Configuration {
  readonly state: number;
  /** Which calls have taken effect and wait for their reply, ascending. */
  readonly done: readonly number[];
  /**
   * The kinds of calls without a reply that have taken effect, ascending, each followed by their
   * number.
   */
  readonly used: readonly number[];
}

/**
 * Configurations of which none allows less than another one. With the same state and the same calls done, the one
 * that has used fewer calls without a reply allows more.
 */
export class Frontier {
  readonly #alike = new Map<string, Configuration[]>();
  readonly #compares: (count: number) => void;
  #size = 0;

  /** `compares` is told with how many others a configuration is compared before it is added. */
  constructor(compares: (count: number) => void = () => {}) {
    this.#compares = compares;
  }

  get size(): number {
    return this.#size;
  }

  configurations(): readonly Configuration[] {
    return [...this.#alike.values()].flat();
  }

  /** Adds a configuration, unless another one allows as much. Returns whether it was added. */
  add(configuration: Configuration): boolean {
    const key = `${configuration.state};${configuration.done}`;
    const alike = this.#alike.get(key) ?? [];
    this.#compares(alike.length);
    if (alike.some(({ used }) => isWithin(used, configuration.used))) return false;
    const kept = alike.filter(({ used }) => !isWithin(configuration.used, used));
    this.#size += kept.length + 1 - alike.length;
    kept.push(configuration);
    this.#alike.set(key, kept);
    return true;
  }
}

/**
 * Whether `less` uses no more of each kind than `more`. Both are lists of kinds, ascending, each followed by a
 * number.
 */
function isWithin(less: readonly number[], more: readonly number[]): boolean {
  if (less.length > more.length) return false;
  let at = 0;
  for (let index = 0; index < less.length; index += 2) {
    while (at < more.length && (more[at] as number) < (less[index] as number)) at += 2;
    if (more[at] !== less[index]) return false;
    if ((less[index + 1] as number) > (more[at + 1] as number)) return false;
  }
  return true;
}
