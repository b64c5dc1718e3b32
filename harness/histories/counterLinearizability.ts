/**
 * # Linearizability of counter histories
 *
 * Additions commute, so all that matters is which of them precede each read. The addition that completes first is
 * linearized next, unless a pending read and some other additions precede it. These choices are searched depth first,
 * and no configuration is visited twice.
 */
import type { OrderViolation } from '../../refinement/framework/linearizability.ts';
import type { WorkBudget } from '../../refinement/framework/linearizing/contradiction.ts';
import { type CallTable, Timeline } from '../../refinement/framework/linearizing/timeline.ts';
import { UnlinearizedCalls } from '../../refinement/framework/linearizing/unlinearizedCalls.ts';

/** An addition of `value`, or a read that returned `value`. */
export interface CounterOp {
  readonly reads: boolean;
  readonly value: number;
}

/** A counter's initial sum, and a decoder for its operations. */
export interface CounterModel {
  readonly initial: number;
  readonly meaningOf: (op: number) => CounterOp;
}

const CLAUSE = 'the history is linearizable';

/** Budgets, in calls and sums examined: for the search, and for the pre-check of a single read. */
const SEARCH_BUDGET = 20_000_000;
const BUDGET_PER_READ = 20_000;

/** Returns a violation if the calls are not linearizable, or 'undecided' if the budget runs out. */
export function findCounterViolation(
  table: CallTable,
  counter: CounterModel,
  budget: WorkBudget = { looks: SEARCH_BUDGET },
): OrderViolation | 'undecided' | undefined {
  const timeline = new Timeline(table);
  try {
    const failingCall =
      findImpossibleRead(timeline, counter, budget) ?? new Search(timeline, counter, budget).run();
    if (failingCall === undefined) return undefined;
    const row = timeline.rows[failingCall] as number;
    return { clause: CLAUSE, row, rows: [row] };
  } catch (error) {
    if (error instanceof BudgetExceeded) return 'undecided';
    throw error;
  }
}

/**
 * Finds the first read that is wrong regardless of all other reads. A read must return the sum of all additions
 * completed before its invocation, plus a subset of the concurrent ones.
 */
function findImpossibleRead(
  { events, ops }: Timeline,
  { initial, meaningOf }: CounterModel,
  budget: WorkBudget,
): number | undefined {
  let completedSum = initial;
  const open = new Set<number>();
  const reads = new Map<number, { readonly sumBefore: number; readonly concurrent: number[] }>();
  for (const event of events) {
    // An event is the index of a call for its invocation, and `~index` for its completion.
    const call = event < 0 ? ~event : event;
    const { reads: isRead, value } = meaningOf(ops[call] as number);
    if (event >= 0 && isRead) reads.set(call, { sumBefore: completedSum, concurrent: [...open] });
    else if (event >= 0) {
      open.add(call);
      for (const { concurrent } of reads.values()) concurrent.push(call);
    } else if (isRead) {
      const { sumBefore, concurrent } = reads.get(call) ?? {
        sumBefore: completedSum,
        concurrent: [],
      };
      reads.delete(call);
      const amountOf = (each: number): number => meaningOf(ops[each] as number).value;
      spend(budget, concurrent.length);
      if (!mayBeSubsetSum(value - sumBefore, groupByValue(concurrent, amountOf))) return call;
    } else {
      open.delete(call);
      completedSum += value;
    }
  }
  return undefined;
}

/** True if a subset of the items adds up to `sum`, or if the budget runs out first. */
function mayBeSubsetSum(sum: number, groups: readonly ValueGroup[]): boolean {
  try {
    return !new SubsetSums(groups, { looks: BUDGET_PER_READ }).subsetsFor(sum).next().done;
  } catch (error) {
    if (error instanceof BudgetExceeded) return true;
    throw error;
  }
}

/**
 * Groups items by value, dropping zeros. Large magnitudes come first, because the remaining small ones can form more
 * sums.
 */
function groupByValue(
  items: Iterable<number>,
  amountOf: (item: number) => number,
): readonly ValueGroup[] {
  const groups = new Map<number, number[]>();
  for (const item of items) {
    const value = amountOf(item);
    const group = groups.get(value);
    if (group !== undefined) group.push(item);
    else if (value !== 0) groups.set(value, [item]);
  }
  return Array.from(groups, ([value, members]) => ({ value, items: members })).sort(
    (a, b) => Math.abs(b.value) - Math.abs(a.value),
  );
}

/** The calls that may be linearized next: those invoked before the earliest remaining completion. */
interface Frontier {
  readonly additions: readonly number[];
  /** Sorted by completion time. */
  readonly reads: readonly number[];
  /** The call that completes first, and the index of its completion event. */
  readonly due: number;
  readonly limit: number;
}

/** A backtracking point: the number of calls linearized, the sum at that point, and the untried choices. */
interface Frame {
  readonly taken: number;
  readonly sum: number;
  readonly choices: Iterator<readonly number[]>;
}

class Search {
  readonly #timeline: Timeline;
  readonly #meaningOf: CounterModel['meaningOf'];
  readonly #budget: WorkBudget;
  readonly #remaining: UnlinearizedCalls;
  readonly #seen = new Set<string>();
  #sum: number;
  /** The latest completion that could not be explained, and its call. */
  #farthest = -1;
  #failingCall = 0;

  constructor(timeline: Timeline, { initial, meaningOf }: CounterModel, budget: WorkBudget) {
    this.#timeline = timeline;
    this.#meaningOf = meaningOf;
    this.#budget = budget;
    this.#remaining = new UnlinearizedCalls(timeline);
    this.#sum = initial;
  }

  /** Returns the call that cannot be linearized after its predecessors, or `undefined` if all calls can. */
  run(): number | undefined {
    const frames: Frame[] = [];
    for (;;) {
      const frontier = this.#advance();
      if (frontier === undefined) return undefined;
      if (this.#isNew(frontier) && this.#areReadsFeasible(frontier)) {
        const choices = this.#choices(frontier);
        frames.push({ taken: this.#remaining.taken, sum: this.#sum, choices });
      }
      for (;;) {
        const frame = frames.at(-1);
        if (frame === undefined) return this.#failingCall;
        this.#remaining.undo(frame.taken);
        this.#sum = frame.sum;
        const next = frame.choices.next();
        if (!next.done) {
          for (const choice of next.value) this.#take(choice);
          break;
        }
        frames.pop();
      }
    }
  }

  /** Linearizes calls until there is a choice. Returns `undefined` if no calls remain. */
  #advance(): Frontier | undefined {
    const { events } = this.#timeline;
    for (;;) {
      const additions: number[] = [];
      const reads: number[] = [];
      let limit = this.#remaining.first;
      for (; limit !== this.#remaining.end; limit = this.#remaining.after(limit)) {
        const call = events[limit] as number;
        if (call < 0) break;
        const { reads: isRead, value } = this.#opOf(call);
        // A call without an effect is linearized as soon as it is legal.
        if (value === (isRead ? this.#sum : 0)) this.#remaining.take(call);
        else (isRead ? reads : additions).push(call);
      }
      spend(this.#budget, additions.length + reads.length + 1);
      if (limit === this.#remaining.end) return undefined;
      const due = ~(events[limit] as number);
      if (reads.length > 0) return { additions, reads: this.#sortByCompletion(reads), due, limit };
      this.#take(due);
    }
  }

  #take(choice: number): void {
    this.#remaining.take(choice);
    const { reads, value } = this.#opOf(choice);
    if (!reads) this.#sum += value;
  }

  /** Yields the possible continuations: some additions and a read, or the addition that completes first (`due`). */
  *#choices({ additions, reads, due, limit }: Frontier): Generator<readonly number[]> {
    const { reads: isRead, value: dueAmount } = this.#opOf(due);
    const groups = this.#groupsOf(additions, limit);
    // Among additions of equal value, the one that is due is linearized first.
    const others = isRead ? groups : groups.filter(({ value }) => value !== dueAmount);
    const sums = new SubsetSums(others, this.#budget);
    for (const read of reads) {
      for (const subset of sums.subsetsFor(this.#opOf(read).value - this.#sum))
        yield [...subset, read];
    }
    if (!isRead) yield [due];
  }

  /** True if each pending read can still get its value from the additions invoked before it completes. */
  #areReadsFeasible({ additions, reads, limit }: Frontier): boolean {
    const { events, completedAt } = this.#timeline;
    const available = [...additions];
    let index = limit;
    return reads.every((read) => {
      const end = completedAt[read] as number;
      for (; index < end; index = this.#remaining.after(index)) {
        const call = events[index] as number;
        if (call >= 0 && !this.#opOf(call).reads) available.push(call);
      }
      const sums = new SubsetSums(this.#groupsOf(available, end), this.#budget);
      return !sums.subsetsFor(this.#opOf(read).value - this.#sum).next().done;
    });
  }

  /** Groups by value these additions and the unused ones of unknown outcome that were invoked before `limit`. */
  #groupsOf(additions: readonly number[], limit: number): readonly ValueGroup[] {
    const items = this.#sortByCompletion(additions);
    for (const [kind, { since }] of this.#timeline.unanswered.entries()) {
      for (let used = this.#remaining.usedOf(kind); (since[used] ?? limit) < limit; used++) {
        items.push(~kind);
      }
    }
    return groupByValue(items, (item) => this.#opOf(item).value);
  }

  #sortByCompletion(calls: readonly number[]): number[] {
    const { completedAt } = this.#timeline;
    return calls.toSorted((a, b) => (completedAt[a] as number) - (completedAt[b] as number));
  }

  /** Marks this configuration as visited. Returns false if it already was. */
  #isNew({ additions, reads, due, limit }: Frontier): boolean {
    if (limit > this.#farthest) {
      this.#farthest = limit;
      this.#failingCall = due;
    }
    const used = this.#remaining.usedKinds.map((kind) => [kind, this.#remaining.usedOf(kind)]);
    const key = `${limit} ${additions} ${reads} ${used}`;
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    return true;
  }

  /** A `choice` is the index of a call or, if negative, `~kind` for one of the equal calls of unknown outcome. */
  #opOf(choice: number): CounterOp {
    const { ops, unanswered } = this.#timeline;
    return this.#meaningOf((choice < 0 ? unanswered[~choice]?.op : ops[choice]) as number);
  }
}

// Subset sums. The sums reachable from the last groups are precomputed while there are few of them, so that dead ends
// can be pruned.

/** Items of equal value, in the order in which they must be used. */
export interface ValueGroup {
  readonly value: number;
  readonly items: readonly number[];
}

export class BudgetExceeded extends Error {}

export function spend(budget: WorkBudget, cost: number): void {
  budget.looks -= cost;
  if (budget.looks < 0) throw new BudgetExceeded();
}

/** The maximum size of a precomputed set of sums. */
const MAX_SUMS = 4_096;

/** Limits the recursion depth, which is one level per group. */
const MAX_GROUPS = 500;

export class SubsetSums {
  readonly #groups: readonly ValueGroup[];
  readonly #budget: WorkBudget;
  /** For each group, the sums reachable with it and the later groups; `undefined` if there are too many. */
  readonly #sums: (ReadonlySet<number> | undefined)[];
  /** For each group, the bounds of those sums. */
  readonly #lowest: readonly number[];
  readonly #highest: readonly number[];

  /** May throw {@link BudgetExceeded}, as may {@link subsetsFor}. */
  constructor(groups: readonly ValueGroup[], budget: WorkBudget) {
    if (groups.length > MAX_GROUPS) throw new BudgetExceeded();
    this.#groups = groups;
    this.#budget = budget;
    const [sums, lowest, highest] = [[new Set([0])], [0], [0]] as [
      Set<number>[],
      number[],
      number[],
    ];
    for (const { value, items } of groups.toReversed()) {
      const total = value * items.length;
      lowest.unshift((lowest[0] as number) + Math.min(0, total));
      highest.unshift((highest[0] as number) + Math.max(0, total));
      const [last] = sums;
      if (last === undefined || sums.length < lowest.length - 1) continue;
      const next = new Set<number>();
      for (const sum of last) {
        for (let count = 0; count <= items.length; count++) next.add(sum + count * value);
      }
      spend(budget, last.size * (items.length + 1));
      if (next.size <= MAX_SUMS) sums.unshift(next);
    }
    const unknown = lowest.length - sums.length;
    this.#sums = [...new Array<undefined>(unknown), ...sums];
    this.#lowest = lowest;
    this.#highest = highest;
  }

  /** Yields the subsets of items that add up to `sum`. */
  *subsetsFor(sum: number, first = 0): Generator<readonly number[]> {
    spend(this.#budget, 1);
    const sums = this.#sums[first];
    if (sums !== undefined && !sums.has(sum)) return;
    if (sum < (this.#lowest[first] as number) || sum > (this.#highest[first] as number)) return;
    const group = this.#groups[first];
    if (group === undefined) {
      yield [];
      return;
    }
    const { value, items } = group;
    for (let count = items.length; count >= 0; count--) {
      const used = items.slice(0, count);
      for (const others of this.subsetsFor(sum - count * value, first + 1))
        yield [...used, ...others];
    }
  }
}
