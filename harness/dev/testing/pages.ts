import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../impl/support/slashes.ts';

/** The project root, whether this module runs from source or from `dist`. */
export const ROOT = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? '../../..' : '../../../..', import.meta.url),
);

const FOLDERS = ['spec', 'protocol', 'refinement', 'impl', 'harness'];

/** The text of every page of the documentation, by its path. */
export const PAGES: ReadonlyMap<string, string> = new Map(
  [
    'README.md',
    ...FOLDERS.flatMap((folder) =>
      readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.md'))
        .map((name) => withSlashes(join(folder, name))),
    ),
  ].map((path) => [path, readFileSync(join(ROOT, path), 'utf8')]),
);

/** The pages that no program generates. */
export const WRITTEN_PAGES: ReadonlyMap<string, string> = new Map(
  [...PAGES].filter(([, text]) => !text.startsWith('<!-- Generated ')),
);
