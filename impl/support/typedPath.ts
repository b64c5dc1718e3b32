/**
 * # Expanding user-supplied paths
 *
 * The shell does not expand `~/kv` in an options file, in a systemd unit, within quotes or after `--data=`, so programs
 * expand it themselves. Earlier releases used such paths literally. If the literal path exists, it is still used, with
 * a warning.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { text, type ValueKind } from './keyValue.ts';
import { formatLogLine, type LogStyle } from './logLine.ts';
import { UsageError } from './usageError.ts';

const HOME = /^(?:~|\$HOME|\$\{HOME\})(?=[/\\]|$)/;
/** The home of another user or a variable, as the first part of a path. */
const UNEXPANDED = /^(?:~[\w.-]+(?=\/)|\$(?:[A-Za-z_]\w*|\{\w+\})(?=\/|$))/;
const VARIABLE = /\$\{\w+\}|(?<=\/)\$[A-Z_]+(?=\/|$)/;

export type Warn = (message: string) => void;

/** Prints only in the main thread, because a command that runs in a worker parses its arguments again there. */
export function printWarning(message: string, style: LogStyle = 'plain'): void {
  if (isMainThread) process.stderr.write(`${formatLogLine(style, `WARNING - ${message}`)}\n`);
}

/**
 * Expands a leading `~` or `$HOME`. `literal` is the path as it was typed, and `cleaned` is the same without quotes or
 * a trailing comment. Throws a {@link UsageError} for a new path whose prefix only a shell can expand.
 */
export function expandPath(literal: string, warn: Warn = printWarning, cleaned = literal): string {
  const expanded = cleaned.replace(HOME, () => homedir());
  // What looks like a comment may be part of a parent folder's name, as in `/mnt/disk #2/kv`. The literal path is then
  // used if that parent exists.
  const hasParent = cleaned !== literal && dirname(literal).includes(`${cleaned} `);
  if (expanded !== literal && existsSync(hasParent ? dirname(literal) : literal)) {
    warn(literalPathWarning(literal, expanded));
    return literal;
  }
  const [start] = UNEXPANDED.exec(expanded) ?? [];
  const [unexpanded = start] = VARIABLE.exec(expanded) ?? [];
  if (unexpanded === undefined) return expanded;
  const cause = `${start ?? unexpanded} in ${JSON.stringify(expanded)} is not expanded, only ~ and $HOME at the start of a path are`;
  if (start !== undefined && !existsSync(start))
    throw new UsageError(
      `${cause}. Write the path in full, or begin it with ./ if that is its name`,
    );
  warn(`${cause}. It is part of the name`);
  return expanded;
}

export function literalPathWarning(literal: string, expanded: string): string {
  const cause = HOME.test(literal)
    ? 'its start is the name of a folder, not the home folder'
    : 'its comment, quotes or blanks are part of the name';
  return (
    `${JSON.stringify(resolve(literal))} is used because it exists: ${cause}. If ${JSON.stringify(expanded)} is meant, `
    + 'move it there while no program uses it'
  );
}

/** Parses a `key=value` option that is a path. Servers use `serverArguments` instead. */
export const typedPath: ValueKind<string> = {
  mustBe: text.mustBe,
  read: (value) => text.read(expandPath(value)),
};
