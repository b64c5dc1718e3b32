/**
 * # Source excerpts for reports
 *
 * Actions, fields, messages and clauses are explained by the comments next to them, so a report quotes those comments
 * with their code. Blocks are found by indentation, which assumes formatted sources.
 */
import type { Source, SourceLine } from '../../campaign/counterexamples/sourceLocation.ts';
import type { SourceNote } from './pageData.ts';

/** The maximum number of lines shown before and after the highlighted line. */
const CONTEXT_LINES = 10;

/** A block with at least this many lines is shown without its enclosing block. */
const MIN_BLOCK_LINES = 6;

/**
 * Returns the excerpt for a line: the block that starts there, or else the nearest enclosing block that has a comment
 * or is long enough. Includes the comment above the block.
 */
export function noteAt({ source, line }: SourceLine): SourceNote {
  const { path: file, lines } = source;
  const lengthOf = (index: number): number => blockEnd(lines, index, line) - index + 1;
  const blocks = enclosingBlocks(lines, line);
  const enclosing = blocks.find(
    (index) => isComment(lines[index - 1]) || lengthOf(index) >= MIN_BLOCK_LINES,
  );
  const start = lengthOf(line) > 2 ? line : (enclosing ?? line);
  const first = Math.max(start, line - CONTEXT_LINES);
  const last = Math.min(blockEnd(lines, start, line), line + CONTEXT_LINES);
  const indent = indentOf(lines[start] ?? '');
  return {
    text: commentAbove(lines, start),
    file,
    line: first + 1,
    lines: lines.slice(first, last + 1).map((text) => text.slice(indent)),
    marked: line - first,
  };
}

/** Returns the first lines of the blocks that contain a line, from the inside out, starting with the line itself. */
function enclosingBlocks(lines: readonly string[], line: number): readonly number[] {
  const blocks = [line];
  let indent = indentOf(lines[line] ?? '');
  for (let index = line - 1; index >= 0 && indent > 0; index--) {
    const text = lines[index] ?? '';
    // A line that starts with a closing bracket, such as `): Verdict =>`, continues the line above.
    if (indentOf(text) >= indent || /^\s*(?:$|[)\]}*/])/.test(text)) continue;
    indent = indentOf(text);
    blocks.push(index);
  }
  return blocks;
}

/** Returns the last line of the block that begins at `start` and contains the line `inside`. */
function blockEnd(lines: readonly string[], start: number, inside: number): number {
  const indent = indentOf(lines[start] ?? '');
  let last = inside;
  for (let index = inside + 1; index < lines.length; index++) {
    const text = lines[index] ?? '';
    if (text.trim() === '') continue;
    if (indentOf(text) < indent) return last;
    if (indentOf(text) === indent) return /^\s*[)\]}]/.test(text) ? index : last;
    last = index;
  }
  return last;
}

const indentOf = (text: string): number => text.search(/\S|$/);

const isComment = (text = ''): boolean => /^\s*\/\/|\*\/\s*$/.test(text);

/** The text of the comment right above a line. */
function commentAbove(lines: readonly string[], line: number): string | undefined {
  let first = line;
  const isBlock = /\*\/\s*$/.test(lines[line - 1] ?? '');
  if (isBlock) {
    do first--;
    while (first > 0 && !/^\s*\/\*/.test(lines[first] ?? ''));
  } else {
    while (/^\s*\/\//.test(lines[first - 1] ?? '')) first--;
  }
  const text = lines
    .slice(first, line)
    .map((each) => each.replace(/^\s*(?:\/\*+|\*(?!\/)|\/\/)? ?|\s*\*\/\s*$/g, ''))
    .join('\n')
    .trim();
  return text === '' ? undefined : text.replace(/(?<!\n)\n(?!\n| *- )/g, ' ');
}

/** Collects the comments on fields and message types, by name. */
export function commentedNames(
  sources: readonly Source[],
): Readonly<Record<'fields' | 'messages', ReadonlyMap<string, string>>> {
  const fields = new Map<string, string>();
  const messages = new Map<string, string>();
  const addIfAbsent = (
    comments: Map<string, string>,
    name: string | undefined,
    text: string,
  ): void => {
    if (name !== undefined && !comments.has(name)) comments.set(name, text);
  };
  for (const { lines } of sources) {
    for (const [index, line] of lines.entries()) {
      if (index === 0 || !isComment(lines[index - 1]) || isComment(line)) continue;
      const text = commentAbove(lines, index);
      if (text === undefined) continue;
      addIfAbsent(fields, /^\s*(?:readonly )?(\w+)\??: /.exec(line)?.[1], text);
      addIfAbsent(
        messages,
        /\btype: '([^']+)'/.exec(lines.slice(index, index + 3).join(' '))?.[1],
        text,
      );
    }
  }
  return { fields, messages };
}
