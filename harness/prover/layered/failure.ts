/** # The result of checking safety or liveness, before the search for a counterexample */
import { type Solver, SolverError } from '../smt/solver.ts';
import { TooLarge } from '../smt/terms.ts';
import { Unsupported } from '../symbolic/context.ts';
import type {
  FailedObligation,
  LayeredCounterexample,
  LayeredPartial,
  LayeredUndecided,
} from './outcome.ts';

export type Passed = { readonly verdict: 'passed' } & Pick<LayeredPartial, 'checked' | 'known'>;

/** A failure that stays `undecided` unless its `search` finds a counterexample. */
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

export function unproved(obligation: FailedObligation, hint: string): LayeredUndecided {
  const message = `There is neither a proof nor a small counterexample for "${obligation.condition}" and ${obligation.part}.`;
  return { ...undecided('unproved', message, hint, obligation.conditionLocation), obligation };
}

/** Turns a limit of the prover or the solver into an outcome. Rethrows any other error. */
export function undecidedBy(error: unknown): LayeredUndecided {
  if (error instanceof Unsupported)
    return undecided('unsupported', error.message, error.hint, error.location);
  if (error instanceof SolverError)
    return undecided('solver', error.message, 'Try another --solver, or fewer --jobs.');
  if (error instanceof TooLarge)
    return undecided('solver', 'The formulas are too large.', 'Give large functions a contract.');
  throw error;
}
