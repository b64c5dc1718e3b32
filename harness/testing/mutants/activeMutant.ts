/**
 * # The active generated mutant
 *
 * Instrumented modules call this one at every mutation point; see `generatedMutants.ts`. Simulated programs run in
 * another thread, so the state is in shared memory. Tests and their servers get it from the environment.
 */
import { appendFileSync } from 'node:fs';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** The environment variable with the id of the active mutant. */
export const ACTIVE_VARIABLE = 'ACTIVE_MUTANT';
/** The environment variable that names a file for the ids of the mutants that are reached. */
export const REACHED_VARIABLE = 'REACHED_MUTANTS';

const STATE_KEY = 'the state of generated mutants';
const MAX_MUTANTS = 100_000;
/** Indexes into the state. From `REACHED` on, it has a flag for each mutant. */
const ACTIVE = 0;
const CALLS = 1;
const MAX_CALLS = 2;
const REACHED = 3;
/** The active id while a run only records which mutants it reaches. */
const NONE = -1;

const { [ACTIVE_VARIABLE]: activeInTest, [REACHED_VARIABLE]: reachedFile } = process.env;

const state =
  (Reflect.get(process, Symbol.for(STATE_KEY)) as Int32Array | undefined)
  ?? (getEnvironmentData(STATE_KEY) as Int32Array | undefined)
  ?? new Int32Array(new SharedArrayBuffer(4 * (REACHED + MAX_MUTANTS))).fill(
    Number(activeInTest ?? NONE),
    ACTIVE,
    ACTIVE + 1,
  );

// A simulated program has its own environment data. It finds the state here if its thread has loaded this module.
Reflect.set(process, Symbol.for(STATE_KEY), state);

/** Makes the threads that this one starts use its state. */
export const shareActiveMutant = (): void => setEnvironmentData(STATE_KEY, state);

/** Detects infinite loops: far more calls than the run makes without a mutant. The state holds 32-bit integers. */
const callLimit = (normalCalls: number): number =>
  Math.min(20_000_000 + 5 * normalCalls, 2 ** 31 - 1);

/** How often the latest run has passed a mutation point. */
export const callCount = (): number => state[CALLS] ?? 0;

/** True if mutant `id` is active. `matters` is false if the mutation would not change the result here. */
export function isActive(id: number, matters = true): boolean {
  const calls = callCount();
  if (state[ACTIVE] !== NONE) {
    if (activeInTest === undefined && calls === state[MAX_CALLS])
      throw new Error('the mutant does not terminate');
  } else if (matters && state[REACHED + id] === 0) {
    state[REACHED + id] = 1;
    if (reachedFile !== undefined) appendFileSync(reachedFile, `${id}\n`);
  }
  state[CALLS] = calls + 1;
  return id === state[ACTIVE];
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
): unknown => (isActive(id, (isResult ? value : Boolean(value)) !== forced) ? forced : value);

/** Calls `run` with mutant `id` active. `normalCalls` is its {@link callCount} without a mutant. */
export function withMutant<Result>(id: number, run: () => Result, normalCalls = 0): Result {
  state[ACTIVE] = id;
  state[CALLS] = 0;
  state[MAX_CALLS] = callLimit(normalCalls);
  try {
    return run();
  } finally {
    state[ACTIVE] = NONE;
  }
}

/** Calls `run` with no mutant active. Returns the mutants that would have made a difference. */
export function mutantsReachedBy(run: () => void): readonly number[] {
  const flags = state.subarray(REACHED).fill(0);
  state[CALLS] = 0;
  run();
  const ids: number[] = [];
  for (let id = flags.indexOf(1); id >= 0; id = flags.indexOf(1, id + 1)) ids.push(id);
  return ids;
}
