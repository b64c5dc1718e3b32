/** # The distinct violations that a campaign has found, with the first counterexample for each */
import type { BatchResult } from '../batch.ts';
import { type CampaignFailure, violationKey } from '../behaviour/failure.ts';

/** Returns all failures in the result of a batch or campaign. */
export const failuresIn = ({
  failure,
  others = [],
}: Pick<BatchResult, 'failure' | 'others'>): readonly CampaignFailure[] =>
  failure === undefined ? [] : [failure, ...others];

export class ViolationSet {
  readonly failures: CampaignFailure[] = [];
  readonly #keys: Set<string>;

  /** `known` lists violations to ignore, by {@link violationKey}. */
  constructor(known: readonly string[] = []) {
    this.#keys = new Set(known);
  }

  /** The keys of all known violations. */
  get keys(): readonly string[] {
    return [...this.#keys];
  }

  /** Adds the failures whose violations are new, and returns them. */
  add(result: Pick<BatchResult, 'failure' | 'others'>): readonly CampaignFailure[] {
    const added = failuresIn(result).filter(({ refusal: violation }) => {
      const key = violationKey(violation);
      return !this.#keys.has(key) && this.#keys.add(key);
    });
    this.failures.push(...added);
    return added;
  }
}
