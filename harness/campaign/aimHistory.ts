/**
 * # Feedback on aimed faults between batches
 *
 * A *probe* marks a rare state in a program's code, and an *aimed* fault is injected when a probe is hit. Each batch
 * gets the counts of the pairs of probe and fault that were tried, so that it can prefer others. Its behaviours must
 * not depend on the number or speed of the threads, so the counts are those of a fixed prefix of the earlier batches,
 * about the first half. Those have nearly always finished.
 */
import { addAimCounts } from './coverage/aims.ts';
import type { AimCounts } from './coverage/coverage.ts';

/** This many batches start without feedback. */
const FIRST_BATCHES = 8;

export class AimHistory {
  /** The counts of the batches that are not yet part of `#sum`, by index. */
  readonly #batches = new Map<number, Promise<AimCounts | undefined>>();
  #sum: Promise<AimCounts> = Promise.resolve({});
  #summed = 0;

  /** Runs a batch once its feedback is known. Call it in batch order. */
  run<Result extends { readonly tally: { readonly aimed?: AimCounts } }>(
    batch: number,
    run: (aimed: AimCounts) => Promise<Result>,
  ): Promise<Result> {
    while (2 * this.#summed <= batch - FIRST_BATCHES) {
      const next = this.#batches.get(this.#summed);
      this.#batches.delete(this.#summed++);
      this.#sum = Promise.all([this.#sum, next]).then(([sum, counts = {}]) =>
        addAimCounts(structuredClone(sum), counts),
      );
    }
    const result = this.#sum.then(run);
    // The caller handles the failure.
    const counts = result.then(({ tally }) => tally.aimed).catch(() => undefined);
    this.#batches.set(batch, counts);
    return result;
  }
}
