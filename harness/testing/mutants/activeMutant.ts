/**
 * # The active generated mutant
 *
 * Instrumented modules call this one at every mutation point; see `generatedMutants.ts`.
 */
/** `undefined` while a run only records which mutants it reaches. */
let activeId: number | undefined;
const reached = new Set<number>();

/** Detects infinite loops: far more calls than any terminating behaviour makes. */
const MAX_CALLS = 20_000_000;
let calls = 0;

/** True if mutant `id` is active. `matters` is false if the mutation would not change the result here. */
export function isActive(id: number, matters = true): boolean {
  if (activeId === undefined) {
    if (matters) reached.add(id);
  } else if (calls++ > MAX_CALLS) throw new Error('the mutant does not terminate');
  return id === activeId;
}

/** Returns `forced` if mutant `id` is active, and otherwise the condition's real value. */
export const forceCondition = (id: number, forced: boolean, value: unknown): unknown =>
  isActive(id, Boolean(value) !== forced) ? forced : value;

/** Calls `run` with mutant `id` active. */
export function withMutant<Result>(id: number, run: () => Result): Result {
  activeId = id;
  calls = 0;
  try {
    return run();
  } finally {
    activeId = undefined;
  }
}

/** Calls `run` with no mutant active. Returns the mutants that would have made a difference. */
export function mutantsReachedBy(run: () => void): readonly number[] {
  reached.clear();
  run();
  return [...reached];
}
