/**
 * # Maps with snapshots
 *
 * A map whose entries, as they are at one moment, can be read bit by bit while the map goes on
 * changing. Nothing is copied: while a snapshot is read, changes go to a new layer above the entries
 * that it reads. Once no snapshot needs the layers below any more, each change moves a few entries
 * down, until there is one layer again.
 */

/** Stands in a layer for an entry that only layers below still have. */
const DELETED = Symbol('deleted');

/** How many entries move down with each change: more than one, so that the upper layer empties. */
const MOVED = 8;

interface Layer<K, V> {
  readonly entries: LargeMap<K, V | typeof DELETED>;
  /** How many snapshots that are being read begin with this layer, and go on with those below. */
  readers: number;
}

const newLayer = <K, V>(): Layer<K, V> => ({ entries: new LargeMap(), readers: 0 });

export class SnapshotMap<K, V extends {}> {
  /** Oldest first. The entries of a layer replace those of older ones. */
  readonly #layers: Layer<K, V>[] = [newLayer()];
  /** The oldest layer that no snapshot reads. Changes go there. */
  #open = 0;
  /** The entries of the newest layer that have not moved down yet. */
  #moving: Iterator<[K, V | typeof DELETED]> | undefined;
  /** How many entries there are, while there are several layers. */
  #size = 0;

  get size(): number {
    return this.#layers.length === 1 ? this.#base.size : this.#size;
  }

  get #base(): Layer<K, V>['entries'] {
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
      this.#base.set(key, value);
      return;
    }
    if (!this.has(key)) this.#size++;
    this.#change(key, value);
  }

  /**
   * Adds an entry to a map of which there was no snapshot yet; says whether there was none with this
   * key. If there was, it may be replaced.
   */
  add(key: K, value: V): boolean {
    return this.#base.add(key, value);
  }

  /** Says whether there was such an entry. */
  delete(key: K): boolean {
    if (this.#layers.length === 1) return this.#base.delete(key);
    if (!this.has(key)) return false;
    this.#size--;
    this.#change(key, DELETED);
    return true;
  }

  *keys(): Generator<K> {
    if (this.#layers.length === 1) yield* this.#base.keys();
    else for (const [key] of this.#entriesFrom(this.#layers.length - 1)) yield key;
  }

  /**
   * The entries as they are now, however the map changes while they are read. They must be read to
   * the end, or `return` must be called.
   */
  snapshot(): Iterator<[K, V]> {
    const layers = this.#layers;
    this.#size = this.size;
    // An upper layer without entries adds nothing to the snapshot, and stays where changes go.
    if (layers.length === 1 || layers.at(-1)?.entries.size !== 0) layers.push(newLayer());
    const top = layers.length - 2;
    const layer = layers[top] as Layer<K, V>;
    layer.readers++;
    this.#update();
    const entries = this.#entriesFrom(top);
    let isRead = false;
    const release = () => {
      if (isRead) return;
      isRead = true;
      layer.readers--;
      this.#update();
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

  /** The layers have changed, or who reads them. */
  #update(): void {
    this.#open = this.#layers.findLastIndex(({ readers }) => readers > 0) + 1;
    this.#moving = undefined;
  }

  #change(key: K, value: V | typeof DELETED): void {
    this.#write(key, value);
    if (this.#open < this.#layers.length - 1) this.#move();
  }

  #write(key: K, value: V | typeof DELETED): void {
    const layers = this.#layers;
    for (let index = layers.length - 1; index > this.#open; index--) {
      layers[index]?.entries.delete(key);
    }
    const { entries } = layers[this.#open] as Layer<K, V>;
    if (value === DELETED && this.#open === 0) entries.delete(key);
    else entries.set(key, value);
  }

  /** Moves some entries of the newest layer down, and removes the layer when it has none left. */
  #move(): void {
    this.#moving ??= (this.#layers.at(-1) as Layer<K, V>).entries.entries();
    for (let count = 0; count < MOVED; count++) {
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

/** How many entries one of the maps takes. Doubling up to here takes about a tenth of a second. */
const PART = 2 ** 20;

/**
 * Large maps. A map of the platform holds at most 2²⁴ entries, and whenever it doubles it stands still: about a
 * second for four million of them, in which a replica would seem dead. So this one is made of several, of which none
 * becomes large. The order of its entries is not defined.
 */
export class LargeMap<K, V> {
  readonly #part: number;
  readonly #parts: Map<K, V>[] = [new Map()];
  #size = 0;

  constructor(part = PART) {
    this.#part = part;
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
    this.#vacant().set(key, value);
    this.#size++;
  }

  /** Adds an entry; says whether there was none with this key. If there was, it may be replaced. */
  add(key: K, value: V & {}): boolean {
    const part = this.#vacant();
    for (const other of this.#parts) if (other !== part && other.has(key)) return false;
    const { size } = part;
    part.set(key, value);
    if (part.size === size) return false;
    this.#size++;
    return true;
  }

  /** Says whether there was such an entry. */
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

  /** The map that has the key. */
  #partOf(key: K): Map<K, V> | undefined {
    for (const part of this.#parts) if (part.has(key)) return part;
    return undefined;
  }

  /** A map that has room. */
  #vacant(): Map<K, V> {
    for (const part of this.#parts) if (part.size < this.#part) return part;
    const part = new Map<K, V>();
    this.#parts.push(part);
    return part;
  }
}
