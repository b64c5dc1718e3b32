/** # The theorems of the built-in services, as their verdicts state them */
import {
  GENERAL_ASSUMPTIONS,
  GENERAL_HEADING,
  livenessTheoremsOf,
  type StatedTheorem,
} from '../../prover/verdict/livenessTheorems.ts';
import { type ServiceClaim, serviceClaimOf } from '../../prover/verdict/serviceClaim.ts';
import {
  formatProvedInvariants,
  formatTested,
  formatTheorem,
  INVARIANTS_HEADING,
  THEOREM_HEADING,
} from '../../prover/verdict/serviceTheorem.ts';
import { loadSystem } from '../../registry/load.ts';
import { SERVICES } from '../site/invariants.ts';
import { blocks, code, list, section, table } from './markdown.ts';

const INTRODUCTION = `These lists are from the verdicts of [\`prove\`](../check/prove-services.md). With \`--verbose\` it also prints its assumptions.

The [numbered invariants](../invariants.md) are not part of a theorem.
[A table](../../prover/services/numberedInvariants.ts) names the proved conditions from which each follows. The solver does
not check that implication. All other invariants count as only tested, although the proofs have some of their clauses.`;

const linkTo = (path: string): string =>
  path.endsWith('/') ? code(path) : `[${path}](../../../${path})`;

export async function claimOf(service: string): Promise<ServiceClaim> {
  const claim = await serviceClaimOf(await loadSystem(service, { hostsOnly: true }), {});
  if (claim === undefined) throw new Error(`${service} has no proof`);
  return claim;
}

/** Theorems share most of their premises, so each has one row, with the numbers of the theorems that have it. */
function premiseTable(heading: string, premises: readonly (readonly string[])[]): string {
  const numbersOf = (premise: string) =>
    premises.flatMap((own, index) => (own.includes(premise) ? index + 1 : []));
  const rows = [...new Set(premises.flat())].map((premise) => [
    premise,
    premises.length > 1 ? numbersOf(premise).join(', ') : '',
  ]);
  return table([heading, 'Theorems'], rows);
}

function formatTitle(
  { theorem, modes }: StatedTheorem,
  index: number,
  all: readonly StatedTheorem[],
): string {
  const haveSameModes = all.every((other) => `${other.modes}` === `${modes}`);
  return `${index + 1}. ${theorem}${haveSameModes ? '' : ` (${modes.join(', ')})`}`;
}

function livenessSectionOf(claim: ServiceClaim): string {
  const theorems = livenessTheoremsOf(claim);
  return section(
    `### Liveness of ${claim.system.name}`,
    theorems.map(formatTitle).join('\n'),
    premiseTable(
      'Assumption',
      theorems.map(({ assumptions }) => assumptions),
    ),
    premiseTable(
      'Fair group',
      theorems.map(({ fairness }) => fairness),
    ),
    'Further trusted files:',
    list(claim.trustedForLiveness.map(linkTo)),
  );
}

async function sectionOf(service: string): Promise<string> {
  const claim = await claimOf(service);
  return section(
    `## prove ${service}`,
    THEOREM_HEADING,
    list(formatTheorem(claim)),
    'Trusted files:',
    list(claim.trusted.map(linkTo)),
    INVARIANTS_HEADING,
    list(formatProvedInvariants(claim)),
    'The theorem does not rely on the following, which are only tested:',
    list(formatTested(claim)),
    livenessSectionOf(claim),
  );
}

export async function theoremPages(): Promise<ReadonlyMap<string, string>> {
  const sections = await Promise.all(SERVICES.map(sectionOf));
  const page = blocks(
    '# What is proved',
    INTRODUCTION,
    GENERAL_HEADING,
    list(GENERAL_ASSUMPTIONS),
    '[Why a request is answered](../why/answered.md) has their proofs.',
    ...sections,
  );
  return new Map([['harness/docs/reference/theorems.md', page]]);
}
