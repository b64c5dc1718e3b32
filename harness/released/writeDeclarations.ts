/**
 * # Build script: writes the declarations that users get
 *
 * A deprecated path exports the class that the project itself uses, so each new member would become public. Therefore the
 * compiler writes to `dist/declarations`, and the package gets copies without such members.
 *
 * `classes.txt` lists the classes that only deprecated paths export: `module#Class`, and then the members to keep.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseClass } from './memberModules.ts';

const dist = fileURLToPath(new URL('../..', import.meta.url));
const read = (...path: string[]): string => readFileSync(join(dist, ...path), 'utf8');

for (const path of readdirSync(join(dist, 'declarations'), { recursive: true, encoding: 'utf8' })) {
  if (!/\.d\.ts(?:\.map)?$/.test(path)) continue;
  // The copy of a source map is one folder nearer to its source.
  const text = read('declarations', path).replace('"sources":["../', '"sources":["');
  writeFileSync(join(dist, path), text);
}

const aliases = JSON.parse(read('../harness/released/members.json'));
for (const line of read('../harness/released/classes.txt').trim().split('\n')) {
  const [key = '', ...released] = line.split(' ');
  const [module, className = ''] = key.split('#');
  const kept = ['constructor', ...released, ...Object.values(aliases[key] ?? {})];
  const file = join(dist, `${module}.d.ts`);
  const { body } = parseClass(file, className, 'classes.txt');
  let text = readFileSync(file, 'utf8');
  let start = body.start + 1;
  for (const member of body.body) {
    if ('key' in member && member.key.type === 'Identifier' && !kept.includes(member.key.name)) {
      // Spaces replace the member and its comment, so that positions stay valid.
      const blank = text.slice(start, member.end).replace(/./g, ' ');
      text = text.slice(0, start) + blank + text.slice(member.end);
    }
    start = member.end;
  }
  writeFileSync(file, text);
}
