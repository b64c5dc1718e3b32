/**
 * # Reading EDN and JSON
 *
 * EDN is Clojure's data format, in which Jepsen writes histories. The parser reads each character once, and normalises
 * values so that equal ones have the same {@link textOf}. Numbers stay text, so they lose no precision. That rules out
 * `JSON.parse`, which rounds them to doubles.
 */

/** A vector or list, or the normalised text of any other value. */
export type EdnValue = string | readonly EdnValue[];

/** The keys and values of a map, alternating. An invalid value is an error only for a caller that needs it. */
export type EdnFields = readonly (EdnValue | SyntaxError)[];

export const NIL = 'nil';
export const EMPTY_STRING = '""';

export const textOf = (value: EdnValue): string =>
  typeof value === 'string' ? value : `[${value.map(textOf).join(' ')}]`;

/** Thrown if the text ends inside a form. */
export class IncompleteForm extends Error {}

const codeOf = (character: string): number => character.charCodeAt(0);
const QUOTE = codeOf('"');
const BACKSLASH = codeOf('\\');
const HASH = codeOf('#');
const UNDERSCORE = codeOf('_');
const SEMICOLON = codeOf(';');
const COMMA = codeOf(',');
const COLON = codeOf(':');
const SPACE = codeOf(' ');
const DELETE = 0x7f;
const PLUS = codeOf('+');
const MINUS = codeOf('-');
const ZERO = codeOf('0');
const NINE = codeOf('9');
const OPEN_LIST = codeOf('(');
const CLOSE_LIST = codeOf(')');
const OPEN_VECTOR = codeOf('[');
const CLOSE_VECTOR = codeOf(']');
const OPEN_MAP = codeOf('{');
const CLOSE_MAP = codeOf('}');

/** By ASCII code: 1 if the character ends a token. */
const ENDS_TOKEN = Uint8Array.from({ length: DELETE }, (_, code) =>
  Number(code <= SPACE || ',;()[]{}"'.includes(String.fromCharCode(code))),
);

const isWideSpace = (code: number): boolean => /\s/.test(String.fromCharCode(code));

/** The parser is recursive, and this keeps it within the stack. */
const MAX_DEPTH = 500;

/** Its methods throw an {@link IncompleteForm}, or a SyntaxError for an unmatched bracket. */
export class EdnParser {
  readonly text: string;
  offset = 0;
  /** In JSON, colons are white space and `null` is nil. */
  #isJson = false;
  /** Why a string, number or map in the current value is invalid. */
  #problem: string | undefined;

  constructor(text: string) {
    this.text = text;
  }

  /** Parses a text that is one value. Throws a SyntaxError or an {@link IncompleteForm} otherwise. */
  static parse(text: string, isJson: boolean): EdnValue {
    const parser = new EdnParser(`${text}\n`);
    parser.#isJson = isJson;
    const value = parser.#form(0);
    if (parser.text.slice(parser.offset).trim() !== '') throw new SyntaxError('more than a value');
    if (parser.#problem !== undefined) throw new SyntaxError(parser.#problem);
    return value;
  }

  /** Skips white space, commas, comments and discarded forms. Returns the code of the next character, or NaN. */
  skipToForm(depth = 0): number {
    const { text } = this;
    for (let { offset } = this; offset < text.length; offset++) {
      const code = text.charCodeAt(offset);
      if (code <= SPACE || code === COMMA || (code === COLON && this.#isJson)) continue;
      if (code > DELETE && isWideSpace(code)) continue;
      if (code === SEMICOLON) {
        offset = text.indexOf('\n', offset);
        if (offset < 0) break;
      } else if (code === HASH && text.charCodeAt(offset + 1) === UNDERSCORE) {
        this.offset = offset + 2;
        this.#form(depth + 1);
        offset = this.offset - 1;
      } else {
        this.offset = offset;
        return code;
      }
    }
    this.offset = text.length;
    return Number.NaN;
  }

  /**
   * Parses a map, or a Clojure record, which is a map after a tag. If its first key is a string, it is JSON. Returns
   * `undefined` if the next form is something else.
   */
  fields(): EdnFields | undefined {
    if (this.#next(0) === HASH) this.#token();
    if (this.#next(0) !== OPEN_MAP) return undefined;
    this.offset++;
    this.#isJson = this.#next(0) === QUOTE;
    const fields: (EdnValue | SyntaxError)[] = [];
    while (this.#next(0) !== CLOSE_MAP) {
      this.#problem = undefined;
      const value = this.#form(1);
      fields.push(this.#problem === undefined ? value : new SyntaxError(this.#problem));
    }
    this.offset++;
    this.#isJson = false;
    return fields;
  }

  #next(depth: number): number {
    const code = this.skipToForm(depth);
    if (Number.isNaN(code)) throw new IncompleteForm();
    return code;
  }

  #form(depth: number): EdnValue {
    if (depth > MAX_DEPTH) throw new SyntaxError(`a value is nested more than ${MAX_DEPTH} deep`);
    const code = this.#next(depth);
    switch (code) {
      case QUOTE:
        return this.#string();
      case OPEN_VECTOR:
        return this.#formsUntil(CLOSE_VECTOR, depth);
      case OPEN_LIST:
        return this.#formsUntil(CLOSE_LIST, depth);
      case OPEN_MAP:
        return this.#map(depth);
      case HASH:
        return this.#tagged(depth);
      case CLOSE_VECTOR:
      case CLOSE_LIST:
      case CLOSE_MAP:
        throw new SyntaxError(`"${String.fromCharCode(code)}" has no matching opening bracket`);
      default: {
        const token = this.#token();
        const isDigit = code >= ZERO && code <= NINE;
        if (isDigit || code === MINUS || code === PLUS) return this.#number(token);
        return this.#isJson && token === 'null' ? NIL : token;
      }
    }
  }

  #formsUntil(closingBracket: number, depth: number): EdnValue[] {
    const forms: EdnValue[] = [];
    this.offset++;
    while (this.#next(depth) !== closingBracket) forms.push(this.#form(depth + 1));
    this.offset++;
    return forms;
  }

  #map(depth: number): string {
    const forms = this.#formsUntil(CLOSE_MAP, depth).map(textOf);
    if (forms.length % 2 !== 0) this.#problem ??= 'a map has a key without a value';
    const entries = forms.flatMap((key, index) =>
      index % 2 === 0 ? `${key} ${forms[index + 1]}` : [],
    );
    return `{${entries.sort().join(' ')}}`;
  }

  /** Parses a set, a number such as `##Inf`, or a tag and its value. */
  #tagged(depth: number): string {
    const tag = this.#token();
    if (tag.startsWith('##')) return tag;
    if (tag === '#' && this.text.charCodeAt(this.offset) === OPEN_MAP)
      return `#{${this.#formsUntil(CLOSE_MAP, depth).map(textOf).sort().join(' ')}}`;
    const value = textOf(this.#form(depth + 1));
    return `${tag} ${tag === '#uuid' ? value.toLowerCase() : value}`;
  }

  /** Reads a number, symbol, keyword, character or tag. */
  #token(): string {
    const { text, offset: start } = this;
    let end = start + (text.charCodeAt(start) === BACKSLASH ? 2 : 1);
    for (; end < text.length; end++) {
      const code = text.charCodeAt(end);
      const isEnd = code < DELETE ? ENDS_TOKEN[code] === 1 : isWideSpace(code);
      if (!isEnd) continue;
      this.offset = end;
      return text.slice(start, end);
    }
    throw new IncompleteForm();
  }

  #string(): string {
    const { text, offset: start } = this;
    let isPlain = true;
    for (let end = start + 1; end < text.length; end++) {
      const code = text.charCodeAt(end);
      if (code === QUOTE) {
        this.offset = end + 1;
        const form = text.slice(start, end + 1);
        return isPlain ? form : this.#normalised(plainString, form);
      }
      if (code === BACKSLASH) end++;
      if (code === BACKSLASH || code < SPACE) isPlain = false;
    }
    throw new IncompleteForm();
  }

  #number(token: string): string {
    return PLAIN_INTEGER.test(token) ? token : this.#normalised(plainDecimal, token);
  }

  #normalised(normalise: (form: string) => string, form: string): string {
    try {
      return normalise(form);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      this.#problem ??= error.message;
      return form;
    }
  }
}

const PLAIN_INTEGER = /^(?:0|-?[1-9]\d*)$/;

/** A number, with an optional suffix for arbitrary precision. */
const NUMBER = /^([+-]?)(\d+)(?:\.(\d*))?(?:e([+-]?\d+))?[NM]?$/i;

/** No double has a larger exponent. */
const MAX_EXPONENT = 400;

/** Writes a number without an exponent or needless zeros. Returns any other token unchanged. */
function plainDecimal(token: string): string {
  const [, sign, whole, fraction = '', exponent = '0'] = NUMBER.exec(token) ?? [];
  if (whole === undefined) return token;
  const shift = Number(exponent);
  if (Math.abs(shift) > MAX_EXPONENT)
    throw new SyntaxError(`the exponent of ${token} is beyond ${MAX_EXPONENT}`);
  const zeros = '0'.repeat(Math.abs(shift));
  const digits = zeros + whole + fraction + zeros;
  const point = zeros.length + whole.length + shift;
  let end = digits.length;
  while (end > point && digits[end - 1] === '0') end--;
  const before = digits.slice(0, point).replace(/^0+(?=\d)/, '');
  const plain = end > point ? `${before}.${digits.slice(point, end)}` : before;
  return sign === '-' && plain !== '0' ? `-${plain}` : plain;
}

/** Writes a string as JSON does. EDN has the same escapes, but also allows control characters in a string. */
function plainString(form: string): string {
  const json = form.replace(/\p{Cc}/gu, (control) => JSON.stringify(control).slice(1, -1));
  try {
    return JSON.stringify(JSON.parse(json));
  } catch {
    throw new SyntaxError('a string has an invalid escape; write a backslash as \\\\');
  }
}
