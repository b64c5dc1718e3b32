/** # The HTML of a description's page */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Source } from '../campaign/counterexamples/sourceLocation.ts';
import type { CompiledSystem } from '../models/compile/compiledSystem.ts';
import { html, type Markup, verbatim } from '../reports/report/markup.ts';
import { contentSecurityPolicy, embedJson, ROOT } from '../reports/report/page.ts';
import type { Bundle } from './bundle.ts';
import { blanked, type Item, Outline } from './outline.ts';
import { inline, proseOf } from './prose.ts';
import { type Entry, type Section, sectionsOf } from './sections.ts';
import type { Demonstrations } from './stepper/demonstration.ts';
import { sourceText } from './stepper/steppedSystem.ts';
import type { Token } from './tokens.ts';

/** Identifies the files that the command may overwrite. */
export const GENERATOR = html`<meta name="generator" content="ironfleet page">`;

const STYLES = ['reports/report/browser/style/page.css', 'page/browser/document.css'];

/** The words that the tokeniser takes for names. */
const CONTEXTUAL_KEYWORD = /^(?:as|async|await|interface|let|readonly|satisfies|undefined)$/;

interface Chapter {
  readonly path: string;
  readonly outline: Outline;
  readonly sections: readonly Section[];
}

/** A part of the page, and its lines in the table of contents. */
interface Rendered {
  readonly content: Markup;
  readonly links: Markup;
}

const chaptersOf = ({ modules }: Bundle): readonly Chapter[] =>
  modules
    .map(({ path, text }) => ({ path, outline: new Outline(text) }))
    .map((module): Chapter => ({ ...module, sections: sectionsOf(module.outline) }))
    // A module that only adds an implementation has nothing to show.
    .filter(({ sections }) => sections.some(({ title }) => title !== 'Based on'))
    .toSorted((a, b) => Number(hasDescription(b)) - Number(hasDescription(a)));

/** The modules that steps quote. They lack their imports, which may have absolute paths. */
export const sourcesOf = (bundle: Bundle): readonly Source[] =>
  chaptersOf(bundle).map(({ path, outline: { text, imports } }) =>
    sourceText(path, blanked(text, imports), false),
  );

export function renderPage(
  { name, about }: CompiledSystem,
  bundle: Bundle,
  demonstrations: Demonstrations,
): string {
  const { script } = bundle;
  const chapters = chaptersOf(bundle);
  const writer = new Writer(chapters);
  const parts = chapters.map((chapter, index) => writer.chapter(chapter, index === 0));
  const [first] = chapters;
  const style = STYLES.map((file) => readFileSync(join(ROOT, 'harness', file), 'utf8')).join('\n');
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
${GENERATOR}
<meta http-equiv="Content-Security-Policy" content="${contentSecurityPolicy(script, style)}">
<meta name="viewport" content="width=device-width">
<title>${name}</title>
<style>${verbatim(style)}</style>
</head>
<body>
<div class="layout">
<header><h1>${name}</h1><p class="quiet">${inline(about ?? '')}</p></header>
<nav aria-label="Contents"><details id="contents" open><summary>Contents</summary>
<a href="#try-it">Try it</a>${parts.map(({ links }) => links)}
</details></nav>
<main>
${first && proseOf(first.outline.text, first.outline.header)}
<h2 id="try-it">Try it</h2>
<div id="stepper"><p>To choose steps yourself, allow this page to run scripts.</p></div>
${parts.map(({ content }) => content)}
</main>
</div>
<script type="application/json" id="data">${embedJson({ sources: sourcesOf(bundle), demonstrations })}</script>
<script>${verbatim(script)}</script>
</body>
</html>
`.text;
}

const hasDescription = ({ outline }: Chapter): boolean =>
  outline.statements.some((statement) => outline.partsOf(statement));

const joined = (parts: readonly Rendered[]): Rendered => ({
  content: html`${parts.map(({ content }) => content)}`,
  links: html`${parts.map(({ links }) => links)}`,
});

class Writer {
  readonly #ids = new Set(['contents', 'try-it', 'stepper', 'data']);
  /** The anchors of top-level definitions. */
  readonly #definitions: ReadonlyMap<Item, string>;

  constructor(chapters: readonly Chapter[]) {
    const shown = chapters.flatMap(({ outline, sections }) =>
      sections
        .flatMap(({ entries }) => entries)
        .filter(({ item, hasCode }) => hasCode && outline.statements.includes(item)),
    );
    this.#definitions = new Map(shown.map(({ item }) => [item, this.#newId(item.name)]));
  }

  /** The first chapter's title and header are those of the page. */
  chapter(chapter: Chapter, isFirst: boolean): Rendered {
    const { path, outline, sections } = chapter;
    const body = joined(sections.map((section) => this.#section(section, chapter)));
    if (isFirst) return body;
    const id = this.#newId(path);
    const note = hasDescription(chapter)
      ? html`<p class="quiet">A description above may replace parts of this one.</p>`
      : undefined;
    return {
      content: html`<h2 class="file" id="${id}">${path}</h2>${note}${proseOf(outline.text, outline.header)}${body.content}`,
      links: html`<a class="file" href="#${id}">${path}</a>${body.links}`,
    };
  }

  #section({ title, entries }: Section, chapter: Chapter): Rendered {
    const id = this.#newId(title);
    const { content, links } = joined(entries.map((entry) => this.#entry(entry, chapter)));
    return {
      content: html`<h2 id="${id}">${title}</h2>\n${content}`,
      links: html`<a href="#${id}">${title}</a>${links}`,
    };
  }

  #entry({ item, parent, hasCode }: Entry, { path, outline }: Chapter): Rendered {
    const { name, comments, start } = item;
    const prose = proseOf(outline.text, comments);
    const code = hasCode
      ? highlighted(outline, item, (text) => this.#anchorOf(text, outline))
      : undefined;
    if (code === undefined || name === '' || name === '...')
      return { content: html`${prose}${code}`, links: html`` };
    const id = this.#definitions.get(item) ?? this.#newId(name);
    const line = outline.text.slice(0, start).split('\n').length;
    const location = [parent ?? [], `${path}:${line}`].flat().join(' · ');
    return {
      content: html`<h3 id="${id}"><span>${name}</span> <small>${location}</small></h3>${prose}${code}\n`,
      links: parent === undefined ? html`` : html`<a class="entry" href="#${id}">${name}</a>`,
    };
  }

  /** A module's own definition takes precedence over those of others. */
  #anchorOf(name: string, { statements }: Outline): string | undefined {
    const item = [...statements, ...this.#definitions.keys()].find((each) => each.name === name);
    return item && this.#definitions.get(item);
  }

  #newId(title: string): string {
    const base = title.toLowerCase().replace(/[^\p{L}\p{N}]+/gu, '-');
    let id = base;
    for (let number = 2; this.#ids.has(id); number++) id = `${base}-${number}`;
    this.#ids.add(id);
    return id;
  }
}

function highlighted(
  { text, tokens }: Outline,
  item: Item,
  anchorOf: (name: string) => string | undefined,
): Markup {
  const { start } = item;
  const indent = /^ */.exec(text.slice(text.lastIndexOf('\n', start) + 1))?.[0];
  const slice = (from: number, to: number): string =>
    text.slice(from, to).replaceAll(`\n${indent}`, '\n');
  const last = item.tokens.at(-1);
  const end = last?.text === ',' && last.end === item.end ? last.start : item.end;
  const inside = tokens.filter((token) => start <= token.start && token.end <= end);
  const parts = inside.map((token, index) => {
    const gap = slice(inside[index - 1]?.end ?? start, token.start);
    const kind = colourOf(token, inside[index - 1]);
    const code = slice(token.start, token.end);
    // Other names are often local variables or fields.
    const isGlobal = /^[A-Z]/.test(code) || inside[index + 1]?.text === '(';
    const isUse = isGlobal && code !== item.name && inside[index - 1]?.text !== '.';
    const anchor = isUse ? anchorOf(code) : undefined;
    if (anchor !== undefined) return html`${gap}<a href="#${anchor}">${code}</a>`;
    return kind ? html`${gap}<span class="code-${kind}">${code}</span>` : html`${gap}${code}`;
  });
  return html`<pre tabindex="0"><code>${parts}</code></pre>`;
}

function colourOf({ kind, text }: Token, previous: Token | undefined): string | undefined {
  if (kind === 'other' || (kind !== 'comment' && previous?.text === '.')) return undefined;
  if (kind !== 'name') return kind;
  return CONTEXTUAL_KEYWORD.test(text) ? 'keyword' : undefined;
}
