/**
 * # Learns where the generated values of one field come from
 *
 * Two ids are equal only if one was copied from the other. Two durations, dice or hashes of the clock may be equal by
 * chance, and so may the numbers of two sequences. So only ids are renamed, each within its *domain*.
 */
import { without } from '../databases/rows.ts';
import { MAX_SEQUENCES, SEQUENCE_OFFSET } from '../databases/wire/contents.ts';
import { timeOf, UUIDS } from './values.ts';

/**
 * What is learnt from a twin. One with advanced sequences may differ in other ways, as when a request names an id, so
 * it shows only `ids`. One that differs only in its `clock` shows what depends on that.
 */
export type Lesson = 'all' | 'ids' | 'clock';

/** The domain of all random ids. That of a sequence is the offset by which a twin advances it. */
export const RANDOM_DOMAIN = 0;

/** A value with fewer random characters may recur by chance. */
export const MIN_RANDOM_LENGTH = 5;
const MAX_SAMPLES = 100;
/** Numbers that are further apart in twins are random, although they look like times. */
const MAX_TWIN_DISTANCE_MS = 86_400_000;
/** ULIDs, CUIDs, object ids and snowflakes contain a time, but are unique. */
const TIMED_ID = /^(?:[a-z]+_)?[\da-z]{17,27}$/i;

const numbersIn = (texts: readonly string[]): readonly number[] =>
  texts.flatMap((text) => text.match(/\d+/g) ?? []).map(Number);

const earliestTimeIn = (texts: readonly string[]): number =>
  texts.reduce((min, text) => Math.min(min, timeOf(text) ?? min), Number.POSITIVE_INFINITY);

const ascending = (a: number, b: number): number => a - b;

/**
 * Returns `undefined` unless the twin has a number of an advanced sequence. Otherwise returns the sequence's offset,
 * or `mixed` if that does not explain all differences.
 */
export function offsetBetween(
  texts: readonly string[],
  twinTexts: readonly string[],
): number | 'mixed' | undefined {
  const numbers = numbersIn(texts);
  const twinNumbers = numbersIn(twinTexts);
  const original = without(numbers, twinNumbers, String).toSorted(ascending);
  const advanced = without(twinNumbers, numbers, String).toSorted(ascending);
  const isOffset = (difference: number): boolean =>
    difference >= SEQUENCE_OFFSET && difference < SEQUENCE_OFFSET + MAX_SEQUENCES;
  const [offset = 0, ...others] = new Set(
    advanced.map((each, index) => each - (original[index] ?? Number.NaN)),
  );
  if (isOffset(offset) && others.length === 0) return offset;
  const samples = original.slice(0, MAX_SAMPLES);
  const hasAdvanced = advanced.some((each) => samples.some((other) => isOffset(each - other)));
  return hasAdvanced ? 'mixed' : undefined;
}

/** The part of `text` that remains without the start and the end that `other` has too. */
function distinctPart(text: string, other: string): string {
  let start = 0;
  while (start < text.length && text[start] === other[start]) start++;
  let fromEnd = 1;
  while (fromEnd <= text.length - start && text.at(-fromEnd) === other.at(-fromEnd)) fromEnd++;
  return text.slice(start, text.length - fromEnd + 1);
}

/** False for words, and for measurements such as `12.34567 ms`. */
function looksRandom(text: string, other: string): boolean {
  if (/^-?\d+\.\d+ ?[a-zµ]{0,2}$/.test(text)) return false;
  const runs = distinctPart(text, other).match(/[\da-z]+/gi) ?? [];
  return runs.some((run) => run.length >= MIN_RANDOM_LENGTH && /\d|.[A-Z]/.test(run));
}

export class ValueSource {
  #hasTimes = false;
  #sequence: number | undefined;
  /** Undefined as long as only times and sequences have differed. */
  #looksRandom: boolean | undefined;
  #mayCoincide = false;
  #dependsOnClock = false;
  /** The values of serial runs that a twin lacked, and all values of twins. */
  readonly #replaced = new Set<string>();
  readonly #inTwins = new Set<string>();

  /** Undefined if two values may be equal by chance. */
  get domain(): number | undefined {
    if (this.#mayCoincide || this.#dependsOnClock || this.#looksRandom === false) return undefined;
    return this.#sequence ?? RANDOM_DOMAIN;
  }

  /** True if a new value differs from those of `setup`. */
  get isAlwaysNew(): boolean {
    return !this.#mayCoincide && this.#looksRandom !== false;
  }

  timeOf(text: string): number | undefined {
    return this.#hasTimes ? timeOf(text) : undefined;
  }

  /** Returns true if the twin shows that some values are generated. */
  learn(texts: readonly string[], twinTexts: readonly string[], lesson: Lesson): boolean {
    const replaced = without(texts, twinTexts, String);
    const replacing = without(twinTexts, texts, String);
    if (lesson === 'clock') {
      this.#dependsOnClock ||= this.#withoutTimes(replaced).some(
        (text) => !TIMED_ID.test(text) && text.search(UUIDS) < 0,
      );
      return false;
    }
    const isSequence = this.#learnSequence(replaced, replacing, lesson);
    if (isSequence || lesson === 'ids') return isSequence;
    this.#learnTimes(replaced, replacing);
    this.#learnRandom(this.#withoutTimes(replaced), this.#withoutTimes(replacing), twinTexts);
    return replaced.length + replacing.length > 0;
  }

  #withoutTimes(texts: readonly string[]): readonly string[] {
    return texts.filter((text) => this.timeOf(text) === undefined);
  }

  #learnSequence(
    replaced: readonly string[],
    replacing: readonly string[],
    lesson: Lesson,
  ): boolean {
    // The digits of a random id may differ by any offset.
    if (this.#looksRandom) {
      const isNumber = (text: string): boolean => /^\d+$/.test(text);
      const offset = offsetBetween(replaced.filter(isNumber), replacing.filter(isNumber));
      this.#mayCoincide ||= typeof offset === 'number';
      return false;
    }
    const offset = offsetBetween(this.#withoutTimes(replaced), this.#withoutTimes(replacing));
    if (offset === undefined || (offset === 'mixed' && lesson === 'all')) return false;
    if (offset === 'mixed' || offset !== (this.#sequence ?? offset)) this.#mayCoincide = true;
    else this.#sequence = offset;
    return true;
  }

  #learnTimes(replaced: readonly string[], replacing: readonly string[]): void {
    const distanceMs = Math.abs(earliestTimeIn(replaced) - earliestTimeIn(replacing));
    this.#hasTimes ||= distanceMs < MAX_TWIN_DISTANCE_MS;
  }

  #learnRandom(
    replaced: readonly string[],
    replacing: readonly string[],
    twinTexts: readonly string[],
  ): void {
    for (const text of replaced) this.#replaced.add(text);
    for (const text of twinTexts) this.#inTwins.add(text);
    this.#mayCoincide ||= [...this.#replaced].some((text) => this.#inTwins.has(text));
    if (replaced.length + replacing.length === 0) return;
    // Sorting pairs values with a common start, such as the slugs of one title.
    const others = replacing.toSorted();
    this.#looksRandom ||= replaced.toSorted().some((text, index) => {
      const other = others[index] ?? text;
      return looksRandom(text, other) || looksRandom(other, text);
    });
  }
}
