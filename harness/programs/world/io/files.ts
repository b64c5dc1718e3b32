/**
 * # The file operations of simulated programs
 *
 * The synchronous, callback and promise APIs of `node:fs` share one binding, so each operation is implemented once.
 * None reaches the real disk. `OPERATIONS`, at the end, lists them by the binding's names for `fileBinding.ts`.
 * An inode with `entries` is a folder, and one with `isRecord` is exempt from injected errors.
 */

import { constants } from 'node:buffer';
import fs from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { diskDelay } from '../../../simulator/faults/steadyDelays.ts';
import type { RareResult } from '../../rareResults.ts';
import { type FailingCall, HANGS } from '../../scenario.ts';
import type { MemoryDisk } from '../core/disk.ts';
import { hashOf } from '../core/hash.ts';
import {
  Errno,
  FILE,
  FOLDER,
  type Inode,
  LINK,
  MAX_BYTES,
  type OpenFile,
  realStat,
  SOCKET,
} from '../core/inode.ts';
import { errno, internalBinding, running } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';
import { isSystemPath, STANDARD_STREAMS } from '../core/systemFiles.ts';
import { print } from '../process/globals.ts';
import { drawError, drawRareResult, shorterLength } from './callResults.ts';
import { type Flush, performFileCall } from './fileCall.ts';
import { pathToString } from './fileErrors.ts';
import { FileHandle } from './fileHandle.ts';

type Path = string | Uint8Array;
type Position = number | bigint | null | undefined;

const { O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_SYNC, O_DSYNC } = fs.constants;
const { O_DIRECTORY, O_NOFOLLOW, COPYFILE_EXCL, COPYFILE_FICLONE_FORCE, R_OK, W_OK } = fs.constants;

const { MAX_STRING_LENGTH } = constants;

const FLUSH_MS = 1;
/** On a full disk a file still grows to the end of its last block. */
const BLOCK_BYTES = 4_096;

const binding = internalBinding<{ statFsValues: Float64Array }>('fs');

const currentProgram = (): SimProgram => running.program as SimProgram;
const disk = (): MemoryDisk => currentProgram().machine.disk;
const inodeAt = (path: Path): Inode => disk().get(absolute(path));
/** A symbolic link at the end of the path is not followed. */
const entryAt = (path: Path): Inode => disk().get(absolute(path), false);
const bytesOf = (view: ArrayBufferView): Uint8Array =>
  new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
const encode = (text: string, encoding: unknown) =>
  encoding === 'buffer'
    ? Buffer.from(text)
    : Buffer.from(text).toString((encoding ?? undefined) as BufferEncoding | undefined);
/** libuv's codes for the types of directory entries. Any other entry is a character device. */
const ENTRY_TYPES: Readonly<Record<number, number>> = {
  [FILE]: 1,
  [FOLDER]: 2,
  [LINK]: 3,
  [SOCKET]: 5,
};
const typeOf = ({ type }: Inode): number => ENTRY_TYPES[type] ?? 6;

function fail(...args: ConstructorParameters<typeof Errno>): never {
  throw new Errno(...args);
}

/** The result is not normalised, because `..` after a symbolic link and a trailing slash are significant. */
function absolute(path: Path): string {
  const text = pathToString(path) || fail('ENOENT');
  return isAbsolute(text) ? text : `${currentProgram().folder}/${text}`;
}

/** To be called before each change of the disk: a fault may kill the program here. */
function beforeChange(inode?: Inode): MemoryDisk {
  const { world, machine } = currentProgram();
  if (!inode?.isRecord) world.faults.beforeWrite(currentProgram());
  return currentProgram().isTerminated ? fail('EIO') : machine.disk;
}

const faultOf = (kind: 'slowDisk' | 'fullDisk') =>
  currentProgram().world.faults.findActive([kind], currentProgram().machine);

/** False for devices and unchanged project files: modules may be shared, so those reads vary with earlier runs. */
const isData = ({ real, device, entries }: Inode): boolean =>
  !device && (real === undefined || entries !== undefined);

/** Throws if a fault makes the call fail. `inode` is undefined for a file that does not exist. */
function failIfFaulty(call: FailingCall, path: Path, inode: Inode | undefined): void {
  if (inode !== undefined && (inode.isRecord || !isData(inode))) return;
  const code = drawError(currentProgram(), call, pathToString(path));
  if (code) fail(code, call === 'read' || call === 'write' ? call : undefined);
}

/** Returns how many of `length` bytes one read or write transfers. */
function transferLength(kind: RareResult, { inode, path }: OpenFile, length: number): number {
  const random = length > 1 && isData(inode) && drawRareResult(currentProgram(), kind, path);
  return random ? shorterLength(random, length) : length;
}

function healthyFlushMs(): number {
  const { world, machine } = currentProgram();
  const { steadyDelays, seed } = world.config;
  if (steadyDelays === undefined) return FLUSH_MS;
  const sample = hashOf(`${machine.config.name} ${world.time}`, seed) / 2 ** 32;
  return diskDelay(steadyDelays, machine.index, sample);
}

function flushMs(): number {
  const fault = faultOf('slowDisk');
  if (fault?.by !== HANGS) return fault?.by ?? healthyFlushMs();
  return fault.at + fault.for - currentProgram().world.time + FLUSH_MS;
}

/** Returns the function that completes the flush. */
function beginFlush(fd: number): () => void {
  const { inode, path } = fileOf(fd);
  failIfFaulty('fsync', path, inode);
  return inode.device ? () => {} : beforeChange(inode).beginFlush(inode);
}

/** A step takes no simulated time, so a slow disk stalls the program after the step. */
function flushNow(fd: number): void {
  const { world, machine } = currentProgram();
  const ms = flushMs();
  beginFlush(fd)();
  if (ms > FLUSH_MS) machine.busyUntil = Math.max(machine.busyUntil, world.time + ms);
}

export const FLUSH: Flush = { begin: beginFlush, duration: flushMs };

export function fileOf(fd: number): OpenFile {
  const path = STANDARD_STREAMS[fd];
  if (path !== undefined) return { inode: inodeAt(path), path, flags: O_RDWR, position: 0 };
  return currentProgram().files.get(fd) ?? fail('EBADF');
}

/** A file that is missing here but exists on the real machine was probably left out of the description by mistake. */
function reportIfOutsideProject(path: string): void {
  if (disk().isVisible(path) || isSystemPath(path) || !realStat(path)) return;
  currentProgram().reportLimitation(
    `did not find ${path}, which is outside of the project (name its folder under \`reads\`)`,
  );
}

/** Call before modifying a file. `size` is its size after the change. */
function rejectIfTooLarge({ inode, path }: OpenFile, size: number): void {
  if (disk().canHold(inode, size)) return;
  currentProgram().rejectCall(
    'writes no more than a simulated disk holds',
    `It would keep more than ${MAX_BYTES / 2 ** 30} GiB in files that it has written, the latest being ${path}.`,
    'A simulated disk is in memory. Give the program smaller data or smaller limits in the test, by `args` or `env`.',
  );
}

/** A project file is copied first, since a power cut may restore its contents. */
function resize(file: OpenFile, size: number): void {
  const { inode } = file;
  if (!disk().staysSparse(inode, size))
    rejectIfTooLarge(file, inode.real === undefined ? size : Math.max(size, inode.size));
  beforeChange(inode).resize(inode, size);
}

function open(pathArgument: Path, flags: number, mode = 0o666): number {
  const program = currentProgram();
  const absolutePath = absolute(pathArgument);
  const isExclusive = flags & O_CREAT && flags & O_EXCL;
  const followsLink = !(isExclusive || flags & O_NOFOLLOW);
  const [folder, , existing, path = resolve(absolutePath)] =
    disk().resolve(absolutePath, followsLink) ?? [];
  if (!existing && !(flags & O_CREAT)) reportIfOutsideProject(path);
  failIfFaulty('open', path, existing ?? folder);
  if (existing && isExclusive) fail('EEXIST');
  if (flags & O_CREAT && absolutePath.endsWith('/')) fail('EISDIR');
  const inode =
    existing
    ?? (flags & O_CREAT ? beforeChange().create(path, FILE | (mode & 0o7777)) : fail('ENOENT'));
  if (inode.type === LINK) fail('ELOOP');
  if (inode.type === SOCKET) fail('ENXIO');
  if (inode.entries && flags & (O_WRONLY | O_RDWR | O_CREAT)) fail('EISDIR');
  if (!inode.entries && flags & O_DIRECTORY) fail('ENOTDIR');
  const isWriting = flags & (O_WRONLY | O_RDWR | O_TRUNC);
  existing?.checkAccess((flags & O_WRONLY ? 0 : R_OK) | (isWriting ? W_OK : 0));
  const file = { inode, path, flags, position: 0 };
  if (flags & O_TRUNC && !inode.device) resize(file, 0);
  let fd = 3;
  while (program.files.has(fd)) fd++;
  program.files.set(fd, file);
  return fd;
}

/** As on Linux, the descriptor is released even if the call fails, and only a failed write makes it fail. */
function close(fd: number): void {
  if (fd < 3) return;
  const { inode, path, flags } = fileOf(fd);
  currentProgram().files.delete(fd);
  if (flags & (O_WRONLY | O_RDWR)) failIfFaulty('close', path, inode);
}

/** Reads or writes at `position`. Without one, uses and advances the file's current position. */
function transfer(file: OpenFile, position: Position, move: (offset: number) => number): number {
  const hasPosition = position !== null && position !== undefined && position >= 0;
  const count = move(hasPosition ? Number(position) : file.position);
  if (!hasPosition) file.position += count;
  return count;
}

function read(fd: number, buffers: readonly ArrayBufferView[], position: Position): number {
  const file = fileOf(fd);
  const { inode } = file;
  if (file.flags & O_WRONLY) fail('EBADF', 'read');
  failIfFaulty('read', file.path, inode);
  return transfer(file, position, (start) => {
    const requested = buffers.reduce((sum, { byteLength }) => sum + byteLength, 0);
    const available = Math.min(requested, inode.size - start);
    const length = transferLength('shortFileRead', file, available);
    const limit = length < available ? length : requested;
    let count = 0;
    for (const buffer of buffers) {
      const part = bytesOf(buffer).subarray(0, limit - count);
      count += inode.device?.read(part, currentProgram()) ?? inode.read(part, start + count);
    }
    return count;
  });
}

/** Reads from the current position to the end of the file. */
function readText(fd: number): string {
  const { inode, position } = fileOf(fd);
  const size = Math.max(0, inode.size - position);
  if (size > MAX_STRING_LENGTH) {
    const message = `Cannot create a string longer than 0x${MAX_STRING_LENGTH.toString(16)} characters`;
    throw Object.assign(new Error(message), { code: 'ERR_STRING_TOO_LONG' });
  }
  const buffer = Buffer.alloc(size);
  let end = 0;
  let count: number;
  do {
    count = read(fd, [buffer.subarray(end)], null);
    end += count;
  } while (count > 0 && end < size);
  return buffer.toString('utf8', 0, end);
}

function write(fd: number, bytes: Uint8Array, position?: Position): number {
  if (fd === 1 || fd === 2) {
    print(currentProgram(), fd, Buffer.from(bytes).toString());
    return bytes.length;
  }
  const file = fileOf(fd);
  const { inode } = file;
  if (!(file.flags & (O_WRONLY | O_RDWR))) fail('EBADF', 'write');
  if (inode.device) return inode.device.fd ? write(inode.device.fd, bytes) : bytes.length;
  if (bytes.length === 0) return 0;
  failIfFaulty('write', file.path, inode);
  if (file.flags & O_APPEND) file.position = inode.size;
  return transfer(file, file.flags & O_APPEND ? null : position, (offset) => {
    const isFull = faultOf('fullDisk') && !inode.isRecord;
    const capacity = isFull
      ? Math.ceil(inode.size / BLOCK_BYTES) * BLOCK_BYTES - offset
      : transferLength('shortFileWrite', file, bytes.length);
    if (capacity <= 0) fail('ENOSPC', 'write');
    const part = bytes.subarray(0, capacity);
    rejectIfTooLarge(file, Math.max(inode.size, offset + part.length));
    beforeChange(inode).write(inode, part, offset);
    if (file.flags & (O_SYNC | O_DSYNC)) flushNow(fd);
    return part.length;
  });
}

function truncate(fd: number, size: number): void {
  const file = fileOf(fd);
  if (!(file.flags & (O_WRONLY | O_RDWR)) || file.inode.device) fail('EINVAL');
  resize(file, size);
}

function writeAll(fd: number, bytes: Uint8Array): void {
  for (let written = 0; written < bytes.length;) written += write(fd, bytes.subarray(written));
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

function copyFile(from: Path, to: Path, mode?: number | null): void {
  const { inode } = withFile(from, 0, 0, fileOf);
  if (inode.entries) fail('EISDIR');
  if ((mode ?? 0) & COPYFILE_FICLONE_FORCE) fail('ENOTSUP');
  const isSame = disk().find(absolute(to)) === inode;
  const flags =
    O_WRONLY | O_CREAT | (isSame ? 0 : O_TRUNC) | ((mode ?? 0) & COPYFILE_EXCL ? O_EXCL : 0);
  withFile(to, flags, inode.mode, (fd) => {
    const copy = fileOf(fd);
    if (isSame || copy.inode.device) return;
    if (inode.size > MAX_BYTES) rejectIfTooLarge(copy, inode.size);
    chmod(copy.inode, inode.mode);
    writeAll(fd, inode.bytes);
  });
}

/** Seconds and nanoseconds. */
const timespec = (ms: number): number[] => {
  const seconds = Math.floor(ms / 1_000);
  return [seconds, Math.round((ms - seconds * 1_000) * 1e3) * 1e3];
};

/** The fields of `fs.Stats`, in the order of the binding. */
function stats(inode: Inode, useBigInt: boolean) {
  const { uid = process.getuid?.() ?? 0, gid = process.getgid?.() ?? 0, size } = inode;
  const { mode, links, number: ino } = inode;
  const dev = 1;
  const rdev = 0;
  const blocks = Math.ceil(size / 512);
  const times = [inode.accessed, inode.modified, inode.changed, inode.created].flatMap(timespec);
  const fields = [dev, mode, links, uid, gid, rdev, BLOCK_BYTES, ino, size, blocks, ...times];
  return useBigInt ? BigInt64Array.from(fields, BigInt) : Float64Array.from(fields);
}

/** `noEntryCodes` are the errors that `throwIfNoEntry: false` suppresses. */
const statWith =
  (lookUp: typeof inodeAt, noEntryCodes: readonly string[]) =>
  (path: Path, useBigInt: boolean, _: unknown, mustExist = true) => {
    try {
      const inode = lookUp(path);
      failIfFaulty('stat', path, inode);
      return stats(inode, useBigInt);
    } catch (error) {
      if (!mustExist && error instanceof Errno && noEntryCodes.includes(error.code)) return;
      throw error;
    }
  };

function remove(path: Path, errorCode: (inode: Inode) => string | false): void {
  const inode = entryAt(path);
  const code = errorCode(inode);
  if (code) fail(code);
  failIfFaulty('unlink', path, inode);
  beforeChange().set(absolute(path), undefined);
}

const errorIfNotEmpty = (folder: Inode): string | false =>
  disk().list(folder).length > 0 && 'ENOTEMPTY';
const errorIfFolder = ({ entries }: Inode): string | false => entries !== undefined && 'EISDIR';
const realPath = (path: Path): string =>
  disk().resolve(absolute(path), false)?.[3] ?? fail('ENOENT');

function listFolder(path: Path): ReturnType<MemoryDisk['list']> {
  const folder = inodeAt(path);
  if (folder.entries) folder.checkAccess(R_OK);
  failIfFaulty('readdir', path, folder);
  const entries = disk().list(folder);
  const random =
    entries.length > 1 && drawRareResult(currentProgram(), 'unsortedFolder', pathToString(path));
  if (!random) return entries;
  const remaining = [...entries];
  return entries.flatMap(() => remaining.splice(random.below(remaining.length), 1));
}

function rename(from: Path, to: Path): void {
  const inode = entryAt(from);
  const old = disk().find(absolute(to), false);
  if (old === inode) return;
  if (realPath(to).startsWith(`${realPath(from)}/`)) fail('EINVAL');
  const errorCode = old && (inode.entries ? errorIfNotEmpty : errorIfFolder)(old);
  if (errorCode) fail(errorCode);
  failIfFaulty('rename', from, inode);
  beforeChange().set(absolute(to), inode, absolute(from));
}

function link(from: Path, to: Path): void {
  const inode = entryAt(from);
  if (disk().find(absolute(to), false)) fail('EEXIST');
  if (inode.entries) fail('EPERM');
  beforeChange().set(absolute(to), inode);
}

function update(inode: Inode, fields: Partial<Inode>): void {
  Object.assign(inode, fields, { changed: currentProgram().now() });
  disk().notify({ inode });
}

const chmod = (inode: Inode, mode: number): void =>
  update(inode, { mode: inode.type | (mode & 0o7777) });
const touch = (inode: Inode, accessed: number, modified: number): void =>
  update(inode, { accessed: accessed * 1_000, modified: modified * 1_000 });
/** An id of -1, signed or unsigned, leaves the field unchanged. */
const chown = (inode: Inode, uid: number, gid: number): void =>
  update(inode, { ...(~uid !== 0 && { uid }), ...(~gid !== 0 && { gid }) });

/** An operation on an inode in its three variants: by path, by a path whose last link is not followed, and by descriptor. */
function variants<Args extends unknown[]>(
  name: string,
  change: (inode: Inode, ...args: Args) => void,
) {
  return {
    [name]: (path: Path, ...args: Args) => change(inodeAt(path), ...args),
    [`l${name}`]: (path: Path, ...args: Args) => change(entryAt(path), ...args),
    [`f${name}`]: (fd: number, ...args: Args) => change(fileOf(fd).inode, ...args),
  };
}

export const OPERATIONS = {
  open,
  close,
  copyFile,
  rename,
  link,
  stat: statWith(inodeAt, ['ENOENT', 'ENOTDIR']),
  lstat: statWith(entryAt, ['ENOENT']),
  fsync: flushNow,
  fdatasync: flushNow,
  ftruncate: truncate,
  ...variants('chmod', chmod),
  ...variants('chown', chown),
  ...variants('utimes', touch),
  access: (path: Path, permissions?: number | null) => inodeAt(path).checkAccess(permissions ?? 0),
  openFileHandle: (path: Path, flags: number, mode: number) =>
    new FileHandle(open(path, flags, mode), { close, read }),
  read: (fd: number, buffer: ArrayBufferView, offset: number, length: number, position: Position) =>
    read(fd, [bytesOf(buffer).subarray(offset, offset + length)], position),
  readBuffers: read,
  readFileUtf8: (file: Path | number, flags: number) => withFile(file, flags, 0o666, readText),
  writeBuffer: (
    fd: number,
    from: ArrayBufferView,
    offset: number | null,
    length: number | null,
    position: Position,
  ) =>
    write(
      fd,
      bytesOf(from)
        .subarray(offset ?? 0)
        .subarray(0, length ?? undefined),
      position,
    ),
  writeBuffers: (fd: number, from: readonly ArrayBufferView[], position: Position) =>
    write(fd, Buffer.concat(from.map(bytesOf)), position),
  writeString: (fd: number, text: string, position: Position, encoding?: BufferEncoding) =>
    write(fd, Buffer.from(text, encoding), position),
  writeFileUtf8: (file: Path | number, text: string, flags: number, mode: number) =>
    void withFile(file, flags, mode, (fd) => writeAll(fd, Buffer.from(text))),
  fstat: (fd: number, useBigInt: boolean) => stats(fileOf(fd).inode, useBigInt),
  statfs(path: Path, useBigInt: boolean) {
    inodeAt(path);
    const total = 2 ** 24;
    const free = faultOf('fullDisk') ? 0 : 2 ** 24;
    // Not every release of Node 26 has the fragment size after the block size.
    const fragmentSize = binding.statFsValues.length > 7 ? [BLOCK_BYTES] : [];
    const fields = [0, BLOCK_BYTES, ...fragmentSize, total, free, free, total, total];
    return useBigInt ? BigInt64Array.from(fields, BigInt) : Float64Array.from(fields);
  },
  existsSync: (path: Path) => OPERATIONS.internalModuleStat(path) >= 0,
  internalModuleStat(path: Path): number {
    try {
      return inodeAt(path).entries ? 1 : 0;
    } catch {
      return errno('ENOENT');
    }
  },
  realpath: (path: Path, encoding: unknown) =>
    inodeAt(path) && encode(disk().resolve(absolute(path))?.[3] ?? '', encoding),
  readlink(path: Path, encoding: unknown) {
    const inode = entryAt(path);
    return inode.type === LINK ? encode(pathToString(inode.bytes), encoding) : fail('EINVAL');
  },
  symlink: (target: Path, path: Path) =>
    void beforeChange().create(
      absolute(path),
      LINK | 0o777,
      Buffer.from(pathToString(target) || fail('ENOENT')),
    ),
  mkdir(path: Path, mode: number, isRecursive: boolean) {
    if (!isRecursive) return void beforeChange().create(absolute(path), FOLDER | (mode & 0o7777));
    // A deleted working directory is not recreated.
    if (!isAbsolute(pathToString(path))) inodeAt('.');
    return beforeChange().makeFolders(absolute(path), mode & 0o7777);
  },
  mkdtemp(prefix: Path, encoding: unknown) {
    const start = pathToString(prefix);
    const suffix = currentProgram().random.below(36 ** 6);
    const path = start + suffix.toString(36).padStart(6, '0');
    disk().create(absolute(path), FOLDER | 0o700);
    return encode(path, encoding);
  },
  readdir(path: Path, encoding: unknown, withTypes: boolean) {
    const entries = listFolder(path);
    const names = entries.map(([name]) => encode(name, encoding));
    return withTypes ? [names, entries.map(([, inode]) => typeOf(inode))] : names;
  },
  readdirRecursive(path: Path, _: unknown, withTypes: boolean) {
    const folders = [''];
    const lists: ReturnType<MemoryDisk['list']>[] = [];
    for (const folder of folders) {
      lists.push(listFolder(join(pathToString(path), folder)));
      for (const [name, { entries }] of lists.at(-1) ?? [])
        if (entries) folders.push(join(folder, name));
    }
    if (!withTypes)
      return lists.flatMap((list, index) => list.map(([name]) => join(folders[index] ?? '', name)));
    const allEntries = lists.flat();
    return [
      allEntries.map(([name]) => name),
      allEntries.map(([, inode]) => typeOf(inode)),
      lists.map(({ length }) => length),
      folders,
    ];
  },
  opendir(path: Path, encoding?: unknown) {
    let rest: unknown[] = listFolder(path).flatMap(([name, inode]) => [
      encode(name, encoding),
      typeOf(inode),
    ]);
    const next = (): unknown[] | null => {
      const entries = rest;
      rest = [];
      return entries.length > 0 ? entries : null;
    };
    return {
      read: (...args: unknown[]) => performFileCall('readdir', next, args),
      close: (...args: unknown[]) => performFileCall('closedir', () => {}, args),
    };
  },
  opendirSync: (path: Path): object => OPERATIONS.opendir(path),
  unlink: (path: Path) => remove(path, errorIfFolder),
  rmdir: (path: Path) => remove(path, errorIfNotEmpty),
  rmSync: (path: Path) => void (disk().find(absolute(path), false) && remove(path, () => false)),
};
