/**
 * # Learns which parts of a value are generated
 *
 * Two runs of one serial order, the *twins*, differ only in random numbers, clocks and sequences. What differs between
 * them is an id, a time or a token. A mask separates these from the rest, which must be equal; `renaming.ts` compares
 * them. A mask has one node for each path of a JSON value. All items of a list have one path.
 * After the twins `{id: "k3F", n: 1}` and `{id: "Zt7", n: 1}`, both values have the `keyOf` `{"id":*,"n":1}`.
 * A twin's *lesson* specifies which of its differences are generated: `all`, or only the `ids` from database sequences.
 * `clock` masks nothing more; it shows which values are computed from the time.
 */
import type { Difference } from '../../../spec/framework/difference.ts';
import { without } from '../databases/rows.ts';
import { offsetBetween } from './generatedValues.ts';
import { type Lesson, ValueSource } from './valueSource.ts';
import { isFields, MAX_DEPTH, parsed, textOf } from './values.ts';

const MAX_CANDIDATES = 100;
/** Stands for a masked value, and for all generated keys of an object. */
const ANY = '*';
const WORD = /[\p{L}\p{N}_:.+-]+/gu;

/** The items that are not equally frequent in both lists. */
const differing = (a: readonly string[], b: readonly string[]): readonly string[] => [
  ...without(a, b, String),
  ...without(b, a, String),
];

/** Words or keys of which some are generated. Only those that were the same in all twins are compared. */
class Vocabulary {
  readonly #seen = new Set<string>();
  readonly #varying = new Set<string>();

  get hasGenerated(): boolean {
    return this.#varying.size > 0;
  }

  /** `all` marks each differing word as generated. `ids` marks those with a digit, if a sequence has advanced. */
  learn(words: readonly string[], twinWords: readonly string[], lesson: Lesson): void {
    if (lesson === 'clock') return;
    for (const word of words) this.#seen.add(word);
    if (lesson === 'ids' && offsetBetween(words, twinWords) === undefined) return;
    for (const word of differing(words, twinWords))
      if (lesson === 'all' || /\d/.test(word)) this.#varying.add(word);
  }

  isGenerated(word: string): boolean {
    return this.hasGenerated && (this.#varying.has(word) || !this.#seen.has(word));
  }
}

export interface MaskOptions {
  /** True if no list has an order. Otherwise only those with generated fields have none, since they may be sorted by them. */
  readonly isUnordered: boolean;
  /** The paths at which only the generated words of a text are left out. */
  readonly texts?: RegExp;
  isIgnored(path: string): boolean;
}

/**
 * Why something is not compared. `varying`: the number of items differs between twins. `exact value`: it is an id or a
 * time, which is compared up to renaming.
 */
export type MaskReason = 'generated' | 'exact value' | 'varying' | 'ignored';

export interface GeneratedCell {
  readonly mask: Mask;
  /** Undefined for a key of an object, and for a text with generated words. */
  readonly source: ValueSource | undefined;
  readonly text: string;
}

/** A value, or an item of a collection within it. */
export interface MaskedRow {
  readonly parent: MaskedRow | undefined;
  /** See {@link Mask.keyOf}. */
  readonly key: string;
  readonly cells: GeneratedCell[];
}

export class Mask {
  readonly path: string;
  /** How the scalars at this path are generated. It has a `domain` unless they may be equal by coincidence. */
  readonly source = new ValueSource();
  readonly #options: MaskOptions;
  readonly #depth: number;
  readonly #children = new Map<string, Mask>();
  /** The property names of the objects at this path, which may be ids too. */
  readonly #keys = new Vocabulary();
  readonly #words: Vocabulary | undefined;
  #items: Mask | undefined;
  /** True if twins have a list in different orders, as when it is sorted by ids that it does not show. */
  #isShuffled = false;
  #reason: MaskReason | undefined;

  constructor(path: string, options: MaskOptions, depth = 0) {
    this.path = path;
    this.#options = options;
    this.#depth = depth;
    this.#words = options.texts?.test(path) ? new Vocabulary() : undefined;
    this.#reason = options.isIgnored(path) ? 'ignored' : undefined;
  }

  /** True if nothing of the value is compared. */
  get isLeftOut(): boolean {
    return this.#reason === 'ignored' || this.#reason === 'varying';
  }

  get hasGenerated(): boolean {
    if (this.isLeftOut) return false;
    return (
      this.#reason === 'generated'
      || this.#keys.hasGenerated
      || [this.#words, this.#items, ...this.#children.values()].some((each) => each?.hasGenerated)
    );
  }

  /** The masked paths at and below this one. */
  *entries(): Generator<readonly [path: string, reason: MaskReason]> {
    const isRenamed = this.#reason === 'generated' && this.source.domain !== undefined;
    if (this.#reason !== undefined) yield [this.path, isRenamed ? 'exact value' : this.#reason];
    if (this.isLeftOut) return;
    if (this.#isShuffled) yield [`order of ${this.path}`, 'varying'];
    if (this.#keys.hasGenerated) yield [`keys of ${this.path}`, 'generated'];
    if (this.#words?.hasGenerated) yield [`words of ${this.path}`, 'generated'];
    for (const child of this.#children.values()) yield* child.entries();
    if (this.#items) yield* this.#items.entries();
  }

  child(key: string): Mask {
    const name = this.#keys.isGenerated(key) ? ANY : key;
    const child =
      this.#children.get(name) ?? new Mask(`${this.path}.${name}`, this.#options, this.#depth + 1);
    this.#children.set(name, child);
    return child;
  }

  get #itemMask(): Mask {
    this.#items ??= new Mask(this.path, this.#options, this.#depth + 1);
    return this.#items;
  }

  /** Splits values by type. JSON in a string is parsed, and anything at `MAX_DEPTH` counts as a scalar. */
  #partsOf(values: readonly unknown[]) {
    const all = values.map(parsed);
    const isNested = (value: unknown): boolean =>
      this.#depth < MAX_DEPTH && typeof value === 'object' && value !== null;
    const nested = all.filter(isNested);
    return {
      scalars: all.filter((value) => !isNested(value)),
      lists: nested.filter(Array.isArray),
      fields: nested.filter(isFields).flatMap(Object.entries),
    };
  }

  /** Learns from all values that two twins have at this path. */
  learn(values: readonly unknown[], twinValues: readonly unknown[], lesson: Lesson): void {
    if (this.isLeftOut) return;
    if (values.length !== twinValues.length && lesson === 'all') {
      this.#reason = 'varying';
      return;
    }
    const one = this.#partsOf(values);
    const twin = this.#partsOf(twinValues);
    this.#learnScalars(one.scalars, twin.scalars, lesson);
    this.#learnLists(one.lists, twin.lists, lesson);
    const keysOf = ({ fields }: typeof one) => fields.map(([key]) => key);
    this.#keys.learn(keysOf(one), keysOf(twin), lesson);
    const byChild = new Map<Mask, readonly [unknown[], unknown[]]>();
    for (const [side, { fields }] of [one, twin].entries()) {
      for (const [key, value] of fields) {
        const child = this.child(key);
        const both = byChild.get(child) ?? [[], []];
        byChild.set(child, both);
        both[side]?.push(value);
      }
    }
    for (const [child, both] of byChild) child.learn(...both, lesson);
  }

  #learnLists(lists: readonly unknown[][], twinLists: readonly unknown[][], lesson: Lesson): void {
    if (lists.length + twinLists.length === 0) return;
    this.#itemMask.learn(lists.flat(), twinLists.flat(), lesson);
    if (lesson !== 'all' || this.#isUnordered) return;
    this.#isShuffled = without(lists, twinLists, (list) => this.#keyOfList(list)).length > 0;
  }

  get #isUnordered(): boolean {
    return this.#options.isUnordered || this.#isShuffled || this.#itemMask.hasGenerated;
  }

  #learnScalars(values: readonly unknown[], twinValues: readonly unknown[], lesson: Lesson): void {
    const isText = (value: unknown): value is string =>
      this.#words !== undefined && typeof value === 'string';
    const wordsIn = (all: readonly unknown[]): string[] =>
      all.filter(isText).flatMap((text) => text.match(WORD) ?? []);
    this.#words?.learn(wordsIn(values), wordsIn(twinValues), lesson);
    const textsOf = (all: readonly unknown[]): string[] =>
      all.filter((value) => !isText(value)).map(textOf);
    if (this.source.learn(textsOf(values), textsOf(twinValues), lesson)) this.#reason = 'generated';
  }

  /** Returns the value and the items of its collections as rows, each with its generated values. */
  split(value: unknown): readonly MaskedRow[] {
    const rows: MaskedRow[] = [];
    this.#addRow(value, undefined, rows);
    return rows;
  }

  #addRow(value: unknown, parent: MaskedRow | undefined, rows: MaskedRow[]): MaskedRow {
    const row = { parent, key: this.keyOf(value), cells: [] };
    rows.push(row);
    this.#addCells(value, row, rows);
    return row;
  }

  #addCells(original: unknown, row: MaskedRow, rows: MaskedRow[]): void {
    if (!this.hasGenerated) return;
    const value = parsed(original);
    if (this.#depth < MAX_DEPTH && Array.isArray(value)) {
      for (const item of this.#itemMask.hasGenerated ? value : [])
        this.#itemMask.#addRow(item, row, rows);
    } else if (this.#depth < MAX_DEPTH && isFields(value)) {
      for (const [key, field] of Object.entries(value)) {
        const child = this.child(key);
        if (!this.#keys.isGenerated(key)) child.#addCells(field, row, rows);
        else if (!child.isLeftOut)
          child.#addRow(field, row, rows).cells.push({ mask: this, source: undefined, text: key });
      }
    } else {
      const cell = this.#cellOf(value);
      if (cell) row.cells.push(cell);
    }
  }

  #cellOf(scalar: unknown): GeneratedCell | undefined {
    if (typeof scalar === 'string' && this.#words?.hasGenerated)
      return { mask: this, source: undefined, text: scalar };
    if (this.#reason !== 'generated' || scalar === null) return undefined;
    return { mask: this, source: this.source, text: textOf(scalar) };
  }

  /** Returns the innermost difference between two values that is not masked, if there is one. */
  difference(actualValue: unknown, expectedValue: unknown): Difference | undefined {
    if (this.keyOf(actualValue) === this.keyOf(expectedValue)) return undefined;
    const actual = parsed(actualValue);
    const expected = parsed(expectedValue);
    const here = { path: this.path, actual, expected };
    if (this.#depth >= MAX_DEPTH) return here;
    if (isFields(actual) && isFields(expected)) {
      const inFields = Object.keys({ ...actual, ...expected })
        .filter((key) => !this.#keys.isGenerated(key))
        .map((key) => this.child(key).difference(actual[key], expected[key]));
      return inFields.find(Boolean) ?? here;
    }
    if (!Array.isArray(actual) || !Array.isArray(expected)) return here;
    if (actual.length !== expected.length)
      return { path: `${this.path}.length`, actual: actual.length, expected: expected.length };
    const mask = this.#itemMask;
    const keyOf = (item: unknown): string => mask.keyOf(item);
    const [extra] = without(actual, expected, keyOf);
    return mask.difference(extra, mask.closestTo(extra, without(expected, actual, keyOf))) ?? here;
  }

  differingKeys(a: unknown, b: unknown): readonly string[] {
    const first = Object(parsed(a));
    const second = Object(parsed(b));
    return Object.keys({ ...first, ...second }).filter(
      (key) => this.child(key).keyOf(first[key]) !== this.child(key).keyOf(second[key]),
    );
  }

  /** Returns the one of the first candidates that differs in the fewest fields. */
  closestTo(value: unknown, candidates: readonly unknown[]): unknown {
    const distances = candidates
      .slice(0, MAX_CANDIDATES)
      .map((each) => this.differingKeys(value, each).length);
    return candidates[distances.indexOf(Math.min(...distances))];
  }

  /** Returns a text that is equal for two values if they differ only in what is masked. Null is never masked. */
  keyOf(original: unknown): string {
    if (this.isLeftOut) return ANY;
    const value = parsed(original);
    if (this.#depth < MAX_DEPTH && Array.isArray(value)) return this.#keyOfList(value);
    if (this.#depth < MAX_DEPTH && isFields(value)) {
      const fields = Object.entries(value).flatMap(([key, each]) => {
        const child = this.child(key);
        const name = this.#keys.isGenerated(key) ? ANY : JSON.stringify(key);
        return child.isLeftOut ? [] : `${name}:${child.keyOf(each)}`;
      });
      return `{${fields.sort().join()}}`;
    }
    if (typeof value === 'string' && this.#words?.hasGenerated) return this.#keyOfText(value);
    return this.#reason === 'generated' && value !== null ? ANY : String(JSON.stringify(value));
  }

  #keyOfList(items: readonly unknown[]): string {
    const mask = this.#itemMask;
    if (mask.isLeftOut) return ANY;
    const keys = items.map((item) => mask.keyOf(item));
    return `[${(this.#isUnordered ? keys.sort() : keys).join()}]`;
  }

  /** A token in Base64 has a varying number of words, so adjacent generated words count as one. */
  #keyOfText(text: string): string {
    const masked = text.replace(WORD, (word) => (this.#words?.isGenerated(word) ? '\0' : word));
    return JSON.stringify(masked.replace(/[/=]*\0[\0/=]*/g, ANY));
  }
}
