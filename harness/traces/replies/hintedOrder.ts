/**
 * # A linearization from hints
 *
 * Builds one linearization of a growing list of calls, a window at a time. A *hint* is the time by which each call has
 * probably taken effect. That time lies within the call, so an order that respects it also respects real time. A wrong
 * hint can only make the search fail, and a failure shows nothing.
 */
import type { SequentialSpec } from '../../../refinement/framework/clientCalls.ts';
import { greedyOrder } from '../../../refinement/framework/linearizing/greedySearch.ts';
import { BLACK_BOX, ILLEGAL } from '../../../refinement/framework/linearizing/machine.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { execute, type TracedCall, timelineOf } from './tracedCall.ts';

type Hint = (call: TracedCall) => number;

/** Calls take effect in the order in which hosts handle them, as in a log. */
export const asHandled: Hint = ({ handled, completed }) => handled ?? completed;

/** Likewise, but an unanswered call may have been lost. */
const asHandledIfAnswered: Hint = (call) => (call.reply ? asHandled(call) : call.completed);

const asAnswered: Hint = ({ completed }) => completed;

export const HINTS = [asHandledIfAnswered, asHandled, asAnswered];

/** The length of a window, in events. */
const WINDOW = 512;

export class HintedOrder {
  /** All calls that took effect before this time are in the order. */
  time = 0;
  /** After a failure, the call that no hint could place. */
  unplaced: TracedCall | undefined;
  readonly #machine: SequentialSpec;
  readonly #calls: readonly TracedCall[];
  readonly #hints: readonly Hint[];
  #state: unknown;
  /** The calls of earlier windows that are not in the order, and the index of the first call of the next window. */
  #rest: readonly TracedCall[] = [];
  #next = 0;
  /** The states in which calls took effect: each client's latest call, and the unanswered ones. */
  readonly #latest = new Map<string, readonly [TracedCall, state: unknown]>();
  readonly #unanswered = new Map<TracedCall, unknown>();

  /** `calls` are in order of invocation. Each window tries `preferred` before the other hints. */
  constructor(machine: SequentialSpec, calls: readonly TracedCall[], preferred: Hint) {
    this.#machine = machine;
    this.#calls = calls;
    this.#hints = [...new Set([preferred, ...HINTS])];
    this.#state = machine.initial;
  }

  /** The number of calls that the next window inherits. */
  get backlog(): number {
    return this.#rest.length;
  }

  /** Extends the order up to a time. Returns false if that fails, after which the order is useless. */
  extend(until: number): boolean {
    while (this.time < until) {
      const end = Math.min(until, this.time + WINDOW);
      const first = this.#next;
      while ((this.#calls[this.#next]?.invoked ?? end) < end) this.#next++;
      const window = [...this.#rest, ...this.#calls.slice(first, this.#next)];
      if (!this.#hints.some((hint) => this.#linearize(window, hint, end))) return false;
      this.time = end;
      this.unplaced = undefined;
    }
    return true;
  }

  /** False if the order has a call at a position that its new reply rules out. */
  allows(call: TracedCall): boolean {
    const [latest, before] = this.#latest.get(call.client) ?? [];
    if (latest !== call && !this.#unanswered.has(call)) return true;
    const state = latest === call ? before : this.#unanswered.get(call);
    return execute(this.#machine, state, call) !== undefined;
  }

  #linearize(window: readonly TracedCall[], hint: Hint, end: number): boolean {
    const timeline = timelineOf(window, hint);
    const states = [this.#state];
    // A call that has changed no host is probably a read, which the search takes as soon as it fits.
    const observes = (op: number): boolean => window[op]?.handled === undefined;
    const step = (state: number, op: number): number => {
      const next = execute(this.#machine, states[state], window[op] as TracedCall);
      if (next === undefined) return ILLEGAL;
      return observes(op) && equal(next.state, states[state]) ? state : states.push(next.state) - 1;
    };
    const until = window.length + window.filter((call) => hint(call) < end).length;
    const machine = { ...BLACK_BOX, initial: 0, observes, step };
    // That is enough to try all concurrent calls at each position.
    const stepsPerCall = new Set(window.map(({ client }) => client)).size;
    const { order, farthest } = greedyOrder(timeline, machine, until, stepsPerCall);
    if (order === undefined) {
      this.unplaced ??= window[timeline.rowOfReply(farthest)];
      return false;
    }
    const rest = new Set(window);
    for (const choice of order) {
      const op = choice < 0 ? timeline.unanswered[~choice]?.op : timeline.ops[choice];
      const call = window[op as number] as TracedCall;
      rest.delete(call);
      this.#append(call);
    }
    this.#rest = [...rest];
    return true;
  }

  #append(call: TracedCall): void {
    const [latest] = this.#latest.get(call.client) ?? [];
    if (call.invoked > (latest?.invoked ?? -1)) this.#latest.set(call.client, [call, this.#state]);
    if (call.reply === undefined) this.#unanswered.set(call, this.#state);
    this.#state = this.#machine.handle(this.#state, call.request).state;
  }
}
