/**
 * # Searching for an order
 *
 * Searches depth first for a legal order of calls that respects real time: no call precedes another that completed
 * before it was invoked. This is the algorithm of Wing and Gong: the next call may be any that was invoked before the
 * first reply to a call that is not yet linearized. Following Lowe, it memoises configurations, which consist of the
 * linearized calls and the state of the machine, and does not search them twice. A configuration is stored exactly, as
 * a timeline position and a list of the few earlier calls that are missing.
 *
 * Not every possible call needs to be tried next: see `choices.ts`.
 *
 * See Wing and Gong, "Testing and Verifying Concurrent Objects" (1993), and Lowe, "Testing for Linearizability"
 * (2017).
 */
import { CallChoices, NO_UNANSWERED, type SearchConfiguration } from './choices.ts';
import { ILLEGAL, type SequentialMachine } from './machine.ts';
import { StateIndex } from './stateIndex.ts';
import type { Timeline } from './timeline.ts';
import { UnlinearizedCalls } from './unlinearizedCalls.ts';

/** The result of a search. */
export interface OrderSearchResult {
  /** `unsure` if the search reached a limit or was aborted. */
  readonly verdict: 'order' | 'none' | 'unsure';
  /**
   * The farthest timeline position that the search reached. If there is no order, it is a reply that cannot be
   * explained together with all calls before it.
   */
  readonly farthest: number;
  /** The linearization: call indices, or `~kind` for an unanswered call. */
  readonly order: readonly number[];
}

/** The limits of a search, in visits to calls. Repeated visits to a call all count. */
export interface SearchLimits {
  /** The maximum number of visits without progress. */
  readonly stallBudget: number;
  /** The maximum number of visits in total. */
  readonly looks: number;
  /** Polled periodically. Returning true aborts the search. */
  readonly isOver?: (() => boolean) | undefined;
}

/** The number of configurations between polls of `isOver`. */
const POLL_INTERVAL = 1 << 10;

/** Searches until it has found an order, has shown that there is none, or has reached its limits. */
export const findOrder = (
  timeline: Timeline,
  machine: SequentialMachine,
  limits: SearchLimits,
): OrderSearchResult => new Search(timeline, machine).run(limits);

/**
 * A stack frame holds the number of choices below it, the number of calls taken, the state, the state before the last
 * unanswered call, and the choice that was tried before the others were listed.
 */
const FRAME_SIZE = 5;
/** Replaces a frame's last number once all its choices are listed, and not only the best one. */
const ALL_LISTED = 0x7fff_ffff;

/** The set of visited configurations is cleared at this size, which costs only time. */
const MAX_MEMOISED = 1 << 18;

class Search {
  readonly #timeline: Timeline;
  readonly #machine: SequentialMachine;
  readonly #remaining: UnlinearizedCalls;
  readonly #chooser: CallChoices;
  #state: number;
  /** The state before the last unanswered call, as long as no later call has needed that call. */
  #stateBeforeUnanswered = NO_UNANSWERED;

  /** The untried choices of all frames. Within a frame, the best choice is last. */
  readonly #choices: number[] = [];
  /** The stack, with `FRAME_SIZE` numbers per frame. */
  readonly #frames: number[] = [];

  /** The calls that can be next in the current configuration, and the position of the first reply. */
  #pending: number[] = [];
  #limit = 0;

  readonly #seen = new Set<string>();
  #farthest = 0;

  constructor(timeline: Timeline, machine: SequentialMachine) {
    this.#timeline = timeline;
    this.#machine = machine;
    const stateIndex = new StateIndex(timeline, machine);
    this.#remaining = new UnlinearizedCalls(timeline);
    this.#chooser = new CallChoices(timeline, machine, stateIndex, this.#remaining);
    this.#state = machine.initial;
  }

  run({ stallBudget, looks: maxVisits, isOver }: SearchLimits): OrderSearchResult {
    let visits = 0;
    let steps = 0;
    let lastProgress = 0;
    do {
      this.#takeReads();
      if (this.#limit === this.#remaining.end) return this.#result('order');
      visits += this.#pending.length + 1;
      // A configuration beyond the farthest position cannot have been visited before.
      const isFirst = this.#limit > this.#farthest;
      if (isFirst) {
        this.#farthest = this.#limit;
        lastProgress = visits;
      }
      if (visits > maxVisits || visits - lastProgress > stallBudget) return this.#result('unsure');
      if (++steps % POLL_INTERVAL === 0 && isOver?.()) return this.#result('unsure');
      if (isFirst || this.#markVisited()) this.#branch();
    } while (this.#choose());
    return this.#result('none');
  }

  #result(verdict: OrderSearchResult['verdict']): OrderSearchResult {
    const order = verdict === 'order' ? this.#remaining.trail : [];
    return { verdict, farthest: this.#farthest, order };
  }

  /** Linearizes every legal read-only call, and lists the other calls that can be next. */
  #takeReads(): void {
    const { events, ops } = this.#timeline;
    const machine = this.#machine;
    const remaining = this.#remaining;
    const state = this.#state;
    const pending: number[] = [];
    let position = remaining.first;
    for (; position !== remaining.end; position = remaining.after(position)) {
      const call = events[position] as number;
      if (call < 0) break;
      const op = ops[call] as number;
      if (machine.observes(op) && machine.step(state, op) !== ILLEGAL) {
        remaining.take(call);
        this.#stateBeforeUnanswered = NO_UNANSWERED;
      } else {
        pending.push(call);
      }
    }
    this.#pending = pending;
    this.#limit = position;
  }

  /** Lists the choices to try from here: only the best one if that is clear, or else all. */
  #branch(): void {
    const start = this.#choices.length;
    this.#chooser.moveTo(this.#configuration());
    const best = this.#chooser.best();
    if (best === undefined) for (const choice of this.#chooser.all()) this.#choices.push(choice);
    else this.#choices.push(best);
    const taken = this.#remaining.taken;
    const state = this.#state;
    const stateBeforeUnanswered = this.#stateBeforeUnanswered;
    this.#frames.push(start, taken, state, stateBeforeUnanswered, best ?? ALL_LISTED);
  }

  /** Continues with the next choice. Returns whether there was one. */
  #choose(): boolean {
    const frames = this.#frames;
    const choices = this.#choices;
    while (frames.length > 0) {
      const top = frames.length - FRAME_SIZE;
      this.#remaining.undo(frames[top + 1] as number);
      this.#state = frames[top + 2] as number;
      this.#stateBeforeUnanswered = frames[top + 3] as number;
      const best = frames[top + 4] as number;
      if (choices.length === frames[top] && best !== ALL_LISTED) {
        frames[top + 4] = ALL_LISTED;
        this.#takeReads();
        this.#markVisited();
        this.#chooser.moveTo(this.#configuration());
        for (const choice of this.#chooser.all(best)) choices.push(choice);
      }
      if (choices.length > (frames[top] as number)) {
        this.#apply(choices.pop() as number);
        return true;
      }
      frames.length = top;
    }
    return false;
  }

  #configuration(): SearchConfiguration {
    const state = this.#state;
    const idle = this.#stateBeforeUnanswered;
    const pending = this.#pending;
    const limit = this.#limit;
    return { state, idle, pending, limit };
  }

  #apply(choice: number): void {
    const before = this.#state;
    this.#remaining.take(choice);
    const { ops, unanswered } = this.#timeline;
    const op = choice >= 0 ? ops[choice] : unanswered[~choice]?.op;
    this.#state = this.#machine.step(before, op as number);
    this.#stateBeforeUnanswered = choice >= 0 ? NO_UNANSWERED : before;
  }

  /** Marks the current configuration as visited. Returns false if it already was. */
  #markVisited(): boolean {
    // The key is an exact encoding of the configuration as a string, with 15 bits of a number in each character.
    const codes: number[] = [];
    writeNumber(codes, this.#limit);
    writeNumber(codes, this.#state);
    writeNumber(codes, this.#pending.length);
    for (const call of this.#pending) writeNumber(codes, call);
    for (const kind of this.#remaining.usedKinds) {
      writeNumber(codes, kind);
      writeNumber(codes, this.#remaining.usedOf(kind));
    }
    let key = '';
    for (let offset = 0; offset < codes.length; offset += 1024) {
      key += String.fromCharCode(...codes.slice(offset, offset + 1024));
    }
    const seen = this.#seen;
    if (seen.has(key)) return false;
    if (seen.size === MAX_MEMOISED) seen.clear();
    seen.add(key);
    return true;
  }
}

const DIGIT = 1 << 15;

/** Appends a number from 0 in base `DIGIT`. The top bit of a code means that another follows. */
function writeNumber(codes: number[], number: number): void {
  let rest = number;
  for (; rest >= DIGIT; rest = Math.floor(rest / DIGIT)) codes.push(DIGIT + (rest % DIGIT));
  codes.push(rest);
}
