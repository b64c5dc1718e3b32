/** # Links from identifiers in code to their definitions */
import type { CodeLink, CodeLinks } from './highlighting.ts';
import { sectionsOf } from './literate.ts';
import type { Sources } from './sources.ts';
import type { ParsedModule } from './syntax.ts';

/** Computes the links of every module that has a page. */
export function codeLinks(sources: Sources, base: string): CodeLinks {
  const modules = sources.paths.filter((path) => path.endsWith('.ts'));
  return Object.fromEntries(
    modules.map((path) => {
      const module = sources.module(path);
      const links = module.references.flatMap(({ name, start, end }) => {
        const target = sources.definitionOf(module, name);
        if (target === undefined) return [];
        return [{ start, end, properties: { href: hrefOf(target, base) } }];
      });
      return [path, [...links, ...inlineAnchors(module)]];
    }),
  );
}

const hrefOf = (address: string, base: string): string =>
  `${base}${address.slice(1).replace('#', '.html#')}`;

/** Returns anchors for the definitions that have no heading, so that links can point into the code. */
function inlineAnchors(module: ParsedModule): readonly CodeLink[] {
  const seen = new Set(sectionsOf(module).map(({ name }) => name));
  return module.declarations.flatMap(({ names, start }) =>
    names.flatMap((name) => {
      if (seen.has(name)) return [];
      seen.add(name);
      const offset = start + module.text.slice(start).search(new RegExp(`\\b${name}\\b`));
      return [{ start: offset, end: offset + name.length, properties: { id: name } }];
    }),
  );
}
