/**
 * # Links in markdown pages
 *
 * Manuals and hand-written pages link to project files, so that they also work in the repository. For the site, these
 * links are rewritten to point to the files' pages.
 */
import { existsSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { isInvariantNumber } from './invariants.ts';
import { ROOT, type Sources } from './sources.ts';

const LINK = /(!?)\[((?:[^[\]]|\[[^\]]*\])*)\]\((?!\w+:|\/)([^)#\s]*)(#[^)\s]+)?\)/g;

/** Applies `transform` to the text outside code blocks. */
const mapOutsideCodeBlocks = (text: string, transform: (part: string) => string): string =>
  text
    .split(/(^```[\s\S]*?^```$)/m)
    .map((part, index) => (index % 2 === 0 ? transform(part) : part))
    .join('');

/** Returns the project files that a page links to. */
export const linksIn = (path: string, text: string): readonly string[] => {
  const files: string[] = [];
  mapOutsideCodeBlocks(text, (part) => {
    for (const [, , , target = ''] of part.matchAll(LINK)) {
      if (target !== '') files.push(posix.join(posix.dirname(path), target));
    }
    return part;
  });
  return files;
};

/** Rewrites links to files as links to their pages. A link to a file without a page becomes plain text. */
export const rewriteLinks = (path: string, text: string, sources: Sources): string =>
  mapOutsideCodeBlocks(text, (part) =>
    part.replace(LINK, (match: string, image: string, label: string, target: string, hash = '') => {
      if (target === '') return match;
      const file = posix.join(posix.dirname(path), target);
      if (image !== '') return `![${label}](/${file})`;
      const isInvariant =
        file.includes('/invariants') && file.endsWith('.ts') && isInvariantNumber(label);
      const name = isInvariant ? label : definitionNamed(label, file, sources);
      const link = sources.linkTo(entryFileOf(file), name);
      if (link !== undefined) return `[${label}](${link}${hash})`;
      if (!existsSync(join(ROOT, file)))
        throw new Error(`${path} links ${target}, which does not exist`);
      return label.includes('`') || file.endsWith(label.replace(/\/$/, ''))
        ? `\`${file}\``
        : `${label} (\`${file}\`)`;
    }),
  );

/** Returns the definition of a module that a link's label names as code, if any. */
function definitionNamed(label: string, file: string, sources: Sources): string | undefined {
  if (!file.endsWith('.ts') || sources.linkTo(file) === undefined) return undefined;
  const defined = sources.module(file).declarations.flatMap(({ names }) => names);
  return defined.find((name) => label === `\`${name}\``);
}

/** Resolves a folder to its README or main module, if it has one. A file resolves to itself. */
export function entryFileOf(path: string): string {
  const trimmed = path.replace(/\/$/, '');
  const isFolder = existsSync(join(ROOT, trimmed)) && statSync(join(ROOT, trimmed)).isDirectory();
  if (!isFolder) return trimmed;
  const main = [`${posix.basename(trimmed)}.ts`, 'host.ts', 'replica.ts'];
  const candidates = ['README.md', 'invariants.ts', ...main];
  const entry = candidates.find((name) => existsSync(join(ROOT, trimmed, name)));
  return entry === undefined ? trimmed : posix.join(trimmed, entry);
}
