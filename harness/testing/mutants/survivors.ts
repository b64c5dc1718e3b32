/**
 * # Generated mutants that are known to survive
 *
 * Each has one line, which identifies it by its code rather than its location, so that unrelated edits do not
 * invalidate the list.
 */
import type { GeneratedMutant } from './generatedMutants.ts';

const onOneLine = (code: string): string => code.replace(/\s+/g, ' ');

/** Formats the enclosing function and the mutation. */
export const formatMutant = ({ within, was, is }: GeneratedMutant): string =>
  `${within}: ${is === '' ? `without ${onOneLine(was)}` : `${onOneLine(was)} → ${onOneLine(is)}`}`;

const lineOf = (mutant: GeneratedMutant): string =>
  `${mutant.file} ${formatMutant(mutant)}${mutant.nth > 1 ? ` #${mutant.nth}` : ''}`;

export const isKnown = (known: readonly string[], mutant: GeneratedMutant): boolean =>
  known.includes(lineOf(mutant));

/** Returns `known` with the entries for `files` replaced by `survivors`. */
export function withSurvivors(
  known: readonly string[],
  files: readonly string[],
  survivors: readonly GeneratedMutant[],
): readonly string[] {
  const others = known.filter((line) => !files.some((file) => line.startsWith(`${file} `)));
  return [...others, ...survivors.map(lineOf)].sort();
}
