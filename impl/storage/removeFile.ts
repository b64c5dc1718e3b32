/**
 * # Removing a large file
 *
 * While the system frees a large file's blocks, flushes of the log take tens of milliseconds. So the file loses its
 * name at once, but stays open and is truncated in steps, off the event loop.
 */
import * as fs from 'node:fs';
import { Limit } from '../framework/probes.ts';
import { unlinkIfExists } from './removePath.ts';

/** Freeing this much delays a flush by about a millisecond. */
const STEP_BYTES = new Limit(2 * 1024 * 1024, {
  name: 'truncationBytes',
  scope: 'server',
  small: [1_000],
  goal: 'a removed file is truncated in steps',
});
const PAUSE_MS = 50;
/** A huge file takes larger steps, so that its space is free within seconds. */
const STEPS_OF_HUGE_FILE = 80;
const RETRY_MS = 1_000;

export function removeFile(path: string): void {
  if (process.platform === 'win32') removeWhenFree(path);
  else removeInSteps(path);
}

/**
 * On Windows an open file may keep its name, and a virus scanner may hold a large one for long. If the process exits
 * first, the next start removes the file.
 */
function removeWhenFree(path: string): void {
  try {
    unlinkIfExists(path);
  } catch {
    setTimeout(removeWhenFree, RETRY_MS, path).unref();
  }
}

function removeInSteps(path: string): void {
  const { size, nlink } = fs.lstatSync(path);
  // A file with another name, such as a copy made by `cp -l`, must keep its contents.
  const file = STEP_BYTES.isExceededBy(size / 2) && nlink === 1 ? tryOpen(path) : undefined;
  try {
    fs.unlinkSync(path);
  } catch (error) {
    if (file !== undefined) fs.closeSync(file);
    throw error;
  }
  if (file !== undefined)
    shrink(file, size, Math.max(STEP_BYTES.value, Math.ceil(size / STEPS_OF_HUGE_FILE)));
}

/** A read-only file can be removed, but not truncated. */
function tryOpen(path: string): number | undefined {
  try {
    return fs.openSync(path, 'r+');
  } catch {
    return undefined;
  }
}

/** Errors do not matter, because closing the file frees the rest. */
function shrink(file: number, size: number, stepBytes: number): void {
  const rest = size - stepBytes;
  fs.ftruncate(file, rest, (error) => {
    if (error || rest <= stepBytes) fs.close(file, () => {});
    else setTimeout(shrink, PAUSE_MS, file, rest, stepBytes).unref();
  });
}
