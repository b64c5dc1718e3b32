/** # For tests: sends a subject's obligations of liveness to the solver, one at a time */

import type { Part } from '../../../../prover/layered/checks.ts';
import { Discharger } from '../../../../prover/layered/discharge.ts';
import { withReading } from '../../../../prover/layered/reading.ts';
import type { LayeredSubject, SubjectLiveness } from '../../../../prover/layered/subject.ts';
import { Formulas } from '../../../../prover/liveness/formulas.ts';
import type { Derivation, Obligation } from '../../../../prover/liveness/obligation.ts';
import { derive } from '../../../../prover/liveness/rules.ts';
import { MalformedProof } from '../../../../prover/liveness/scope.ts';
import { proofOf } from '../../../../prover/liveness/theorems.ts';
import { Transitions } from '../../../../prover/liveness/transitions.ts';
import type { Solver } from '../../../../prover/smt/solver.ts';
import { cached } from '../../../../prover/smt/terms.ts';
import { Unsupported } from '../../../../prover/symbolic/context.ts';
import { livenessOf, subjectOf, type ToyClaim } from './toy.ts';

/** Queries about one protocol. A derivation has the obligations of one theorem. */
export interface Session {
  provesSafety(): Promise<boolean>;
  proves(derivation: Derivation, obligation: Obligation): Promise<boolean>;
  provesAll(derivation: Derivation): Promise<boolean>;
  /** Whether the premises of the obligation are found to be contradictory. */
  isVacuous(derivation: Derivation, obligation: Obligation): Promise<boolean>;
}

const TOY_EFFORT = 0.02;

async function every<Item>(items: readonly Item[], holds: (item: Item) => Promise<boolean>) {
  for (const item of items) if (!(await holds(item))) return false;
  return true;
}

/** Reads the protocol once, for any number of derivations. */
export function withSession<Result>(
  subject: LayeredSubject,
  solver: Solver,
  run: (session: Session) => Promise<Result>,
  effort = TOY_EFFORT,
): Promise<Result> {
  const discharger = new Discharger(solver, effort);
  const isProved = async (part: Part) => (await discharger.firstUnproved(part)) === undefined;
  return withReading({ subject, discharger }, ({ system, situation, parts: safetyParts }) => {
    const transitions = new Transitions(subject.proof, system, situation);
    const formulas = new Map<Derivation, Formulas>();
    function partsOf(derivation: Derivation, obligation: Obligation): readonly Part[] {
      const create = () => new Formulas(subject.proof, system, transitions, derivation);
      return cached(formulas, derivation, create).partsOf(obligation);
    }
    const session: Session = {
      provesSafety: () => every(safetyParts, isProved),
      proves: (derivation, obligation) => every(partsOf(derivation, obligation), isProved),
      provesAll: (derivation) =>
        every(derivation.obligations, (each) => session.proves(derivation, each)),
      isVacuous: (derivation, obligation) =>
        every(partsOf(derivation, obligation), (part) => discharger.isVacuous(part)),
    };
    return run(session);
  });
}

/** The obligations of a theorem, by default of the first. */
export const derivationOf = (
  liveness: SubjectLiveness,
  sentence = String(Object.keys(liveness.theorems)[0]),
): Derivation => derive(liveness, sentence, proofOf(liveness, sentence));

/** All reasons for which a toy's theorem is not proved. */
export async function rejectionsOf(claim: ToyClaim, solver: Solver): Promise<readonly string[]> {
  try {
    const derivation = derivationOf(livenessOf(claim));
    return await withSession(subjectOf(claim), solver, async (session) => {
      const rejections = (await session.provesSafety()) ? [] : ['the safety proof fails'];
      for (const obligation of derivation.obligations)
        if (!(await session.proves(derivation, obligation)))
          rejections.push(`${obligation.sentences.at(-1)}: ${obligation.demands}`);
      return [...new Set(rejections)];
    });
  } catch (error) {
    if (error instanceof MalformedProof || error instanceof Unsupported) return [error.message];
    throw error;
  }
}
