/**
 * # Decides the verdict of a layered proof
 *
 * It reads the protocol and its proof, checks safety, and then checks liveness, which presupposes safety. The first failure
 * ends the proof. It is `undecided`, unless a search finds a counterexample that the real code confirms.
 */
import { Discharger } from './layered/discharge.ts';
import { type Tentative, undecidedBy } from './layered/failure.ts';
import type { LayeredOutcome, LayeredPartial, LayeredProved, Property } from './layered/outcome.ts';
import { type OnProgress, progressByProperty } from './layered/progress.ts';
import { proveSafety } from './layered/proveSafety.ts';
import { type Reading, withReading } from './layered/reading.ts';
import type { LayeredSubject } from './layered/subject.ts';
import { proveLiveness } from './liveness/proveLiveness.ts';
import { isSentence } from './liveness/selection.ts';
import { formatSearchError } from './proof/searchError.ts';
import type { Solver } from './smt/solver.ts';

export interface LayeredOptions {
  readonly solver: Solver;
  /** Multiplies the solver's limits. */
  readonly effort?: number | undefined;
  /** The names of the parts to check. Then the verdict is at best `partial`. */
  readonly only?: readonly string[] | undefined;
  /** Default: both. Liveness presupposes safety, so alone it is at best `partial`. */
  readonly property?: Property | undefined;
  readonly onProgress?: OnProgress | undefined;
}

const PROVERS = { safety: proveSafety, liveness: proveLiveness };

function propertiesOf(
  { liveness }: LayeredSubject,
  { property }: LayeredOptions,
): readonly Property[] {
  const stated: readonly Property[] = liveness ? ['safety', 'liveness'] : ['safety'];
  return stated.filter((each) => property === undefined || each === property);
}

async function decide(
  reading: Reading,
  options: LayeredOptions,
): Promise<LayeredProved | LayeredPartial | Tentative> {
  const { subject, system, actions, discharger } = reading;
  const properties = propertiesOf(subject, options);
  const progress = progressByProperty(properties, options.onProgress);
  const checked: string[] = [];
  const known = [...actions];
  for (const property of properties) {
    const result = await PROVERS[property](reading, options.only, progress[property]);
    if (result.verdict === 'undecided')
      return property === 'liveness' ? { ...result, property } : result;
    checked.push(...result.checked);
    known.push(...result.known);
  }
  const totals = {
    types: system.formattedTypes,
    obligations: discharger.obligations,
    queries: discharger.queries,
    checksLiveness: properties.includes('liveness'),
  };
  const isComplete = options.only === undefined && properties.includes('safety');
  if (isComplete) return { verdict: 'proved', actions, ...totals };
  return { verdict: 'partial', checked: [...new Set(checked)], known, ...totals };
}

/** Returns a counterexample if there is a small one, and otherwise the failure itself. */
async function searchCounterexample(
  { search, ...failure }: Tentative,
  { solver, effort = 1, onProgress }: LayeredOptions,
): Promise<LayeredOutcome> {
  if (search === undefined) return failure;
  onProgress?.(0, 'searching for a counterexample');
  try {
    const found = await search(solver, effort);
    return found ? { ...found, property: failure.property } : failure;
  } catch (error) {
    return { ...failure, searchErrors: [formatSearchError('a counterexample', error)] };
  }
}

export async function proveLayered(
  subject: LayeredSubject,
  options: LayeredOptions,
): Promise<LayeredOutcome> {
  const { solver, effort = 1, only, property, onProgress } = options;
  const needsAllActions =
    property !== 'safety' && only?.some((name) => isSentence(subject.liveness, name));
  const discharger = new Discharger(solver, effort);
  const task = { subject, discharger, only: needsAllActions ? undefined : only };
  onProgress?.(0, 'reading the code');
  const outcome = await withReading(task, (reading) => decide(reading, options)).catch(undecidedBy);
  return outcome.verdict === 'undecided' ? searchCounterexample(outcome, options) : outcome;
}
