/** # The errors thrown by Node's `fs` binding */

import { getSystemErrorMap, types } from 'node:util';
import { Errno } from '../core/inode.ts';
import { builtIn, errno } from '../core/seams.ts';

const { validateInt32 } = builtIn<{
  validateInt32(value: unknown, name: string, min: number, max?: number): void;
}>('internal/validators');

/** The system call named in an error, where it differs from the operation's name. */
const SYSCALLS: Readonly<Record<string, string>> = {
  openFileHandle: 'open',
  readFileUtf8: 'open',
  writeFileUtf8: 'open',
  copyFile: 'copyfile',
  readBuffers: 'read',
  writeBuffer: 'write',
  writeBuffers: 'write',
  writeString: 'write',
  readdir: 'scandir',
  readdirRecursive: 'scandir',
  opendirSync: 'opendir',
  rmSync: 'rm',
  utimes: 'utime',
  lutimes: 'lutime',
  futimes: 'futime',
};
const HAS_DESTINATION = /^(?:rename|link|symlink|copyFile)$/;
const TAKES_DESCRIPTOR = /^(?:f|close$|read$|readBuffers$|write(?!File))/;
/** The index of the argument that is a mode from 0 to 7. */
const MODE_INDEX: Readonly<Record<string, number>> = { access: 1, copyFile: 2 };

export const pathToString = (path: string | Uint8Array): string =>
  typeof path === 'string' ? path : Buffer.from(path).toString();

const pathIn = (arg: unknown): string | undefined =>
  typeof arg === 'string' || types.isUint8Array(arg) ? pathToString(arg) : undefined;

/** Node leaves these checks to its binding, which throws synchronously even in an asynchronous call. */
export function validateArguments(name: string, args: readonly unknown[]): void {
  if (TAKES_DESCRIPTOR.test(name)) validateInt32(args[0], 'fd', 0);
  const index = MODE_INDEX[name];
  if (index !== undefined) validateInt32(args[index] ?? 0, 'mode', 0, 7);
}

/** Converts an `Errno` to Node's error. Rethrows anything else. */
export function toNodeError(thrown: unknown, name: string, args: readonly unknown[]): unknown {
  if (!(thrown instanceof Errno)) throw thrown;
  const { code, transfer } = thrown;
  const isTransfer = transfer !== undefined && name.endsWith('FileUtf8');
  const syscall = isTransfer ? transfer : (SYSCALLS[name] ?? name);
  const pathArgument = isTransfer ? undefined : pathIn(args[0]);
  const path = name === 'mkdtemp' ? `${pathArgument}XXXXXX` : pathArgument;
  const dest = HAS_DESTINATION.test(name) ? pathIn(args[1]) : undefined;
  const paths = [path, dest].flatMap((each) => (each === undefined ? [] : [` '${each}'`]));
  return Object.assign(
    new Error(
      `${code}: ${getSystemErrorMap().get(errno(code))?.[1]}, ${syscall}${paths.join(' ->')}`,
    ),
    { errno: errno(code), code, syscall },
    path !== undefined && { path },
    dest !== undefined && { dest },
  );
}
