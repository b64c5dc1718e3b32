/** # Temporary folders that are removed even if the process is killed */

import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UsageError } from '../../../impl/support/usageError.ts';

/**
 * Removes the folder once standard input closes. Retries, because a server that is being killed may still write a file.
 */
const JANITOR = `
  trap '' HUP INT TERM
  read -r _
  for _ in 1 2 3 4 5 6 7 8 9 10; do rm -rf -- "$1" && break; sleep 0.5; done`;

let root: string | undefined;
let count = 0;

/** Mode 711 lets a server that runs as another user traverse the folder, but not list it. */
function makeFolder(path: string): string {
  mkdirSync(path, { mode: 0o700 });
  chmodSync(path, 0o711);
  return path;
}

function makeRoot(): string {
  // Short, because the path of a Unix socket has at most 107 bytes.
  const path = join(realpathSync(tmpdir()), `ironfleet-${crypto.randomUUID().slice(-12)}`);
  // Start the janitor before creating the folder, so that no kill can leave the folder behind.
  const janitor = spawn('/bin/sh', ['-c', JANITOR, 'ironfleet-janitor', path], {
    cwd: '/',
    env: { PATH: `/usr/bin:/bin:${process.env['PATH']}` },
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  janitor.on('error', () => {}).unref();
  // Otherwise Jest reports the pipe as an open handle.
  (janitor.stdin as Socket | undefined)?.unref();
  makeFolder(path);
  // Jest kills a worker that needs more than 500 ms to exit, and warns of a leak. The janitor has no such limit.
  if (process.env['JEST_WORKER_ID'] !== undefined) return path;
  process.once('exit', () => {
    try {
      rmSync(path, { recursive: true, force: true });
    } catch {
      // The janitor tries again.
    }
  });
  return path;
}

/** Returns a new folder, which lasts as long as this thread. */
export function temporaryFolder(): string {
  try {
    root ??= makeRoot();
    return makeFolder(join(root, String(++count)));
  } catch (error) {
    throw new UsageError(
      `cannot create a folder for a database server in ${tmpdir()} (${error}). Set TMPDIR to a writable folder.`,
    );
  }
}
