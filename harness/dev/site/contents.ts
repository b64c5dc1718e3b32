/** # The manual's table of contents, from which the site's navigation is derived */
import { posix } from 'node:path';
import { CONTENTS, PAGES, read } from './sources.ts';

export interface Entry {
  readonly title: string;
  readonly path: string;
}

interface Section {
  readonly title: string;
  readonly entries: readonly Entry[];
}

/** Returns a section for each heading, with an entry for each list item that begins with a link. */
export const contents = (): readonly Section[] =>
  read(CONTENTS)
    .split(/^## /m)
    .slice(1)
    .map((text) => ({
      title: text.slice(0, text.indexOf('\n')),
      entries: Array.from(
        text.matchAll(/^- \[(.+?)\]\(([^)#]+)\)/gm),
        ([, title = '', link = '']) => ({
          title,
          path: posix.join(PAGES, link),
        }),
      ),
    }));
