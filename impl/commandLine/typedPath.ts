/**
 * # Paths as people type them
 *
 * No shell expands `~/kv` in a file of options, in a systemd unit, within quotes or after `--data=`. So programs do it
 * themselves. Earlier releases took such a path literally: where the literal path exists, it still counts, with a warning.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { text, type ValueKind } from './keyValue.ts';
import { type LogStyle, logLine } from './logLine.ts';
import { UsageError } from './usageError.ts';

const HOME = /^(?:~|\$HOME|\$\{HOME\})(?=\/|$)/;
/** The home of another user or a variable, as the first part of a path. */
const UNEXPANDED = /^(?:~[\w.-]+(?=\/)|\$(?:[A-Za-z_]\w*|\{\w+\})(?=\/|$))/;
const VARIABLE = /\$\{\w+\}|(?<=\/)\$[A-Z_]+(?=\/|$)/;

export type Warn = (message: string) => void;

/** A command that runs in a thread reads its arguments a second time there. */
export function printWarning(message: string, style: LogStyle = 'plain'): void {
  if (isMainThread) process.stderr.write(`${logLine(style, `WARNING - ${message}`)}\n`);
}

/**
 * Returns the path that was meant. `cleaned` is the literal path without a comment or quotes. Throws a {@link UsageError}
 * for a new path that begins with something that only a shell can expand.
 */
export function pathMeant(literal: string, warn: Warn = printWarning, cleaned = literal): string {
  const meant = cleaned.replace(HOME, () => homedir());
  // A comment is part of the path, too, if the parent folder has it in its name, as in `/mnt/disk #2/kv`.
  const hasParent = cleaned !== literal && dirname(literal).includes(`${cleaned} `);
  if (meant !== literal && existsSync(hasParent ? dirname(literal) : literal)) {
    warn(literalPathWarning(literal, meant));
    return literal;
  }
  const [start] = UNEXPANDED.exec(meant) ?? [];
  const [unexpanded = start] = VARIABLE.exec(meant) ?? [];
  if (unexpanded === undefined) return meant;
  const cause = `${start ?? unexpanded} in ${JSON.stringify(meant)} is not expanded, only ~ and $HOME at the start of a path are`;
  if (start !== undefined && !existsSync(start))
    throw new UsageError(
      `${cause}. Write the path in full, or begin it with ./ if that is its name`,
    );
  warn(`${cause}. It is part of the name`);
  return meant;
}

export function literalPathWarning(literal: string, meant: string): string {
  const cause = HOME.test(literal)
    ? 'its start is the name of a folder, not the home folder'
    : 'its comment, quotes or blanks are part of the name';
  return (
    `${JSON.stringify(resolve(literal))} is used because it exists: ${cause}. If ${JSON.stringify(meant)} is meant, `
    + 'move it there while no program uses it'
  );
}

/** The kind of a `key=value` option that is a path. Those of servers are read by `serverArguments`. */
export const typedPath: ValueKind<string> = {
  mustBe: text.mustBe,
  read: (value) => text.read(pathMeant(value)),
};
