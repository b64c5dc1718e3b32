/**
 * # Keys in order
 *
 * The keys of a store in the order of their characters, for ranges. They are in blocks, so that a key moves only a
 * few others. A store that already has them in a map needs about 12 bytes more for each.
 */

/** How many keys a block has, at most: an even number. */
const MOST = 512;

export class OrderedKeys {
  readonly #most: number;
  /** None is empty. */
  readonly #blocks: string[][] = [];

  constructor(most = MOST) {
    this.#most = most;
  }

  get first(): string | undefined {
    return this.#blocks[0]?.[0];
  }

  /** Adds a key that is not there. */
  add(key: string): void {
    const [blocks, most] = [this.#blocks, this.#most];
    const index = this.#blockOf(key);
    const block = blocks[index];
    if (block === undefined) {
      blocks.push([key]);
      return;
    }
    const at = firstFrom(block, key);
    block.splice(at, 0, key);
    if (block.length <= most) return;
    // Where keys come in order, blocks stay full.
    const isLast = at === most && index === blocks.length - 1;
    blocks.splice(index + 1, 0, block.splice(isLast ? most : most / 2));
  }

  /** Removes a key that is there. */
  delete(key: string): void {
    const blocks = this.#blocks;
    const index = this.#blockOf(key);
    const block = blocks[index] as string[];
    block.splice(firstFrom(block, key), 1);
    const next = blocks[index + 1];
    if (next !== undefined && block.length + next.length <= this.#most / 2) {
      block.push(...next);
      blocks.splice(index + 1, 1);
    }
    if (block.length === 0) blocks.splice(index, 1);
  }

  /** All keys from this one on, in order. They must not change meanwhile. */
  *from(key: string): Generator<string, void> {
    const first = this.#blockOf(key);
    for (let index = first; index < this.#blocks.length; index++) {
      const block = this.#blocks[index] as string[];
      const start = index === first ? firstFrom(block, key) : 0;
      for (let at = start; at < block.length; at++) yield block[at] as string;
    }
  }

  /** The block in which a key is or would be: the last one that begins with it or before. */
  #blockOf(key: string): number {
    const blocks = this.#blocks;
    let [low, high] = [0, blocks.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if ((blocks[middle]?.[0] as string) <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** The index of the first key that is not before this one. */
function firstFrom(keys: readonly string[], key: string): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((keys[middle] as string) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
