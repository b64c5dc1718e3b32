/**
 * # What a power cut may take from a disk
 *
 * A log of changes, each with what it has replaced. A flush of a file takes its writes off the log, and a flush of a
 * folder the changes of its names, with the earlier ones on which they depend. A power cut undoes a part of the rest: each sector of a file, and its size, goes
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

/** What the log needs of a file. */
export type LoggedFile = Pick<Inode, 'size' | 'bytes' | 'read' | 'resize' | 'write' | 'entries'> & {
  /** As on ext4, the size never covers appended bytes that were lost. */
  readonly appendsInOrder?: true;
};

/** A name in a folder, and what it has stood for. */
export type Name = readonly [folder: Inode, name: string, before: Inode | undefined];

/** Names that change at once: the first one is given to `inode` or deleted, and the source of a rename is deleted. */
interface Naming {
  readonly time: number;
  readonly names: readonly Name[];
  readonly inode: Inode | undefined;
}

/**
 * The changes that are durable if the chosen ones are. Undoing an earlier change of the same name would overwrite
 * the later one. Undoing a move out of a deleted folder, or the creation of the folder into which something has moved,
 * would leave a file without a path.
 */
function withDependencies(log: readonly Naming[], isChosen: (each: Naming) => boolean) {
  const durable = new Set<Naming>();
  const changed = new Map<Inode, Set<string>>();
  const deleted = new Set<Inode>();
  let hasMove = false;
  const isNeeded = ([folder, name]: Name) => deleted.has(folder) || changed.get(folder)?.has(name);
  for (const naming of log.toReversed()) {
    const { names, inode } = naming;
    if (!(isChosen(naming) || names.some(isNeeded) || (hasMove && inode?.entries))) continue;
    durable.add(naming);
    for (const [folder, name] of names)
      changed.set(folder, (changed.get(folder) ?? new Set<string>()).add(name));
    const [target, source] = names;
    if (target?.[2]?.entries) deleted.add(target[2]);
    if (source && source[0] !== target?.[0]) hasMove = true;
  }
  return durable;
}

export class Unflushed<File extends LoggedFile = Inode> {
  readonly #now: () => number;
  readonly #writes = new Map<File, Write[]>();
  #namings: Naming[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  /** To be called before these bytes of a file change. */
  write(file: File, start: number, end: number, truncates = false): void {
    const writes = this.#recent(this.#writes.get(file) ?? []);
    const before = new Uint8Array(Math.max(0, Math.min(end, file.size) - start));
    file.read(before, start);
    writes.push({ time: this.#now(), start, end, before, size: file.size, truncates });
    this.#writes.set(file, writes);
  }

  name(names: readonly Name[], inode: Inode | undefined): void {
    this.#recent(this.#namings).push({ time: this.#now(), names, inode });
  }

  /** No power cut will change this name. */
  keepName(folder: Inode, name: string): void {
    const durable = withDependencies(this.#namings, ({ names }) =>
      names.some((each) => each[0] === folder && each[1] === name),
    );
    this.#namings = this.#namings.filter((each) => !durable.has(each));
  }

  #recent<Change extends Write | Naming>(changes: Change[]): Change[] {
    while (this.#now() - (changes[0]?.time ?? this.#now()) > WRITE_BACK_MS) changes.shift();
    return changes;
  }

  /** Gives what completes a flush that begins now. It does not cover later changes. */
  beginFlush(inode: File): () => void {
    const isInFolder = ({ names }: Naming) => names.some(([folder]) => Object.is(folder, inode));
    const covered = new Set<Write | Naming>([
      ...(this.#writes.get(inode) ?? []),
      ...(inode.entries ? withDependencies(this.#namings, isInFolder) : []),
    ]);
    return () => {
      this.#namings = this.#namings.filter((each) => !covered.has(each));
      const rest = this.#writes.get(inode)?.filter((each) => !covered.has(each)) ?? [];
      if (rest.length > 0) this.#writes.set(inode, rest);
      else this.#writes.delete(inode);
    };
  }

  /** Gives the files that have lost something, and the names that are as they were before. */
  cutPower(random: Random): { readonly files: readonly File[]; readonly names: readonly Name[] } {
    const losesAll = random.happens(0.4);
    const kept = (count: number): number => (losesAll ? 0 : random.below(count + 1));
    const files = [...this.#writes].flatMap(([file, writes]) => {
      const latest = file.bytes;
      const bytes = afterCut(latest, this.#recent(writes), kept, file.appendsInOrder);
      if (Buffer.compare(bytes, latest) === 0) return [];
      file.resize(0);
      file.write(bytes, 0);
      return [file];
    });
    const undone = this.#recent(this.#namings).slice(kept(this.#namings.length));
    const names = undone.flatMap((each) => each.names);
    for (const [folder, name, before] of names.toReversed()) folder.setEntry(name, before);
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
  appendsInOrder = false,
): Uint8Array {
  const ofSize = kept(writes.length);
  const first = writes.findLastIndex(({ truncates }, at) => truncates && at < ofSize) + 1;
  const next = writes.findIndex(({ truncates }, at) => truncates && at >= ofSize);
  const count = (next < 0 ? writes.length : next) - first;
  const bytes = new Uint8Array(writes[ofSize]?.size ?? latest.length);
  bytes.set(latest.subarray(0, bytes.length));
  const ofSector: number[] = [];
  for (const [at, { start, end, before, size }] of [...writes.entries()].toReversed()) {
    if (appendsInOrder && start >= size && at < ofSize) continue;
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
