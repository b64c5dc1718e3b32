/** # The proof of one subject. This module is loaded from a build that contains a planted change. */
import type { LayeredOutcome } from '../../../prover/layered/outcome.ts';
import { proveLayered } from '../../../prover/layered/proveLayered.ts';
import { withTerms } from '../../../prover/proof/induction.ts';
import { rslSubjects } from '../../../prover/services/rsl.ts';
import type { Solver } from '../../../prover/smt/solver.ts';
import type { PlantedChange } from './change.ts';

const SUBJECTS = { rsl: rslSubjects, sht: rslSubjects };

export function proveChanged(
  { service, subject: name }: PlantedChange,
  solver: Solver,
): Promise<LayeredOutcome> {
  const subject = SUBJECTS[service].find((each) => name === undefined || each.name === name);
  if (subject === undefined) throw new Error(`${service} has no proof for ${name}`);
  // Several changes are tried at once, and their proofs must take turns.
  return withTerms(() => proveLayered(subject, { solver }));
}
