/**
 * # What the value of a server's option means
 *
 * Values in files and in the environment come with comments, quotes and line ends. These are left out, unless the value may
 * work as it stands: a path that exists, or a password.
 */
import { passwordWarning, stripBomAndNewline } from '../commandLine/typedPassword.ts';
import { expandPath, printWarning, type Warn } from '../commandLine/typedPath.ts';

const PATH_OPTIONS = [
  ...['service', 'private', 'config'],
  ...['data', 'trace', 'restore', 'respcert', 'respkey'],
];
const PASSWORD_OPTION = 'resppassword';

export interface TypedValue {
  /** Where it is, as a message begins: `server.conf, line 3: `. */
  readonly location: string;
  /** The value as it stands; in a file, without the quotes around it. */
  readonly literal: string;
  /** The same without a comment, quotes and blanks around it. */
  readonly cleaned: string;
  /** Whether quotes in a file show that all of it is meant. */
  readonly isQuoted?: boolean;
}

/** A comment begins with `#` or `;` after a blank, and outside quotes. */
export function cleanedValue(value: string): string {
  const quoted = /^\s*(["'])(.*?)\1\s*(?:[#;].*)?$/s.exec(value)?.[2];
  return quoted ?? value.replace(/\s[#;].*/s, '').trim();
}

/** `name` is in lower case. */
export function valueMeant(name: string, typed: TypedValue, warn: Warn = printWarning): string {
  const { location, literal, cleaned, isQuoted } = typed;
  const warnHere: Warn = (message) => warn(`${location}${message}`);
  if (PATH_OPTIONS.includes(name)) return expandPath(literal, warnHere, cleaned);
  if (name !== PASSWORD_OPTION) return cleaned;
  const warning = isQuoted ? undefined : passwordWarning(stripBomAndNewline(literal));
  if (warning !== undefined) warnHere(warning);
  return literal;
}
