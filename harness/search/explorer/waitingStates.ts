/**
 * # The states that wait to be expanded
 *
 * Those of one depth, in their order, as numbers. What does not fit in memory is in a file.
 */
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Packing } from './model.ts';

/** What the search asks of a list of states; an array is one. */
export interface StateList<State> {
  readonly length: number;
  push(state: State): unknown;
  at(index: number): State | undefined;
  /** Whether there was no room for some of them. */
  readonly isCut?: boolean;
  close?(): void;
}

/** How many states are kept together, and written to the file or read from it at once. */
const BLOCK = 1024;

/** Some states. Their numbers begin with where each of them begins, and where the last one ends. */
type Block = Int32Array | { readonly position: number; readonly length: number };

export class WaitingStates<State> implements StateList<State> {
  readonly #packing: Packing<State>;
  readonly #openFile: () => number;
  /** The full blocks: in memory while there is room, and then where they are in the file. */
  readonly #blocks: Block[] = [];
  #last = new Int32Array(2 * BLOCK);
  #room: number;
  #length = 0;
  #file: number | undefined;
  #written = 0;
  /** The block that was read from the file last. */
  #read: { readonly block: Block; readonly numbers: Int32Array } | undefined;
  isCut = false;

  constructor(packing: Packing<State>, maxBytes: number, openFile = openNameless) {
    this.#packing = packing;
    this.#room = maxBytes;
    this.#openFile = openFile;
    this.#last[0] = BLOCK + 1;
  }

  get length(): number {
    return this.#length;
  }

  push(state: State): void {
    const index = this.#length++ % BLOCK;
    const from = this.#last[index] as number;
    const end = from + this.#packing.length + (this.#packing.more?.(state) ?? 0);
    if (end > this.#last.length) {
      const larger = new Int32Array(2 * end);
      larger.set(this.#last);
      this.#last = larger;
    }
    this.#packing.pack(state, this.#last, from);
    this.#last[index + 1] = end;
    if (index === BLOCK - 1) this.#blocks.push(this.#keep(this.#last.slice(0, end)));
  }

  at(index: number): State {
    const block = this.#blocks[Math.floor(index / BLOCK)] ?? this.#last;
    const numbers = 'position' in block ? this.#numbersOf(block) : block;
    const from = numbers[index % BLOCK] as number;
    return this.#packing.unpack(numbers, from, (numbers[(index % BLOCK) + 1] as number) - from);
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  /** Where a disk is full, the states are lost and that is noted. */
  #keep(numbers: Int32Array): Block {
    this.#room -= numbers.byteLength;
    if (this.#room >= 0) return numbers;
    const position = this.#written;
    this.#written += numbers.byteLength;
    try {
      this.#transfer(writeSync, numbers, position);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOSPC' && code !== 'EDQUOT') throw error;
      this.isCut = true;
    }
    return { position, length: numbers.length };
  }

  #numbersOf(block: Exclude<Block, Int32Array>): Int32Array {
    if (this.#read?.block !== block) {
      this.#read = { block, numbers: new Int32Array(block.length) };
      this.#transfer(readSync, this.#read.numbers, block.position);
    }
    return this.#read.numbers;
  }

  /** Reads or writes a block, whole. */
  #transfer(
    some: (file: number, bytes: Uint8Array, from: number, length: number, at: number) => number,
    numbers: Int32Array,
    position: number,
  ): void {
    this.#file ??= this.#openFile();
    const bytes = new Uint8Array(numbers.buffer);
    for (let done = 0; done < bytes.length; ) {
      const moved = some(this.#file, bytes, done, bytes.length - done, position + done);
      if (moved === 0) throw new Error('the file of waiting states ends too early');
      done += moved;
    }
  }
}

/** A file without a name, so that nothing is left of it however this process ends. */
function openNameless(): number {
  const folder = mkdtempSync(join(tmpdir(), 'ironfleet-explore-'));
  try {
    return openSync(join(folder, 'waiting'), 'w+');
  } finally {
    rmSync(folder, { recursive: true });
  }
}
