/** # What differs between the machines that run the tests */
import { spawnSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';

const IS_WINDOWS = process.platform === 'win32';
const IS_LINUX_ROOT = process.platform === 'linux' && process.getuid?.() === 0;

const succeeds = (program: string, ...args: readonly string[]): boolean =>
  spawnSync(program, args).status === 0;

/** For `test.skipIf`. The gate counts a skipped test as failed. */
export const LACKS = {
  /** /dev/null and FIFOs. */
  specialFiles: IS_WINDOWS,
  fileModes: IS_WINDOWS,
  /** Windows allows them only to administrators. */
  symbolicLinks: IS_WINDOWS,
  /** On Windows every signal kills at once. */
  signals: IS_WINDOWS,
  /** Printed commands then have other quotes, and are not wrapped. */
  posixShell: IS_WINDOWS,
  directoryFlushes: IS_WINDOWS,
  /** Names with quotes, or with a space at the end. */
  arbitraryFileNames: IS_WINDOWS,
  /** On Windows a file that is open cannot be replaced, and may keep its name after it was removed. */
  replacingOpenFiles: IS_WINDOWS,
  get git(): boolean {
    return !succeeds('git', '--version');
  },
  get eatmydata(): boolean {
    return !succeeds('eatmydata', 'true');
  },
  get loopDevices(): boolean {
    return !(IS_LINUX_ROOT && existsSync('/dev/loop-control') && succeeds('losetup', '--find'));
  },
  /** The programs that build an image, and the right to create namespaces. */
  get containers(): boolean {
    const canBuild = succeeds('buildah', '--version') && succeeds('mmdebstrap', '--version');
    return !(IS_LINUX_ROOT && canBuild && succeeds('unshare', '--mount', '--net', 'ip', 'link'));
  },
};

/** The variable from which Node takes the home folder. */
export const HOME_VARIABLE = IS_WINDOWS ? 'USERPROFILE' : 'HOME';

/** Removes a test's folder. On Windows it stays if the test has left a file open, as a simulated crash does. */
export function removeFolder(folder: string): void {
  try {
    // A server that is being killed may still write a file.
    rmSync(folder, { recursive: true, force: true, maxRetries: IS_WINDOWS ? 0 : 5 });
  } catch (error) {
    if (!IS_WINDOWS) throw error;
  }
}
