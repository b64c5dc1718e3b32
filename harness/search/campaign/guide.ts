/**
 * # What a campaign leaves to the next
 *
 * Remembers for each cell of the coverage map a behaviour that reached it, and in how many batches one
 * did. The behaviours of earlier campaigns are shared out among the batches, which run them again.
 * Later batches vary them: the same configuration and faults, and another seed. This reaches more new
 * states than only new behaviours do.
 */
import { Random } from '../../simulation/random.ts';
import type { TestCase } from './services.ts';

/** A behaviour, and the cells of the coverage map that no earlier one of its batch reached. */
export interface Reached {
  readonly shape: TestCase<unknown>;
  readonly cells: readonly number[];
}

interface Cell {
  readonly shape: TestCase<unknown>;
  /** How many batches reached it. */
  batches: number;
}

export class Guide {
  readonly #seed: number;
  readonly #cells = new Map<number, Cell>();
  #learned = 0;
  /** What earlier campaigns kept, and no batch has run again yet. */
  readonly #again: readonly TestCase<unknown>[];
  readonly #unconfirmed: Set<TestCase<unknown>>;

  /** How many behaviours a batch is given to run again, or varied. */
  readonly #share: number;

  constructor(seed: number, again: readonly TestCase<unknown>[], share = 50) {
    this.#share = share;
    this.#seed = seed;
    this.#again = again;
    this.#unconfirmed = new Set(again);
  }

  /** What a batch runs besides new behaviours; it depends only on what earlier campaigns kept. */
  shapesFor(batch: number): readonly TestCase<unknown>[] {
    const again = this.#againIn(batch);
    if (again.length > 0 || this.#again.length === 0) return again;
    const random = new Random(this.#seed ^ batch);
    return Array.from({ length: this.#share }, () => {
      const { config, plan } = random.pick(this.#again);
      return { config, plan: { ...plan, seed: random.below(2 ** 31) } };
    });
  }

  /**
   * Batches are over, one after the other in their order. One that was stopped, or shorter than others,
   * is not whole: it may not have run all that it was given.
   */
  learn(reached: readonly Reached[], isWhole: boolean): void {
    for (const each of reached) this.#add(each);
    if (isWhole) for (const shape of this.#againIn(this.#learned)) this.#unconfirmed.delete(shape);
    this.#learned++;
  }

  /** The behaviours that are worth keeping, the most useful first. */
  get kept(): readonly TestCase<unknown>[] {
    const cells = new Map<TestCase<unknown>, number>();
    for (const { shape, batches } of this.#cells.values()) {
      cells.set(shape, (cells.get(shape) ?? 0) + 1 / batches);
    }
    const reached = [...cells].sort(([, a], [, b]) => b - a).map(([shape]) => shape);
    return [...reached, ...this.#unconfirmed];
  }

  #againIn(batch: number): readonly TestCase<unknown>[] {
    return this.#again.slice(batch * this.#share, (batch + 1) * this.#share);
  }

  #add({ shape, cells }: Reached): void {
    for (const id of cells) {
      const cell = this.#cells.get(id);
      if (cell === undefined) this.#cells.set(id, { shape, batches: 1 });
      else cell.batches++;
    }
  }
}
