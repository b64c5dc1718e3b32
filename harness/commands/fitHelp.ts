/**
 * # Fitting help into 80 columns
 *
 * Commander wraps only its own tables. This wraps the rest: paragraphs, tables of key=value options, and example
 * commands, which remain valid in a shell.
 */

export const HELP_WIDTH = 80;

/** The start of a row up to its description. Continuation lines are indented by as much. */
const ROW_PREFIX = /^(?:Usage: | {2}\S+=\S+ +| +\S.*? {2,}| *)/;
const EXAMPLE = /^ +(?:\$|ironfleet) /;
/** A default value at the end of a row, aligned with spaces. */
const ALIGNED_DEFAULT = /(?<=\S) {2,}(?=\(.*\)$)/gm;
/** A word. A short span in backticks or parentheses counts as one. */
const WORD = /(?:`[^`]{1,30}`|\([^()]{1,30}\)|\S)+/g;

const prefixOf = (line: string): string => ROW_PREFIX.exec(line)?.[0] ?? '';

/** True if `line` belongs to the same paragraph, row or example as the lines of `block`. */
function continues(block: readonly string[], line: string): boolean {
  const [first = ''] = block;
  if (EXAMPLE.test(first)) return block.at(-1)?.endsWith('\\') === true;
  return first !== '' && !EXAMPLE.test(line) && line.search(/\S/) === prefixOf(first).length;
}

function fill(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  for (const word of text.match(WORD) ?? []) {
    const fits = lines.length > 0 && `${lines.at(-1)} ${word}`.length <= width;
    lines.push(fits ? `${lines.pop()} ${word}` : word);
  }
  return lines;
}

function fitBlock(block: readonly string[]): string {
  if (block.every((line) => line.length <= HELP_WIDTH)) return block.join('\n');
  const [first = ''] = block;
  const prefix = prefixOf(first);
  const text = block
    .map((line) => line.replace(/\\$/, '').trim())
    .join(' ')
    .slice(prefix.trimStart().length);
  const [lineEnd, indent] = EXAMPLE.test(first) ? [' \\', prefix.length + 4] : ['', prefix.length];
  return (
    prefix
    + fill(text, HELP_WIDTH - indent - lineEnd.length).join(`${lineEnd}\n${' '.repeat(indent)}`)
  );
}

/** Wraps each paragraph, row and example that is too wide. */
export function fitHelp(help: string): string {
  const blocks: string[][] = [];
  for (const line of help.replace(ALIGNED_DEFAULT, ' ').split('\n')) {
    const block = blocks.at(-1);
    if (block !== undefined && continues(block, line)) block.push(line);
    else blocks.push([line]);
  }
  return blocks.map(fitBlock).join('\n');
}
