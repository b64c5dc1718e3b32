/**
 * # Custom elements that the build expands in hand-written pages
 *
 * Each element must be on a line of its own:
 *
 *     <Rule at="protocol/rsl/acceptor.ts#promise,vote" />    the source code of these definitions
 *     <Without explore="sht --wrong forgets-orders" />       a shortest counterexample from the explorer
 *     <Step system="lock" />                                 a system whose steps the reader chooses
 *     <Invariants />                                         the list of all invariants
 *
 * A page's front matter may name the `invariants` that it explains. They are listed in its footer and link back to it.
 */
import { renderCounterexample } from './behaviours.ts';
import { type DocumentedService, type Invariant, SERVICES } from './invariants.ts';
import { codeBlock } from './literate.ts';
import { proseOf } from './prose.ts';
import type { SiteContext } from './siteContext.ts';
import { titleOf } from './sources.ts';

const ELEMENT = /^(<\w+(?: \w+="[^"]*")* \/>)$/m;

export async function expandElements(text: string, site: SiteContext): Promise<string> {
  const parts = text.split(ELEMENT);
  const expanded: string[] = [];
  for (const [index, part] of parts.entries()) {
    expanded.push(index % 2 === 0 ? part : `\n${await renderElement(part, site)}\n`);
  }
  return expanded.join('');
}

async function renderElement(element: string, site: SiteContext): Promise<string> {
  const attribute = (name: string): string => {
    const value = new RegExp(` ${name}="([^"]*)"`).exec(element)?.[1];
    if (value === undefined) throw new Error(`${element} has no ${name}`);
    return value;
  };
  switch (/\w+/.exec(element)?.[0]) {
    case 'Rule':
      return renderDefinitions(attribute('at'), site);
    case 'Without':
      return renderCounterexample(attribute('explore'), site);
    case 'Step':
      return renderStepper(attribute('system'));
    case 'Invariants':
      return SERVICES.map((service) => renderServiceInvariants(service, site)).join('\n\n');
    default:
      throw new Error(`unknown element ${element}`);
  }
}

/**
 * The paragraph is the fallback for browsers without scripts. Pages with a stepper link to pages that show steps as
 * tables.
 */
const renderStepper = (system: string): string =>
  `<ironfleet-step system="${system}">
<p>To choose steps yourself, allow this page to run scripts. The answers that are linked below show steps in tables, too.</p>
</ironfleet-step>`;

/** Renders the source of definitions or their methods, given a reference like `protocol/rsl/acceptor.ts#promise`. */
function renderDefinitions(reference: string, site: SiteContext): string {
  const [path = '', list = ''] = reference.split('#');
  const names = list.split(',');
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

function renderServiceInvariants(service: DocumentedService, site: SiteContext): string {
  const table = `refinement/${service}/invariants.ts`;
  const serviceInvariants = site.explanations.invariants.filter((each) => each.service === service);
  return `## [${titleOf(table)}](${site.sources.linkTo(table)})\n\n${renderInvariantList(serviceInvariants, site)}`;
}

/** Lists each invariant with the first sentence of its doc comment. */
const renderInvariantList = (invariants: readonly Invariant[], site: SiteContext): string =>
  invariants
    .map(({ number, path, doc }) => {
      const [sentence] = proseOf(site.sources.module(path), doc, site).split(/(?<=\.)\s/, 1);
      return `- [${number}](${site.explanations.linkTo(number)}) ${sentence}`;
    })
    .join('\n');

/** Renders the list of invariants that a hand-written page explains. */
export function renderInvariantsFooter(page: string, site: SiteContext): string {
  const explained = site.explanations.explainedOn(page);
  return explained.length === 0
    ? ''
    : `\n## Invariants behind it\n\n${renderInvariantList(explained, site)}\n`;
}
