/**
 * # The frontier of the search
 *
 * Holds the packed states of one depth, in order. Blocks that do not fit in memory spill to a file.
 */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Packing } from './model.ts';

/** The list operations that the search needs. An array implements them. */
export interface StateList<State> {
  readonly length: number;
  push(state: State): unknown;
  at(index: number): State | undefined;
  /** True if states were lost because the disk was full. */
  readonly isCut?: boolean;
  close?(): void;
}

/** A block is the unit of reading and writing. */
const STATES_PER_BLOCK = 1024;

/**
 * A block's words, or their location in the file. The words start with the offset of each state and the end of the
 * last.
 */
type Block = Int32Array | { readonly position: number; readonly length: number };

export class PackedFrontier<State> implements StateList<State> {
  readonly #packing: Packing<State>;
  readonly #openFile: () => number;
  /** The full blocks. */
  readonly #blocks: Block[] = [];
  #openBlock = new Int32Array(2 * STATES_PER_BLOCK);
  #freeBytes: number;
  #length = 0;
  #fd: number | undefined;
  #written = 0;
  /** The block that was read from the file last. */
  #cachedBlock: { readonly block: Block; readonly words: Int32Array } | undefined;
  isCut = false;

  constructor(packing: Packing<State>, maxBytes: number, openFile = openUnlinkedFile) {
    this.#packing = packing;
    this.#freeBytes = maxBytes;
    this.#openFile = openFile;
    this.#openBlock[0] = STATES_PER_BLOCK + 1;
  }

  get length(): number {
    return this.#length;
  }

  push(state: State): void {
    const index = this.#length++ % STATES_PER_BLOCK;
    const from = this.#openBlock[index] as number;
    const end = from + this.#packing.length + (this.#packing.more?.(state) ?? 0);
    if (end > this.#openBlock.length) {
      const larger = new Int32Array(2 * end);
      larger.set(this.#openBlock);
      this.#openBlock = larger;
    }
    this.#packing.pack(state, this.#openBlock, from);
    this.#openBlock[index + 1] = end;
    if (index === STATES_PER_BLOCK - 1)
      this.#blocks.push(this.#store(this.#openBlock.slice(0, end)));
  }

  at(index: number): State {
    const block = this.#blocks[Math.floor(index / STATES_PER_BLOCK)] ?? this.#openBlock;
    const words = 'position' in block ? this.#load(block) : block;
    const from = words[index % STATES_PER_BLOCK] as number;
    return this.#packing.unpack(
      words,
      from,
      (words[(index % STATES_PER_BLOCK) + 1] as number) - from,
    );
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }

  /** Keeps a block in memory or writes it to the file. If the disk is full, the block is lost and `isCut` is set. */
  #store(words: Int32Array): Block {
    this.#freeBytes -= words.byteLength;
    if (this.#freeBytes >= 0) return words;
    const position = this.#written;
    this.#written += words.byteLength;
    try {
      this.#transfer(writeSync, words, position);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOSPC' && code !== 'EDQUOT') throw error;
      this.isCut = true;
    }
    return { position, length: words.length };
  }

  #load(block: Exclude<Block, Int32Array>): Int32Array {
    if (this.#cachedBlock?.block !== block) {
      this.#cachedBlock = { block, words: new Int32Array(block.length) };
      this.#transfer(readSync, this.#cachedBlock.words, block.position);
    }
    return this.#cachedBlock.words;
  }

  /** Reads or writes a complete block. */
  #transfer(
    readOrWrite: (
      file: number,
      bytes: Uint8Array,
      from: number,
      length: number,
      position: number,
    ) => number,
    words: Int32Array,
    position: number,
  ): void {
    this.#fd ??= this.#openFile();
    const bytes = new Uint8Array(words.buffer);
    for (let done = 0; done < bytes.length;) {
      const transferred = readOrWrite(this.#fd, bytes, done, bytes.length - done, position + done);
      if (transferred === 0) throw new Error('the file of waiting states ends too early');
      done += transferred;
    }
  }
}

/** The file is unlinked immediately, so nothing is left behind however the process exits. */
function openUnlinkedFile(): number {
  const path = join(tmpdir(), `ironfleet-explore-${randomUUID()}`);
  const file = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  return file;
}
