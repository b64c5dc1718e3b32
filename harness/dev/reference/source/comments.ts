/** # Doc comments as markdown */
import { posix } from 'node:path';
import { escapeText, fence } from '../markdown.ts';

/** A link to a module, from a page of the reference. */
export const sourceLink = (path: string): string =>
  `[\`${path}\`](${posix.relative('/harness/docs/reference', `/${path}`)})`;

/** Converts a comment of the module at `path`. Indented blocks become fences, and names of modules become links. */
export const commentMarkdown = (path: string, comment: string): string =>
  comment
    .split('\n\n')
    .map((block) => {
      if (block.startsWith('```')) return block;
      if (block.startsWith('    ')) return fence('text', block.replace(/^ {4}/gm, ''));
      return escapeText(block.replace(/\{@link ([\w.]+)\}/g, '`$1`'))
        .replaceAll('\\*', '*')
        .replace(/`(\w+\.ts)`/g, (_, name: string) => sourceLink(posix.join(path, '..', name)));
    })
    .join('\n\n');
