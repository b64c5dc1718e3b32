/** Quotes a word for a POSIX shell, unless it needs no quotes. */
export const shellQuote = (word: string): string =>
  /^[\w./@:=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
