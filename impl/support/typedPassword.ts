/**
 * # Passwords read from hand-edited files
 *
 * A byte-order mark or trailing newline is never intended as part of a password. Spaces, quotes and comment-like text
 * may be, and removing them could weaken it, so they are kept with a warning. No message shows any part of a password.
 */

const SUSPICIOUS_PATTERNS: readonly (readonly [pattern: RegExp, description: string])[] = [
  [/^\s|\s$/, 'begins or ends with a blank'],
  [/^#\s|\s[#;]/, 'contains what looks like a comment'],
  [/^(["']).*\1\s*$/s, 'is in quotes'],
];

export const stripBomAndNewline = (password: string): string =>
  password.replace(/^\ufeff|[\r\n]+$/g, '');

/** Returns a warning if the password may contain unintended characters. */
export function passwordWarning(password: string): string | undefined {
  const problems = SUSPICIOUS_PATTERNS.filter(([pattern]) => pattern.test(password)).map(
    ([, description]) => description,
  );
  if (problems.length === 0) return undefined;
  return `The password ${problems.join(', and ')}. That is part of the password, and clients must send it. Remove it if it is not meant`;
}
