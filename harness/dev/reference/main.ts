/** # `npm run reference`: writes the generated pages, and removes those that are left over */
import { mkdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from '../testing/pages.ts';
import { generatePages, STORED_PAGES } from './generators.ts';

const pages = await generatePages();
for (const [path, text] of pages) {
  if (STORED_PAGES.get(path) === text) continue;
  mkdirSync(dirname(join(ROOT, path)), { recursive: true });
  writeFileSync(join(ROOT, path), text);
  console.log(`Wrote ${path}`);
}
for (const path of STORED_PAGES.keys()) {
  if (pages.has(path)) continue;
  unlinkSync(join(ROOT, path));
  console.log(`Removed ${path}`);
}
console.log(`${pages.size} generated pages are up to date.`);
