/** # Compares what a page shows with the real text */

const GAP = /^(?:\/\/ |# |-- )?…$/;
const NUMBER = /\b[\da-f]{8,}\b|\b\d+(?:[.,]\d+)*/g;

/**
 * True if `excerpt` consists of consecutive lines of `text`. A line `…` stands for any lines, and `…` within a line for
 * any characters. Blank lines and the amount of whitespace are ignored.
 */
export function isExcerpt(excerpt: readonly string[], text: string, numbersVary = false): boolean {
  const normalise = (lines: readonly string[]): readonly string[] =>
    lines
      .map((line) => (numbersVary ? line.replace(NUMBER, '0') : line).replace(/\s+/g, ' ').trim())
      .filter((line) => line !== '');
  const pattern = normalise(excerpt).map((line) =>
    GAP.test(line) ? '(?:.*\n)*?' : `${line.split('…').map(RegExp.escape).join('.*')}\n`,
  );
  return new RegExp(`^${pattern.join('')}`, 'm').test(
    `${normalise(text.split('\n')).join('\n')}\n`,
  );
}

/** Applies one hunk of a diff, whose old lines must occur exactly once. Indentation is ignored. */
export function applyHunk(hunk: readonly string[], text: string): string {
  const without = (sign: string): readonly string[] =>
    hunk.filter((line) => !line.startsWith(sign)).map((line) => line.slice(1));
  const oldLines = without('+').map((line) => `^ *${RegExp.escape(line.trim())}$`);
  const parts = text.split(new RegExp(oldLines.join('\n'), 'm'));
  if (parts.length !== 2) {
    throw new Error(`This hunk matches ${parts.length - 1} times:\n${hunk.join('\n')}`);
  }
  return parts.join(without('-').join('\n'));
}
