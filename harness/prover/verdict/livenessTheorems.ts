/** # The theorems of liveness of a service, as sentences for its verdict and for the manual */
import { plural } from '../../../impl/support/counts.ts';
import type { LayeredSubject } from '../layered/subject.ts';
import { derive } from '../liveness/rules.ts';
import { proofOf } from '../liveness/theorems.ts';
import { section } from './report.ts';
import type { ServiceClaim } from './serviceClaim.ts';

export const GENERAL_HEADING = 'Every theorem of liveness assumes this of the live hosts:';
const BRIEF_HEADING =
  'Theorems of liveness, for fair networks and clocks; --verbose lists the assumptions:';

/** refinement/framework/liveness/theorem.ts defines them. */
export const GENERAL_ASSUMPTIONS = [
  'weak fairness: if a fair group of actions stays enabled, the host takes its actions again and again',
  'fair loss: if one keeps sending messages of some kind to another, such messages keep arriving',
  'clocks pass every time, and finally are not set back',
];

export interface StatedTheorem {
  readonly theorem: string;
  /** The names of the variants that have it. */
  readonly modes: readonly string[];
  readonly assumptions: readonly string[];
  /** The fair groups that its proof uses, with their actions. */
  readonly fairness: readonly string[];
}

function theoremsIn({ liveness }: LayeredSubject): readonly Omit<StatedTheorem, 'modes'>[] {
  if (liveness === undefined) return [];
  return Object.entries(liveness.theorems).map(([theorem, { assumes }]) => {
    const { fair } = derive(liveness, theorem, proofOf(liveness, theorem));
    const fairness = Object.entries(liveness.fairness)
      .filter(([sentence]) => fair.has(sentence))
      .map(([sentence, { actions }]) => `${sentence} (${actions.join(', ')})`);
    return { theorem, assumptions: Object.keys(assumes), fairness };
  });
}

export function livenessTheoremsOf({ variants, property }: ServiceClaim): readonly StatedTheorem[] {
  const merged = new Map<string, StatedTheorem>();
  for (const { subject } of property === 'safety' ? [] : variants) {
    for (const theorem of theoremsIn(subject)) {
      const key = JSON.stringify(theorem);
      merged.set(key, { ...theorem, modes: [...(merged.get(key)?.modes ?? []), subject.name] });
    }
  }
  return [...merged.values()];
}

export const includesLiveness = ({ variants, property }: ServiceClaim): boolean =>
  property !== 'safety' && variants.some(({ subject }) => subject.liveness !== undefined);

export function formatLiveness(claim: ServiceClaim, isBrief: boolean): readonly string[] {
  if (!includesLiveness(claim)) return [];
  const format = ({ theorem, modes, assumptions, fairness }: StatedTheorem) => {
    const title =
      modes.length < claim.variants.length ? `${theorem} [${modes.join(', ')}]` : theorem;
    if (isBrief)
      return `${title}, given ${plural(assumptions.length, 'assumption')} and ${plural(fairness.length, 'fair group')}`;
    const premises = [
      ...section('Assumptions:', assumptions),
      ...section('Fair groups:', fairness),
    ];
    return [title, ...premises.map((line) => `  ${line}`)];
  };
  const theorems = livenessTheoremsOf(claim).flatMap(format);
  if (isBrief) return section(BRIEF_HEADING, theorems);
  const general = section(GENERAL_HEADING, GENERAL_ASSUMPTIONS);
  return [...section('Theorems of liveness:', theorems), ...general];
}

/** The part of liveness that the claim leaves out. */
export function formatUnprovedLiveness(claim: ServiceClaim): readonly string[] {
  if (claim.property === 'safety') return ['liveness, which --property safety leaves out'];
  const modes = claim.variants.flatMap(({ subject: { name, liveness } }) =>
    liveness ? [] : `liveness with ${name}: this mode has no theorem`,
  );
  if (!includesLiveness(claim)) return modes;
  return [...modes, 'progress within a deadline, or without the assumptions of a theorem'];
}
