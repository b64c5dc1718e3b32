/** # The search for a counterexample to an obligation that is not proved */
import type { Solver } from '../smt/solver.ts';
import { Annotations } from './annotations.ts';
import { findCallCounterexample } from './callCounterexample.ts';
import { CandidateSearch, type Target } from './candidates.ts';
import { locationOf, type TriedCall } from './checks.ts';
import { confirmAndShrink } from './confirmation.ts';
import type { LayeredCounterexample, StepCounterexample } from './outcome.ts';
import { withHooks } from './session.ts';
import { type Bounds, SmallModels } from './smallModels.ts';
import type { LayeredSubject } from './subject.ts';

interface Suspect extends Target {
  readonly location: string | undefined;
}

const SMALLEST: Bounds = { hosts: 2, entries: 1, facts: 2 };
const LARGER: readonly Bounds[] = [
  { hosts: 2, entries: 2, facts: 3 },
  { hosts: 3, entries: 2, facts: 3 },
];

/** Where an obligation that is not proved may be violated. */
interface Suspects {
  readonly steps: readonly Suspect[];
  readonly call?: TriedCall | undefined;
}

type Search<Input> = (input: Input) => Promise<LayeredCounterexample | undefined>;

/**
 * Searches ever larger systems. `inCall` is tried before the larger ones, which take long.
 * If nothing is found and a search has failed, this throws its error.
 */
export function searchSmallSystems(
  subject: LayeredSubject,
  solver: Solver,
  effort: number,
  inSystem: Search<CandidateSearch>,
  inCall?: Search<SmallModels>,
): Promise<LayeredCounterexample | undefined> {
  const annotations = new Annotations(subject, 'counterexample');
  const models = new SmallModels(subject, solver, effort);
  const within = (bounds: Bounds) => async () =>
    inSystem(new CandidateSearch(subject, annotations, models, bounds));
  return withHooks(annotations, async () => {
    const errors: unknown[] = [];
    for (const search of [within(SMALLEST), async () => inCall?.(models), ...LARGER.map(within)]) {
      const found = await search().catch((error) => void errors.push(error));
      if (found) return found;
    }
    if (errors.length > 0) throw errors[0];
    return undefined;
  });
}

/** Tries the steps in their order. */
export async function findCounterexample(
  subject: LayeredSubject,
  { steps, call }: Suspects,
  solver: Solver,
  effort: number,
): Promise<LayeredCounterexample | undefined> {
  if (steps.length === 0 && call === undefined) return undefined;
  const inSteps = async (candidates: CandidateSearch): Promise<StepCounterexample | undefined> => {
    for (const suspect of steps) {
      for await (const candidate of candidates.candidates(suspect)) {
        const confirmed = confirmAndShrink(subject, suspect.action, candidate);
        if (confirmed === undefined) continue;
        const { check, ...shown } = confirmed;
        const conditionLocation = check && locationOf(check);
        return { ...shown, partLocation: suspect.location, conditionLocation };
      }
    }
    return undefined;
  };
  const inCall = async (models: SmallModels) => call && findCallCounterexample(call, models);
  return searchSmallSystems(subject, solver, effort, inSteps, inCall);
}
