/**
 * # Templates of Jepsen operations
 *
 * Nearly all operations of a history have the same keys in the same order, and simple values. A template is a regular
 * expression for such maps, which reads them several times as fast as the parser does. It matches only values that are
 * normalised already, and returns what the parser would. Any other map is left to the parser.
 */
import { type EdnFields, type EdnParser, type EdnValue, NIL } from './edn.ts';

interface Syntax {
  readonly atom: string;
  readonly afterKey: string;
  readonly separator: string;
}

const INTEGER_OR_STRING = String.raw`0|-?[1-9]\d*|"[^"\\\0-\x1f]*"`;

const JSON_SYNTAX: Syntax = {
  atom: `${INTEGER_OR_STRING}|null|true|false`,
  afterKey: ': ?',
  separator: ', ?',
};

const EDN_SYNTAX: Syntax = {
  atom: String.raw`${INTEGER_OR_STRING}|nil|true|false|:[\w-]+`,
  afterKey: ' ',
  separator: ',? ',
};

/** Matches the keys that stand for themselves in a regular expression. */
const PLAIN_KEY = /^(?::[\w-]+|"[\w:-]+")$/;

const MAX_KEYS = 16;

/** The deepest value of a register is `[key [version [old new]]]`. */
const MAX_DEPTH = 3;

/** Matches an atom, or a pair of an atom and such a value. The groups alternate: a whole atom, and a pair's first. */
function valuePattern(syntax: Syntax, depth: number): string {
  const atom = `(${syntax.atom})`;
  if (depth === 0) return atom;
  return String.raw`(?:${atom}|\[${atom}${syntax.separator}${valuePattern(syntax, depth - 1)}\])`;
}

/** The fields of an operation that the check reads. */
export type FieldName = 'process' | 'type' | 'f' | 'value' | 'key' | 'time' | 'index';

export type KnownFields<Value> = Record<FieldName, Value | undefined>;

export const noFields = <Value>(): KnownFields<Value> => ({
  process: undefined,
  type: undefined,
  f: undefined,
  value: undefined,
  key: undefined,
  time: undefined,
  index: undefined,
});

export class OperationTemplate {
  readonly #pattern: RegExp;
  /** The number of the first group of each field's value. */
  readonly #groups: KnownFields<number>;

  private constructor(pattern: RegExp, groups: KnownFields<number>) {
    this.#pattern = pattern;
    this.#groups = groups;
  }

  /** Creates the template of maps with the keys of `fields`, if these are plain. */
  static of(
    fields: EdnFields,
    nameOf: (key: unknown) => FieldName | undefined,
  ): OperationTemplate | undefined {
    const keys = fields.filter((_, index) => index % 2 === 0);
    const isPlain = keys.every((key) => typeof key === 'string' && PLAIN_KEY.test(key));
    if (!isPlain || keys.length > MAX_KEYS) return undefined;
    const syntax = String(keys[0]).startsWith('"') ? JSON_SYNTAX : EDN_SYNTAX;
    const groups = noFields<number>();
    let group = 1;
    const entries = keys.map((key) => {
      const name = nameOf(key);
      if (name === undefined) return `${key}${syntax.afterKey}(?:${syntax.atom})`;
      const depth = name === 'value' ? MAX_DEPTH : 0;
      groups[name] = group;
      group += 2 * depth + 1;
      return `${key}${syntax.afterKey}${valuePattern(syntax, depth)}`;
    });
    return new OperationTemplate(
      new RegExp(`\\{${entries.join(syntax.separator)}\\}`, 'y'),
      groups,
    );
  }

  /** If the map at the parser's offset fits, skips it and returns its fields. */
  read(parser: EdnParser): KnownFields<EdnValue> | undefined {
    const pattern = this.#pattern;
    pattern.lastIndex = parser.offset;
    const match = pattern.exec(parser.text);
    if (match === null) return undefined;
    parser.offset = pattern.lastIndex;
    const groups = this.#groups;
    return {
      process: atomAt(match, groups.process),
      type: atomAt(match, groups.type),
      f: atomAt(match, groups.f),
      value: groups.value === undefined ? undefined : valueAt(match, groups.value),
      key: atomAt(match, groups.key),
      time: atomAt(match, groups.time),
      index: atomAt(match, groups.index),
    };
  }
}

function atomAt(match: RegExpExecArray, group: number | undefined): string | undefined {
  const atom = group === undefined ? undefined : match[group];
  return atom === 'null' ? NIL : atom;
}

const valueAt = (match: RegExpExecArray, group: number): EdnValue =>
  atomAt(match, group) ?? [valueAt(match, group + 1), valueAt(match, group + 2)];
