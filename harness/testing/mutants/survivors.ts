/**
 * # Ordinary mistakes that are known to survive
 *
 * A line each. They are named by their code and not by their place, so that they stay known when other code changes.
 */
import type { OrdinaryMistake } from './ordinary.ts';

const onOneLine = (code: string): string => code.replace(/\s+/g, ' ');

/** What is wrong, and in which function. */
export const describeMistake = ({ within, was, is }: OrdinaryMistake): string =>
  `${within}: ${is === '' ? `without ${onOneLine(was)}` : `${onOneLine(was)} → ${onOneLine(is)}`}`;

const lineOf = (mistake: OrdinaryMistake): string =>
  `${mistake.file} ${describeMistake(mistake)}${mistake.nth > 1 ? ` #${mistake.nth}` : ''}`;

export const isKnown = (known: readonly string[], mistake: OrdinaryMistake): boolean =>
  known.includes(lineOf(mistake));

/** What is known when all survivors of some files have been found anew. */
export function withSurvivors(
  known: readonly string[],
  files: readonly string[],
  survivors: readonly OrdinaryMistake[],
): readonly string[] {
  const others = known.filter((line) => !files.some((file) => line.startsWith(`${file} `)));
  return [...others, ...survivors.map(lineOf)].sort();
}
