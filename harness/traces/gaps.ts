/**
 * # The verdict NOT GREEN
 *
 * A check that found no violation passes only if it has checked everything that the user named. A *gap* is something
 * named that it has not checked. Without `strict`, gaps are only notes.
 */

export interface Gap {
  /** What was not checked, as a sentence without a full stop. */
  readonly text: string;
  /** How to check it, or how to accept it, as a sentence without a full stop. */
  readonly remedy: string;
}

export const isNotGreen = (gaps: readonly Gap[], strict = true): boolean =>
  strict && gaps.length > 0;

export const checkExitCode = (isRefused: boolean, gaps: readonly Gap[], strict = true): 0 | 1 =>
  isRefused || isNotGreen(gaps, strict) ? 1 : 0;

/** The last lines of a report. */
export const formatGaps = (gaps: readonly Gap[], strict = true): readonly string[] =>
  gaps.flatMap(({ text, remedy }) => [
    `${strict ? 'NOT GREEN' : 'Note'}: ${text}.`,
    `  ${remedy}.`,
  ]);

/** The fields that every checker's `--json` has. */
export const gapsJson = (gaps: readonly Gap[], strict = true) => ({
  notGreen: isNotGreen(gaps, strict),
  gaps,
});
