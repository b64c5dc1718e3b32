/** # The solver's answers for single obligations of liveness */
import { Annotations } from '../../layered/annotations.ts';
import type { Part } from '../../layered/checks.ts';
import { Discharger } from '../../layered/discharge.ts';
import { InferredTypes } from '../../layered/inferredTypes.ts';
import { buildParts } from '../../layered/proveLayered.ts';
import { withHooks } from '../../layered/session.ts';
import type { LayeredSubject } from '../../layered/subject.ts';
import type { Solver } from '../../smt/solver.ts';
import { Unsupported } from '../../symbolic/context.ts';
import { Formulas } from '../formulas.ts';
import type { Derivation, Obligation } from '../obligation.ts';
import { derive } from '../rules.ts';
import { MalformedProof } from '../scope.ts';
import { Transitions } from '../transitions.ts';
import { livenessOf, subjectOf, THEOREM, type ToyClaim } from './toy.ts';

interface Session {
  isSafe(): Promise<boolean>;
  proverOf(derivation: Derivation): (obligation: Obligation) => Promise<boolean>;
}

const TOY_EFFORT = 0.02;

/** Reads the protocol once, for any number of derivations. */
export function withSession<Result>(
  subject: LayeredSubject,
  solver: Solver,
  run: (session: Session) => Promise<Result>,
  effort = TOY_EFFORT,
): Promise<Result> {
  const types = new InferredTypes(subject.maxLengths);
  const annotations = new Annotations(subject, types, false);
  const discharger = new Discharger(solver, effort);
  const areProved = async (parts: readonly Part[]): Promise<boolean> => {
    for (const part of parts) if (await discharger.firstUnproved(part)) return false;
    return true;
  };
  return withHooks(annotations, async () => {
    const { system, situation, parts } = await buildParts(subject, types, annotations, discharger);
    const transitions = new Transitions(subject.proof, system, situation);
    return run({
      isSafe: () => areProved(parts),
      proverOf(derivation) {
        const formulas = new Formulas(subject.proof, system, transitions, derivation);
        return (obligation) => areProved(formulas.partsOf(obligation));
      },
    });
  });
}

export const derivationOf = (claim: ToyClaim): Derivation =>
  derive(livenessOf(claim), THEOREM, claim.proof as never);

/** All reasons for which a toy's theorem is not proved. */
export async function objectionsTo(claim: ToyClaim, solver: Solver): Promise<readonly string[]> {
  try {
    const derivation = derivationOf(claim);
    return await withSession(subjectOf(claim), solver, async ({ isSafe, proverOf }) => {
      const objections = (await isSafe()) ? [] : ['the safety proof fails'];
      const isProved = proverOf(derivation);
      for (const obligation of derivation.obligations)
        if (!(await isProved(obligation)))
          objections.push(`${obligation.sentences.at(-1)}: ${obligation.demands}`);
      return objections;
    });
  } catch (error) {
    if (error instanceof MalformedProof || error instanceof Unsupported) return [error.message];
    throw error;
  }
}
