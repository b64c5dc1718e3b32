/** # The theorems of the built-in services, as their verdicts state them */
import { serviceClaimOf } from '../../prover/verdict/serviceClaim.ts';
import {
  formatProvedInvariants,
  formatTested,
  formatTheorem,
  INVARIANTS_HEADING,
  THEOREM_HEADING,
} from '../../prover/verdict/serviceTheorem.ts';
import { loadSystem } from '../../registry/load.ts';
import { SERVICES } from '../site/invariants.ts';
import { blocks, code, list, section } from './markdown.ts';

const INTRODUCTION = `These lists are from the verdicts of [\`prove\`](../check/prove-services.md). With \`--verbose\` it also prints its assumptions.

The [numbered invariants](../invariants.md) are not part of a theorem.
[A table](../../prover/services/numberedInvariants.ts) names the proved conditions from which each follows. The solver does
not check that implication. All other invariants count as only tested, although the proofs have some of their clauses.`;

const linkTo = (path: string): string =>
  path.endsWith('/') ? code(path) : `[${path}](../../../${path})`;

async function sectionOf(service: string): Promise<string> {
  const claim = await serviceClaimOf(await loadSystem(service, { hostsOnly: true }), {});
  if (claim === undefined) throw new Error(`${service} has no proof`);
  return section(
    `## prove ${service}`,
    THEOREM_HEADING,
    list(formatTheorem(claim)),
    'Trusted files:',
    list(claim.trusted.map(linkTo)),
    INVARIANTS_HEADING,
    list(formatProvedInvariants(claim)),
    'Only tested:',
    list(formatTested(claim)),
  );
}

export async function theoremPages(): Promise<ReadonlyMap<string, string>> {
  const sections = await Promise.all(SERVICES.map(sectionOf));
  const page = blocks('# What is proved', INTRODUCTION, ...sections);
  return new Map([['harness/docs/reference/theorems.md', page]]);
}
