/**
 * # Heuristics by which `valueSource.ts` recognises sequences, times and random ids
 *
 * They compare a field's values in a run and in its *twin*: a rerun with other random numbers, clocks or sequences.
 */
import { without } from '../databases/rows.ts';
import { MAX_SEQUENCES, SEQUENCE_OFFSET } from '../databases/wire/contents.ts';
import { timeOf, UUIDS } from './values.ts';

/** A value with fewer random characters may recur by chance. */
export const MIN_RANDOM_LENGTH = 5;
const MAX_SAMPLES = 100;
/** Numbers that are further apart in twins are random, although they look like times. */
const MAX_TWIN_DISTANCE_MS = 86_400_000;
/** ULIDs, CUIDs, object ids and snowflakes contain a time, but are unique. */
const TIMED_ID = /^(?:[a-z]+_)?[\da-z]{17,27}$/i;
/** Such as `12.34567 ms`. */
const MEASUREMENT = /^-?\d+\.\d+ ?[a-zµ]{0,2}$/;

export const isUniqueId = (text: string): boolean => TIMED_ID.test(text) || text.search(UUIDS) >= 0;

const IDENTIFIER_WORD =
  /^(?:id|number|num|nr|no|ref|reference|code|key|token|serial|name|invoice|order|ticket|receipt)s?$/i;

/**
 * Whether a generated value should be unique, such as `INV-1893456001`. Two rows often have the same time, so a plain
 * time counts only if it is a number, in a field with a name like `orderId`.
 */
export function isIdentifier(path: string, text: string, isTime: boolean): boolean {
  if (text.length < MIN_RANDOM_LENGTH || MEASUREMENT.test(text)) return false;
  if (!isTime) return /\d/.test(text) && !/\s|\d:\d\d/.test(text);
  const words = path.replace(/\.value$/, '').match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g);
  return /^\d+$/.test(text) && IDENTIFIER_WORD.test(words?.at(-1) ?? '');
}

export function areCloseTimes(texts: readonly string[], twinTexts: readonly string[]): boolean {
  const earliest = (all: readonly string[]): number =>
    all.reduce((min, text) => Math.min(min, timeOf(text) ?? min), Number.POSITIVE_INFINITY);
  return Math.abs(earliest(texts) - earliest(twinTexts)) < MAX_TWIN_DISTANCE_MS;
}

const numbersIn = (texts: readonly string[]): readonly number[] =>
  texts.flatMap((text) => text.match(/\d+/g) ?? []).map(Number);

/**
 * A twin advances each sequence by an offset of its own. Returns that offset if all differing numbers differ by it,
 * `mixed` if only some differ by such an offset, and otherwise `undefined`.
 */
export function offsetBetween(
  texts: readonly string[],
  twinTexts: readonly string[],
): number | 'mixed' | undefined {
  const numbers = numbersIn(texts);
  const twinNumbers = numbersIn(twinTexts);
  const original = without(numbers, twinNumbers, String).toSorted((a, b) => a - b);
  const advanced = without(twinNumbers, numbers, String).toSorted((a, b) => a - b);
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

/** Whether the differing part has a long run with a digit or an inner capital: `k3Fq9x`, but not `Pending`. */
function hasRandomPart(text: string, other: string): boolean {
  if (MEASUREMENT.test(text)) return false;
  const runs = distinctPart(text, other).match(/[\da-z]+/gi) ?? [];
  return runs.some((run) => run.length >= MIN_RANDOM_LENGTH && /\d|.[A-Z]/.test(run));
}

/** Sorting pairs the values that have a common start, such as the slugs of one title. */
export function differRandomly(texts: readonly string[], twinTexts: readonly string[]): boolean {
  const others = twinTexts.toSorted();
  return texts.toSorted().some((text, index) => {
    const other = others[index] ?? text;
    return hasRandomPart(text, other) || hasRandomPart(other, text);
  });
}
