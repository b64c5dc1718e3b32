/**
 * # The outline of a module: its statements, and the parts of its descriptions
 *
 * The package has no parser for TypeScript, so the outline follows from tokens and brackets.
 */
import { type Token, tokensOf } from './tokens.ts';

/** A top-level statement, or a member of an object literal. */
export interface Item {
  /** The declared name or the key, `...` for a spread, or else empty. */
  readonly name: string;
  /** Its tokens, without comments. */
  readonly tokens: readonly Token[];
  /** The comments between the previous item and this one. */
  readonly comments: readonly Token[];
  /** The offsets of its code, which includes a comment at the end of its last line. */
  readonly start: number;
  readonly end: number;
}

const DECLARING = /^(?:const|let|var|function|class|interface|type|enum|namespace)$/;
const MODIFIER = /^(?:export|default|async|abstract|declare|\*)$/;

const nesting = ({ kind, text }: Token): number =>
  kind !== 'other' ? 0 : Number(/^(?:[([{]|\$\{)$/.test(text)) - Number(/^[)\]}]$/.test(text));

export class Outline {
  readonly text: string;
  readonly tokens: readonly Token[];
  /** The comments at the start of the file, unless they document a declaration. */
  readonly header: readonly Token[];
  /** All statements but imports. */
  readonly statements: readonly Item[];
  readonly imports: readonly Item[];
  readonly #comments: readonly Token[];

  constructor(text: string) {
    this.text = text;
    this.tokens = tokensOf(text);
    this.#comments = this.tokens.filter(({ kind, text }) => kind === 'comment' && text[0] === '/');
    const code = this.tokens.filter(({ kind }) => kind !== 'comment');
    const groups = split(code, (index) => this.#startsStatement(code, index));
    const all = this.#itemsOf(groups, 0, text.length, declaredName);
    const isImport = ({ tokens }: Item): boolean => tokens[0]?.text === 'import';
    const [first] = all;
    const header = first?.comments ?? [];
    const isAttached = !/\n\s*\n/.test(text.slice(header.at(-1)?.end, first?.start));
    this.header = first && !isImport(first) && isAttached ? [] : header;
    this.imports = all.filter(isImport);
    this.statements = all
      .filter((item) => !isImport(item))
      .map((item) => (item.comments === this.header ? { ...item, comments: [] } : item));
  }

  #startsStatement(code: readonly Token[], index: number): boolean {
    const [previous, token] = code.slice(index - 1, index + 1);
    if (previous === undefined || token === undefined) return false;
    if (previous.text === ';') return true;
    const isDeclaration =
      DECLARING.test(token.text) || /^(?:export|import|async)$/.test(token.text);
    return isDeclaration && this.text[token.start - 1] === '\n' && previous.text !== '=';
  }

  /** The parts of the description that a statement defines, if any. */
  partsOf({ tokens }: Item): readonly Item[] | undefined {
    for (const [index, { text }] of tokens.entries()) {
      const before = tokens[index - 1]?.text ?? '';
      if (text !== '{' || !/^[(=]$/.test(before)) continue;
      const members = this.#membersAt(tokens, index);
      const has = (part: string): boolean => members.some(({ name }) => name === part);
      if (tokens[index - 2]?.text === 'defineSystem' || (has('name') && has('messages')))
        return members;
    }
    return undefined;
  }

  /** The members of the object literal that ends a member's value, as in `on: {…}` or `worker: role({…})`. */
  membersOf({ tokens }: Item): readonly Item[] {
    const close = tokens.findLastIndex(({ text }) => !/^[,)]$/.test(text));
    let depth = 0;
    const open = tokens.slice(0, close + 1).findLastIndex((token) => {
      depth += nesting(token);
      return depth === 0;
    });
    const before = tokens.slice(1, open).map(({ text }) => text);
    // Other code in the value would be left out, such as the condition in `on: isFast ? {…} : {…}`.
    const isLiteral = /^:(?:\w+\(|\(?\w+\)?=>\()?$/.test(before.join(''));
    return isLiteral && tokens[open]?.text === '{' ? this.#membersAt(tokens, open) : [];
  }

  #membersAt(tokens: readonly Token[], open: number): readonly Item[] {
    let depth = 0;
    const length = tokens.slice(open).findIndex((token) => {
      depth += nesting(token);
      return depth === 0;
    });
    const inner = tokens.slice(open + 1, open + length);
    // The comma in `Map<string, number>` does not end a member.
    const groups = split(
      inner,
      (index) => inner[index - 1]?.text === ',' && !/^[<>|]/.test(inner[index + 1]?.text ?? ''),
    );
    const end = tokens[open + length]?.start ?? 0;
    return this.#itemsOf(groups, tokens[open]?.end ?? 0, end, keyOf);
  }

  #itemsOf(
    groups: readonly (readonly Token[])[],
    from: number,
    to: number,
    nameOf: (tokens: readonly Token[]) => string,
  ): readonly Item[] {
    let previousEnd = from;
    return groups.map((tokens, index) => {
      const start = tokens[0]?.start ?? from;
      const codeEnd = tokens.at(-1)?.end ?? to;
      const next = groups[index + 1]?.[0]?.start;
      const comments = this.#commentsIn(previousEnd, start);
      const trailing = this.#commentsIn(codeEnd, next ?? to).filter(
        (comment) => next === undefined || !this.text.slice(codeEnd, comment.start).includes('\n'),
      );
      previousEnd = trailing.at(-1)?.end ?? codeEnd;
      return { name: nameOf(tokens), tokens, comments, start, end: previousEnd };
    });
  }

  #commentsIn(from: number, to: number): readonly Token[] {
    return this.#comments.filter(({ start, end }) => from <= start && end <= to);
  }
}

/** Starts a new group at each token outside of brackets for whose index `isStart` holds. */
function split(
  tokens: readonly Token[],
  isStart: (index: number) => boolean,
): readonly (readonly Token[])[] {
  const groups: Token[][] = [];
  let depth = 0;
  for (const [index, token] of tokens.entries()) {
    if (index === 0 || (depth === 0 && isStart(index))) groups.push([]);
    groups.at(-1)?.push(token);
    depth += nesting(token);
  }
  return groups;
}

function declaredName(tokens: readonly Token[]): string {
  const [keyword, name] = tokens.filter(({ text }) => !MODIFIER.test(text));
  return DECLARING.test(keyword?.text ?? '') && name?.kind === 'name' ? name.text : '';
}

function keyOf([key]: readonly Token[]): string {
  if (key?.kind === 'string') return key.text.slice(1, -1).replace(/\\(.)/g, '$1');
  return key === undefined || key.text === '[' ? '' : key.text;
}

/** The names that a statement binds, also by destructuring. */
function boundBy({ name, tokens }: Item): readonly string[] {
  if (name !== '') return [name];
  if (!tokens.slice(0, 2).some(({ text }) => DECLARING.test(text))) return [];
  const pattern = tokens.slice(
    0,
    tokens.findIndex(({ text }) => text === '='),
  );
  return pattern.filter(({ kind }) => kind === 'name').map(({ text }) => text);
}

/** The statements that these tokens refer to, transitively. A name counts even if a local variable shadows it. */
function reachable(statements: readonly Item[], roots: readonly Token[]): ReadonlySet<Item> {
  const found = new Set<Item>();
  const pending = [roots];
  for (const tokens of pending) {
    const names = new Set(tokens.map(({ text }) => text));
    for (const statement of statements) {
      if (found.has(statement) || !boundBy(statement).some((name) => names.has(name))) continue;
      found.add(statement);
      pending.push(statement.tokens);
    }
  }
  return found;
}

/**
 * Replaces each description's `implementation` with spaces, and the statements that only it needs. All other code keeps
 * its position. With `keepsExports`, what other modules may import remains.
 */
export function withoutImplementation(text: string, keepsExports: boolean): string {
  const outline = new Outline(text);
  const { statements } = outline;
  const parts = statements
    .flatMap((statement) => outline.partsOf(statement) ?? [])
    .filter(({ name }) => name === 'implementation');
  const partTokens = parts.flatMap(({ tokens }) => tokens);
  const definitions = statements.filter((statement) => outline.partsOf(statement) === undefined);
  const used = reachable(definitions, partTokens);
  const isExported = ({ tokens }: Item): boolean => tokens[0]?.text === 'export';
  const roots = statements
    .filter((statement) => !used.has(statement) || (keepsExports && isExported(statement)))
    .flatMap(({ tokens }) => tokens)
    .filter((token) => !partTokens.includes(token));
  const needed = reachable(definitions, roots);
  return blanked(text, [...parts, ...[...used].filter((statement) => !needed.has(statement))]);
}

/** Replaces items and their comments with spaces. */
export const blanked = (text: string, items: readonly Item[]): string =>
  items.reduce((rest, { comments, start, end }) => {
    const from = comments[0]?.start ?? start;
    return rest.slice(0, from) + rest.slice(from, end).replace(/./g, ' ') + rest.slice(end);
  }, text);
