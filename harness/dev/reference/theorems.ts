/** # The theorems of the built-in services, as their verdicts state them */
import {
  GENERAL_ASSUMPTIONS,
  GENERAL_HEADING,
  livenessTheoremsOf,
  type StatedTheorem,
} from '../../prover/verdict/livenessTheorems.ts';
import { type ServiceClaim, serviceClaimOf } from '../../prover/verdict/serviceClaim.ts';
import {
  formatUnread,
  SHARED_ASSUMPTIONS,
  UNREAD_HEADING,
} from '../../prover/verdict/serviceReport.ts';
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

const INTRODUCTION = `These lists are from the verdicts of [\`prove\`](../check/prove-services.md). Each theorem depends on
[the assumptions at the end](#assumptions). *Compatible* hosts run with \`compatible=true\`, and
[behave like the original's](../start/from-ironfleet.md#what-differs).

The [numbered invariants](../invariants.md) are not part of a theorem.
[A table](../../prover/services/numberedInvariants.ts) names the proved conditions from which each follows. The solver does
not check that implication. All other invariants count as only tested. That leaves no gap in a proof, which states and
proves what it needs in its own terms, such as that a promise reports its acceptor's votes.`;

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
    'They also need [fair hosts and networks](#assumptions). Further trusted files:',
    list(claim.trustedForLiveness.map(linkTo)),
  );
}

function sectionOf(claim: ServiceClaim): string {
  return section(
    `## prove ${claim.system.name}`,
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

const INTERPRETATION = [
  "The numbers in settings are natural. Compatible replicas may differ in all numeric parameters, and SHT's hosts in all settings.",
  'That only steps with `persists` change durable state is proved, not assumed.',
  "An application's state may be any value, so code that inspects one is not proved.",
  'The solver cannot count, so these are axioms: a majority intersects every other majority, and every half; a filter that '
    + 'keeps a majority keeps more than half; and two collections that have all keys of a Map are together at least as large as it.',
  'Each model of unread code has a property-based test. Any other code is read, or the verdict is `UNDECIDED`.',
];

const assumptionsOf = (claims: readonly ServiceClaim[]): string =>
  section(
    '## Assumptions',
    'Besides [Z3 and the prover](prover.md#what-is-trusted), every theorem relies on these:',
    list(SHARED_ASSUMPTIONS),
    ...claims.flatMap(({ system, assumed }) =>
      assumed.length === 0 ? [] : [`For ${system.name} also:`, list(assumed)],
    ),
    'The proofs use the interpreter for descriptions, which over-approximates where it has no exact formula. In more detail:',
    list(INTERPRETATION),
    UNREAD_HEADING,
    list([...new Set(claims.flatMap(formatUnread))]),
    GENERAL_HEADING,
    list(GENERAL_ASSUMPTIONS),
    '[Why a request is answered](../why/answered.md) has their proofs.',
  );

export async function theoremPages(): Promise<ReadonlyMap<string, string>> {
  const claims = await Promise.all(SERVICES.map(claimOf));
  const page = blocks(
    '# What is proved',
    INTRODUCTION,
    ...claims.map(sectionOf),
    assumptionsOf(claims),
  );
  return new Map([['harness/docs/reference/theorems.md', page]]);
}
