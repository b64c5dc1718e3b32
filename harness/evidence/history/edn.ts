/**
 * # Reading EDN
 *
 * EDN is Clojure's data format, in which Jepsen writes histories. Values are kept as strings, so numbers lose no
 * precision. Two values are equal if their {@link canonical} strings are.
 */

export const NIL = 'nil';
export const EMPTY_STRING = '""';

const CLOSING_BRACKETS: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}' };
/** Whitespace, commas and comments are ignored. */
const SPACE = /(?:[\s,]|;[^\n]*(?:\n|$))*/y;
/** A number, symbol, keyword or character, or the tag before a form. */
const TOKEN = /#?(?:\\.)?[^\s,;()[\]{}"]*/suy;
const STRING = /"(?:[^"\\]|\\.)*"/suy;

function matchAt(pattern: RegExp, text: string, offset: number): number {
  pattern.lastIndex = offset;
  return pattern.test(text) ? pattern.lastIndex : offset;
}

/** Returns the offset of the next form or closing bracket, or the end of the text. */
export function skipToForm(text: string, offset: number): number {
  const next = matchAt(SPACE, text, offset);
  if (!text.startsWith('#_', next)) return next;
  // `#_` discards the next form.
  const end = endOfForm(text, skipToForm(text, next + 2));
  return end === undefined ? text.length : skipToForm(text, end);
}

/**
 * Returns the offset after the form at `start`, or `undefined` if the form is incomplete. Throws a SyntaxError on an
 * unmatched closing bracket.
 */
export function endOfForm(text: string, start: number): number | undefined {
  const open: string[] = [];
  for (let offset = start; offset < text.length; offset = skipToForm(text, offset)) {
    const first = text[offset] as string;
    const closing = CLOSING_BRACKETS[first];
    if (closing !== undefined) {
      open.push(closing);
      offset++;
      continue;
    }
    if (first === '"') {
      const end = matchAt(STRING, text, offset);
      if (end === offset) return undefined;
      offset = end;
    } else if (')]}'.includes(first)) {
      const expected = open.pop();
      if (expected !== first) throw new SyntaxError(`"${first}" has no matching opening bracket`);
      offset++;
    } else {
      const isNumber = text.startsWith('##', offset); // Such as `##Inf`.
      offset = matchAt(TOKEN, text, offset);
      if (offset === text.length) return undefined;
      // A tag is part of the form that follows it.
      if (first === '#' && !isNumber) continue;
    }
    if (open.length === 0) return offset;
  }
  return undefined;
}

/** Splits a collection into its forms. */
export function formsIn(collection: string): readonly string[] {
  const forms: string[] = [];
  let offset = skipToForm(collection, collection.search(/[([{]/) + 1);
  while (offset < collection.length - 1) {
    const end = endOfForm(collection, offset) as number;
    forms.push(collection.slice(offset, end));
    offset = skipToForm(collection, end);
  }
  return forms;
}

/** A number, with an optional suffix for arbitrary precision. */
const NUMBER = /^([+-]?)(\d+)(?:\.(\d*))?(?:e([+-]?\d+))?[NM]?$/i;

/** No double has a larger exponent. */
const MAX_EXPONENT = 400;

/** Writes a number without an exponent or needless zeros. */
function plainDecimal([
  form,
  sign,
  whole = '',
  fraction = '',
  exponent = '0',
]: RegExpExecArray): string {
  const shift = Number(exponent);
  if (Math.abs(shift) > MAX_EXPONENT)
    throw new SyntaxError(`the exponent of ${form} is beyond ${MAX_EXPONENT}`);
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
  if (!json.includes('\\')) return json;
  try {
    return JSON.stringify(JSON.parse(json));
  } catch {
    throw new SyntaxError('a string has an invalid escape; write a backslash as \\\\');
  }
}

/**
 * Normalises a form, so that equal values have equal strings. Numbers are equal if their values are, as `10` and `10.0`.
 * Throws a SyntaxError for an invalid string or number.
 */
export function canonical(form: string): string {
  if (form.startsWith('"')) return plainString(form);
  const number = NUMBER.exec(form);
  if (number !== null) return plainDecimal(number);
  const opening = /^(#\{|[([{])/.exec(form)?.[0];
  if (opening === undefined) return form;
  const forms = formsIn(form).map(canonical);
  if (opening === '#{') return `#{${forms.sort().join(' ')}}`;
  // A list equals a vector.
  if (opening !== '{') return `[${forms.join(' ')}]`;
  const entries = forms.flatMap((key, index) =>
    index % 2 === 0 ? [`${key} ${forms[index + 1]}`] : [],
  );
  return `{${entries.sort().join(' ')}}`;
}

/** Converts JSON to EDN. Object keys remain strings. */
export const jsonToEdn = (json: string): string =>
  json.replace(/"(?:[^"\\]|\\.)*"|:|\bnull\b/gsu, (part) =>
    part === ':' ? ' ' : part === 'null' ? NIL : part,
  );
