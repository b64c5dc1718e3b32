/** # What the proof of a service shows, as sentences for its verdict and for the manual */

import { isStated } from '../../../refinement/framework/proof/conditions.ts';
import { theoremOf } from '../../../refinement/framework/proof/statement.ts';
import type { LayeredSubject } from '../layered/subject.ts';
import { type InvariantStatus, statusOf } from '../services/numberedInvariants.ts';
import { NO_EXCEPTION } from '../systems/subject.ts';
import { formatUnprovedLiveness, includesLiveness } from './livenessTheorems.ts';
import { mergeItems } from './report.ts';
import type { ServiceClaim } from './serviceClaim.ts';

export const THEOREM_HEADING =
  'Theorem: every behaviour, of any length, maps to states of the specification such that';

export const INVARIANTS_HEADING =
  "Numbered invariants that the proof's conditions imply (for these, trust the proof, too):";

export function sentencesOf({ name, proof }: LayeredSubject): readonly string[] {
  if (!isStated(proof)) throw new TypeError(`the proof for ${name} has no statement`);
  const tables = [...Object.values(theoremOf(proof.statement)), proof.statement.steps ?? {}];
  return [...tables.flatMap(Object.keys), NO_EXCEPTION];
}

export const formatTheorem = ({ variants }: ServiceClaim): readonly string[] =>
  mergeItems(
    variants.map(({ subject }) => subject),
    sentencesOf,
    ({ name }) => name,
  );

export const invariantsOf = ({ numbered, variants }: ServiceClaim): InvariantStatus =>
  statusOf(
    numbered,
    variants.map(({ subject }) => subject.proof),
  );

const listIfAny = (numbers: readonly string[], note: string): readonly string[] =>
  numbers.length === 0 ? [] : [`${numbers.join(', ')}: ${note}`];

export function formatProvedInvariants(claim: ServiceClaim): readonly string[] {
  const { proved, restated } = invariantsOf(claim);
  const having = (difference: string) =>
    Object.keys(restated).filter((number) => restated[number] === difference);
  return [
    ...listIfAny(proved, 'as campaigns check them'),
    ...[...new Set(Object.values(restated))].flatMap((difference) =>
      listIfAny(having(difference), difference),
    ),
  ];
}

export function formatTested(claim: ServiceClaim): readonly string[] {
  const { tested } = invariantsOf(claim);
  return [
    ...formatUnprovedLiveness(claim),
    ...claim.tested,
    ...(tested.length === 0 ? [] : [`the invariants ${tested.join(', ')}`]),
  ];
}

export const trustedIn = (claim: ServiceClaim): readonly string[] => [
  ...claim.trusted,
  ...(includesLiveness(claim) ? claim.trustedForLiveness : []),
];
