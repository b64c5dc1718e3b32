/**
 * # A statement in one short line
 *
 * An ORM writes 600 characters where a person writes 60. A summary fills in the parameters and drops the noise first:
 * comments, quotes, qualifiers, aliases, and the ends of long lists.
 */
import type { DatabaseKind } from './databases/definitions.ts';

/** SQL of up to this many characters keeps all its lists. */
const SHORT = 60;
/** SQL of up to this many characters keeps the columns of an INSERT. */
const LONG = 140;
const MAX_LITERAL = 32;
/** A literal is cut only if it has more than this many further characters. */
const LITERAL_SLACK = 8;
const MAX_ITEMS = 3;
/** Maximum length of the title that replaces a Lua script. */
const MAX_TITLE = 44;
/** Characters beyond this length are ignored. */
const MAX_INPUT = 20_000;

const COMMON_TOKENS = String.raw`\s+|--.*\n|/\*[^]*?(?:\*/|$)|"(?:[^"]|"")*"?|[\p{L}\p{N}_]+`;
const TOKENS = {
  postgres: new RegExp(
    String.raw`${COMMON_TOKENS}|'(?:[^']|'')*'?|\$\d+|\$(\w*)\$[^]*?(?:\$\1\$|$)|[^]`,
    'gu',
  ),
  mariadb: new RegExp(
    String.raw`${COMMON_TOKENS}|'(?:[^'\\]|''|\\[^])*'?|\x60[^\x60]*\x60?|[^]`,
    'gu',
  ),
};

const isName = (token = ''): boolean => /^[\p{L}_][\p{L}\p{N}_]*$/u.test(token);

function truncateLiteral(literal: string): string {
  const characters = Array.from(literal);
  if (characters.length <= MAX_LITERAL + LITERAL_SLACK) return literal;
  return `${characters.slice(0, MAX_LITERAL).join('')}…${/['"]$/.exec(literal)?.[0] ?? ''}`;
}

/** Splits SQL into tokens and fills in the parameters. Each run of white space and comments becomes one space. */
export function tokensOf(
  text: string,
  parameters: readonly string[],
  kind: 'postgres' | 'mariadb',
  formatLiteral = truncateLiteral,
): string[] {
  const tokens: string[] = [];
  let unnumbered = 0;
  for (const [token] of text.slice(0, MAX_INPUT).matchAll(TOKENS[kind])) {
    const unquoted = token.slice(1, -1);
    if (/^(?:\s|--|\/\*)/.test(token)) {
      if (tokens.length > 0 && tokens.at(-1) !== ' ') tokens.push(' ');
    } else if (token[0] === (kind === 'mariadb' ? '`' : '"') && isName(unquoted)) {
      tokens.push(unquoted);
    } else {
      const index = kind === 'mariadb' && token === '?' ? unnumbered++ : parameterIndex(token);
      const value = parameters[index] ?? token;
      tokens.push(isName(value) ? value : formatLiteral(value));
    }
  }
  while ([' ', ';'].includes(tokens.at(-1) ?? '')) tokens.pop();
  return tokens;
}

const parameterIndex = (token: string): number =>
  /^\$\d+$/.test(token) ? Number(token.slice(1)) - 1 : -1;

/** Drops the schema `public`, and the table before each column if there is only one table. */
function withoutQualifiers(all: readonly string[]): readonly string[] {
  const without = (tokens: readonly string[], name: string | undefined): readonly string[] =>
    tokens.filter((token, position) =>
      token === '.'
        ? tokens[position - 1] !== name
        : token !== name || tokens[position + 1] !== '.',
    );
  const tokens = without(all, 'public');
  const qualifiers = new Set(
    tokens.filter((token, position) => isName(token) && tokens[position + 1] === '.'),
  );
  const [only] = qualifiers;
  // Tables are counted by the keywords before them. The UPDATE of `FOR UPDATE` precedes none.
  const tables = tokens.filter((token) => /^(?:from|join|update|into|using)$/i.test(token));
  const isLocking = tokens.some(
    (token, position) => /^for$/i.test(token) && /^update$/i.test(tokens[position + 2] ?? ''),
  );
  return qualifiers.size === 1 && tables.length - Number(isLocking) === 1
    ? without(tokens, only)
    : tokens;
}

/** The list that begins at `start`: the indexes of its commas, and of its end. */
function listAt(tokens: readonly string[], start: number) {
  const commas: number[] = [];
  let end = start;
  let depth = 0;
  for (; end < tokens.length; end++) {
    const token = tokens[end] ?? '';
    depth += Number(token === '(') - Number(token === ')');
    if (depth < 0 || (depth === 0 && /^(?:from|into|where|union|;)$/i.test(token))) break;
    if (depth === 0 && token === ',') commas.push(end);
  }
  return { commas, end: tokens[end - 1] === ' ' ? end - 1 : end };
}

/** Shortens the columns after SELECT and RETURNING. The result shows them anyway. */
function withShortLists(all: readonly string[]): readonly string[] {
  const tokens = [...all];
  for (let position = 0; position < tokens.length; position++) {
    if (!/^(?:select|returning)$/i.test(tokens[position] ?? '')) continue;
    const { commas, end } = listAt(tokens, position + 1);
    const items = [position, ...commas].map((before, index) =>
      tokens.slice(before + 1, commas[index] ?? end),
    );
    // A function call may have side effects, such as taking a lock.
    if (items.some((item) => item.includes('('))) continue;
    const shown = items
      .slice(0, items.length > MAX_ITEMS ? MAX_ITEMS - 1 : MAX_ITEMS)
      .map((item) => item.join('').replace(/ as [\p{L}\p{N}_]+ ?$/iu, ''));
    tokens.splice(
      position + 1,
      end - position - 1,
      `${shown.join()}${shown.length < items.length ? ', …' : ''}`,
    );
  }
  return tokens;
}

function summarizeSql(...args: Parameters<typeof tokensOf>): string {
  const tokens = withoutQualifiers(tokensOf(...args));
  const full = tokens.join('');
  if (full.length <= SHORT) return full;
  // Prisma adds these to every query.
  const short = withShortLists(tokens)
    .join('')
    .replace(/ AND 1=1(?=\))| OFFSET '?0'?$/g, '');
  if (short.length <= LONG) return short;
  // The values of an INSERT are more informative than its column names.
  return short.replace(/^(insert into \S+?) ?\([^()]*\)(?= ?values)/i, '$1 (…)');
}

/** The first sentence of a script's opening comment, or else the start of its code. */
function titleOf(script: string): string {
  const comment = /^"--(?:\[\[)? ?(.+?)(?:[.,] | \(| Input:|\]\]|"$)/.exec(script)?.[1];
  const title = comment ?? script.slice(1, -1);
  return `"${title.length > MAX_TITLE ? `${title.slice(0, MAX_TITLE).replace(/ \S{0,12}$/, '')}…` : title}"`;
}

/** Folds many keys with a common prefix, such as a queue's, into one pattern. */
function foldKeys(keys: readonly string[]): readonly string[] {
  if (keys.length < MAX_ITEMS) return keys;
  const named = keys.filter((key) => key !== '""');
  const parts = named[0]?.split(':') ?? [];
  const prefix = parts
    .map((_, index) => `${parts.slice(0, index + 1).join(':')}:`)
    .findLast((each) => named.every((key) => key.startsWith(each)));
  return prefix === undefined ? [...keys.slice(0, MAX_ITEMS - 1), '…'] : [`${prefix}*`];
}

/** `EVALSHA` of a known script is shown as `EVAL`, since a client uses both for the same call. */
function summarizeCommand(text: string): string {
  const words = text.slice(0, MAX_INPUT).match(/"(?:[^"\\]|\\.)*"?|\S+/g) ?? [];
  const [name = '', script = '', count, ...rest] = words;
  if (!/^EVAL(?:SHA)?(?:_RO)?$/.test(name)) return words.map(truncateLiteral).join(' ');
  const head = script.startsWith('"')
    ? [name.replace('SHA', ''), titleOf(script)]
    : [name, `${script.slice(0, 8)}…`];
  const keys = foldKeys(rest.slice(0, Number(count)));
  const args = rest.slice(Number(count));
  // Drops binary and empty arguments, and one that only repeats the prefix of the folded keys.
  const legible = args
    .filter((word) => !/^(?:0x|""$)/.test(word) && `${word}*` !== keys[0])
    .slice(0, MAX_ITEMS + 1);
  const more = legible.length < args.length ? ['…'] : [];
  return [...head, ...[...keys, ...legible].map(truncateLiteral), ...more].join(' ');
}

export const summarize = (
  kind: DatabaseKind,
  text: string,
  parameters: readonly string[],
): string => (kind === 'redis' ? summarizeCommand(text) : summarizeSql(text, parameters, kind));

/**
 * Matches SET, SHOW and the like, unless about isolation, autocommit, timeouts or durability; a SELECT of 1, of facts
 * about the server or from the catalogue; and the empty statement.
 */
const SQL_SETUP =
  /^(?:(?:set|show|use|reset|discard|deallocate)\b(?!.*\b(?:isolation|autocommit|\w*timeout|synchronous_commit)\b)|select (?:1(?: ?\+ ?1)?(?: as \w+)?|(?:\* from )?(?:version|current_schema|current_database|database)\(\)(?: as \w+)?|@@.*)$|select\b.*\b(?:pg_type|pg_class|pg_namespace|pg_range|information_schema)\b|$)/i;
const REDIS_SETUP =
  /^(?:auth|client|command|config|hello|info|ping|quit|readonly|script|select)\b/i;

/** True if the summarised statement only configures a session, tests the connection, or reads the catalogue. */
export const isSetup = (kind: DatabaseKind, summary: string): boolean =>
  (kind === 'redis' ? REDIS_SETUP : SQL_SETUP).test(summary);
