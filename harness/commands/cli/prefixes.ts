/**
 * # Prefixes that were typed as patterns
 *
 * `users list` prints the prefix `secret/` as `secret/*`, and Redis' rights are written so. But a key may contain any byte,
 * and a stored right may have a literal star.
 */
import type { Warn } from '../../../impl/commandLine/typedPath.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { Access } from '../../../impl/store/users.ts';

/** Wildcards of globs and SQL, anchors of regular expressions, and the key patterns of Redis' rights. */
const PATTERN = /[*?]|\[.*\]|\{.*,.*\}|%$|^\^|^(?:%[RW]+)?~|^allkeys$/;
/** What is left of `.*` after a separator, or of `\*`, without the star. */
const BEFORE_OTHER_STAR = /(?:^|[/:])\.$|\\$/;

const quoted = (prefix: string): string => `'${prefix}'`;

/** Returns a warning if a prefix looks like a pattern. */
export function patternWarning(prefix: string): string | undefined {
  if (!PATTERN.test(prefix)) return undefined;
  const plain = prefix
    .replace(/^(?:(?:%[RW]+)?~|\^)|^allkeys$/, '')
    .replace(/(?:(?<=^|[/:])\.)?[*?[{%\\].*/s, '');
  return (
    `${quoted(prefix)} is a prefix, not a pattern: it stands only for keys that begin with exactly these characters. `
    + `For ${plain === '' ? 'all keys' : `all keys that begin with ${plain}`}, write ${quoted(plain)}`
  );
}

/**
 * Returns the prefixes that a grant is for. `stored` are those of the user's rights. Throws a {@link UsageError} for a
 * pattern with a star that no prefix can express.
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
  // A command that once gave a literal right never opens more keys when it is repeated. It may close more.
  if (isPrefix && (!isStored || access === 'none')) {
    warn(
      `${quoted(typed)} is taken as the prefix ${quoted(stem)}. Add --literal if the star is part of the keys`,
    );
    return isStored ? [stem, typed] : [stem];
  }
  if (typed.includes('*') && !isStored)
    throw new UsageError(
      `${warning}. Add --literal if it is meant as it stands. Nothing was changed`,
    );
  warn(warning);
  return [typed];
}

/** Returns the stored prefix that is meant: the typed one if there is such a right, or else one with fewer stars at its end. */
export function prefixToRevoke(typed: string, stored: readonly string[]): string {
  let prefix = typed;
  while (prefix.endsWith('*') && !stored.includes(prefix)) prefix = prefix.slice(0, -1);
  return prefix;
}
