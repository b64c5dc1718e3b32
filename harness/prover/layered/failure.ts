/** # The first failure of a layered proof, before the search for a counterexample */
import { type Solver, SolverError } from '../smt/solver.ts';
import { TooLarge } from '../smt/terms.ts';
import { Unsupported } from '../symbolic/context.ts';
import type { LayeredCounterexample, LayeredUndecided } from './outcome.ts';

/** An outcome that a counterexample would replace. */
export interface Tentative extends LayeredUndecided {
  /** It runs after the proof's terms are cleared. */
  search?(solver: Solver, effort: number): Promise<LayeredCounterexample | undefined>;
}

export const undecided = (
  cause: LayeredUndecided['cause'],
  message: string,
  hint: string,
  location?: string,
): LayeredUndecided => ({ verdict: 'undecided', cause, message, hint, location });

/** Rethrows an error that is no limit of the prover or the solver. */
export function undecidedBy(error: unknown): LayeredUndecided {
  if (error instanceof Unsupported)
    return undecided('unsupported', error.message, error.hint, error.location);
  if (error instanceof SolverError)
    return undecided('solver', error.message, 'Try another --solver, or fewer --jobs.');
  if (error instanceof TooLarge)
    return undecided('solver', 'The formulas are too large.', 'Give large functions a contract.');
  throw error;
}

/** Checks several parts at a time, and returns the outcome of the first that fails. */
export async function firstFailure<Part, Failed>(
  parts: readonly Part[],
  jobs: number,
  check: (part: Part) => Promise<Failed | undefined>,
) {
  const outcomes: (Failed | undefined)[] = [];
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < parts.length && !outcomes.some(Boolean)) {
      const index = next++;
      outcomes[index] = await check(parts[index] as Part);
    }
  };
  const workers = await Promise.allSettled(Array.from({ length: jobs }, work));
  for (const worker of workers) if (worker.status === 'rejected') throw worker.reason;
  return outcomes.find(Boolean);
}
