/**
 * # Which ordinary mistake is made
 *
 * Modules with ordinary mistakes import this one and ask at each of them; see `ordinary.ts`.
 */
/** The mistake that is made; none while it is noted which mistakes the program reaches. */
let made: number | undefined;
const reached = new Set<number>();

/** How often a program may ask: many times as often as any behaviour does that ends. */
const MOST = 20_000_000;
let asked = 0;

/** Whether to make this mistake now. `matters` is false if the program would do the same with it. */
export function isMade(mistake: number, matters = true): boolean {
  if (made === undefined) {
    if (matters) reached.add(mistake);
  } else if (asked++ > MOST) throw new Error('with this mistake the program goes on for ever');
  return mistake === made;
}

/** The value of a condition that always counts as `fixed` with this mistake. */
export const fixedBy = (mistake: number, fixed: boolean, value: unknown): unknown =>
  isMade(mistake, Boolean(value) !== fixed) ? fixed : value;

/** Runs with a mistake. */
export function withMistake<Result>(mistake: number, run: () => Result): Result {
  made = mistake;
  asked = 0;
  try {
    return run();
  } finally {
    made = undefined;
  }
}

/** The mistakes that would make a difference somewhere in a run without any. */
export function reachedBy(run: () => void): readonly number[] {
  reached.clear();
  run();
  return [...reached];
}
