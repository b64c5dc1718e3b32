/** # The structure of the text that a command adds to its help */
import type { Command } from 'commander';
import { oneLine } from '../markdown.ts';

export interface HelpRow {
  readonly term: string;
  readonly meaning: string;
  readonly byDefault: string;
}

/** A paragraph, and the indented lines after it: either the rows of a table, or verbatim text. */
export interface HelpBlock {
  readonly topic: 'arguments' | 'description' | 'options' | 'examples' | 'exit codes';
  readonly prose: string;
  readonly rows: readonly HelpRow[];
  readonly verbatim: string;
}

/** An option, `key=VALUE meaning`. Other rows have two columns, separated by at least two spaces. */
const KEY_VALUE_ROW = /^([a-z]\S*=\S+)\s+(.*)/s;
const TWO_COLUMN_ROW = /^([\w.-][^\n]*?) {2,}(.*)/s;
const DEFAULT = / +\(([^()]*)\)$/m;

/** Returns what a command prints after Commander's own tables. The command's help is unusable afterwards. */
export function addedHelp(command: Command): string {
  const parts: string[] = [];
  command
    .configureHelp({ formatHelp: () => '' })
    .configureOutput({ writeOut: (text) => void parts.push(text) })
    .outputHelp();
  return parts.join('');
}

/** A block ends before an unindented line that follows a blank or indented line, and before "The exit code". */
export const parseHelp = (help: string): readonly HelpBlock[] =>
  help
    .trim()
    .split(/\n\n+(?=\S)|(?<=^ .*)\n(?=\S)|\n(?=The exit code)/m)
    .map(parseBlock);

function parseBlock(block: string): HelpBlock {
  const [prose = ''] = block.split(/^ /m, 1);
  const indented = block.slice(prose.length).replace(/^ {2}/gm, '');
  const lines = indented.split(/\n(?=\S)/);
  const empty = { prose: oneLine(prose), rows: [], verbatim: '' };
  if (prose.startsWith('The exit code')) return { ...empty, topic: 'exit codes' };
  if (prose.startsWith('Example')) return { ...empty, topic: 'examples', verbatim: indented };
  if (lines.every((line) => KEY_VALUE_ROW.test(line))) {
    return { ...empty, topic: 'options', rows: lines.map(optionRow) };
  }
  if (lines.every((line) => TWO_COLUMN_ROW.test(line))) {
    const topic = /^\w+:$/.test(empty.prose) ? 'arguments' : 'description';
    return { ...empty, topic, rows: lines.map(plainRow) };
  }
  const isAboutOptions = /^(?:Times may|.*system's own (?:options|settings))/.test(prose);
  return { ...empty, topic: isAboutOptions ? 'options' : 'description', verbatim: indented };
}

function optionRow(line: string): HelpRow {
  const [, term = '', rest = ''] = KEY_VALUE_ROW.exec(line) ?? [];
  const meaning = oneLine(rest.replace(DEFAULT, ';')).replace(/;$/, '');
  return { term, meaning, byDefault: DEFAULT.exec(rest)?.[1] ?? '' };
}

function plainRow(line: string): HelpRow {
  const [, term = '', rest = ''] = TWO_COLUMN_ROW.exec(line) ?? [];
  return { term, meaning: oneLine(rest), byDefault: '' };
}
