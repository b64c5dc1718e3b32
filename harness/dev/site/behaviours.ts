/**
 * # Diagrams of counterexamples and walkthroughs
 *
 * Their behaviours are computed while the site is built, so the pages always match the code.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  clausesOf,
  loadedSources,
  type Source,
} from '../../campaign/counterexamples/sourceLocation.ts';
import { toSlug } from '../../campaign/generation/mutation.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { firstViolation } from '../../registry/firstViolation.ts';
import { behaviourData } from '../../reports/report/behaviourData.ts';
import { stepTable } from '../../reports/report/stepTable.ts';
import { counterexamplePage, findCounterexample } from './counterexamples.ts';
import type { Invariant } from './invariants.ts';
import { stepsOf, type Walkthrough } from './life/walkthrough.ts';
import type { MutationSummary } from './mutations.ts';
import type { CounterexampleLink } from './notation.ts';
import type { SiteContext } from './siteContext.ts';
import { read, type Sources } from './sources.ts';

/** Finds a counterexample and renders it. Throws if its generated page shows a different one. */
export async function renderCounterexample(
  link: CounterexampleLink,
  site: SiteContext,
): Promise<string> {
  const { path, exploreArgs } = link;
  const record = await findCounterexample(exploreArgs);
  if (!read(path).endsWith(counterexamplePage(link, record))) {
    throw new Error(`${path} is stale. Delete its folder, and run \`npm run reference\``);
  }
  return `${renderDiagram(exploreArgs, record, site)}

\`\`\`sh
npx ironfleet explore ${exploreArgs}
\`\`\``;
}

/** Renders the behaviour of a page of "The life of a request". */
export function renderWalkthrough(
  page: string,
  walkthrough: Walkthrough,
  site: SiteContext,
): string {
  const { record, shown } = walkthrough.run(stepsOf(walkthrough));
  return `Select a step to see what it changes, and its source.

${renderDiagram(`${record.system} ${page}`, record, site, shown)}`;
}

/** Small enough that exploring for all invariants takes only a few seconds in total. */
const MAX_STATES_PER_INVARIANT = 300;

/**
 * Renders a collapsible counterexample in which the mutant violates the invariant. Returns `undefined` if the explorer
 * finds none within the state limit.
 */
export async function renderInvariantViolation(
  { number, service }: Invariant,
  { name }: MutationSummary,
  site: SiteContext,
): Promise<string | undefined> {
  const wrong = toSlug(name);
  const record = await firstViolation(service, { wrong }, { maxStates: MAX_STATES_PER_INVARIANT });
  if (!record?.violation || !clausesOf(record.violation.reason).includes(number)) return undefined;
  return `<details>
<summary>Show a counterexample for the mutant “${name}”</summary>

${renderDiagram(`${service} --wrong ${wrong}`, record, site)}

</details>`;
}

/** Caches `sourcesOf`, which is slow. */
const sourcesBySystem = new Map<string, readonly Source[]>();

/**
 * Writes the behaviour to a JSON file. Returns the element that draws it, with a table as the fallback for browsers
 * without scripts. The first word of `name` is the system.
 */
function renderDiagram(
  name: string,
  record: BehaviourRecord,
  { sources, publicFolder, base }: SiteContext,
  shown?: readonly number[],
): string {
  const [system = ''] = name.split(' ', 1);
  const file = `behaviours/${name.replace(/[^\w]+/g, '-')}.json`;
  mkdirSync(dirname(join(publicFolder, file)), { recursive: true });
  const systemSources = sourcesBySystem.get(system) ?? sourcesOf(system, sources);
  sourcesBySystem.set(system, systemSources);
  const data = { ...behaviourData(record, systemSources), shown };
  writeFileSync(join(publicFolder, file), JSON.stringify(data));
  // Kept on one line, because in markdown a blank line would close the element.
  const table = stepTable(record).text.replaceAll('\n', '&#10;');
  return `<ironfleet-behaviour v-pre src="${base}${file}">
${table}
</ironfleet-behaviour>`;
}

/**
 * Returns the source files to search for actions and clauses. This process loads all services, so a system given as a
 * file is limited to its imports.
 */
function sourcesOf(system: string, sources: Sources): readonly Source[] {
  const loaded = loadedSources(system);
  if (!system.endsWith('.ts')) return loaded;
  const reachable = new Set([system]);
  for (const path of reachable) {
    for (const [imported] of sources.module(path).imported.values()) reachable.add(imported);
  }
  return loaded.filter(({ path }) => reachable.has(path));
}
