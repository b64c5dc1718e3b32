/** # The solver's answers for single obligations of liveness */
import { Annotations } from '../../layered/annotations.ts';
import type { Part } from '../../layered/checks.ts';
import { Discharger } from '../../layered/discharge.ts';
import { InferredTypes } from '../../layered/inferredTypes.ts';
import { withHooks } from '../../layered/session.ts';
import type { LayeredSubject, SubjectLiveness } from '../../layered/subject.ts';
import { buildParts } from '../../proveLayered.ts';
import type { Solver } from '../../smt/solver.ts';
import { Unsupported } from '../../symbolic/context.ts';
import { Formulas } from '../formulas.ts';
import type { Derivation, Obligation } from '../obligation.ts';
import { derive } from '../rules.ts';
import { MalformedProof } from '../scope.ts';
import { proofOf } from '../theorems.ts';
import { Transitions } from '../transitions.ts';
import { livenessOf, subjectOf, type ToyClaim } from './toy.ts';

type Decide = (obligation: Obligation) => Promise<boolean>;

export interface Session {
  isSafe(): Promise<boolean>;
  proverOf(derivation: Derivation): Decide;
  /** Decides whether the premises of an obligation are found to be false. */
  vacuityOf(derivation: Derivation): Decide;
  provesAll(derivation: Derivation): Promise<boolean>;
}

const TOY_EFFORT = 0.02;

async function every<Item>(
  items: readonly Item[],
  holds: (item: Item) => Promise<boolean>,
): Promise<boolean> {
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
  const types = new InferredTypes(subject.maxLengths);
  const annotations = new Annotations(subject, types, false);
  const discharger = new Discharger(solver, effort);
  const isProved = async (part: Part) => (await discharger.firstUnproved(part)) === undefined;
  return withHooks(annotations, async () => {
    const { system, situation, parts } = await buildParts(subject, types, annotations, discharger);
    const transitions = new Transitions(subject.proof, system, situation);
    const decide = (derivation: Derivation, holds: typeof isProved): Decide => {
      const formulas = new Formulas(subject.proof, system, transitions, derivation);
      return (obligation) => every(formulas.partsOf(obligation), holds);
    };
    return run({
      isSafe: () => every(parts, isProved),
      proverOf: (derivation) => decide(derivation, isProved),
      vacuityOf: (derivation) => decide(derivation, (part) => discharger.isVacuous(part)),
      provesAll: (derivation) => every(derivation.obligations, decide(derivation, isProved)),
    });
  });
}

/** By default that of the first theorem. */
export const derivationOf = (
  liveness: SubjectLiveness,
  sentence = String(Object.keys(liveness.theorems)[0]),
): Derivation => derive(liveness, sentence, proofOf(liveness, sentence));

/** All reasons for which a toy's theorem is not proved. */
export async function rejectionsOf(claim: ToyClaim, solver: Solver): Promise<readonly string[]> {
  try {
    const derivation = derivationOf(livenessOf(claim));
    return await withSession(subjectOf(claim), solver, async ({ isSafe, proverOf }) => {
      const rejections = (await isSafe()) ? [] : ['the safety proof fails'];
      const isProved = proverOf(derivation);
      for (const obligation of derivation.obligations)
        if (!(await isProved(obligation)))
          rejections.push(`${obligation.sentences.at(-1)}: ${obligation.demands}`);
      return [...new Set(rejections)];
    });
  } catch (error) {
    if (error instanceof MalformedProof || error instanceof Unsupported) return [error.message];
    throw error;
  }
}
