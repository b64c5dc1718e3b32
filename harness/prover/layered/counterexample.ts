/** # The search for a counterexample to an obligation that is not proved */
import type { Solver } from '../smt/solver.ts';
import { TooLarge } from '../smt/terms.ts';
import { Unsupported } from '../symbolic/context.ts';
import { Annotations } from './annotations.ts';
import { type Bounds, CandidateSearch, type Target } from './candidates.ts';
import { locationOf } from './checks.ts';
import { confirmAndShrink } from './confirmation.ts';
import { InferredTypes } from './inferredTypes.ts';
import type { LayeredCounterexample } from './outcome.ts';
import { withHooks } from './session.ts';
import type { LayeredSubject } from './subject.ts';

export interface Suspect extends Target {
  readonly location: string | undefined;
}

const BOUNDS: readonly Bounds[] = [
  { hosts: 2, entries: 1, facts: 2 },
  { hosts: 2, entries: 2, facts: 3 },
  { hosts: 3, entries: 2, facts: 3 },
];

/** Tries the steps in their order, with ever larger collections. */
export async function findCounterexample(
  subject: LayeredSubject,
  suspects: readonly Suspect[],
  solver: Solver,
  effort: number,
): Promise<LayeredCounterexample | undefined> {
  const annotations = new Annotations(subject, new InferredTypes(), true);
  const search = async (): Promise<LayeredCounterexample | undefined> => {
    for (const bounds of BOUNDS) {
      const candidates = new CandidateSearch(subject, annotations, bounds);
      for (const suspect of suspects) {
        for await (const candidate of candidates.candidates(suspect, solver, effort)) {
          const confirmed = confirmAndShrink(subject, suspect.action, candidate);
          if (confirmed === undefined) continue;
          const { check, ...shown } = confirmed;
          return {
            ...shown,
            partLocation: suspect.location,
            conditionLocation: check && locationOf(check),
          };
        }
      }
    }
    return undefined;
  };
  try {
    return suspects.length === 0 ? undefined : await withHooks(annotations, search);
  } catch (error) {
    // The obligation stays unproved.
    if (error instanceof Unsupported || error instanceof TooLarge) return undefined;
    throw error;
  }
}
