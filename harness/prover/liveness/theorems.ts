/** # The theorems of liveness of a subject, each with the parts of its proof */
import type { Proof } from '../../../refinement/framework/liveness/proof.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Reading } from '../layered/reading.ts';
import type { SubjectLiveness } from '../layered/subject.ts';
import type { SymbolicSystem } from '../layered/symbolicSystem.ts';
import { reject } from '../symbolic/context.ts';
import { Formulas, type LivenessPart } from './formulas.ts';
import { requireGivenConstants } from './hostConstants.ts';
import type { Derivation, Obligation, Untyped } from './obligation.ts';
import { derive } from './rules.ts';
import { MalformedProof } from './scope.ts';
import { Transitions } from './transitions.ts';

export interface TheoremParts {
  readonly sentence: string;
  readonly derivation: Derivation;
  /** The theorem holds if these do, and those of the safety proof. */
  readonly parts: readonly LivenessPart[];
  /** If the premises of one of these are false, the assumptions contradict each other. */
  readonly probes: readonly LivenessPart[];
  readonly formulas: Formulas;
}

const malformed = (sentence: string, problem: string): MalformedProof =>
  new MalformedProof({ sentences: [sentence], near: undefined }, problem);

export function proofOf({ proofs }: SubjectLiveness, sentence: string): Proof<Untyped> {
  const [only, other] = Object.entries(proofs).filter(([words]) => sentence.includes(words));
  if (only === undefined || other !== undefined)
    throw malformed(sentence, 'does not have exactly one proof');
  return only[1];
}

function requireFairActionsExist(
  { fairness }: SubjectLiveness,
  { protocol }: SymbolicSystem,
): void {
  const local = protocol.actions.filter(
    ({ name, takesPacket }) => !takesPacket && name !== RESTART,
  );
  for (const [sentence, { actions }] of Object.entries(fairness)) {
    const unknown = actions.find((action) => !local.some(({ name }) => name === action));
    if (unknown !== undefined)
      throw malformed(
        sentence,
        `names \`${unknown}\`, which is no spontaneous action of the protocol`,
      );
  }
}

/** Builds the formulas of one theorem at a time. Throws `MalformedProof` or `Unsupported`. */
export function* theoremsOf(
  liveness: SubjectLiveness,
  { subject: { proof }, system, situation }: Reading,
  isNeeded: (obligation: Obligation) => boolean,
): Generator<TheoremParts> {
  requireFairActionsExist(liveness, system);
  requireGivenConstants(system, situation);
  const { version } = system.types;
  const transitions = new Transitions(proof, system, situation);
  for (const sentence of Object.keys(liveness.theorems)) {
    const derivation = derive(liveness, sentence, proofOf(liveness, sentence));
    const formulas = new Formulas(proof, system, transitions, derivation);
    const parts = derivation.obligations.filter(isNeeded).flatMap((each) => formulas.partsOf(each));
    const probes = derivation.probes.filter(isNeeded).flatMap((each) => formulas.partsOf(each));
    if (version !== system.types.version)
      reject(
        'a proof of liveness that widens a type',
        'Call functions with contracts only as the protocol does.',
      );
    yield { sentence, derivation, parts, probes, formulas };
  }
}
