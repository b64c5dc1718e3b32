/**
 * # The active generated mutant
 *
 * Instrumented modules call this one at every mutation point; see `generatedMutants.ts`.
 */

/** The active id while a run only records which mutants it reaches. */
const NONE = -1;

const state = { active: NONE, calls: 0, maxCalls: 0, reached: new Set<number>() };

/** Detects infinite loops: far more calls than the run makes without a mutant. */
const callLimit = (normalCalls: number): number => 20_000_000 + 5 * normalCalls;

/** How often the latest run has passed a mutation point. */
export const callCount = (): number => state.calls;

/** True if mutant `id` is active. `matters` is false if the mutation would not change the result here. */
export function isMutantActive(id: number, matters = true): boolean {
  if (state.active === NONE) {
    if (matters) state.reached.add(id);
  } else if (state.calls === state.maxCalls) throw new Error('the mutant does not terminate');
  state.calls++;
  return id === state.active;
}

/**
 * Returns `forced` if mutant `id` is active, and otherwise the condition's real value. With `isResult`, the value itself
 * may be used, like the last operand of `reply && decode(reply)`.
 */
export const forceCondition = (
  id: number,
  forced: boolean,
  value: unknown,
  isResult = false,
): unknown => (isMutantActive(id, (isResult ? value : Boolean(value)) !== forced) ? forced : value);

/** Calls `run` with mutant `id` active. `normalCalls` is its {@link callCount} without a mutant. */
export function withMutant<Result>(id: number, run: () => Result, normalCalls = 0): Result {
  state.active = id;
  state.calls = 0;
  state.maxCalls = callLimit(normalCalls);
  try {
    return run();
  } finally {
    state.active = NONE;
  }
}

/** Calls `run` with no mutant active. Returns the mutants that would have made a difference. */
export function mutantsReachedBy(run: () => void): readonly number[] {
  state.reached.clear();
  state.calls = 0;
  run();
  return [...state.reached];
}
