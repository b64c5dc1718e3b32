/**
 * # Index of the states that calls require and produce
 *
 * An operation *requires* a state if it is legal only there. It *produces* a state if it leads there from every state
 * in which it is legal. If the machine leaves a state that a later call requires, and no call produces it again in
 * time, there is no order. Detecting this early prunes much of the search. The argument holds only if every call
 * overwrites or is read-only.
 *
 * States get consecutive ids in order of appearance, so that they can index arrays.
 */
import { allOverwrite, NO_STATE, type SequentialMachine } from './machine.ts';
import type { Timeline } from './timeline.ts';

/** A timeline position after all others. */
export const NEVER = 0x7fff_ffff;

export class StateIndex {
  /** For each call, the id of the state that it requires, and of the state that it produces; −1 for none. */
  readonly requires: Int32Array;
  readonly produces: Int32Array;
  /** For each state, the kinds of unanswered calls that produce it. */
  readonly producers: readonly (readonly number[])[];
  /**
   * True if all calls overwrite or are read-only. Otherwise several calls together may lead to a state, and this index
   * cannot be used for pruning.
   */
  readonly allOverwrite: boolean;
  readonly #timeline: Timeline;
  readonly #ids = new Map<number, number>();
  readonly #requiringCalls: readonly CallPositions[];
  readonly #producingCalls: readonly CallPositions[];

  constructor(timeline: Timeline, machine: SequentialMachine) {
    const { ops, kinds, unanswered, calls, invokedAt, completedAt } = timeline;
    this.#timeline = timeline;
    this.requires = new Int32Array(calls).fill(NO_STATE);
    this.produces = new Int32Array(calls).fill(NO_STATE);
    for (const [call, op] of ops.entries()) {
      if (kinds[call] !== -1) continue;
      this.requires[call] = this.#intern(machine.wants(op));
      if (!machine.observes(op)) this.produces[call] = this.#intern(machine.gives(op));
    }
    const producedByKind = unanswered.map(({ op }) => this.#intern(machine.gives(op)));
    const perState = <T>(make: () => T): T[] => Array.from(this.#ids.values(), make);
    const requiringCalls = perState(() => new CallPositions());
    const producingCalls = perState(() => new CallPositions());
    const producers = perState((): number[] => []);
    for (let call = calls - 1; call >= 0; call--) {
      const invoked = invokedAt[call] as number;
      const completed = completedAt[call] as number;
      requiringCalls[this.requires[call] as number]?.addEarlier(invoked, completed);
      producingCalls[this.produces[call] as number]?.addEarlier(invoked, completed);
    }
    for (const [kind, stateId] of producedByKind.entries()) producers[stateId]?.push(kind);
    this.#requiringCalls = requiringCalls;
    this.#producingCalls = producingCalls;
    this.producers = producers;
    this.allOverwrite = allOverwrite(machine, ops);
  }

  /** Returns the id of a state, or -1 if no call requires or produces it. */
  idOf(state: number): number {
    return this.#ids.get(state) ?? NO_STATE;
  }

  /**
   * The earliest reply position among the calls invoked after `after` that require the state; `NEVER` if there are
   * none.
   */
  requiredBy(state: number, after: number): number {
    return this.#requiringCalls[state]?.firstReply(after) ?? NEVER;
  }

  /** The first position after `after` at which an answered call that produces the state is invoked. */
  producedAt(state: number, after: number): number {
    return this.#producingCalls[state]?.firstInvocation(after) ?? NEVER;
  }

  /**
   * True if an unused unanswered call may produce the state before a position. `used` counts the calls of a kind that
   * have already taken effect.
   */
  mayBeProduced(state: number, before: number, used: (kind: number) => number): boolean {
    for (const kind of this.producers[state] ?? []) {
      const since = this.#timeline.unanswered[kind]?.since[used(kind)];
      if (since !== undefined && since < before) return true;
    }
    return false;
  }

  #intern(state: number): number {
    if (state === NO_STATE) return NO_STATE;
    const known = this.#ids.get(state);
    if (known !== undefined) return known;
    this.#ids.set(state, this.#ids.size);
    return this.#ids.size - 1;
  }
}

/** The invocation positions of calls, latest first, each with the earliest reply to that call or a later one. */
class CallPositions {
  readonly #invoked: number[] = [];
  readonly #firstReply: number[] = [];

  /** Adds a call that was invoked before all others. */
  addEarlier(invoked: number, completed: number): void {
    this.#invoked.push(invoked);
    this.#firstReply.push(Math.min(completed, this.#firstReply.at(-1) ?? NEVER));
  }

  firstReply(after: number): number {
    return this.#firstReply[this.#indexOfFirst(after)] ?? NEVER;
  }

  firstInvocation(after: number): number {
    return this.#invoked[this.#indexOfFirst(after)] ?? NEVER;
  }

  /** Returns the index of the first call invoked after a position, or -1. */
  #indexOfFirst(after: number): number {
    const invoked = this.#invoked;
    let low = 0;
    let high = invoked.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((invoked[middle] as number) > after) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}
