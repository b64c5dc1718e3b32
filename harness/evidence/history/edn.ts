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

/** An integer, with an optional bigint suffix. */
const INTEGER = /^([+-]?)(\d+)N?$/;

/** Normalises a form, so that equal values have equal strings. */
export function canonical(form: string): string {
  const [, sign, digits] = INTEGER.exec(form) ?? [];
  if (digits !== undefined) return sign === '-' && digits !== '0' ? form.replace('N', '') : digits;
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
