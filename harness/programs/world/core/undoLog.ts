/**
 * # The unflushed changes that a power cut may undo
 *
 * Each logged change includes the data that it replaced. Flushing a file removes its writes from the log. Flushing a
 * folder removes the changes to its entries, and the earlier changes that they depend on. A power cut undoes part of
 * the rest: each sector of a file, and its size, reverts to some earlier version, and the latest changes to folder
 * entries are lost.
 */

import type { Random } from '../../../simulator/random.ts';
import type { Inode } from './inode.ts';

const SECTOR_BYTES = 512;

/** Linux writes a change back to disk after this time, even without a flush. */
const WRITE_BACK_MS = 30_000;

interface Write {
  readonly time: number;
  /** The modified range, its previous contents, and the previous size of the file. */
  readonly start: number;
  readonly end: number;
  readonly before: Uint8Array;
  readonly size: number;
  readonly truncates: boolean;
}

export type LoggedFile = Pick<Inode, 'size' | 'bytes' | 'read' | 'resize' | 'write' | 'entries'> & {
  /** As on ext4, the size never covers appended bytes that were lost. */
  readonly appendsInOrder?: true;
};

/** A name in a folder, and the inode that it referred to before the change. */
export type FolderEntry = readonly [folder: Inode, name: string, before: Inode | undefined];

/**
 * An atomic change of folder entries. The first is linked to `inode` or deleted; the second, the source of a rename, is
 * deleted.
 */
interface EntryChange {
  readonly time: number;
  readonly names: readonly FolderEntry[];
  readonly inode: Inode | undefined;
}

/**
 * The changes that are durable if the chosen ones are. Undoing an earlier change of the same name would overwrite
 * the later one. Undoing a move out of a deleted folder, or the creation of the folder into which something has moved,
 * would leave a file without a path.
 */
function withDependencies(log: readonly EntryChange[], isChosen: (each: EntryChange) => boolean) {
  const durable = new Set<EntryChange>();
  const changed = new Map<Inode, Set<string>>();
  const deleted = new Set<Inode>();
  let hasMove = false;
  const isNeeded = ([folder, name]: FolderEntry) =>
    deleted.has(folder) || changed.get(folder)?.has(name);
  for (const change of log.toReversed()) {
    const { names, inode } = change;
    if (!(isChosen(change) || names.some(isNeeded) || (hasMove && inode?.entries))) continue;
    durable.add(change);
    for (const [folder, name] of names)
      changed.set(folder, (changed.get(folder) ?? new Set<string>()).add(name));
    const [target, source] = names;
    if (target?.[2]?.entries) deleted.add(target[2]);
    if (source && source[0] !== target?.[0]) hasMove = true;
  }
  return durable;
}

export class UndoLog<File extends LoggedFile = Inode> {
  readonly #now: () => number;
  readonly #writes = new Map<File, Write[]>();
  #entryChanges: EntryChange[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  /** To be called before these bytes of a file change. */
  recordWrite(file: File, start: number, end: number, truncates = false): void {
    const writes = this.#dropWrittenBack(this.#writes.get(file) ?? []);
    const before = new Uint8Array(Math.max(0, Math.min(end, file.size) - start));
    file.read(before, start);
    writes.push({ time: this.#now(), start, end, before, size: file.size, truncates });
    this.#writes.set(file, writes);
  }

  recordEntryChange(names: readonly FolderEntry[], inode: Inode | undefined): void {
    this.#dropWrittenBack(this.#entryChanges).push({ time: this.#now(), names, inode });
  }

  /** Ensures that no power cut reverts this entry. */
  makeEntryDurable(folder: Inode, name: string): void {
    const durable = withDependencies(this.#entryChanges, ({ names }) =>
      names.some((each) => each[0] === folder && each[1] === name),
    );
    this.#entryChanges = this.#entryChanges.filter((each) => !durable.has(each));
  }

  #dropWrittenBack<Change extends Write | EntryChange>(changes: Change[]): Change[] {
    while (this.#now() - (changes[0]?.time ?? this.#now()) > WRITE_BACK_MS) changes.shift();
    return changes;
  }

  /** Starts a flush, and returns the function that completes it. The flush does not cover later changes. */
  beginFlush(inode: File): () => void {
    const isInFolder = ({ names }: EntryChange) =>
      names.some(([folder]) => Object.is(folder, inode));
    const covered = new Set<Write | EntryChange>([
      ...(this.#writes.get(inode) ?? []),
      ...(inode.entries ? withDependencies(this.#entryChanges, isInFolder) : []),
    ]);
    return () => {
      this.#entryChanges = this.#entryChanges.filter((each) => !covered.has(each));
      const rest = this.#writes.get(inode)?.filter((each) => !covered.has(each)) ?? [];
      if (rest.length > 0) this.#writes.set(inode, rest);
      else this.#writes.delete(inode);
    };
  }

  /** Simulates a power cut. Returns the files that lost data, and the entries that were reverted. */
  cutPower(random?: Random): {
    readonly files: readonly File[];
    readonly names: readonly FolderEntry[];
  } {
    const losesAll = random === undefined || random.happens(0.4);
    const samplePersisted = (count: number): number => (losesAll ? 0 : random.below(count + 1));
    const files = [...this.#writes].flatMap(([file, writes]) => {
      const latest = file.bytes;
      const bytes = contentsAfterPowerCut(
        latest,
        this.#dropWrittenBack(writes),
        samplePersisted,
        file.appendsInOrder,
      );
      if (Buffer.compare(bytes, latest) === 0) return [];
      file.resize(0);
      file.write(bytes, 0);
      return [file];
    });
    const undone = this.#dropWrittenBack(this.#entryChanges).slice(
      samplePersisted(this.#entryChanges.length),
    );
    const names = undone.flatMap((each) => each.names);
    for (const [folder, name, before] of names.toReversed()) folder.setEntry(name, before);
    this.#writes.clear();
    this.#entryChanges = [];
    return { files, names };
  }
}

/**
 * `samplePersisted` chooses how many of `count` writes reached the disk. The result never mixes sectors from before and
 * after a truncation.
 */
function contentsAfterPowerCut(
  latest: Uint8Array,
  writes: readonly Write[],
  samplePersisted: (count: number) => number,
  appendsInOrder = false,
): Uint8Array {
  const sizeVersion = samplePersisted(writes.length);
  const first =
    writes.findLastIndex(({ truncates }, index) => truncates && index < sizeVersion) + 1;
  const next = writes.findIndex(({ truncates }, index) => truncates && index >= sizeVersion);
  const count = (next < 0 ? writes.length : next) - first;
  const bytes = new Uint8Array(writes[sizeVersion]?.size ?? latest.length);
  bytes.set(latest.subarray(0, bytes.length));
  const sectorVersions: number[] = [];
  for (const [index, { start, end, before, size }] of [...writes.entries()].toReversed()) {
    if (appendsInOrder && start >= size && index < sizeVersion) continue;
    for (let from = start; from < Math.min(end, bytes.length);) {
      const sector = Math.floor(from / SECTOR_BYTES);
      const to = Math.min(end, bytes.length, (sector + 1) * SECTOR_BYTES);
      const written = sectorVersions[sector] ?? first + samplePersisted(count);
      sectorVersions[sector] = written;
      if (index >= written)
        bytes.fill(0, from, to).set(before.subarray(from - start, to - start), from);
      from = to;
    }
  }
  return bytes;
}
