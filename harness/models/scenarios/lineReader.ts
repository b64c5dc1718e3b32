/**
 * # Reading the names and values of a line
 *
 * Reports print values in a notation that is neither JSON nor JavaScript, such as `Map {"k" → 2 bytes 00ff}`, and their
 * pages omit quotation marks. This reads all of these as *literals*, whose type is left to the value that they meet.
 */

/** `source` is the literal as it was written. A `word` has no quotation marks, and a `prefix` was cut off with `…`. */
export type Literal = { readonly source: string } & LiteralContent;

type LiteralContent =
  | { readonly kind: 'word' | 'string' | 'prefix'; readonly text: string }
  | { readonly kind: 'list' | 'set'; readonly items: readonly Literal[] }
  | { readonly kind: 'entries'; readonly entries: readonly (readonly [Literal, Literal])[] };

/** Such as `term 2`, `vote.term = 2` or `log[3] = "x"`. `name` is the whole path, as it was written. */
export interface FieldPattern {
  readonly name: string;
  readonly path: readonly Literal[];
  readonly value: Literal;
}

const END = /^(?:#|$)/;
const END_OF_ITEM = /^(?:[,#)\]}⟩]|$)/;
const NAME = /^(?!['`‘„])[^\s"“”#,:=→…()[\]{}⟨⟩]+/;
/** A name that may have spaces, because a sign follows it. */
const SIGNED_NAME = /^[^"'`‘“„#,:=→…()[\]{}⟨⟩!<>]+(?=[:=→])/;
const SIGN = /^(?:=>|=+|[:→])/;
/** It ends before the clock reading of a step. */
const WORD = /^(?!['`‘„])(?:(?!\sat\s+-?\d+\s*(?:#|$))[^"“”#,→…()[\]{}⟨⟩])+/;
/** A delimiter must follow. Otherwise the string was cut off, and the closing mark opens the next one. */
const QUOTED =
  /^(?:(["'`])(?:\\.|(?!\1)[^\\])*\1|[“„][^“”]*[“”]|‘.*?’)(?=[\s#,:=→()[\]{}⟨⟩]|$)(?![[{⟨]*["“])/;
const COLLECTION = /^(?:Set|Map|OrderedMap)\s*(?:\(\d+\)\s*)?\{/;
const CLOSING_BRACKETS: Readonly<Record<string, string>> = {
  '(': ')',
  '[': ']',
  '{': '}',
  '⟨': '⟩',
};

const VALUE_FORMS =
  'values are written as 1, "text", nothing, [1, 2], Set {1, 2}, Map {"k" → 1}, {term: 1} or 0x00ff';

const wordOf = (text: string): Literal => ({ kind: 'word', text, source: text });

/** Its methods throw a SyntaxError that says what to write. */
export class LineReader {
  /** What has not been read yet. */
  rest: string;

  constructor(line: string) {
    this.rest = line.trim();
  }

  get isAtEnd(): boolean {
    return END.test(this.rest);
  }

  get isAtEndOfItem(): boolean {
    return END_OF_ITEM.test(this.rest);
  }

  /** Reads the match of a pattern that starts with `^`. */
  take(pattern: RegExp): string | undefined {
    const text = pattern.exec(this.rest)?.[0];
    this.rest = this.rest.slice(text?.length).trimStart();
    return text?.trimEnd();
  }

  /** Reads one of these words, unless it is quoted. */
  keyword<const Word extends string>(...words: readonly Word[]): Word | undefined {
    const word = words.find((each) => each === NAME.exec(this.rest)?.[0]);
    if (word !== undefined) this.take(NAME);
    return word;
  }

  fail(help: string): never {
    throw new SyntaxError(
      `${this.isAtEnd ? 'the line ends early' : `unexpected \`${this.rest}\``}; ${help}`,
    );
  }

  /** What has been read since `rest` was `start`. */
  since(start: string): string {
    return start.slice(0, start.length - this.rest.length).trimEnd();
  }

  name(help = 'a name is missing'): string {
    return this.quoted() ?? this.take(NAME) ?? this.fail(help);
  }

  quoted(): string | undefined {
    const content = this.take(QUOTED)?.slice(1, -1);
    const json = content?.replace(/\\.|["\t]/g, (text) =>
      /^\\[^'`]/.test(text) ? text : JSON.stringify(text.at(-1)).slice(1, -1),
    );
    try {
      return json && JSON.parse(`"${json}"`);
    } catch {
      throw new SyntaxError('a string has the escapes of JSON, such as \\\\, \\n and \\u00ff');
    }
  }

  /** Reads items between commas, up to the bracket that closes `open`, if that has been read. */
  list<Item>(readItem: () => Item, open = ''): readonly Item[] {
    const items: Item[] = [];
    do if (!this.isAtEndOfItem) items.push(readItem());
    while (this.take(/^,(?!\s*,)/));
    const close = CLOSING_BRACKETS[open.at(-1) ?? ''] ?? '';
    if (!this.rest.startsWith(close))
      this.fail(this.isAtEnd ? `\`${close}\` is missing` : VALUE_FORMS);
    this.rest = this.rest.slice(close.length).trimStart();
    return items;
  }

  fields(open?: string): readonly FieldPattern[] {
    const fields = this.list(() => this.#field(), open);
    requireDistinct(fields.map(({ name }) => name));
    return fields;
  }

  value(): Literal {
    const start = this.rest;
    try {
      const literal = this.#literal();
      return this.rest.startsWith('…') ? this.fail('a report has cut this value off') : literal;
    } catch (error) {
      this.rest = start;
      const source = this.take(/^[^…].*?…(?=[\s,)]|$)/);
      if (source === undefined) throw error;
      return { kind: 'prefix', text: source.slice(0, -1), source };
    }
  }

  #field(): FieldPattern {
    const start = this.rest;
    const quoted = this.quoted();
    const names =
      quoted === undefined ? (this.take(SIGNED_NAME) ?? this.name()).split('.') : [quoted];
    const path = names.map(wordOf);
    for (let name = names.join('.'); ; name = this.since(start)) {
      const hasSign = this.#sign(name);
      const value = this.value();
      // In `log[3] = 1`, what looks like a list is an index.
      if (hasSign || value.kind !== 'list' || value.items.length !== 1 || this.isAtEndOfItem)
        return { name, path, value };
      path.push(
        ...value.items,
        ...(this.take(/^(?:\.[\w$]+)+/)
          ?.split('.')
          .slice(1)
          .map(wordOf) ?? []),
      );
    }
  }

  /** Reads the sign between a name and its value, and returns whether there is one. */
  #sign(name: string): boolean {
    const hasSign = this.take(SIGN) !== undefined;
    if (this.isAtEndOfItem || this.rest.startsWith('…'))
      throw new SyntaxError(`\`${name}\` needs a value, such as \`${name} 1\`; ${VALUE_FORMS}`);
    return hasSign;
  }

  #literal(): Literal {
    const start = this.rest;
    return { ...this.#content(), source: this.since(start) };
  }

  #content(): LiteralContent {
    const text = this.quoted();
    if (text !== undefined) return { kind: 'string', text };
    const open = this.take(COLLECTION) ?? this.take(/^[[{⟨]/);
    if (open === undefined)
      return { kind: 'word', text: this.take(WORD) ?? this.fail(VALUE_FORMS) };
    const kind = open.startsWith('Set') ? 'set' : 'list';
    if (kind === 'set' || !open.endsWith('{'))
      return { kind, items: this.list(() => this.#literal(), open) };
    const entries = this.list(() => this.#entry(), open);
    requireDistinct(entries.map(([key]) => key.source));
    return { kind: 'entries', entries };
  }

  #entry(): readonly [Literal, Literal] {
    const name = COLLECTION.test(this.rest)
      ? undefined
      : (this.take(SIGNED_NAME) ?? this.take(NAME));
    const key = name === undefined ? this.#literal() : wordOf(name);
    this.#sign(key.source);
    return [key, this.#literal()];
  }
}

function requireDistinct(names: readonly string[]): void {
  const repeated = names.find((name, index) => names.indexOf(name) < index);
  if (repeated !== undefined) throw new SyntaxError(`\`${repeated}\` has two values; keep one`);
}
