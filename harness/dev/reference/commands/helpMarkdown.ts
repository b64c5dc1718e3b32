/** # Help texts, arguments and options as markdown */
import type { Argument, Option } from 'commander';
import { blocks, code, escapeText, fence, table } from '../markdown.ts';
import type { HelpBlock, HelpRow } from './helpText.ts';

/** What a terminal shows as plain text, and a page as code: flags, settings, markers, paths and patterns. */
const CODE =
  /`[^`]+`|ironfleet [a-z ]+--help|(?<![\w-])--[a-z][a-z-]*|\b\w+=\w*|\[\[[A-Z ]+\]\]|\bNAME\.\S*\w|\b(?:harness|ironfleet)\/\S*\w|\(\?<.*\)/g;

export const helpProse = (text: string): string =>
  escapeText(text.replace(CODE, (span) => (span.startsWith('`') ? span : code(span))));

export const rowTable = (heading: string, rows: readonly HelpRow[]): string =>
  table(
    [heading, 'Meaning', 'Default', 'With `compatible=true`'],
    rows.map(({ term, meaning, byDefault }) => [
      code(term),
      helpProse(meaning),
      ...byDefault.split('; ').map(helpProse),
    ]),
  );

/** Captions that a page's headings and columns replace. */
const TERMINAL_ONLY = /^Examples?:$|^Options \(keys in any case\):$| The brackets show.*/;

export const blockMarkdown = ({ topic, prose, rows, verbatim }: HelpBlock): string =>
  blocks(
    helpProse(
      prose
        .replace(TERMINAL_ONLY, '')
        .replace(/^Examples?, (.)/, (_, first: string) => first.toUpperCase()),
    ),
    rowTable(topic === 'options' ? 'Option' : 'Name', rows),
    verbatim && fence('text', verbatim),
  );

const DESCRIBED_DEFAULT = / (?:\(default: | \()([^()]*)\)$/;

export function rowOf(item: Option | Argument): HelpRow {
  const { description, argChoices, defaultValue, defaultValueDescription } = item;
  const choices = argChoices === undefined ? '' : ` (${argChoices.map(code).join(', ')})`;
  return {
    term: 'flags' in item ? item.flags : item.name(),
    meaning: description.replace(DESCRIBED_DEFAULT, '') + choices,
    byDefault: String(
      defaultValueDescription ?? defaultValue ?? DESCRIBED_DEFAULT.exec(description)?.[1] ?? '',
    ),
  };
}
