/**
 * # Comparing long lists in recorded states
 *
 * Successive states in a trace share their unchanged items, and so do those of a description. So two items that were
 * equal after the previous step need no second comparison, if both are immutable.
 */
import { equal } from '../../spec/framework/equal.ts';
import { kindOf } from '../../spec/framework/kind.ts';

type List = readonly unknown[];

interface EqualLists {
  readonly expected: List;
  readonly recorded: List;
}

const EMPTY: EqualLists = { expected: [], recorded: [] };

export class SharedLists {
  /** The latest equal lists, by host and field. The expected list is immutable. */
  readonly #known = new Map<string, EqualLists>();

  /**
   * Returns `recorded` with each list that equals the one in `expected` replaced by that, so that a comparison stops at
   * their identity. Nothing may ever mutate a recorded state.
   */
  share(host: string, expected: Readonly<Record<string, unknown>>, recorded: unknown): unknown {
    if (kindOf(recorded) !== 'record') return recorded;
    const shared = { ...(recorded as Record<string, unknown>) };
    for (const [field, list] of Object.entries(shared)) {
      const other = expected[field];
      if (!Array.isArray(list) || !Array.isArray(other)) continue;
      if (this.#areEqual(`${host} ${field}`, other, list)) shared[field] = other;
    }
    return shared;
  }

  /** Also false if `expected` is mutable. */
  #areEqual(key: string, expected: List, recorded: List): boolean {
    const known = this.#known.get(key) ?? EMPTY;
    if (expected === known.expected && recorded === known.recorded) return true;
    if (expected.length !== recorded.length || !Object.isFrozen(expected)) return false;
    for (let index = 0; index < expected.length; index++) {
      const item = expected[index];
      const isKnown =
        Object.is(item, known.expected[index]) && Object.is(recorded[index], known.recorded[index]);
      if (!isKnown && !(isImmutable(item) && equal(item, recorded[index]))) return false;
    }
    this.#known.set(key, { expected, recorded });
    return true;
  }
}

/** Freezing does not protect the contents of byte arrays, maps and sets. */
function isImmutable(value: unknown): boolean {
  const kind = kindOf(value);
  if (typeof value !== 'object' || value === null) return kind !== undefined;
  const isFreezable = kind === 'array' || kind === 'record';
  return isFreezable && Object.isFrozen(value) && Object.values(value).every(isImmutable);
}
