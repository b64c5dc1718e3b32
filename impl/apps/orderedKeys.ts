/**
 * # Ordered keys
 *
 * Strings in lexicographic order, such as a store's deadlines. They are split into blocks, so that an insertion or
 * deletion moves only a few.
 */
import { Limit, Probe } from '../framework/probes.ts';

/** The maximum number of keys per block. Must be even. */
const MAX_BLOCK_SIZE = new Limit(512, {
  name: 'blockSize',
  scope: 'store',
  small: [2, 4],
  goal: 'a block of ordered keys is split',
});

const BLOCKS_MERGED = new Probe('replicaRare', 'two blocks of ordered keys are merged');

export class OrderedKeys {
  readonly #maxBlockSize: number;
  /** No block is empty. */
  #blocks: string[][] = [];

  constructor(maxBlockSize = MAX_BLOCK_SIZE.value) {
    this.#maxBlockSize = maxBlockSize;
  }

  get first(): string | undefined {
    return this.#blocks[0]?.[0];
  }

  /** Adds a key, which must not be present. */
  add(key: string): void {
    const blocks = this.#blocks;
    const maxBlockSize = this.#maxBlockSize;
    const index = this.#findBlock(key);
    const block = blocks[index];
    if (block === undefined) {
      blocks.push([key]);
      return;
    }
    const position = lowerBound(block, key);
    block.splice(position, 0, key);
    if (block.length <= maxBlockSize) return;
    MAX_BLOCK_SIZE.hit();
    // Keep blocks full when keys are added in ascending order.
    const isLast = position === maxBlockSize && index === blocks.length - 1;
    blocks.splice(index + 1, 0, block.splice(isLast ? maxBlockSize : maxBlockSize / 2));
  }

  /** Removes a key, which must be present. */
  delete(key: string): void {
    const blocks = this.#blocks;
    const index = this.#findBlock(key);
    const block = blocks[index] as string[];
    block.splice(lowerBound(block, key), 1);
    const next = blocks[index + 1];
    if (next !== undefined && block.length + next.length <= this.#maxBlockSize / 2) {
      BLOCKS_MERGED.hitIf(block.length > 0);
      block.push(...next);
      blocks.splice(index + 1, 1);
    }
    if (block.length === 0) blocks.splice(index, 1);
  }

  /** Removes and returns the keys that match, in one pass. */
  extract(matches: (key: string) => boolean): readonly string[] {
    const extracted: string[] = [];
    const blocks: string[][] = [];
    for (const key of this.from('')) {
      const last = blocks.at(-1);
      if (matches(key)) extracted.push(key);
      else if (last !== undefined && last.length < this.#maxBlockSize) last.push(key);
      else blocks.push([key]);
    }
    this.#blocks = blocks;
    return extracted;
  }

  /** Returns the highest key ≤ `key`. */
  floor(key: string): string | undefined {
    const block = this.#blocks[this.#findBlock(key)] ?? [];
    const position = lowerBound(block, key);
    return block[position] === key ? key : block[position - 1];
  }

  /** Yields all keys ≥ `key` in order. The set must not change during iteration. */
  *from(key: string): Generator<string, void> {
    const first = this.#findBlock(key);
    for (let index = first; index < this.#blocks.length; index++) {
      const block = this.#blocks[index] as string[];
      const start = index === first ? lowerBound(block, key) : 0;
      for (let position = start; position < block.length; position++)
        yield block[position] as string;
    }
  }

  /** Returns the index of the block that holds or would hold the key: the last one whose first key is ≤ `key`. */
  #findBlock(key: string): number {
    const blocks = this.#blocks;
    let low = 0;
    let high = blocks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if ((blocks[middle]?.[0] as string) <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** Returns the index of the first key ≥ `key`. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((keys[middle] as string) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
