/** # Commands that a user can paste into a shell */

/** Quotes a word for a POSIX shell, unless it needs no quotes. */
export const posixQuote = (word: string): string =>
  /^[\w./@:=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** Quotes a word for both cmd and PowerShell. No form suits both if it has `$` or a backtick; PowerShell's is then used. */
export function windowsQuote(word: string): string {
  if (/^[\w./:=-]+$/.test(word)) return word;
  if (/[$`]/.test(word)) return `'${word.replaceAll("'", "''")}'`;
  // A program reads a backslash before the closing quote as an escape.
  return `"${word.replaceAll('"', '""').replace(/\\+$/, '$&$&')}"`;
}

/** Quotes a word for the shells of this system. */
export const shellQuote = (word: string): string =>
  process.platform === 'win32' ? windowsQuote(word) : posixQuote(word);

/** Formats a call of `ironfleet`. If npx or npm has started this one, the program is not on the user's PATH. */
export function formatCommand(...args: readonly string[]): string {
  const isRunByNpm = /\bironfleet\b/.test(process.env['npm_lifecycle_script'] ?? '');
  return [isRunByNpm ? 'npx ironfleet' : 'ironfleet', ...args.map(shellQuote)].join(' ');
}

/** On Windows, joins the lines of example commands, because its shells continue no line after a backslash. */
export const forThisShell = (help: string): string =>
  process.platform === 'win32' ? help.replace(/ \\\n +/g, ' ') : help;
