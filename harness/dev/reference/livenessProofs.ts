/** # The page that shows the liveness proofs in words */
import type { Line, Proof } from '../../../refinement/framework/liveness/proof.ts';
import type { Untyped } from '../../prover/liveness/obligation.ts';
import { nestedProofOf } from '../../prover/liveness/outline.ts';
import { proofOf } from '../../prover/liveness/theorems.ts';
import { SERVICES } from '../site/invariants.ts';
import { blocks, escapeText, section } from './markdown.ts';
import { claimOf } from './theorems.ts';

const INTRODUCTION = `These are the proofs of liveness that [\`prove\`](../check/prove-services.md) checks, without their formulas.

Each supposes that the theorem's goal is not reached, and looks at the end of that infinite behaviour. A line states what
holds from some time on, or what occurs again and again. It may use all earlier lines, and the last one is a contradiction.
The lines under *otherwise* refute the opposite of a claim in the same way.
[proof.ts](../../../refinement/framework/liveness/proof.ts) defines the kinds of lines.`;

const capitalized = (sentence: string): string =>
  escapeText(sentence.replace(/^[a-z]/, (first) => first.toUpperCase()));

function introductionOf(line: Line<Untyped>): string {
  if ('forEachLive' in line) return `For any live ${line.forEachLive}`;
  return 'lemma' in line ? 'Proof of this lemma' : 'Otherwise';
}

/** Returns a proof as a nested markdown list. Proofs share nested proofs, so those in `shown` are not repeated. */
function linesOf(proof: Proof<Untyped>, shown: Set<Proof<Untyped>>): readonly string[] {
  return Object.entries(proof).flatMap(([sentence, line]) => {
    const item = `- ${capitalized(sentence)}.`;
    const nested = nestedProofOf(line);
    if (Object.values(line).includes('impossible')) return `${item} *Contradiction.*`;
    if (Object.keys(nested).length === 0) return item;
    if (shown.has(nested)) return `${item} *As above.*`;
    shown.add(nested);
    return [
      `${item} *${introductionOf(line)}:*`,
      ...linesOf(nested, shown).map((each) => `  ${each}`),
    ];
  });
}

async function sectionOf(service: string): Promise<string> {
  const { variants } = await claimOf(service);
  const proofs = new Map<string, Proof<Untyped>>();
  for (const liveness of variants.flatMap(({ subject }) => subject.liveness ?? []))
    for (const theorem of Object.keys(liveness.theorems))
      proofs.set(theorem, proofOf(liveness, theorem));
  const shown = new Set<Proof<Untyped>>();
  return section(
    `## prove ${service}`,
    `See [the assumptions](../reference/theorems.md#liveness-of-${service}).`,
    ...Array.from(proofs, ([theorem, proof]) =>
      section(`### ${capitalized(theorem)}`, linesOf(proof, shown).join('\n')),
    ),
  );
}

export async function livenessProofsPage(): Promise<ReadonlyMap<string, string>> {
  const sections = await Promise.all(SERVICES.map(sectionOf));
  const page = blocks('# Why a request is answered', INTRODUCTION, ...sections);
  return new Map([['harness/docs/why/answered.md', page]]);
}
