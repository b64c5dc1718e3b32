/**
 * # Calls that are not linearized yet
 *
 * Tracks the calls that a search has yet to order, and those that it has taken, which it can put back in reverse order.
 * The events of the remaining calls form a doubly linked list, so both operations take constant time. Unanswered calls
 * are not in the list. They are counted by *kind*, a group with the same operation: see `timeline.ts`.
 */
import { firstIndex } from '../firstIndex.ts';
import { ILLEGAL, NO_STATE, type SequentialMachine } from './machine.ts';
import type { StateIndex } from './stateIndex.ts';
import type { Timeline, UnansweredKind } from './timeline.ts';

export class UnlinearizedCalls {
  readonly #timeline: Timeline;
  /** The successor of each position. A sentinel entry, `end`, precedes the first position and follows the last. */
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly end: number;
  /** How many unanswered calls of each kind were taken, and the kinds with a non-zero count. */
  readonly #used: Int32Array;
  readonly #usedKinds: number[] = [];
  readonly #trail: number[] = [];

  constructor(timeline: Timeline) {
    const { events, kinds, unanswered } = timeline;
    this.#timeline = timeline;
    this.#used = new Int32Array(unanswered.length);
    this.end = events.length;
    this.#next = new Int32Array(events.length + 1);
    this.#previous = new Int32Array(events.length + 1);
    let last = this.end;
    for (let position = 0; position < events.length; position++) {
      const event = events[position] as number;
      if (event >= 0 && kinds[event] !== -1) continue;
      this.#next[last] = position;
      this.#previous[position] = last;
      last = position;
    }
    this.#next[last] = this.end;
    this.#previous[this.end] = last;
  }

  /** The position of the first event, or `end`. */
  get first(): number {
    return this.#next[this.end] as number;
  }

  /** The position of the next event, or `end`. Also valid for a call that was just taken. */
  after(position: number): number {
    return this.#next[position] as number;
  }

  /** The number of calls taken. */
  get taken(): number {
    return this.#trail.length;
  }

  /** The calls that were taken, in order: a call, or `~kind`. */
  get trail(): readonly number[] {
    return this.#trail;
  }

  /** The kinds of which an unanswered call was taken, in ascending order. */
  get usedKinds(): readonly number[] {
    return this.#usedKinds;
  }

  /** Takes a call, or an unanswered call if `choice` is `~kind`. */
  take(choice: number): void {
    this.#trail.push(choice);
    if (choice < 0) {
      if (this.#used[~choice] === 0) this.#usedKinds.splice(this.#indexOfKind(~choice), 0, ~choice);
      (this.#used[~choice] as number)++;
      return;
    }
    const { invokedAt, completedAt } = this.#timeline;
    // Unlink the reply first, so that a loop over the list can still continue from the invocation.
    this.#unlink(completedAt[choice] as number);
    this.#unlink(invokedAt[choice] as number);
  }

  /** Puts back all but the first `length` calls taken. */
  undo(length: number): void {
    const { invokedAt, completedAt } = this.#timeline;
    const trail = this.#trail;
    while (trail.length > length) {
      const choice = trail.pop() as number;
      if (choice < 0) {
        (this.#used[~choice] as number)--;
        if (this.#used[~choice] === 0) this.#usedKinds.splice(this.#indexOfKind(~choice), 1);
      } else {
        this.#relink(invokedAt[choice] as number);
        this.#relink(completedAt[choice] as number);
      }
    }
  }

  /** How many unanswered calls of a kind were taken. */
  usedOf(kind: number): number {
    return this.#used[kind] as number;
  }

  /**
   * Returns the kinds of unanswered calls that are available before position `limit` and make an illegal pending call
   * legal. If not all calls overwrite, any kind that changes the state qualifies, because it may help a later call or
   * change its effect.
   */
  usable(
    machine: SequentialMachine,
    { allOverwrite, producers, requires }: StateIndex,
    state: number,
    pending: readonly number[],
    limit: number,
  ): readonly number[] {
    const { unanswered, ops } = this.#timeline;
    if (unanswered.length === 0) return [];
    if (!allOverwrite) {
      const changes = ({ op }: UnansweredKind): boolean => machine.step(state, op) !== state;
      return [...unanswered.keys()].filter(
        (kind) => this.isAvailable(kind, limit) && changes(unanswered[kind] as UnansweredKind),
      );
    }
    const usable = new Set<number>();
    for (const call of pending) {
      const op = ops[call] as number;
      if (machine.step(state, op) !== ILLEGAL) continue;
      const required = requires[call] as number;
      const kinds =
        required === NO_STATE ? unanswered.keys() : (producers[required] as readonly number[]);
      for (const kind of kinds) {
        if (!this.isAvailable(kind, limit)) continue;
        const after = machine.step(state, unanswered[kind]?.op as number);
        if (machine.step(after, op) !== ILLEGAL) usable.add(kind);
      }
    }
    return [...usable];
  }

  /** True if an unanswered call of the kind remains that was invoked before position `limit`. */
  isAvailable(kind: number, limit: number): boolean {
    const since = this.#timeline.unanswered[kind]?.since[this.#used[kind] as number];
    return since !== undefined && since < limit;
  }

  #indexOfKind(kind: number): number {
    const kinds = this.#usedKinds;
    return firstIndex(kinds.length, (index) => (kinds[index] as number) >= kind);
  }

  #unlink(position: number): void {
    const before = this.#previous[position] as number;
    const after = this.#next[position] as number;
    this.#next[before] = after;
    this.#previous[after] = before;
  }

  #relink(position: number): void {
    this.#next[this.#previous[position] as number] = position;
    this.#previous[this.#next[position] as number] = position;
  }
}
