/**
 * # Matching the keys of two versions of a collection
 *
 * `delta.ts` finds here the index that each key had in the old version; the old keys that remain were removed. Most
 * keys keep their order, so the key after the last match is tried first. That is much faster than hashing.
 */
import { isUnchanged, type Shadow } from './shadow.ts';

/** Building an index costs about as much as this many linear searches. */
const SEARCHES_BEFORE_INDEX = 8;

export class KeyMatcher {
  /** The index of the old key that is tried first. */
  next = 0;
  readonly #keys: readonly Shadow[];
  /** 1 for each old key that has a match. */
  readonly #taken: Uint8Array;
  #searches = 0;
  #indices: ReadonlyMap<Shadow, number> | undefined;

  constructor(oldKeys: readonly Shadow[]) {
    this.#keys = oldKeys;
    this.#taken = new Uint8Array(oldKeys.length);
  }

  isNext(key: unknown): boolean {
    return this.#taken[this.next] === 0 && isUnchanged(this.#keys[this.next], key);
  }

  takeNext(): number {
    this.#taken[this.next] = 1;
    return this.next++;
  }

  /**
   * Returns the old index of a key, or `undefined` if the key is new, or is a mutable object that has moved. With
   * `onlyForward`, a key before the last match counts as new.
   */
  take(key: unknown, onlyForward = false): number | undefined {
    if (this.isNext(key)) return this.takeNext();
    const index = this.#search(key);
    if (index < (onlyForward ? this.next : 0)) return undefined;
    this.next = index;
    return this.takeNext();
  }

  /** The old keys without a match. */
  remaining(): readonly Shadow[] {
    const keys: Shadow[] = [];
    const taken = this.#taken;
    for (let index = taken.indexOf(0); index >= 0; index = taken.indexOf(0, index + 1)) {
      keys.push(this.#keys[index]);
    }
    return keys;
  }

  #search(key: unknown): number {
    if (this.#searches++ < SEARCHES_BEFORE_INDEX && !Number.isNaN(key)) {
      const first = this.#taken.indexOf(0);
      return first < 0 ? -1 : this.#keys.indexOf(key, first);
    }
    this.#indices ??= new Map(this.#keys.map((each, index) => [each, index]));
    return this.#indices.get(key) ?? -1;
  }
}
