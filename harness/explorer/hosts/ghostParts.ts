/** # Ghost state in the explorer */
import { equal } from '../../../spec/framework/equal.ts';
import { type Fingerprint, Hasher } from '../../../spec/framework/support/fingerprint.ts';

/**
 * How a refinement's ghost relates to the explored state:
 *
 * - `state`: the ghost is part of the state. States that differ only in their ghosts are distinct.
 * - `packets`: it is a function of the set of packets sent, and may also record the last step.
 * - `behaviour`: invariants read only those parts of it that hosts and packets determine. So it is not part of the
 *   state, and each state carries the ghost of the behaviour that first reached it.
 */
export type GhostKind = 'state' | 'packets' | 'behaviour';

/** A ghost, with its contribution to the state's fingerprint. */
export interface GhostPart<Ghost> extends Fingerprint {
  value: Ghost;
  /** For the kind `packets`: the last transition that was applied to the ghost. */
  toldOf: unknown;
}

/** Wraps a ghost that does not contribute to the state's fingerprint. */
export const detachedGhost = <Ghost>(value: Ghost): GhostPart<Ghost> => ({
  value,
  hi: 0,
  lo: 0,
  toldOf: undefined,
});

/** Interns the ghosts that are part of the state. */
export class GhostParts<Ghost> {
  readonly #buckets = new Map<number, GhostPart<Ghost>[]>();

  intern(value: Ghost): GhostPart<Ghost> {
    const { hi, lo } = new Hasher().word(-2).add(value).digest();
    const bucket = this.#buckets.get(lo);
    const existing = bucket?.find((other) => equal(other.value, value));
    if (existing !== undefined) return existing;
    const part = { value, hi: hi | 0, lo: lo | 0, toldOf: undefined };
    if (bucket === undefined) this.#buckets.set(lo, [part]);
    else bucket.push(part);
    return part;
  }
}
