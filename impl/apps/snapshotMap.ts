/**
 * # Maps with snapshots
 *
 * A map whose point-in-time snapshots can be read incrementally while the map keeps changing. Nothing is copied: while
 * a snapshot is open, writes go to a new layer above the ones that it reads. Once no snapshot needs the lower layers,
 * each write moves a few entries down, until a single layer remains.
 */
import { Knob, Limit } from '../framework/probes.ts';

/** A tombstone, which hides an entry of a lower layer. */
const DELETED = Symbol('deleted');

/** Entries moved down per write. */
const MOVES_PER_WRITE = new Knob(8, {
  name: 'movesPerWrite',
  scope: 'store',
  small: [1],
});

interface Layer<K, V> {
  readonly entries: LargeMap<K, V | typeof DELETED>;
  /** The number of open snapshots that have this as their top layer. */
  readers: number;
}

const newLayer = <K, V>(): Layer<K, V> => ({ entries: new LargeMap(), readers: 0 });

export class SnapshotMap<K, V extends {}> {
  /** Oldest first. The entries of a layer replace those of older ones. */
  readonly #layers: Layer<K, V>[] = [newLayer()];
  /** The index of the oldest layer that no snapshot reads. */
  #writableLayer = 0;
  /** The entries of the newest layer that have not moved down yet. */
  #moving: Iterator<[K, V | typeof DELETED]> | undefined;
  /** The number of entries. Only maintained while there are several layers. */
  #size = 0;

  get size(): number {
    return this.#layers.length === 1 ? this.#base().size : this.#size;
  }

  #base(): Layer<K, V>['entries'] {
    return (this.#layers[0] as Layer<K, V>).entries;
  }

  get(key: K): V | undefined {
    const layers = this.#layers;
    for (let index = layers.length - 1; index >= 0; index--) {
      const value = layers[index]?.entries.get(key);
      if (value !== undefined) return value === DELETED ? undefined : value;
    }
    return undefined;
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  set(key: K, value: V): void {
    if (this.#layers.length === 1) {
      this.#base().set(key, value);
      return;
    }
    if (!this.has(key)) this.#size++;
    this.#change(key, value);
  }

  /**
   * Adds an entry; only valid before the first snapshot. Returns false if the key already existed, in which case its
   * value may have been replaced.
   */
  add(key: K, value: V): boolean {
    return this.#base().add(key, value);
  }

  /** Returns true if the key existed. */
  delete(key: K): boolean {
    if (this.#layers.length === 1) return this.#base().delete(key);
    if (!this.has(key)) return false;
    this.#size--;
    this.#change(key, DELETED);
    return true;
  }

  *keys(): Generator<K> {
    if (this.#layers.length === 1) yield* this.#base().keys();
    else for (const [key] of this.#entriesFrom(this.#layers.length - 1)) yield key;
  }

  /**
   * Returns an iterator over the current entries that is unaffected by later writes. The caller must exhaust it or call
   * `return`.
   */
  snapshot(): Iterator<[K, V]> {
    const layers = this.#layers;
    this.#size = this.size;
    // An empty top layer adds nothing to the snapshot, so it can keep receiving writes.
    if (layers.length === 1 || layers.at(-1)?.entries.size !== 0) layers.push(newLayer());
    const top = layers.length - 2;
    const layer = layers[top] as Layer<K, V>;
    layer.readers++;
    this.#onLayersChanged();
    const entries = this.#entriesFrom(top);
    let isReleased = false;
    const release = () => {
      if (isReleased) return;
      isReleased = true;
      layer.readers--;
      this.#onLayersChanged();
    };
    return {
      next() {
        const result = entries.next();
        if (result.done) release();
        return result;
      },
      return() {
        release();
        return entries.return(undefined);
      },
    };
  }

  /** Called when the layers or their readers change. */
  #onLayersChanged(): void {
    this.#writableLayer = this.#layers.findLastIndex(({ readers }) => readers > 0) + 1;
    this.#moving = undefined;
  }

  #change(key: K, value: V | typeof DELETED): void {
    this.#write(key, value);
    if (this.#writableLayer < this.#layers.length - 1) this.#moveDown();
  }

  #write(key: K, value: V | typeof DELETED): void {
    const layers = this.#layers;
    for (let index = layers.length - 1; index > this.#writableLayer; index--) {
      layers[index]?.entries.delete(key);
    }
    const { entries } = layers[this.#writableLayer] as Layer<K, V>;
    if (value === DELETED && this.#writableLayer === 0) entries.delete(key);
    else entries.set(key, value);
  }

  /** Moves some entries of the newest layer down, and removes the layer when it has none left. */
  #moveDown(): void {
    this.#moving ??= (this.#layers.at(-1) as Layer<K, V>).entries.entries();
    for (let count = 0; count < MOVES_PER_WRITE.value; count++) {
      const { done, value } = this.#moving.next();
      if (done) {
        this.#layers.pop();
        this.#moving = undefined;
        return;
      }
      this.#write(...value);
    }
  }

  *#entriesFrom(top: number): Generator<[K, V]> {
    const layers = this.#layers.slice(0, top + 1);
    for (let index = top; index >= 0; index--) {
      const newer = layers.slice(index + 1);
      for (const [key, value] of layers[index]?.entries.entries() ?? []) {
        if (value === DELETED || newer.some(({ entries }) => entries.has(key))) continue;
        yield [key, value];
      }
    }
  }
}

/** The maximum number of entries per part. Doubling a map to this size takes about 0.1 s. */
const MAX_PART_SIZE = new Limit(2 ** 20, {
  name: 'mapPartSize',
  scope: 'store',
  small: [2, 5],
  goal: 'a map has several parts',
});

/**
 * A map split into several built-in maps of bounded size. A built-in map holds at most 2²⁴ entries and blocks whenever
 * it doubles: for about a second at four million entries, during which a replica would appear dead. Iteration order is
 * unspecified.
 */
export class LargeMap<K, V> {
  readonly #maxPartSize: number;
  readonly #parts: Map<K, V>[] = [new Map()];
  #size = 0;

  constructor(maxPartSize = MAX_PART_SIZE.value) {
    this.#maxPartSize = maxPartSize;
  }

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    for (const part of this.#parts) {
      const value = part.get(key);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  has(key: K): boolean {
    return this.#partOf(key) !== undefined;
  }

  set(key: K, value: V & {}): void {
    const part = this.#partOf(key);
    if (part !== undefined) {
      part.set(key, value);
      return;
    }
    this.#partWithSpace().set(key, value);
    this.#size++;
  }

  /** Adds an entry. Returns false if the key already existed, in which case its value may have been replaced. */
  add(key: K, value: V & {}): boolean {
    const part = this.#partWithSpace();
    for (const other of this.#parts) if (other !== part && other.has(key)) return false;
    const { size } = part;
    part.set(key, value);
    if (part.size === size) return false;
    this.#size++;
    return true;
  }

  /** Returns true if the key existed. */
  delete(key: K): boolean {
    const deleted = this.#partOf(key)?.delete(key) ?? false;
    if (deleted) this.#size--;
    return deleted;
  }

  *keys(): Generator<K> {
    for (const part of this.#parts) yield* part.keys();
  }

  *entries(): Generator<[K, V]> {
    for (const part of this.#parts) yield* part.entries();
  }

  #partOf(key: K): Map<K, V> | undefined {
    for (const part of this.#parts) if (part.has(key)) return part;
    return undefined;
  }

  /** Returns a part that is not full, adding one if necessary. */
  #partWithSpace(): Map<K, V> {
    for (const part of this.#parts) if (part.size < this.#maxPartSize) return part;
    MAX_PART_SIZE.hitIf(this.#parts.length > 0);
    const part = new Map<K, V>();
    this.#parts.push(part);
    return part;
  }
}
