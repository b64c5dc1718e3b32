/**
 * # The in-memory disk of a machine
 *
 * Initially it mirrors the project's files, which are read lazily from the real disk and copied on write. It outlives
 * the program, but unflushed changes may be lost in a power cut. Files in the folder `RECORDS` lose nothing.
 * An inode with `entries` is a folder, and one with `real` still mirrors the file at that path.
 */

import { constants } from 'node:fs';
import { basename, dirname, join, parse, sep } from 'node:path';
import type { Random } from '../../../simulator/random.ts';
import { HOME, RECORDS, type SavedFile, type SavedFiles } from '../../worldMessages.ts';
import { caller } from './caller.ts';
import {
  Errno,
  FILE,
  FOLDER,
  Inode,
  LINK,
  MAX_BYTES,
  now,
  realNames,
  realStat,
  TYPE_MASK,
} from './inode.ts';
import { SYSTEM_FILES, SYSTEM_FOLDERS, toLinuxPath } from './systemFiles.ts';
import type { FolderEntry, UndoLog } from './undoLog.ts';

const DEVICE = 0o020000;

/** The limit of Linux for one name. */
const MAX_NAME_LENGTH = 255;
/** The limit of Linux for the symbolic links in one path. */
const MAX_LINKS = 40;

/** The parent folder, the last name, its inode if it exists, and the canonical path (without links, `.` or `..`). */
type ResolvedPath = readonly [...FolderEntry, path: string];

/** A change of the contents or attributes of an inode, or of the entry `name` of a folder. */
export interface DiskChange {
  readonly inode: Inode;
  readonly name?: string;
  /** The inode that the entry named before. */
  readonly unlinked?: Inode | undefined;
}

export class MemoryDisk {
  readonly #readable: readonly string[];
  /** On Windows, the project's drive. Otherwise `/`. */
  readonly #rootPath: string;
  readonly #root = new Inode(1, FOLDER | 0o755);
  #inodeCount = 1;
  /** An upper bound: freed bytes are subtracted only when it would exceed `MAX_BYTES`, and `canHold` recounts. */
  #usedBytes = 0;
  readonly #undoLog: UndoLog | undefined;
  /** The size of the file in `RECORDS` that was written last. */
  recordFileSize = 0;
  /** Callbacks by file name. Each refreshes a file that native code modifies through a copy. */
  readonly beforeLookup = new Map<string, () => void>();

  readonly watchers = new Set<(change: DiskChange) => void>();

  /** Without `undoLog`, the disk does not support power cuts and avoids the cost of logging changes. */
  constructor(readable: readonly string[], saved: SavedFiles | undefined, undoLog?: UndoLog) {
    this.#readable = readable;
    this.#rootPath = parse(readable[0] ?? sep).root;
    Object.assign(this.#root, { real: this.#rootPath, links: 1 });
    for (const folder of [HOME, RECORDS, '/tmp', '/proc/sys/kernel/random'])
      this.makeFolders(folder);
    this.get(RECORDS).isRecord = true;
    for (const [path, mode, start, end] of saved?.files ?? []) {
      if ((mode & TYPE_MASK) === FOLDER) this.makeFolders(path, mode);
      else this.put(path, saved?.bytes.subarray(start, end), mode);
    }
    this.#undoLog = undoLog;
  }

  /** Creates a file that is durable immediately. `bytes` is copied on write. */
  put(path: string, bytes: Uint8Array | undefined, mode = FILE | 0o600): void {
    const [folder, name] = this.#entryOf(path);
    this.#undoLog?.makeEntryDurable(folder, name);
    folder.setEntry(name, new Inode(++this.#inodeCount, mode, bytes));
  }

  /** Creates a folder that is durable immediately, unless it exists. */
  putFolder(path: string): void {
    if (this.find(path) === undefined) this.put(path, undefined, FOLDER | 0o755);
  }

  write(file: Inode, bytes: Uint8Array, position: number): void {
    if (!file.isRecord) this.#undoLog?.recordWrite(file, position, position + bytes.length);
    file.write(bytes, position);
    file.modified = file.changed = now();
    if (file.isRecord) this.recordFileSize = file.size;
    this.notify({ inode: file });
  }

  notify(change: DiskChange): void {
    for (const watcher of this.watchers) watcher(change);
  }

  resize(file: Inode, size: number): void {
    if (!file.isRecord && size !== file.size)
      this.#undoLog?.recordWrite(file, size, file.size, size < file.size);
    if (this.staysSparse(file, size)) file.size = size;
    else file.resize(size);
    file.modified = file.changed = now();
    this.notify({ inode: file });
  }

  /** True if extending the file to this size allocates no memory. Never with power cuts, which need all its bytes. */
  staysSparse(file: Inode, size: number): boolean {
    return size > MAX_BYTES && file.real === undefined && this.#undoLog === undefined;
  }

  /** Starts a flush of a file or a folder. Returns the function that completes it. */
  beginFlush(inode: Inode): () => void {
    return this.#undoLog?.beginFlush(inode) ?? (() => {});
  }

  /** Simulates a power cut; without `random`, the worst one. Returns a description of what was lost. */
  cutPower(random?: Random): readonly string[] {
    const paths = new Map(this.#writtenFiles().map(([path, inode]) => [inode, path]));
    const { files = [], names = [] } = this.#undoLog?.cutPower(random) ?? {};
    const baseNameOf = (inode: Inode): string[] => paths.get(inode)?.split('/').slice(-1) ?? [];
    const formatLoss = (label: string, items: readonly string[]): string[] =>
      items.length === 0 ? [] : [`loses ${label} ${[...new Set(items)].sort().join(' ')}`];
    return [
      ...formatLoss('unflushed writes to', files.flatMap(baseNameOf)),
      ...formatLoss(
        'unflushed changes of the names',
        names.map(([, name]) => name),
      ),
    ];
  }

  /** True if the path is inside the project or is one of its ancestors. */
  isVisible(path: string): boolean {
    return this.#readable.some(
      (each) => `${path}${sep}`.startsWith(each + sep) || each.startsWith(path + sep),
    );
  }

  #child(folder: Inode, name: string): Inode | undefined {
    const { entries, real } = folder;
    this.beforeLookup.get(name)?.();
    if (entries === undefined) throw new Errno('ENOTDIR');
    if (entries.has(name) || real === undefined) return entries.get(name);
    const path = join(real, name);
    const inode = this.#projectFile(path) ?? this.#systemFile(toLinuxPath(path));
    if (inode === undefined) return undefined;
    inode.real = path;
    folder.setEntry(name, inode);
    return inode;
  }

  #projectFile(path: string): Inode | undefined {
    const stats = this.isVisible(path) ? realStat(path) : undefined;
    if (stats === undefined) return undefined;
    const mode = stats.isDirectory() ? FOLDER | 0o755 : FILE | (stats.mode & 0o100 ? 0o755 : 0o644);
    return Object.assign(new Inode(++this.#inodeCount, mode), {
      size: stats.isFile() ? stats.size : 0,
    });
  }

  #systemFile(path: string): Inode | undefined {
    if (SYSTEM_FOLDERS.has(path)) return new Inode(++this.#inodeCount, FOLDER | 0o755);
    const content = SYSTEM_FILES.get(path);
    const { program } = caller;
    if (content === undefined || program === undefined) return undefined;
    if (typeof content === 'function')
      return new Inode(++this.#inodeCount, FILE | 0o644, Buffer.from(content(program)));
    return Object.assign(new Inode(++this.#inodeCount, DEVICE | 0o666), { device: content });
  }

  /** Walks an absolute path as the kernel does. Returns undefined if a folder on the way is missing. */
  resolve(path: string, followsLink = true): ResolvedPath | undefined {
    const pending = toLinuxPath(path).split('/').reverse();
    const walked: FolderEntry[] = [];
    let links = 0;
    for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
      const folder = walked.length === 0 ? this.#root : walked.at(-1)?.[2];
      if (folder && !folder.entries) throw new Errno('ENOTDIR');
      if (name === '') continue;
      if (folder === undefined) return undefined;
      folder.checkAccess(constants.X_OK);
      if (name === '..') walked.pop();
      if (name === '.' || name === '..') continue;
      if (name.length > MAX_NAME_LENGTH) throw new Errno('ENAMETOOLONG');
      const inode = this.#child(folder, name);
      if (inode?.type === LINK && (followsLink || pending.length > 0)) {
        if (++links > MAX_LINKS) throw new Errno('ELOOP');
        const target = toLinuxPath(Buffer.from(inode.bytes).toString());
        if (target.startsWith('/')) walked.length = 0;
        pending.push(...target.split('/').reverse());
      } else walked.push([folder, name, inode]);
    }
    const last = walked.at(-1) ?? [this.#root, '.', this.#root];
    return [...last, this.#rootPath + walked.map(([, name]) => name).join(sep)];
  }

  find(path: string, followsLink = true): Inode | undefined {
    return this.resolve(path, followsLink)?.[2];
  }

  get(path: string, followsLink = true): Inode {
    const inode = this.find(path, followsLink);
    if (inode === undefined) throw new Errno('ENOENT');
    return inode;
  }

  #entryOf(path: string): FolderEntry {
    const [folder, name = '', inode] = this.resolve(path, false) ?? [];
    if (folder === undefined) throw new Errno('ENOENT');
    return [folder, name, inode];
  }

  /**
   * Links `inode` at `path`, or unlinks `path` if it is undefined. `from`, if set, is unlinked in the same atomic
   * change.
   */
  set(path: string, inode: Inode | undefined, from?: string): void {
    const names = (from === undefined ? [path] : [path, from]).map((each) => this.#entryOf(each));
    for (const [folder] of names) folder.checkAccess(constants.W_OK);
    const time = now();
    for (const [index, [folder, name]] of names.entries()) {
      folder.setEntry(name, index === 0 ? inode : undefined);
      folder.modified = folder.changed = time;
    }
    for (const [folder, name, unlinked] of names.toReversed())
      this.notify({ inode: folder, name, unlinked });
    // A power cut undoes nothing in `RECORDS`, and what is linked there inherits that exemption.
    if (!names[0]?.[0].isRecord) this.#undoLog?.recordEntryChange(names, inode);
    else if (inode) inode.isRecord = true;
  }

  /** Applies the running program's umask, except to a symbolic link, whose content is `target`. */
  create(path: string, mode: number, target?: Uint8Array): Inode {
    if (this.find(path, false) !== undefined) throw new Errno('EEXIST');
    const umask = target ? 0 : (caller.program?.umask ?? 0o022);
    const inode = new Inode(++this.#inodeCount, mode & ~umask, target);
    inode.accessed = inode.modified = inode.changed = inode.created = now();
    this.set(path, inode);
    return inode;
  }

  /** Like `mkdir -p`. Returns the first folder that it created. */
  makeFolders(path: string, mode = 0o777): string | undefined {
    const [parent, , existing, canonicalPath] = this.resolve(path) ?? [];
    if (existing?.entries) return undefined;
    if (parent) return this.create(path, FOLDER | mode) && canonicalPath;
    const firstAncestor = this.makeFolders(dirname(path), mode);
    const folder = this.makeFolders(path, mode);
    return firstAncestor ?? folder;
  }

  list(folder: Inode): readonly (readonly [name: string, inode: Inode])[] {
    const { entries, real } = folder;
    if (entries === undefined) throw new Errno('ENOTDIR');
    const systemPaths = [...SYSTEM_FOLDERS, ...SYSTEM_FILES.keys()];
    const names = new Set([
      ...entries.keys(),
      ...((real && realNames(real)) || []),
      ...systemPaths.flatMap((path) =>
        real && dirname(path) === toLinuxPath(real) ? [basename(path)] : [],
      ),
    ]);
    return [...names].sort().flatMap((name) => {
      const inode = this.#child(folder, name);
      return inode === undefined ? [] : [[name, inode] as const];
    });
  }

  /** Counts the bytes of a file that grows to `size` or is copied from the project. Returns true if all files fit. */
  canHold(file: Inode, size: number): boolean {
    const growth = size - file.storedBytes;
    if (growth <= 0) return true;
    if (this.#usedBytes + growth > MAX_BYTES) {
      const files = new Set(this.#writtenFiles().map(([, inode]) => inode)).add(file);
      this.#usedBytes = [...files].reduce((sum, each) => sum + each.storedBytes, 0);
    }
    this.#usedBytes += growth;
    return this.#usedBytes <= MAX_BYTES;
  }

  #writtenFiles(folder = this.#root, path = ''): (readonly [string, Inode])[] {
    return [...(folder.entries ?? [])].flatMap(([name, inode]) => {
      const self = inode && inode.real === undefined ? [[`${path}/${name}`, inode] as const] : [];
      return inode ? [...self, ...this.#writtenFiles(inode, `${path}/${name}`)] : [];
    });
  }

  /** Returns a text for the path of each written or deleted file, which changes when the file does. */
  fileVersions(): ReadonlyMap<string, string> {
    const versions = new Map<string, string>();
    // A deleted entry has no inode. A project file that was neither written nor moved still mirrors its own path.
    const visit = (inode: Inode | undefined, path: string): void => {
      if (inode === undefined) {
        if (this.isVisible(path) && realStat(path)) versions.set(path, 'deleted');
      } else if (inode.entries) {
        for (const [name, child] of inode.entries) visit(child, path + sep + name);
      } else if (inode.real !== path)
        versions.set(path, `${inode.number} ${inode.size} ${inode.modified}`);
    };
    visit(this.#root, this.#rootPath.slice(0, -1));
    return versions;
  }

  /** Returns all written files, as the initial contents of other disks. */
  save(): SavedFiles {
    const written = this.#writtenFiles();
    const bytes = new Uint8Array(
      new SharedArrayBuffer(written.reduce((sum, [, { size }]) => sum + size, 0)),
    );
    let end = 0;
    const files = written.map(([path, inode]): SavedFile => {
      if (!inode.entries) bytes.set(inode.bytes, end);
      end += inode.size;
      return [path, inode.mode, end - inode.size, end];
    });
    return { files, bytes };
  }
}
