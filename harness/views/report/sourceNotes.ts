/**
 * # What the source says
 *
 * Comments explain actions, fields, messages and clauses, and stand beside them. So a page quotes
 * them, with the lines that they are about. Sources here are formatted: what is inside of something
 * is indented.
 */
import type { Source, SourceLine } from '../../search/campaign/sourceLocation.ts';
import type { Note } from './pageData.ts';

/** How many lines of source are shown at most before and after the one that matters. */
const AROUND = 10;

/** A block with at least this many lines is shown without what is around it. */
const ENOUGH = 6;

/**
 * A line in its source: with the block that begins there, if one does, or else the nearest one around
 * it that has a comment or is long enough. What the comment above the block says comes with it.
 */
export function noteAt({ source, line }: SourceLine): Note {
  const { path: file, lines } = source;
  const lengthOf = (at: number): number => endOf(lines, at, line) - at + 1;
  const blocks = blocksAround(lines, line);
  const around = blocks.find((at) => isComment(lines[at - 1]) || lengthOf(at) >= ENOUGH);
  const start = lengthOf(line) > 2 ? line : (around ?? line);
  const first = Math.max(start, line - AROUND);
  const last = Math.min(endOf(lines, start, line), line + AROUND);
  const indent = indentOf(lines[start] ?? '');
  return {
    text: commentAbove(lines, start),
    file,
    line: first + 1,
    lines: lines.slice(first, last + 1).map((text) => text.slice(indent)),
    marked: line - first,
  };
}

/** Where the blocks begin that have a line in them, the innermost first: the line itself. */
function blocksAround(lines: readonly string[], line: number): readonly number[] {
  const blocks = [line];
  let indent = indentOf(lines[line] ?? '');
  for (let at = line - 1; at >= 0 && indent > 0; at--) {
    const text = lines[at] ?? '';
    // What a closing bracket begins with, such as `): Verdict =>`, goes on with what is above it.
    if (indentOf(text) >= indent || /^\s*(?:$|[)\]}*/])/.test(text)) continue;
    indent = indentOf(text);
    blocks.push(at);
  }
  return blocks;
}

/** The last line of a block that has `inside` in it. */
function endOf(lines: readonly string[], start: number, inside: number): number {
  const indent = indentOf(lines[start] ?? '');
  let last = inside;
  for (let at = inside + 1; at < lines.length; at++) {
    const text = lines[at] ?? '';
    if (text.trim() === '') continue;
    if (indentOf(text) < indent) return last;
    if (indentOf(text) === indent) return /^\s*[)\]}]/.test(text) ? at : last;
    last = at;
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

/** What comments say of fields and of types of messages, by their names. */
export function commentedNames(
  sources: readonly Source[],
): Readonly<Record<'fields' | 'messages', ReadonlyMap<string, string>>> {
  const fields = new Map<string, string>();
  const messages = new Map<string, string>();
  const keep = (into: Map<string, string>, name: string | undefined, text: string): void => {
    if (name !== undefined && !into.has(name)) into.set(name, text);
  };
  for (const { lines } of sources) {
    for (const [at, line] of lines.entries()) {
      if (at === 0 || !isComment(lines[at - 1]) || isComment(line)) continue;
      const text = commentAbove(lines, at);
      if (text === undefined) continue;
      keep(fields, /^\s*(?:readonly )?(\w+)\??: /.exec(line)?.[1], text);
      keep(messages, /\btype: '([^']+)'/.exec(lines.slice(at, at + 3).join(' '))?.[1], text);
    }
  }
  return { fields, messages };
}
