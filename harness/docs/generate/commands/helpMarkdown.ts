/** # Help texts, arguments and options as markdown */
import type { Argument, Option } from 'commander';
import { blocks, code, escapeText, fence, table } from '../markdown.ts';
import type { HelpBlock, HelpRow } from './helpText.ts';

/** What a terminal shows as plain text, and a page as code: flags, settings, markers, paths and patterns. */
const CODE =
  /`[^`]+`|(?<![\w-])--[a-z][a-z-]*|\b\w+=\w*|\[\[[A-Z ]+\]\]|\bNAME\.\S*\w|\b(?:harness|ironfleet)\/\S*\w|\(\?<.*\)/g;

export const helpProse = (text: string): string =>
  escapeText(text.replace(CODE, (span) => (span.startsWith('`') ? span : code(span))));

export const rowTable = (heading: string, rows: readonly HelpRow[]): string =>
  table(
    [heading, 'Meaning', 'Default'],
    rows.map(({ term, meaning, byDefault }) => [
      code(term),
      helpProse(meaning),
      helpProse(byDefault),
    ]),
  );

export const blockMarkdown = ({ topic, prose, rows, verbatim }: HelpBlock): string =>
  blocks(
    /^Examples?:$/.test(prose) ? '' : helpProse(prose),
    rowTable(topic === 'options' ? 'Option' : 'Name', rows),
    verbatim && fence('text', verbatim),
  );

const DESCRIBED_DEFAULT = / (?:\(default: | \()([^()]*)\)$/;

export function rowOf(item: Option | Argument): HelpRow {
  const { description, argChoices, defaultValue, defaultValueDescription } = item;
  const choices = argChoices === undefined ? '' : `: ${argChoices.map(code).join(', ')}`;
  return {
    term: 'flags' in item ? item.flags : item.name(),
    meaning: description.replace(DESCRIBED_DEFAULT, '') + choices,
    byDefault: String(
      defaultValueDescription ?? defaultValue ?? DESCRIBED_DEFAULT.exec(description)?.[1] ?? '',
    ),
  };
}
