/**
 * # A greedy search for an order
 *
 * In most partitions few calls overlap, and the obvious choices lead to an order. This search tries them depth first,
 * without the indices, pruning rules and memory of `search.ts`, which cost more than they save there. It is incomplete
 * and gives up early, so a failure shows nothing. A success is an order in which every step was legal.
 */
import { ILLEGAL, type SequentialMachine } from './machine.ts';
import type { Timeline, UnansweredKind } from './timeline.ts';
import { UnlinearizedCalls } from './unlinearizedCalls.ts';

/** The search gives up after this many steps of the machine, and some more for each call that it has passed. */
const MIN_STEPS = 2_000;
const STEPS_PER_CALL = 40;

/** Stands for the choices other than the best one. They are listed only if that has failed. */
const OTHERS = Number.POSITIVE_INFINITY;

export interface GreedyResult {
  /** The linearization, if one was found: call indices, or `~kind` for an unanswered call. */
  readonly order: readonly number[] | undefined;
  /** The farthest timeline position that the search reached. */
  readonly farthest: number;
}

/** Searches for an order that has all calls whose replies come before the position `until`. */
export const greedyOrder = (
  timeline: Timeline,
  machine: SequentialMachine,
  until = timeline.events.length,
  stepsPerCall = STEPS_PER_CALL,
): GreedyResult => new GreedySearch(timeline, machine).run(until, stepsPerCall);

class GreedySearch {
  readonly #timeline: Timeline;
  readonly #machine: SequentialMachine;
  readonly #remaining: UnlinearizedCalls;
  /** The untried choices, best last. Each has three numbers: the count of calls taken, the choice, and its result. */
  readonly #choices: number[] = [];
  #steps = 0;

  constructor(timeline: Timeline, machine: SequentialMachine) {
    this.#timeline = timeline;
    this.#machine = machine;
    this.#remaining = new UnlinearizedCalls(timeline);
  }

  run(until: number, stepsPerCall: number): GreedyResult {
    const remaining = this.#remaining;
    const choices = this.#choices;
    let state = this.#machine.initial;
    let choice: number | undefined;
    let farthest = 0;
    for (;;) {
      const limit = this.#takeReads(state);
      farthest = Math.max(farthest, limit);
      if (limit >= until) return { order: remaining.trail, farthest };
      if (this.#steps > MIN_STEPS + stepsPerCall * remaining.taken) break;
      if (choice === OTHERS) this.#listOthers(state, limit);
      else this.#listBest(state, limit);
      if (choices.length === 0) break;
      state = choices.pop() as number;
      choice = choices.pop() as number;
      remaining.undo(choices.pop() as number);
      if (choice !== OTHERS) remaining.take(choice);
    }
    return { order: undefined, farthest };
  }

  /** Linearizes every legal read-only call. Returns the position of the first reply that remains. */
  #takeReads(state: number): number {
    const { events, ops } = this.#timeline;
    const remaining = this.#remaining;
    let position = remaining.first;
    for (; position !== remaining.end; position = remaining.after(position)) {
      const call = events[position] as number;
      if (call < 0) break;
      const op = ops[call] as number;
      if (this.#machine.observes(op) && this.#step(state, op) === state) remaining.take(call);
    }
    return position;
  }

  /** The best choice is the call with the earliest reply. */
  #listBest(state: number, limit: number): void {
    const { events, ops } = this.#timeline;
    const first = ~(events[limit] as number);
    this.#add(OTHERS, state);
    this.#add(first, this.#step(state, ops[first] as number));
  }

  /** Prefers other answered calls to unanswered ones that make the best choice legal. */
  #listOthers(state: number, limit: number): void {
    const { events, ops, unanswered } = this.#timeline;
    const remaining = this.#remaining;
    const first = ~(events[limit] as number);
    const goal = ops[first] as number;
    const afterGoal = this.#step(state, goal);
    for (let kind = 0; afterGoal === ILLEGAL && kind < unanswered.length; kind++) {
      if (!remaining.isAvailable(kind, limit)) continue;
      const after = this.#step(state, (unanswered[kind] as UnansweredKind).op);
      if (after !== ILLEGAL && this.#step(after, goal) !== ILLEGAL) this.#add(~kind, after);
    }
    for (let position = remaining.first; position !== limit; position = remaining.after(position)) {
      const call = events[position] as number;
      if (call !== first) this.#add(call, this.#step(state, ops[call] as number));
    }
  }

  #add(choice: number, after: number): void {
    if (after !== ILLEGAL) this.#choices.push(this.#remaining.taken, choice, after);
  }

  #step(state: number, op: number): number {
    this.#steps++;
    return this.#machine.step(state, op);
  }
}
