/**
 * # Choosing the next call to linearize
 *
 * Finds the calls that a search may linearize next, and decides which to try first. Calls and positions are indices
 * into a `Timeline`, and a *kind* is a group of unanswered calls with the same operation. `machine.ts` defines when an
 * operation *requires* or *produces* a state, or *overwrites*. Six rules prune the choices:
 *
 * 1. *A read-only call is linearized as soon as it is legal.* If an order has it later, it can be moved here, because
 *    it changes nothing.
 * 2. *Among calls with the same operation, the one with the earliest reply is first.* In any other order the two can be
 *    swapped.
 * 3. *An unanswered call is used only if it is needed:* not if the next call would also be legal without it and lead to
 *    the same state.
 * 4. *The call with the earliest reply is next, or follows calls that make it legal.* If it is illegal and no call that
 *    may precede it makes it legal, there is nothing to try.
 * 5. *A state is not left* if another call still requires it, and no call can restore it in time.
 * 6. *A state is not entered* if a state that another call requires cannot be reached from it in time.
 */
import { GoalStates } from './goalStates.ts';
import { ILLEGAL, NO_STATE, type SequentialMachine } from './machine.ts';
import { NEVER, type StateIndex } from './stateIndex.ts';
import type { Timeline } from './timeline.ts';
import type { UnlinearizedCalls } from './unlinearizedCalls.ts';

/** Marks that the last linearized call was not an unanswered one. */
export const NO_UNANSWERED = -1;

/** The current point of a search. */
export interface SearchConfiguration {
  readonly state: number;
  /** The state before the last unanswered call, as long as no later call has needed that call (rule 3). */
  readonly idle: number;
  /** The calls not yet linearized that were invoked before the earliest reply to any such call. */
  readonly pending: readonly number[];
  /** The timeline position of that reply. */
  readonly limit: number;
}

/** A choice is a call's index, or `~kind` for an unanswered call of that kind. */
export class CallChoices {
  readonly #timeline: Timeline;
  readonly #machine: SequentialMachine;
  readonly #stateIndex: StateIndex;
  readonly #remaining: UnlinearizedCalls;
  /** Present only if some call neither overwrites nor is read-only. */
  readonly #goals: GoalStates | undefined;

  #state = 0;
  #stateBeforeUnanswered = NO_UNANSWERED;
  #pending: readonly number[] = [];
  #limit = 0;
  /** The id of the current state in the state index. */
  #stateId = NO_STATE;
  /** True if the current state must not be left. */
  #mustKeepState = false;
  /** The pending calls that require the current state. */
  #requiringCalls: number[] = [];

  constructor(
    timeline: Timeline,
    machine: SequentialMachine,
    stateIndex: StateIndex,
    remaining: UnlinearizedCalls,
  ) {
    this.#timeline = timeline;
    this.#machine = machine;
    this.#stateIndex = stateIndex;
    this.#remaining = remaining;
    if (!stateIndex.allOverwrite) this.#goals = new GoalStates(timeline, machine);
  }

  /** Sets the current configuration. */
  moveTo({ state, idle, pending, limit }: SearchConfiguration): void {
    this.#state = state;
    this.#stateBeforeUnanswered = idle;
    this.#pending = pending;
    this.#limit = limit;
    this.#stateId = this.#stateIndex.idOf(state);
    this.#lookAhead();
  }

  /**
   * Returns the obvious first choice, if any: the call with the earliest reply, or one that makes it legal, provided
   * that no call requires the resulting state soon afterwards.
   */
  best(): number | undefined {
    if (this.#goals !== undefined) return undefined;
    const { ops, events, completedAt } = this.#timeline;
    const first = ~(events[this.#limit] as number);
    const isGood = (call: number): boolean =>
      this.#canBeNext(call) && this.#canBeOverwritten(this.#stateIndex.produces[call] as number);
    if (this.#machine.step(this.#state, ops[first] as number) !== ILLEGAL) {
      return isGood(first) ? first : undefined;
    }
    const goal = ops[first] as number;
    let best: number | undefined;
    for (const call of this.#pending) {
      if (!this.#machine.enables(ops[call] as number, goal)) continue;
      const isSooner =
        best === undefined || (completedAt[call] as number) < (completedAt[best] as number);
      if (isSooner && isGood(call)) best = call;
    }
    return best;
  }

  /** Returns all choices except `tried`, best last. */
  all(tried?: number): readonly number[] {
    const { events, ops } = this.#timeline;
    const goal = ops[~(events[this.#limit] as number)] as number;
    const isLegal = this.#machine.step(this.#state, goal) !== ILLEGAL;
    const usable = this.#remaining.usable(
      this.#machine,
      this.#stateIndex,
      this.#state,
      this.#pending,
      this.#limit,
    );
    if (!isLegal && !this.#canBeEnabled(goal, usable)) return [];
    const choices = this.#candidates().filter((call) => call !== tried);
    for (const kind of usable) if (this.#canBeNext(~kind)) choices.push(~kind);
    if (this.#goals !== undefined) return this.#nearestLast(choices, this.#goals);
    if (choices.length < 2) return choices;
    const ranks = new Map(choices.map((choice) => [choice, this.#rank(choice, goal, isLegal)]));
    return choices.sort((a, b) => (ranks.get(b) as number) - (ranks.get(a) as number));
  }

  /**
   * Drops the choices that make a required state unreachable, and sorts the rest so that the one nearest to such a
   * state is last.
   */
  #nearestLast(choices: readonly number[], goals: GoalStates): readonly number[] {
    const usedOf = (kind: number): number => this.#remaining.usedOf(kind);
    goals.moveTo({ pending: this.#pending, place: this.#limit, usedOf });
    const after = (choice: number): number => this.#machine.step(this.#state, this.#opOf(choice));
    const viable = choices.filter((choice) => !goals.isLost(choice, after(choice)));
    if (viable.length < 2) return viable;
    const nearness = new Map(
      viable.map((choice) => [choice, goals.nearness(after(choice), this.#state)]),
    );
    return viable.sort((a, b) => (nearness.get(a) as number) - (nearness.get(b) as number));
  }

  /** The calls that can be next, one per operation, latest reply first. */
  #candidates(): number[] {
    const { ops, completedAt } = this.#timeline;
    const legal: number[] = [];
    for (const call of this.#pending) {
      if (this.#canBeNext(call)) legal.push(call);
    }
    if (legal.length < 2) return legal;
    legal.sort((a, b) => (completedAt[b] as number) - (completedAt[a] as number));
    return legal.filter((_, index) => !isRepeated(ops, legal, index));
  }

  /**
   * Ranks a choice; 0 is tried first. The call with the earliest reply, or a call that makes it legal, is preferred if
   * no call requires the resulting state soon afterwards. Otherwise it is deferred, because other calls would have to
   * wait after it.
   */
  #rank(choice: number, goal: number, isLegal: boolean): number {
    const op = this.#opOf(choice);
    const isTarget = isLegal ? op === goal : this.#machine.enables(op, goal);
    if (choice < 0) return isTarget ? 3 : 5;
    if (this.#canBeOverwritten(this.#stateIndex.produces[choice] as number))
      return isTarget ? 0 : 1;
    return isTarget ? 2 : 4;
  }

  /** True if a state produced now is not required later, or is produced again before then. */
  #canBeOverwritten(state: number): boolean {
    const stateIndex = this.#stateIndex;
    const until = stateIndex.requiredBy(state, this.#limit);
    return (
      until === NEVER
      || this.#pending.filter((call) => stateIndex.produces[call] === state).length > 1
      || stateIndex.producedAt(state, this.#limit) < until
      || stateIndex.mayBeProduced(state, until, (kind) => this.#remaining.usedOf(kind))
    );
  }

  /** Determines whether the current state is required again before it could be restored. */
  #lookAhead(): void {
    const stateId = this.#stateId;
    const { requires, produces } = this.#stateIndex;
    this.#requiringCalls = [];
    this.#mustKeepState = false;
    if (stateId === NO_STATE || !this.#stateIndex.allOverwrite) return;
    for (const call of this.#pending) {
      if (produces[call] === stateId) {
        this.#requiringCalls = [];
        return;
      }
      if (requires[call] === stateId) this.#requiringCalls.push(call);
    }
    this.#mustKeepState = this.#isLostUntil(this.#stateIndex.requiredBy(stateId, this.#limit));
  }

  /** True if, once the current state is left, no call can restore it before position `until`. */
  #isLostUntil(until: number): boolean {
    const stateIndex = this.#stateIndex;
    return (
      until !== NEVER
      && stateIndex.producedAt(this.#stateId, this.#limit) > until
      && !stateIndex.mayBeProduced(this.#stateId, until, (kind) => this.#remaining.usedOf(kind))
    );
  }

  /** True if this call must not leave the current state yet (rule 5). */
  #mustWait(choice: number): boolean {
    if (this.#mustKeepState) return true;
    const { completedAt } = this.#timeline;
    return this.#requiringCalls.some(
      (call) => call !== choice && this.#isLostUntil(completedAt[call] as number),
    );
  }

  /** True if the operation is legal next, is needed, and loses no required state. */
  #canBeNext(choice: number): boolean {
    const machine = this.#machine;
    const op = this.#opOf(choice);
    const after = machine.step(this.#state, op);
    if (after === ILLEGAL) return false;
    if (
      this.#stateBeforeUnanswered !== NO_UNANSWERED
      && machine.step(this.#stateBeforeUnanswered, op) === after
    )
      return false;
    return after === this.#state || !this.#mustWait(choice);
  }

  /** True if some call that may precede the operation could make it legal. */
  #canBeEnabled(goal: number, usable: readonly number[]): boolean {
    const { ops } = this.#timeline;
    const machine = this.#machine;
    return (
      this.#pending.some((call) => machine.enables(ops[call] as number, goal))
      || usable.some((kind) => machine.enables(this.#opOf(~kind), goal))
    );
  }

  #opOf(choice: number): number {
    const { ops, unanswered } = this.#timeline;
    return (choice >= 0 ? ops[choice] : unanswered[~choice]?.op) as number;
  }
}

/** Whether a later call in the list has the same operation. */
function isRepeated(ops: readonly number[], calls: readonly number[], index: number): boolean {
  const op = ops[calls[index] as number];
  for (let later = index + 1; later < calls.length; later++) {
    if (ops[calls[later] as number] === op) return true;
  }
  return false;
}
