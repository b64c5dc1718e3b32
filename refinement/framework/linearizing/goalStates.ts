/**
 * # States that remaining calls require
 *
 * If not every call overwrites, it may take several calls to reach a state that another call requires, as in an
 * append-only list. A machine can declare which states are reachable from which (`mayBecome`). A call is then not
 * linearized next if that would make a required state unreachable. The *goals* are the calls that require a state and
 * may be the next such call in the order. `machine.ts` and `timeline.ts` define the other terms.
 *
 * Machines without `mayBecome` can also be searched. The order in which calls are tried then depends on the formatted
 * states: a list that shares a prefix with the next list to be read probably leads to it. This heuristic affects only
 * the duration of a search, never its result.
 */
import { firstIndex } from '../firstIndex.ts';
import { NO_STATE, type SequentialMachine } from './machine.ts';
import { NEVER } from './stateIndex.ts';
import type { Timeline, UnansweredKind } from './timeline.ts';

/** Calls that have not taken effect. */
interface RemainingCalls {
  /** The answered calls invoked up to the current position. All calls invoked later also remain. */
  readonly pending: readonly number[];
  /** The current position on the timeline. */
  readonly place: number;
  /** How many unanswered calls of a kind have taken effect. */
  readonly usedOf: (kind: number) => number;
}

/** The number of required states with which a state is compared. */
const MAX_COMPARED_GOALS = 4;

/** The number of overwriting calls that are examined. If there are more, one of them is assumed to help. */
const MAX_VISITED_WRITES = 100;

export class GoalStates {
  readonly #timeline: Timeline;
  readonly #machine: SequentialMachine;
  /** The answered calls that require a state, and those that produce one, in invocation order. */
  readonly #requiringCalls: readonly number[];
  readonly #producingCalls: readonly number[];
  readonly #producingKinds: readonly number[];
  #remaining: RemainingCalls = { pending: [], place: 0, usedOf: () => 0 };
  #goals: readonly number[] = [];
  /** The first required states as text, each with the length of its common prefix with the current state. */
  #goalTexts: readonly { readonly required: string; readonly common: number }[] | undefined;

  constructor(timeline: Timeline, machine: SequentialMachine) {
    const { ops, kinds, unanswered } = timeline;
    this.#timeline = timeline;
    this.#machine = machine;
    const answered = [...ops.keys()].filter((call) => kinds[call] === -1);
    this.#requiringCalls = answered.filter((call) => this.#requiredBy(call) !== NO_STATE);
    this.#producingCalls = answered.filter(
      (call) => this.#producedBy(ops[call] as number) !== NO_STATE,
    );
    this.#producingKinds = [...unanswered.keys()].filter(
      (kind) => this.#producedBy(unanswered[kind]?.op as number) !== NO_STATE,
    );
  }

  /** Sets the calls that have not taken effect. */
  moveTo(remaining: RemainingCalls): void {
    this.#remaining = remaining;
    this.#goalTexts = undefined;
    const { completedAt, invokedAt } = this.#timeline;
    const goals = remaining.pending.filter((call) => this.#requiredBy(call) !== NO_STATE);
    let end = Math.min(NEVER, ...goals.map((call) => completedAt[call] as number));
    // No other call that requires a state can precede all of these.
    for (const call of this.#invokedAfter(this.#requiringCalls, remaining.place)) {
      if ((invokedAt[call] as number) > end) break;
      goals.push(call);
      end = Math.min(end, completedAt[call] as number);
    }
    this.#goals = goals.sort((a, b) => (completedAt[a] as number) - (completedAt[b] as number));
  }

  /**
   * True if a state that another call requires is unreachable once `next` has led to `after`. Also true if `next` is
   * unanswered and leads to no goal: it would be overwritten unobserved, so any order is also legal without it.
   */
  isLost(next: number, after: number): boolean {
    if (this.#machine.mayBecome === undefined) return false;
    const isOptional = next < 0 && this.#machine.hasExactWants === true;
    if (isOptional && !this.#goals.some((goal) => this.#mayBecome(after, goal))) return true;
    return this.#goals.some(
      (goal) => goal !== next && !this.#mayBecome(after, goal) && !this.#mayBeProduced(goal, next),
    );
  }

  /** Estimates from the formatted states how much closer `after` is than `before` to the next required states. */
  nearness(after: number, before: number): number {
    const show = (state: number): string => this.#machine.showState?.(state) ?? '';
    this.#goalTexts ??= this.#goals.slice(0, MAX_COMPARED_GOALS).map((goal) => {
      const required = show(this.#requiredBy(goal));
      return { required, common: commonPrefixLength(show(before), required, 0) };
    });
    const afterText = show(after);
    let nearness = 0;
    for (const { required, common } of this.#goalTexts) {
      const gain = commonPrefixLength(afterText, required, common) - common;
      nearness += gain < 0 ? -REGRESSION_PENALTY : gain;
    }
    return nearness;
  }

  #mayBecome(state: number, goal: number): boolean {
    const required = this.#requiredBy(goal);
    return state === required || this.#machine.mayBecome?.(state, required) !== false;
  }

  /** True if a call other than `next` may produce, in time, a state from which the required one is reachable. */
  #mayBeProduced(goal: number, next: number): boolean {
    const { ops, invokedAt, completedAt, unanswered } = this.#timeline;
    const { pending, place: position, usedOf } = this.#remaining;
    const until = completedAt[goal] as number;
    const helps = (op: number): boolean => {
      const produced = this.#producedBy(op);
      return produced !== NO_STATE && this.#mayBecome(produced, goal);
    };
    if (pending.some((call) => call !== next && helps(ops[call] as number))) return true;
    for (const kind of this.#producingKinds) {
      const { op, since } = unanswered[kind] as UnansweredKind;
      if ((since[usedOf(kind)] ?? NEVER) < until && helps(op)) return true;
    }
    let visited = 0;
    for (const call of this.#invokedAfter(this.#producingCalls, position)) {
      if ((invokedAt[call] as number) > until) return false;
      if (visited++ === MAX_VISITED_WRITES || helps(ops[call] as number)) return true;
    }
    return false;
  }

  #requiredBy(call: number): number {
    return this.#machine.wants(this.#timeline.ops[call] as number);
  }

  #producedBy(op: number): number {
    return this.#machine.observes(op) ? NO_STATE : this.#machine.gives(op);
  }

  *#invokedAfter(calls: readonly number[], position: number): Generator<number> {
    const { invokedAt } = this.#timeline;
    const invocationOf = (index: number): number => invokedAt[calls[index] as number] as number;
    let index = firstIndex(calls.length, (middle) => invocationOf(middle) > position);
    for (; index < calls.length; index++) yield calls[index] as number;
  }
}

/** A step away from a required state outweighs any step towards one. */
const REGRESSION_PENALTY = 1e9;

/** Returns the length of the common prefix. A `guess` that is a correct lower bound saves time. */
function commonPrefixLength(text: string, other: string, guess: number): number {
  let common = text.startsWith(other.slice(0, guess)) ? guess : 0;
  while (common < text.length && text[common] === other[common]) common++;
  return common;
}
