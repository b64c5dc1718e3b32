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

const BYTES = Int32Array.BYTES_PER_ELEMENT;

/** How many states are written to the file, or read from it, at once. */
const BLOCK = 1024;

export class WaitingStates<State> implements StateList<State> {
  readonly #packing: Packing<State>;
  /** How many are in memory, at most. */
  readonly #held: number;
  readonly #openFile: () => number;
  #memory: Int32Array;
  #length = 0;
  #file: number | undefined;
  /** Some of those in the file, the place of their block among the others, and whether it is to be written. */
  readonly #block: Int32Array;
  #blockAt = 0;
  #isNew = false;
  isCut = false;

  constructor(packing: Packing<State>, maxBytes: number, openFile = openNameless) {
    const { length: width } = packing;
    this.#packing = packing;
    this.#held = Math.max(1, Math.floor(maxBytes / (width * BYTES)));
    this.#openFile = openFile;
    this.#memory = new Int32Array(Math.min(this.#held, BLOCK) * width);
    this.#block = new Int32Array(BLOCK * width);
  }

  get length(): number {
    return this.#length;
  }

  push(state: State): void {
    const { length: width } = this.#packing;
    const index = this.#length++;
    if (index < this.#held) {
      if ((index + 1) * width > this.#memory.length) this.#growMemory();
      this.#packing.pack(state, this.#memory, index * width);
      return;
    }
    const inFile = index - this.#held;
    if (inFile % BLOCK === 0) this.#leaveFor(inFile / BLOCK);
    this.#packing.pack(state, this.#block, (inFile % BLOCK) * width);
    this.#isNew = true;
  }

  at(index: number): State {
    const { length: width } = this.#packing;
    if (index < this.#held) return this.#packing.unpack(this.#memory, index * width);
    const inFile = index - this.#held;
    const block = Math.floor(inFile / BLOCK);
    if (block !== this.#blockAt) {
      this.#leaveFor(block);
      this.#transfer(readSync);
    }
    return this.#packing.unpack(this.#block, (inFile % BLOCK) * width);
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  #growMemory(): void {
    const { length: width } = this.#packing;
    const larger = new Int32Array(Math.min(2 * this.#memory.length, this.#held * width));
    larger.set(this.#memory);
    this.#memory = larger;
  }

  /** Where a disk is full, the states are lost and that is noted. */
  #leaveFor(block: number): void {
    try {
      if (this.#isNew) this.#transfer(writeSync);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOSPC' && code !== 'EDQUOT') throw error;
      this.isCut = true;
    }
    this.#isNew = false;
    this.#blockAt = block;
  }

  /** Reads or writes the block, whole. */
  #transfer(
    some: (file: number, bytes: Uint8Array, from: number, length: number, at: number) => number,
  ): void {
    this.#file ??= this.#openFile();
    const bytes = new Uint8Array(this.#block.buffer);
    const start = this.#blockAt * bytes.length;
    for (let done = 0; done < bytes.length; ) {
      const moved = some(this.#file, bytes, done, bytes.length - done, start + done);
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
