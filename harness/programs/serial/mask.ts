/**
 * # Learns which parts of a value are generated
 *
 * Two runs of one serial order, the *twins*, differ only in random numbers, clocks and sequences. What differs between
 * them is an id, a time or a token, and is left out of comparisons. A mask has one node for each path of a JSON value.
 * All items of a list have one path.
 */
import type { Difference } from '../../../spec/framework/difference.ts';
import { without } from '../databases/rows.ts';
import { SEQUENCE_OFFSET } from '../databases/wire/contents.ts';

/** Deeper values are compared as JSON text. */
const MAX_DEPTH = 20;
const MAX_CANDIDATES = 100;
/** Stands for a masked value, and for all generated keys of an object. */
const ANY = '*';
const WORD = /[\p{L}\p{N}_:.+-]+/gu;

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Caches and queues store JSON as text. */
function parsed(value: unknown): unknown {
  if (typeof value !== 'string' || !/^[[{]/.test(value)) return value;
  try {
    return JSON.parse(value);
  } catch {
    return value;
  }
}

/** The items that are not equally frequent in both lists. */
const differing = (a: readonly string[], b: readonly string[]): readonly string[] => [
  ...without(a, b, String),
  ...without(b, a, String),
];

const numbersIn = (texts: readonly string[]): ReadonlySet<number> =>
  new Set(texts.flatMap((text) => text.match(/\d+/g) ?? []).map(Number));

function hasAdvancedNumber(texts: readonly string[], twinTexts: readonly string[]): boolean {
  const numbers = numbersIn(texts);
  return [...numbersIn(twinTexts)].some(
    (each) => !numbers.has(each) && numbers.has(each - SEQUENCE_OFFSET),
  );
}

/** A twin with advanced sequences may differ in other ways, as when a request names an id. Only `ids` are learnt then. */
export type Lesson = 'all' | 'ids';

/** Words or keys of which some are generated. Only those that were the same in all twins are compared. */
class Vocabulary {
  readonly #seen = new Set<string>();
  readonly #varying = new Set<string>();

  get hasGenerated(): boolean {
    return this.#varying.size > 0;
  }

  learn(words: readonly string[], twinWords: readonly string[], lesson: Lesson): void {
    for (const word of words) this.#seen.add(word);
    if (lesson === 'ids' && !hasAdvancedNumber(words, twinWords)) return;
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

/** `varying`: the number of items differs between twins, so nothing of it is compared. */
export type MaskReason = 'generated' | 'varying' | 'ignored';

export class Mask {
  readonly path: string;
  readonly #options: MaskOptions;
  readonly #depth: number;
  readonly #children = new Map<string, Mask>();
  readonly #keys = new Vocabulary();
  readonly #words: Vocabulary | undefined;
  #items: Mask | undefined;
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

  /** The masked paths at and below this one. */
  *entries(): Generator<readonly [path: string, reason: MaskReason]> {
    if (this.#reason !== undefined) yield [this.path, this.#reason];
    if (this.isLeftOut) return;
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

  #partsOf(values: readonly unknown[]) {
    const all = values.map(parsed);
    const isNested = (value: unknown): boolean =>
      this.#depth < MAX_DEPTH && typeof value === 'object' && value !== null;
    const nested = all.filter(isNested);
    return {
      scalars: all.filter((value) => !isNested(value)),
      items: nested.filter(Array.isArray).flat(),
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
    if (one.items.length + twin.items.length > 0)
      this.#itemMask.learn(one.items, twin.items, lesson);
    this.#keys.learn(
      one.fields.map(([key]) => key),
      twin.fields.map(([key]) => key),
      lesson,
    );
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

  #learnScalars(values: readonly unknown[], twinValues: readonly unknown[], lesson: Lesson): void {
    const isText = (value: unknown): value is string =>
      this.#words !== undefined && typeof value === 'string';
    const wordsIn = (all: readonly unknown[]): string[] =>
      all.filter(isText).flatMap((text) => text.match(WORD) ?? []);
    this.#words?.learn(wordsIn(values), wordsIn(twinValues), lesson);
    const textsOf = (all: readonly unknown[]): string[] =>
      all.filter((value) => !isText(value)).map((value) => String(JSON.stringify(value)));
    const texts = textsOf(values);
    const twinTexts = textsOf(twinValues);
    if (
      lesson === 'all'
        ? differing(texts, twinTexts).length > 0
        : hasAdvancedNumber(texts, twinTexts)
    )
      this.#reason = 'generated';
  }

  /** Returns the innermost difference between two values that is not masked, if there is one. */
  difference(actualValue: unknown, expectedValue: unknown): Difference | undefined {
    if (this.keyOf(actualValue) === this.keyOf(expectedValue)) return undefined;
    const actual = parsed(actualValue);
    const expected = parsed(expectedValue);
    const here = { path: this.path, actual, expected };
    if (this.#depth >= MAX_DEPTH) return here;
    if (isFields(actual) && isFields(expected)) {
      const keys = Object.keys({ ...actual, ...expected }).filter(
        (key) => !this.#keys.isGenerated(key),
      );
      return (
        keys.map((key) => this.child(key).difference(actual[key], expected[key])).find(Boolean)
        ?? here
      );
    }
    if (!Array.isArray(actual) || !Array.isArray(expected)) return here;
    if (actual.length !== expected.length)
      return { path: `${this.path}.length`, actual: actual.length, expected: expected.length };
    const mask = this.#itemMask;
    const keyOf = (item: unknown): string => mask.keyOf(item);
    const [extra] = without(actual, expected, keyOf);
    return mask.difference(extra, mask.closestTo(extra, without(expected, actual, keyOf))) ?? here;
  }

  /** The fields in which two objects differ. */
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
    const hasGenerated = [...mask.entries()].some(([, reason]) => reason === 'generated');
    return `[${(this.#options.isUnordered || hasGenerated ? keys.sort() : keys).join()}]`;
  }

  /** A token in Base64 has a varying number of words, so adjacent generated words count as one. */
  #keyOfText(text: string): string {
    const masked = text.replace(WORD, (word) => (this.#words?.isGenerated(word) ? '\0' : word));
    return JSON.stringify(masked.replace(/[/=]*\0[\0/=]*/g, ANY));
  }
}
