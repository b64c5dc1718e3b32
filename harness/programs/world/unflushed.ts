/**
 * # What a power cut may take from a disk
 *
 * A log of changes, each with what it has replaced. A flush of a file takes its writes off the log, and a flush of a
 * folder the changes of its names. A power cut undoes a part of the rest: each sector of a file, and its size, goes
 * back to some earlier time, and the latest changes of names have never happened.
 */
import type { Random } from '../../simulation/random.ts';
import type { Inode } from './disk.ts';

const SECTOR = 512;

/** Linux writes a change to the disk by itself after this time, in milliseconds. */
const WRITE_BACK_MS = 30_000;

interface Write {
  readonly time: number;
  /** The bytes that it has changed, what they were, and the size of the file before. */
  readonly start: number;
  readonly end: number;
  readonly before: Uint8Array;
  readonly size: number;
  readonly truncates: boolean;
}

/** A name in a folder, and what it has stood for. */
export type Name = readonly [folder: Inode, name: string, before: Inode | undefined];

/** Names that change at once. The folder of the first one makes that last. */
interface Naming {
  readonly time: number;
  readonly names: readonly Name[];
}

export class Unflushed {
  readonly #now: () => number;
  readonly #writes = new Map<Inode, Write[]>();
  #namings: Naming[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  /** To be called before these bytes of a file change. */
  write(file: Inode, start: number, end: number, truncates = false): void {
    const writes = this.#recent(this.#writes.get(file) ?? []);
    const before = Uint8Array.from(file.bytes.subarray(start, end));
    writes.push({ time: this.#now(), start, end, before, size: file.size, truncates });
    this.#writes.set(file, writes);
  }

  name(names: readonly Name[]): void {
    this.#recent(this.#namings).push({ time: this.#now(), names });
  }

  #recent<Change extends Write | Naming>(changes: Change[]): Change[] {
    while (this.#now() - (changes[0]?.time ?? this.#now()) > WRITE_BACK_MS) changes.shift();
    return changes;
  }

  /** Gives what completes a flush that begins now. It does not cover later changes. */
  beginFlush(inode: Inode): () => void {
    const covered = new Set<Write | Naming>([
      ...(this.#writes.get(inode) ?? []),
      ...this.#namings.filter(({ names }) => names[0]?.[0] === inode),
    ]);
    return () => {
      this.#namings = this.#namings.filter((each) => !covered.has(each));
      const rest = this.#writes.get(inode)?.filter((each) => !covered.has(each)) ?? [];
      if (rest.length > 0) this.#writes.set(inode, rest);
      else this.#writes.delete(inode);
    };
  }

  /** Gives the files that have lost something, and the names that are as they were before. */
  cutPower(random: Random): { readonly files: readonly Inode[]; readonly names: readonly Name[] } {
    const losesAll = random.happens(0.4);
    const kept = (count: number): number => (losesAll ? 0 : random.below(count + 1));
    const files = [...this.#writes].flatMap(([file, writes]) => {
      const bytes = afterCut(file.bytes, this.#recent(writes), kept);
      if (Buffer.compare(bytes, file.bytes) === 0) return [];
      file.resize(0);
      file.write(bytes, 0);
      return [file];
    });
    const undone = this.#recent(this.#namings).slice(kept(this.#namings.length));
    const names = undone.flatMap((each) => each.names);
    for (const [folder, name, before] of names.toReversed()) folder.entries?.set(name, before);
    this.#writes.clear();
    this.#namings = [];
    return { files, names };
  }
}

/** `kept` says how many of some writes have reached the disk. No sector is from the other side of a truncation. */
function afterCut(
  latest: Uint8Array,
  writes: readonly Write[],
  kept: (count: number) => number,
): Uint8Array {
  const ofSize = kept(writes.length);
  const first = writes.findLastIndex(({ truncates }, at) => truncates && at < ofSize) + 1;
  const next = writes.findIndex(({ truncates }, at) => truncates && at >= ofSize);
  const count = (next < 0 ? writes.length : next) - first;
  const bytes = new Uint8Array(writes[ofSize]?.size ?? latest.length);
  bytes.set(latest.subarray(0, bytes.length));
  const ofSector: number[] = [];
  for (const [at, { start, end, before }] of [...writes.entries()].toReversed()) {
    for (let from = start; from < Math.min(end, bytes.length); ) {
      const sector = Math.floor(from / SECTOR);
      const to = Math.min(end, bytes.length, (sector + 1) * SECTOR);
      const written = ofSector[sector] ?? first + kept(count);
      ofSector[sector] = written;
      if (at >= written)
        bytes.fill(0, from, to).set(before.subarray(from - start, to - start), from);
      from = to;
    }
  }
  return bytes;
}
