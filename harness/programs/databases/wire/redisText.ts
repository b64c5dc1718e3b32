/** # Formats Redis commands and replies for display */
import { contentOf, isAggregate, isError, keywordOf, pairsOf, type RespValue } from './resp.ts';
import {
  HIDDEN_PASSWORD,
  hexOf,
  isBinary,
  MAX_ROWS_SHOWN,
  MAX_VALUE_LENGTH,
  OMITTED,
  oneLine,
  truncate,
  utf8Of,
} from './text.ts';

const MAX_SCRIPT_LENGTH = 200;

/** Higher than the limit for rows, because the items of a reply are often the fields of one record. */
export const MAX_ITEMS_SHOWN = 10;

const PASSWORD_SETTING = /^(REQUIREPASS|MASTERAUTH|PRIMARYAUTH|TLS-.*-PASS)$/;

function stringText(bytes: Buffer): string {
  const text = utf8Of(bytes);
  if (isBinary(text)) return hexOf(bytes);
  return `"${truncate(JSON.stringify(text).slice(1, -1), MAX_VALUE_LENGTH - 2)}"`;
}

function wordText({ bytes }: RespValue): string {
  const text = utf8Of(bytes);
  return /^[!#-&(-~][!-~]*$/.test(text) ? truncate(text, MAX_VALUE_LENGTH) : stringText(bytes);
}

export const scriptText = (script: Buffer): string =>
  JSON.stringify(oneLine(script.toString('utf8', 0, 10 * MAX_SCRIPT_LENGTH), MAX_SCRIPT_LENGTH));

function isPassword(name: string, words: readonly RespValue[], index: number): boolean {
  const before = (distance: number) => keywordOf(words[index - distance]);
  switch (name) {
    case 'AUTH':
      return index > 1 || words.length !== 3;
    case 'HELLO':
      return before(2) === 'AUTH';
    case 'MIGRATE':
      return before(1) === 'AUTH' || before(2) === 'AUTH2';
    case 'CONFIG':
      return PASSWORD_SETTING.test(before(1));
    case 'ACL':
      return /^[<>#!]/.test(before(0));
    default:
      return false;
  }
}

/** `script.text` replaces the word at `script.index`. */
export function commandText(
  { items, length }: RespValue,
  script?: { readonly index: number; readonly text: string },
): string {
  const name = keywordOf(items[0]);
  const words = items.map((word, i) => {
    if (i === 0) return wordText(word).replace(/^[\w.-]+$/, (bare) => bare.toUpperCase());
    if (i === script?.index) return script.text;
    return isPassword(name, items, i) ? HIDDEN_PASSWORD : wordText(word);
  });
  return truncate([...words, ...(length > items.length ? [OMITTED] : [])].join(' '));
}

function aggregateText({ type, items, length }: RespValue): string {
  const texts = items.map((item, i) =>
    PASSWORD_SETTING.test(keywordOf(items[i - 1])) ? HIDDEN_PASSWORD : replyText(item),
  );
  const isMap = type === '%';
  const count = isMap ? length / 2 : length;
  const entries = isMap ? pairsOf(texts).map(([key, value]) => `${key}: ${value}`) : texts;
  const shown = entries.slice(0, count > MAX_ITEMS_SHOWN ? MAX_ROWS_SHOWN : count);
  if (shown.length < count) shown.push(`${OMITTED} ${count - shown.length} more`);
  return isMap ? `{${shown.join(', ')}}` : `[${shown.join(', ')}]`;
}

export function replyText(reply: RespValue): string {
  if (isAggregate(reply)) return truncate(aggregateText(reply));
  if (isError(reply)) return oneLine(reply.bytes.toString());
  switch (reply.type) {
    case '_':
      return 'null';
    case '#':
      return String(keywordOf(reply) === 'T');
    case '$':
    case '=':
      return stringText(contentOf(reply));
    default:
      return oneLine(utf8Of(reply.bytes), MAX_VALUE_LENGTH);
  }
}
