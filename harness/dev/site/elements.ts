/** # Renders a markdown page for the site, expanding the lines that `notation.ts` describes */
import { posix } from 'node:path';
import { renderCounterexample, renderWalkthrough } from './behaviours.ts';
import type { Invariant } from './invariants.ts';
import { WALKTHROUGHS } from './life/pages.ts';
import { codeBlock } from './literate.ts';
import { rewriteLinks } from './markdown.ts';
import { parseCounterexample, parseInvariants, parseRule, STEPPER } from './notation.ts';
import { firstSentence, proseOf } from './prose.ts';
import type { SiteContext } from './siteContext.ts';
import { read } from './sources.ts';

export async function expandPage(page: string, site: SiteContext): Promise<string> {
  const lines: string[] = [];
  for (const line of read(page).split('\n')) lines.push(await expandLine(page, line, site));
  const text = rewriteLinks(page, lines.join('\n'), site.sources);
  const walkthrough = WALKTHROUGHS.get(page);
  if (walkthrough === undefined) return text;
  return text.replace(/^```mermaid$.*?^```$/ms, () => renderWalkthrough(page, walkthrough, site));
}

async function expandLine(page: string, line: string, site: SiteContext): Promise<string> {
  const rule = parseRule(page, line);
  if (rule) return renderDefinitions(rule.path, rule.names, site);
  const counterexample = parseCounterexample(page, line);
  if (counterexample) return renderCounterexample(counterexample, site);
  if (parseInvariants(line)) {
    return `## Invariants behind it\n\n${renderInvariantList(site.explanations.explainedOn(page), site)}`;
  }
  return line === STEPPER ? renderStepper(posix.basename(page, '.md')) : line;
}

/**
 * The paragraph is the fallback for browsers without scripts. Pages with a stepper link to pages that show steps as
 * tables.
 */
const renderStepper = (system: string): string =>
  `<ironfleet-step system="${system}">
<p>To choose steps yourself, allow this page to run scripts. The answers that are linked below show steps in tables, too.</p>
</ironfleet-step>`;

/** Renders the source of definitions or their methods. */
function renderDefinitions(path: string, names: readonly string[], site: SiteContext): string {
  const module = site.sources.module(path);
  const parts = names.map((name) => {
    const definition =
      module.declarations.find((each) => each.names.includes(name))
      ?? module.declarations.flatMap(({ methods }) => methods).find((each) => each.name === name);
    if (definition === undefined) throw new Error(`${path} has no ${name}`);
    const { doc } = definition;
    return `${doc ? proseOf(module, doc, site) : ''}\n\n${codeBlock(module, definition)}`;
  });
  const [first] = names.filter((name) =>
    module.declarations.some((each) => each.names.includes(name)),
  );
  const link = site.sources.linkTo(path, first);
  return [...parts, `<div class="below">\n\n[${path}](${link})\n\n</div>`].join('\n\n');
}

/** Lists each invariant with the first sentence of its doc comment. */
const renderInvariantList = (invariants: readonly Invariant[], site: SiteContext): string =>
  invariants
    .map(({ number, path, doc }) => {
      const sentence = firstSentence(proseOf(site.sources.module(path), doc, site));
      return `- [${number}](${site.explanations.linkTo(number)}) ${sentence}`;
    })
    .join('\n');
