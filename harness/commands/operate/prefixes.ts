/**
 * # Prefixes that were typed as patterns
 *
 * `users list` prints the prefix `secret/` as `secret/*`, and Redis ACLs use the same notation, so users type it. But a
 * key may contain any byte, and so may the prefix of a *right*, which is a user's access to all keys with that prefix.
 * So a trailing star is dropped with a warning, unless the user already has a right with that literal star.
 */

import type { Access } from '../../../impl/store/users.ts';
import type { Warn } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';

/** Glob and SQL wildcards, regular expression anchors, and the key patterns of Redis ACLs. */
const PATTERN = /[*?]|\[.*\]|\{.*,.*\}|%$|^\^|^(?:%[RW]+)?~|^allkeys$/;
/** Matches the stem of `a/.*` or `a\*`. That star is a regular expression's or is escaped, so it cannot be dropped. */
const BEFORE_OTHER_STAR = /(?:^|[/:])\.$|\\$/;

const quoted = (prefix: string): string => `'${prefix}'`;

/** Returns a warning if a prefix looks like a pattern. */
export function patternWarning(prefix: string): string | undefined {
  if (!PATTERN.test(prefix)) return undefined;
  const plain = prefix
    .replace(/^(?:(?:%[RW]+)?~|\^)|^allkeys$/, '')
    .replace(/(?:(?<=^|[/:])\.)?[*?[{%\\].*/s, '');
  return (
    `${quoted(prefix)} is a prefix, not a pattern: it matches only keys that begin with exactly these characters. `
    + `For ${plain === '' ? 'all keys' : `all keys that begin with ${plain}`}, write ${quoted(plain)}`
  );
}

/**
 * Returns the prefixes that a grant applies to. `stored` lists the prefixes of the user's current rights. Throws a
 * {@link UsageError} for a pattern with a star that no prefix can express.
 */
export function prefixesToGrant(
  typed: string,
  access: Access,
  stored: readonly string[],
  warn: Warn,
): readonly string[] {
  const warning = patternWarning(typed);
  if (warning === undefined) return [typed];
  const stem = typed.replace(/\*+$/, '');
  const isPrefix = !PATTERN.test(stem) && !BEFORE_OTHER_STAR.test(stem);
  const isStored = stored.includes(typed);
  // If the literal `a*` is stored, granting it again must not widen access to all of `a`. `none` applies to both.
  if (isPrefix && (!isStored || access === 'none')) {
    warn(
      `${quoted(typed)} is taken as the prefix ${quoted(stem)}. Add --literal if the star is part of the keys`,
    );
    return isStored ? [stem, typed] : [stem];
  }
  if (typed.includes('*') && !isStored)
    throw new UsageError(
      `${warning}. Add --literal to use it exactly as typed. Nothing was changed`,
    );
  warn(warning);
  return [typed];
}

/** Returns `typed` if it is a stored prefix. Otherwise removes trailing stars until it is, or none is left. */
export function prefixToRevoke(typed: string, stored: readonly string[]): string {
  let prefix = typed;
  while (prefix.endsWith('*') && !stored.includes(prefix)) prefix = prefix.slice(0, -1);
  return prefix;
}
