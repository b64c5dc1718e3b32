/**
 * # Operations on files
 *
 * The three forms of `node:fs` call the same binding, so each operation is written once. None reaches the real disk.
 */
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { type Disk, Errno, FILE, FOLDER, type Inode, type OpenFile, realStat } from './disk.ts';
import { type Flush, perform } from './fileCall.ts';
import { print } from './globals.ts';
import type { Program } from './program.ts';
import { errno, internalBinding, running } from './seams.ts';

type Path = string | Buffer;
type Position = number | bigint | null | undefined;

const { O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_DSYNC, COPYFILE_EXCL } =
  fs.constants;

/** How long a flush takes, in milliseconds. */
const FLUSH_MS = 1;
/** On a full disk a file still grows to the end of its last block. */
const BLOCK = 4_096;

const binding = internalBinding<{ statFsValues: Float64Array; kUsePromises: symbol }>('fs');

const current = (): Program => running.program as Program;
const disk = (): Disk => current().machine.disk;
const absolute = (path: Path): string => resolve(String(path));
const inodeAt = (path: Path): Inode => disk().get(absolute(path));
const bytesOf = (view: ArrayBufferView): Uint8Array =>
  new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
const encoded = (text: string, encoding: unknown) =>
  encoding === 'buffer' ? Buffer.from(text) : text;
const typeOf = ({ entries }: Inode): number => (entries ? 2 : 1);

function fail(code: string): never {
  throw new Errno(code);
}

/** To be called before each change of the disk: a fault may kill the program here. */
function beforeChange(inode?: Inode): Disk {
  const { world, machine } = current();
  if (!inode?.isRecord) world.faults.beforeWrite(current());
  return current().isOver ? fail('EIO') : machine.disk;
}

const faultOf = (kind: 'slowDisk' | 'fullDisk') =>
  current().world.faults.of([kind], current().machine);

const flushMs = (): number => faultOf('slowDisk')?.by ?? FLUSH_MS;

/** Returns the function that completes it. */
function beginFlush(fd: number): () => void {
  const inode = fd < 3 ? undefined : fileOf(fd).inode;
  return inode ? beforeChange(inode).beginFlush(inode) : () => {};
}

/** A step takes no time, so a slow disk holds the program up after it. */
function flushNow(fd: number): void {
  const [{ world, machine }, ms] = [current(), flushMs()];
  beginFlush(fd)();
  if (ms > FLUSH_MS) machine.busyUntil = Math.max(machine.busyUntil, world.time + ms);
}

export const FLUSH: Flush = { begin: beginFlush, duration: flushMs };

export const fileOf = (fd: number): OpenFile => current().files.get(fd) ?? fail('EBADF');

function open(given: Path, flags: number, mode = 0o666): number {
  const [program, path] = [current(), absolute(given)];
  const found = disk().find(path);
  const isOutside = !(
    found
    || flags & O_CREAT
    || disk().isVisible(path)
    || /^\/(?:proc|sys|dev)\//.test(path)
  );
  if (isOutside && realStat(path)) {
    const way = 'Move the file there, or name its folder under `reads`.';
    program.refuseCall(
      'reads only files of its project',
      `It reads ${path}, outside of ${program.world.order.folder}. ${way}`,
    );
  }
  if (found && flags & O_CREAT && flags & O_EXCL) fail('EEXIST');
  const inode =
    found ?? (flags & O_CREAT ? beforeChange().create(path, FILE | mode) : fail('ENOENT'));
  if (inode.entries && flags & (O_WRONLY | O_RDWR)) fail('EISDIR');
  if (flags & O_TRUNC) beforeChange(inode).resize(inode, 0);
  let fd = 3;
  while (program.files.has(fd)) fd++;
  program.files.set(fd, { inode, flags, position: 0 });
  return fd;
}

const close = (fd: number): void => void (fd < 3 || current().files.delete(fd) || fail('EBADF'));

/** Reads or writes at a position, or else at the file's own, which moves. */
function transfer(file: OpenFile, position: Position, move: (at: number) => number): number {
  const isGiven = position !== null && position !== undefined && position >= 0;
  const count = move(isGiven ? Number(position) : file.position);
  if (!isGiven) file.position += count;
  return count;
}

function read(fd: number, buffers: readonly ArrayBufferView[], position: Position): number {
  if (fd === 0) return 0;
  const file = fileOf(fd);
  if (file.flags & O_WRONLY) fail('EBADF');
  return transfer(file, position, (start) =>
    buffers.reduce((count, buffer) => {
      const part = file.inode.bytes.subarray(start + count, start + count + buffer.byteLength);
      bytesOf(buffer).set(part);
      return count + part.length;
    }, 0),
  );
}

function write(fd: number, bytes: Uint8Array, position?: Position): number {
  if (fd === 1 || fd === 2) {
    print(current(), fd, Buffer.from(bytes).toString());
    return bytes.length;
  }
  const file = fileOf(fd);
  if (!(file.flags & (O_WRONLY | O_RDWR))) fail('EBADF');
  if (file.flags & O_APPEND) file.position = file.inode.size;
  return transfer(file, file.flags & O_APPEND ? null : position, (at) => {
    const { inode } = file;
    const isFull = faultOf('fullDisk') && !inode.isRecord;
    const room = isFull ? Math.ceil(inode.size / BLOCK) * BLOCK - at : bytes.length;
    if (room <= 0 && bytes.length > 0) fail('ENOSPC');
    beforeChange(inode).write(inode, bytes.subarray(0, room), at);
    if (file.flags & O_DSYNC) flushNow(fd);
    return Math.min(room, bytes.length);
  });
}

function writeAll(fd: number, bytes: Uint8Array): void {
  for (let done = 0; done < bytes.length; ) done += write(fd, bytes.subarray(done));
}

function withFile<Result>(
  file: Path | number,
  flags: number,
  mode: number,
  use: (fd: number) => Result,
): Result {
  const fd = typeof file === 'number' ? file : open(file, flags, mode);
  try {
    return use(fd);
  } finally {
    if (fd !== file) close(fd);
  }
}

/** The fields of `fs.Stats`, in the order of the binding. */
function stats({ mode, number, size, modified }: Inode, isBig: boolean) {
  const time = [Math.floor(modified / 1_000), (modified % 1_000) * 1e6];
  const owner = [process.getuid?.() ?? 0, process.getgid?.() ?? 0];
  const fields = [
    1,
    mode,
    1,
    ...owner,
    0,
    4_096,
    number,
    size,
    Math.ceil(size / 512),
    ...time,
    ...time,
    ...time,
    ...time,
  ];
  return isBig ? BigInt64Array.from(fields, BigInt) : Float64Array.from(fields);
}

const stat = (path: Path, isBig: boolean, _: unknown, mustExist = true) =>
  mustExist || disk().find(absolute(path)) ? stats(inodeAt(path), isBig) : undefined;

function remove(path: Path, objection: (inode: Inode) => string | false): void {
  const code = objection(inodeAt(path));
  if (code) fail(code);
  beforeChange().set(absolute(path), undefined);
}

const hasEntries = (folder: Inode): string | false => disk().list(folder).length > 0 && 'ENOTEMPTY';
const isFolder = ({ entries }: Inode): string | false => entries !== undefined && 'EISDIR';
const chmod = (inode: Inode, mode: number): void =>
  void Object.assign(inode, { mode: (inode.mode & ~0o7777) | (mode & 0o7777) });
const touch = (inode: Inode, seconds: number): void =>
  void Object.assign(inode, { modified: Math.round(seconds * 1_000) });
const exists = (path: Path): void => void inodeAt(path);
const isOpen = (fd: number): void => void (fd < 3 || fileOf(fd));

export const OPERATIONS = {
  ...{ open, close, stat, lstat: stat, access: exists, chown: exists, lchown: exists },
  ...{ fsync: flushNow, fdatasync: flushNow, fchown: isOpen },
  openFileHandle(path: Path, flags: number, mode: number) {
    const fd = open(path, flags, mode);
    return {
      fd,
      getAsyncId: () => 0,
      releaseFD: () => fd,
      close: () => perform('close', close, [fd, binding.kUsePromises]),
      closeSync: () => close(fd),
    };
  },
  read: (fd: number, into: ArrayBufferView, offset: number, length: number, at: Position) =>
    read(fd, [bytesOf(into).subarray(offset, offset + length)], at),
  readBuffers: read,
  readFileUtf8: (file: Path | number, flags: number) =>
    withFile(file, flags, 0o666, (fd) => {
      const into = Buffer.alloc(fd === 0 ? 0 : fileOf(fd).inode.size);
      return into.toString('utf8', 0, read(fd, [into], null));
    }),
  writeBuffer: (
    fd: number,
    from: ArrayBufferView,
    offset: number | null,
    length: number | null,
    at: Position,
  ) =>
    write(
      fd,
      bytesOf(from)
        .subarray(offset ?? 0)
        .subarray(0, length ?? undefined),
      at,
    ),
  writeBuffers: (fd: number, from: readonly ArrayBufferView[], at: Position) =>
    write(fd, Buffer.concat(from.map(bytesOf)), at),
  writeString: (fd: number, text: string, at: Position, encoding?: BufferEncoding) =>
    write(fd, Buffer.from(text, encoding), at),
  writeFileUtf8: (file: Path | number, text: string, flags: number, mode: number) =>
    void withFile(file, flags, mode, (fd) => writeAll(fd, Buffer.from(text))),
  copyFile(from: Path, to: Path, mode = 0) {
    const { bytes } = withFile(from, 0, 0, (fd) => fileOf(fd).inode);
    const flags = O_WRONLY | O_CREAT | O_TRUNC | (mode & COPYFILE_EXCL ? O_EXCL : 0);
    const copy = bytes.slice();
    withFile(to, flags, 0o666, (fd) => writeAll(fd, copy));
  },
  ftruncate: (fd: number, size: number) =>
    beforeChange(fileOf(fd).inode).resize(fileOf(fd).inode, size),
  fstat: (fd: number, isBig: boolean) =>
    stats(fd < 3 ? inodeAt('/proc/self/limits') : fileOf(fd).inode, isBig),
  statfs: (_: Path, isBig: boolean) => {
    const [all, free] = [2 ** 24, faultOf('fullDisk') ? 0 : 2 ** 24];
    // Newer versions of Node have the size of a fragment after that of a block.
    const fields = [
      0,
      BLOCK,
      ...(binding.statFsValues.length > 7 ? [BLOCK] : []),
      all,
      free,
      free,
      all,
      all,
    ];
    return isBig ? BigInt64Array.from(fields, BigInt) : Float64Array.from(fields);
  },
  existsSync: (path: Path) => OPERATIONS.internalModuleStat(path) >= 0,
  internalModuleStat(...args: unknown[]): number {
    try {
      return typeOf(inodeAt(args.at(-1) as Path)) - 1;
    } catch {
      return errno('ENOENT');
    }
  },
  realpath: (path: Path, encoding: unknown) => inodeAt(path) && encoded(absolute(path), encoding),
  readlink: (path: Path) => inodeAt(path) && fail('EINVAL'),
  mkdir: (path: Path, mode: number, isRecursive: boolean) =>
    isRecursive
      ? beforeChange().makeFolders(absolute(path), mode)
      : void beforeChange().create(absolute(path), FOLDER | mode),
  mkdtemp(prefix: Path, encoding: unknown) {
    const path = `${prefix}${current()
      .random.below(36 ** 6)
      .toString(36)
      .padStart(6, '0')}`;
    disk().create(absolute(path), FOLDER | 0o700);
    return encoded(path, encoding);
  },
  readdir(path: Path, encoding: unknown, withTypes: boolean) {
    const entries = disk().list(inodeAt(path));
    const names = entries.map(([name]) => encoded(name, encoding));
    return withTypes ? [names, entries.map(([, inode]) => typeOf(inode))] : names;
  },
  readdirRecursive(path: Path, _: unknown, withTypes: boolean) {
    const folders = [''];
    const lists: ReturnType<Disk['list']>[] = [];
    for (const folder of folders) {
      lists.push(disk().list(inodeAt(join(String(path), folder))));
      for (const [name, { entries }] of lists.at(-1) ?? [])
        if (entries) folders.push(join(folder, name));
    }
    if (!withTypes)
      return lists.flatMap((list, at) => list.map(([name]) => join(folders[at] ?? '', name)));
    const all = lists.flat();
    return [
      all.map(([name]) => name),
      all.map(([, inode]) => typeOf(inode)),
      lists.map(({ length }) => length),
      folders,
    ];
  },
  opendir(path: Path) {
    let rest: unknown[] = disk()
      .list(inodeAt(path))
      .flatMap(([name, inode]) => [name, typeOf(inode)]);
    const next = (): unknown[] | null => {
      const entries = rest;
      rest = [];
      return entries.length > 0 ? entries : null;
    };
    return {
      read: (...args: unknown[]) => perform('readdir', next, args),
      close: (...args: unknown[]) => perform('closedir', () => {}, args),
    };
  },
  opendirSync: (path: Path): object => OPERATIONS.opendir(path),
  rename(from: Path, to: Path) {
    const [inode, old] = [inodeAt(from), disk().find(absolute(to))];
    if (old === inode) return;
    const objection = old && (inode.entries ? hasEntries : isFolder)(old);
    if (objection) fail(objection);
    beforeChange().set(absolute(to), inode, absolute(from));
  },
  link: (from: Path, to: Path) =>
    disk().find(absolute(to)) ? fail('EEXIST') : beforeChange().set(absolute(to), inodeAt(from)),
  unlink: (path: Path) => remove(path, isFolder),
  rmdir: (path: Path) => remove(path, hasEntries),
  rmSync: (path: Path) => void (disk().find(absolute(path)) && remove(path, () => false)),
  chmod: (path: Path, mode: number) => chmod(inodeAt(path), mode),
  fchmod: (fd: number, mode: number) => chmod(fileOf(fd).inode, mode),
  utimes: (path: Path, _: number, seconds: number) => touch(inodeAt(path), seconds),
  lutimes: (path: Path, _: number, seconds: number) => touch(inodeAt(path), seconds),
  futimes: (fd: number, _: number, seconds: number) => touch(fileOf(fd).inode, seconds),
};
