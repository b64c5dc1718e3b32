/** # Locating a user's code in a stack trace */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../../impl/support/slashes.ts';

const FRAME = /^\s+at (?:[^(]* \()?((?:file:|\/|\w:\\).*):(\d+):\d+\)?$/gm;
const NOT_USER_CODE =
  /(?:^|\/)node_modules\/|\/(?:supervision\/outsideCalls|apps\/snapshots|userClass\/(?:environment|source|withoutOutput))\./;

/** Returns the innermost `file:line` of the user's code in an error's stack. */
export function sourceOf(error: unknown): string | undefined {
  for (const [, file = '', line] of String(Object(error).stack).matchAll(FRAME)) {
    const path = withSlashes(relative('.', file.startsWith('file:') ? fileURLToPath(file) : file));
    if (path.includes('userClass/guardedClass.')) return undefined;
    if (!NOT_USER_CODE.test(path)) return `${path}:${line}`;
  }
  return undefined;
}

/** Loggers read the clock many frames below the user's code. */
const MAX_FRAMES = 50;

export function currentSource(): string | undefined {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = MAX_FRAMES;
  const error = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return sourceOf(error);
}
