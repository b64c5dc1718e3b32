/**
 * # Test cases that depend on the results of earlier ones
 *
 * A systematic search chooses test cases from *feedback*: plain data that each of its behaviours returns. It runs in
 * the campaign's main thread, and its test cases run in batches like any others. It receives feedback in batch order,
 * and only when it cannot continue without. So its test cases do not depend on the number or speed of the threads.
 */
import type { SystematicSearch, TestCase } from './services.ts';

/** After this many behaviours, one turn in `RANDOM_EVERY` is random, since the search may outlast the campaign. */
const SYSTEMATIC_ONLY = 48;
const RANDOM_EVERY = 4;

/** Returns the test cases of one turn, which is a batch or a behaviour. None means that the turn is random. */
export const takeTurn = (
  search: SystematicSearch,
  turn: number,
  started: number,
  count: number,
): readonly TestCase<unknown>[] =>
  started >= SYSTEMATIC_ONLY && turn % RANDOM_EVERY === 0 ? [] : search.take(count);

/** The part of a batch's job that the search decides. */
export interface BatchPlan {
  readonly planned: readonly TestCase<unknown>[];
  /** Zero if the campaign has no behaviours left. */
  readonly runs: number;
}

interface WithFeedback {
  readonly feedback?: readonly unknown[] | undefined;
}

export class SystematicBatches {
  /** The number of behaviours in all batches so far. */
  #started = 0;
  readonly #search: SystematicSearch;
  readonly #batchSize: number;
  readonly #maxRuns: number;
  /** The batches whose feedback has not been recorded. */
  readonly #pending: { readonly count: number; readonly result: Promise<WithFeedback> }[] = [];
  #previous: Promise<unknown> = Promise.resolve();

  constructor(search: SystematicSearch, batchSize: number, maxRuns: number) {
    this.#search = search;
    this.#batchSize = batchSize;
    this.#maxRuns = maxRuns;
  }

  get hasNext(): boolean {
    return this.#started < this.#maxRuns && !this.#search.isFutile;
  }

  /** Runs a batch once its test cases are known. Call it in batch order. */
  run<Result extends WithFeedback>(
    batch: number,
    run: (plan: BatchPlan) => Promise<Result>,
  ): Promise<Result> {
    const plan = this.#previous.then(() => this.#plan(batch));
    const result = plan.then(run);
    this.#previous = plan.then(({ planned }) => {
      // The caller handles the failure.
      if (planned.length > 0)
        this.#pending.push({ count: planned.length, result: result.catch(() => ({})) });
    });
    return result;
  }

  /** Call it when all batches have finished. */
  async summary(behaviours: number): Promise<readonly string[]> {
    while (this.#pending.length > 0) await this.#recordOldest();
    return this.#search.summary(behaviours);
  }

  async #plan(batch: number): Promise<BatchPlan> {
    while (this.#search.needsFeedback && this.#pending.length > 0) await this.#recordOldest();
    if (this.#search.isFutile) return { planned: [], runs: 0 };
    const size = Math.min(this.#batchSize, this.#maxRuns - this.#started);
    const planned = takeTurn(this.#search, batch, this.#started, size);
    const runs = planned.length || size;
    this.#started += runs;
    return { planned, runs };
  }

  async #recordOldest(): Promise<void> {
    const { count = 0, result } = this.#pending.shift() ?? {};
    const { feedback = [] } = (await result) ?? {};
    for (let index = 0; index < count; index++) this.#search.record(feedback[index]);
  }
}
