/** # The Linux system files that packages read to detect their environment */

import { readFileSync } from 'node:fs';
import os from 'node:os';
import { dirname, parse, sep } from 'node:path';
import { withSlashes } from '../../../../impl/support/slashes.ts';
import { type Caller, computeOnce } from './caller.ts';

/** On Windows, `node:path` gives programs drives and backslashes. A simulated machine has one disk, for all drives. */
export function toLinuxPath(path: string): string {
  if (sep === '/') return path;
  const { root } = parse(path);
  return withSlashes(root === '' ? path : sep + path.slice(root.length));
}

/** A character device. */
export interface Device {
  /** The standard stream that receives writes. Without one, writes are discarded. */
  readonly fd?: number;
  /** Returns the number of bytes that were read. */
  read(buffer: Uint8Array, program: Caller): number;
}

const random: Device = {
  read(buffer, program) {
    for (let index = 0; index < buffer.length; index++) buffer[index] = program.random.below(256);
    return buffer.length;
  },
};

const EMPTY: Device = { read: () => 0 };

/** By file descriptor. */
export const STANDARD_STREAMS = ['/dev/stdin', '/dev/stdout', '/dev/stderr'];

/** Packages choose a native module by this file, and that module must suit the real C library. */
const ldd = (): string =>
  computeOnce('the C library', () => {
    try {
      if (readFileSync('/usr/bin/ldd').includes('musl')) return '#!/bin/sh\n# musl\n';
    } catch {
      // The real system is not Linux.
    }
    return '#!/bin/sh\n# This file is part of the GNU C Library.\n# GLIBC 2.36\n';
  });

const hostname = ({ machine }: Caller): string => `${machine.config.name}\n`;
const release = (): string => 'NAME="Linux"\nPRETTY_NAME="Linux"\nID=linux\nID_LIKE=debian\n';

export const SYSTEM_FILES = new Map<string, Device | ((program: Caller) => string)>([
  ...STANDARD_STREAMS.flatMap((name, fd) =>
    [name, `/dev/fd/${fd}`, `/proc/self/fd/${fd}`].map((path) => [path, { ...EMPTY, fd }] as const),
  ),
  ['/dev/null', EMPTY],
  ['/dev/zero', { read: (buffer) => buffer.fill(0).length }],
  ['/dev/random', random],
  ['/dev/urandom', random],
  ['/etc/hostname', hostname],
  ['/etc/hosts', (p) => `127.0.0.1\tlocalhost\n${p.machine.address}\t${hostname(p)}`],
  ['/etc/os-release', release],
  ['/etc/resolv.conf', () => 'nameserver 127.0.0.53\n'],
  ['/proc/self/limits', () => 'Max open files 1048576 1048576 files\n'],
  ['/proc/sys/kernel/hostname', hostname],
  ['/usr/bin/ldd', ldd],
  ['/usr/lib/os-release', release],
  // Prisma looks for this file, and otherwise runs commands and prints a warning.
  [`/usr/lib/${os.machine()}-linux-gnu/libssl.so.3`, () => ''],
]);

const parentsOf = (path: string): readonly string[] =>
  dirname(path) === '/' ? [] : [dirname(path), ...parentsOf(dirname(path))];

export const SYSTEM_FOLDERS = new Set(['/dev/shm', ...[...SYSTEM_FILES.keys()].flatMap(parentsOf)]);

const SYSTEM_PATHS = [
  /^\/(?:proc|sys|dev|lib\w*|s?bin|usr\/(?:s?bin|lib\w*|share)|etc\/(?:ssl|pki))\//,
  /^\/etc\/(?:[\w-]*(?:release|version)|ld\.so\.\w+|(?:nsswitch|host|gai)\.conf|mime\.types)$/,
  /^\/etc\/(?:issue|localtime|timezone|machine-id|services|protocols|mtab)$/,
  /^\/(?:\.dockerenv|run\/\.containerenv|var\/lib\/dbus\/machine-id)$/,
];

/** Whether a file belongs to the operating system, so that a program must cope if it is missing. */
export const isSystemPath = (path: string): boolean =>
  path !== process.execPath && SYSTEM_PATHS.some((pattern) => pattern.test(path));
