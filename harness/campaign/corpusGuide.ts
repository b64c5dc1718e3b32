/**
 * # Guiding a campaign with a corpus
 *
 * The *corpus* has the test cases that earlier campaigns saved. A *cell* of the coverage map is a number for a feature
 * of a behaviour, such as two actions in a row. For each cell, this records a behaviour that reached it and the number
 * of batches that did. The first batches rerun the corpus. Later batches vary it, using the same configuration and
 * faults with another seed. This reaches more new states than fresh behaviours alone. It finds bugs no sooner, though,
 * and variations that keep a prefix of the schedule find them later.
 */
import { Random } from '../simulator/random.ts';
import type { TestCase } from './services.ts';

/** A test case, and the cells of the coverage map that it was the first in its batch to reach. */
export interface NewCoverage {
  readonly shape: TestCase<unknown>;
  readonly cells: readonly number[];
}

interface Cell {
  readonly shape: TestCase<unknown>;
  /** How many batches reached it. */
  batches: number;
}

export class CorpusGuide {
  readonly #seed: number;
  readonly #cells = new Map<number, Cell>();
  #batchesRecorded = 0;
  /** The test cases saved by earlier campaigns, and the subset that has not been rerun yet. */
  readonly #corpus: readonly TestCase<unknown>[];
  readonly #unconfirmed: Set<TestCase<unknown>>;

  /** The number of test cases that each batch reruns or varies. */
  readonly #perBatch: number;

  constructor(seed: number, corpus: readonly TestCase<unknown>[], perBatch = 50) {
    this.#perBatch = perBatch;
    this.#seed = seed;
    this.#corpus = corpus;
    this.#unconfirmed = new Set(corpus);
  }

  /** Returns the test cases that a batch runs besides fresh ones. They do not depend on this campaign's results. */
  testCasesFor(batch: number): readonly TestCase<unknown>[] {
    const reruns = this.#rerunsFor(batch);
    if (reruns.length > 0 || this.#corpus.length === 0) return reruns;
    const random = new Random(this.#seed ^ batch);
    return Array.from({ length: this.#perBatch }, () => {
      const { config, plan } = random.pick(this.#corpus);
      return { config, plan: { ...plan, seed: random.below(2 ** 31) } };
    });
  }

  /**
   * Records the coverage of a finished batch. Must be called in batch order. A batch that was stopped or is shorter
   * than the others is incomplete: it may not have run all its test cases.
   */
  recordBatch(reached: readonly NewCoverage[], isComplete: boolean): void {
    for (const each of reached) this.#add(each);
    if (isComplete)
      for (const testCase of this.#rerunsFor(this.#batchesRecorded))
        this.#unconfirmed.delete(testCase);
    this.#batchesRecorded++;
  }

  /** The test cases worth saving, the most useful first. */
  get usefulTestCases(): readonly TestCase<unknown>[] {
    const scores = new Map<TestCase<unknown>, number>();
    for (const { shape: testCase, batches } of this.#cells.values()) {
      scores.set(testCase, (scores.get(testCase) ?? 0) + 1 / batches);
    }
    const ranked = [...scores].sort(([, a], [, b]) => b - a).map(([testCase]) => testCase);
    return [...ranked, ...this.#unconfirmed];
  }

  #rerunsFor(batch: number): readonly TestCase<unknown>[] {
    return this.#corpus.slice(batch * this.#perBatch, (batch + 1) * this.#perBatch);
  }

  #add({ shape, cells }: NewCoverage): void {
    for (const id of cells) {
      const cell = this.#cells.get(id);
      if (cell === undefined) this.#cells.set(id, { shape, batches: 1 });
      else cell.batches++;
    }
  }
}
