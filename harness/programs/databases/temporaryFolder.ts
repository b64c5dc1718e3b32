/** # Temporary folders that are removed however the process ends */
import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UsageError } from '../../../impl/commandLine/usageError.ts';

/** Waits for the end of its input. It retries because a server that is being killed may still write a file. */
const JANITOR = `
  trap '' HUP INT TERM
  read -r _
  for _ in 1 2 3 4 5 6 7 8 9 10; do rm -rf -- "$1" && break; sleep 0.5; done`;

let root: string | undefined;
let count = 0;

/** A server that runs as another account can pass through it, but not list it. */
function makeFolder(path: string): string {
  mkdirSync(path, { mode: 0o700 });
  chmodSync(path, 0o711);
  return path;
}

function makeRoot(): string {
  // Short, because the path of a Unix socket has at most 107 bytes.
  const path = join(realpathSync(tmpdir()), `ironfleet-${crypto.randomUUID().slice(-12)}`);
  // Before the folder exists, so that there is no moment at which a kill leaves it behind.
  const janitor = spawn('/bin/sh', ['-c', JANITOR, 'ironfleet-janitor', path], {
    ...{ cwd: '/', env: { PATH: `/usr/bin:/bin:${process.env['PATH']}` }, detached: true },
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  janitor.on('error', () => {}).unref();
  makeFolder(path);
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
      `cannot make a folder for a database server in ${tmpdir()} (${error}). Set TMPDIR to a writable folder.`,
    );
  }
}
