/**
 * # Interpreting option values
 *
 * Values in files and in the environment may include comments, quotes and line endings. These are stripped, unless the
 * literal value may be the intended one: an existing path, or a password.
 */
import { passwordWarning, stripBomAndNewline } from '../support/typedPassword.ts';
import { expandPath, printWarning, type Warn } from '../support/typedPath.ts';

const PATH_OPTIONS = [
  ...['service', 'private', 'config'],
  ...['data', 'trace', 'restore', 'respcert', 'respkey'],
];
const PASSWORD_OPTION = 'resppassword';

export interface RawOptionValue {
  /** The value's source, as a prefix for messages: `server.conf, line 3: `. */
  readonly location: string;
  /** The value as written; in a file, without surrounding quotes. */
  readonly literal: string;
  /** The value without its comment, quotes and surrounding white space. */
  readonly cleaned: string;
  /** True if the value was quoted in a file, which shows that all of it is intended. */
  readonly isQuoted?: boolean;
}

/** A comment begins with `#` or `;` after white space, outside quotes. */
export function cleanedValue(value: string): string {
  const quoted = /^\s*(["'])(.*?)\1\s*(?:[#;].*)?$/s.exec(value)?.[2];
  return quoted ?? value.replace(/\s[#;].*/s, '').trim();
}

/** Returns the value that the user intended. `name` must be in lower case. */
export function resolveOptionValue(
  name: string,
  raw: RawOptionValue,
  warn: Warn = printWarning,
): string {
  const { location, literal, cleaned, isQuoted } = raw;
  const warnHere: Warn = (message) => warn(`${location}${message}`);
  if (PATH_OPTIONS.includes(name)) return expandPath(literal, warnHere, cleaned);
  if (name !== PASSWORD_OPTION) return cleaned;
  const warning = isQuoted ? undefined : passwordWarning(stripBomAndNewline(literal));
  if (warning !== undefined) warnHere(warning);
  return literal;
}
