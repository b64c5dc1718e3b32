/**
 * # Renders a module as a page
 *
 * Doc comments become prose. The code between them is shown verbatim, with the defined names as headings.
 */

import { renderInvariantViolation } from './behaviours.ts';
import { isInvariantNumber } from './invariants.ts';
import { proseOf } from './prose.ts';
import type { SiteContext } from './siteContext.ts';
import type { Declaration, ParsedModule, Span } from './syntax.ts';

/** A span of code and its doc comment. A section with a name gets a heading that can be linked to. */
interface Section {
  readonly name?: string;
  readonly doc?: Span;
  readonly code: Span;
}

export async function literatePage(module: ParsedModule, site: SiteContext): Promise<string> {
  const { header, imports } = module;
  const first = imports.at(0);
  const last = imports.at(-1);
  const sections: string[] = [];
  for (const section of sectionsOf(module)) {
    sections.push(await renderSection(module, section, site));
  }
  return [
    // The title gets a fixed anchor, because a definition may have the same name.
    header && proseOf(module, header, site).replace(/^# .+/, '$& {#top}'),
    first
      && last
      && `<details class="imports"><summary>Imports</summary>\n\n${codeBlock(module, { start: first.start, end: last.end })}\n\n</details>`,
    ...sections,
  ]
    .filter((part) => part !== undefined)
    .join('\n\n');
}

async function renderSection(
  module: ParsedModule,
  { name, doc, code }: Section,
  site: SiteContext,
): Promise<string> {
  const { explanations } = site;
  const invariant = explanations.invariants.find(({ number }) => number === name);
  const [mutation] = invariant ? explanations.mutationsKilledBy(invariant) : [];
  const footer =
    name === undefined
      ? undefined
      : isInvariantNumber(name)
        ? explanations.invariantFooter(name)
        : explanations.definitionFooter(module, name);
  return [
    name && `## \`${name}\` {#${name}}`,
    doc && proseOf(module, doc, site),
    codeBlock(module, code),
    invariant && mutation && (await renderInvariantViolation(invariant, mutation, site)),
    footer && `<div class="below">\n\n${footer}\n\n</div>`,
  ]
    .filter((part) => part !== undefined)
    .join('\n\n');
}

/** Renders code verbatim. The highlighter uses the location in `at=` to add links. */
export function codeBlock({ path, text }: ParsedModule, { start, end }: Span): string {
  const lineStart = text.lastIndexOf('\n', start) + 1;
  return `\`\`\`ts at=${path}:${lineStart}\n${text.slice(lineStart, end)}\n\`\`\``;
}

/**
 * Splits a module into sections. Each exported or documented declaration starts one; the others join the previous
 * section.
 */
export function sectionsOf(module: ParsedModule): readonly Section[] {
  const sections: Section[] = [];
  let end = module.imports.at(-1)?.end ?? module.header?.end ?? 0;
  for (const declaration of module.declarations) {
    const { doc, names, isExported } = declaration;
    // Keep any text between declarations, such as a comment that introduces the rest of the file.
    const gapStart = skipWhitespace(module.text, end);
    if (doc !== undefined && gapStart < doc.start) {
      sections.push({ code: { start: gapStart, end: module.text.lastIndexOf('\n', doc.start) } });
    }
    const code = { start: skipWhitespace(module.text, doc?.end ?? end), end: declaration.end };
    end = declaration.end;
    const previous = sections.at(-1);
    if (isInvariantTable(declaration))
      sections.push(...invariantSections(module.text, declaration, code));
    else if (previous !== undefined && doc === undefined && !isExported) {
      sections.splice(-1, 1, { ...previous, code: { start: previous.code.start, end } });
    } else {
      const [name] = names;
      const isNew = sections.every((section) => section.name !== name);
      sections.push({ ...(name !== undefined && isNew && { name }), ...(doc && { doc }), code });
    }
  }
  const conditionDocs = module.declarations.flatMap((each) => each.conditionDocs);
  return sections.flatMap((section) => splitAt(conditionDocs, section, module.text));
}

/** Starts a section at each of these doc comments that is within the code, so that it becomes prose. */
function splitAt(docs: readonly Span[], section: Section, text: string): readonly Section[] {
  const { start, end } = section.code;
  const doc = docs.find((each) => start < each.start && each.end < end);
  if (doc === undefined) return [section];
  const before = { start, end: text.slice(0, doc.start).trimEnd().length };
  const rest = { doc, code: { start: skipWhitespace(text, doc.end), end } };
  return [{ ...section, code: before }, ...splitAt(docs, rest, text)];
}

const skipWhitespace = (text: string, from: number): number =>
  from + text.slice(from).search(/\S|$/);

/** True for an object whose keys are all invariant numbers. */
const isInvariantTable = ({ entries }: Declaration): boolean =>
  entries.length > 0 && entries.every(({ name }) => isInvariantNumber(name));

/** Returns a section for the table's opening lines, and one per invariant. */
function invariantSections(
  text: string,
  { entries, doc, end }: Declaration,
  { start }: Span,
): readonly Section[] {
  const firstEntryStart = entries[0]?.doc?.start ?? entries[0]?.start ?? end;
  return [
    { ...(doc && { doc }), code: { start, end: text.lastIndexOf('\n', firstEntryStart) } },
    ...entries.map((entry, index) => ({
      name: entry.name,
      ...(entry.doc && { doc: entry.doc }),
      code: { start: entry.start, end: index === entries.length - 1 ? end : entry.end + 1 },
    })),
  ];
}
