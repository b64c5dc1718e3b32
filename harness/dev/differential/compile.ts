/** # The source of a generated description, as a value and as a module */
import { compileFunction } from 'node:vm';
import { implemented } from './interpretedHost.ts';
import type { Untyped } from './naiveHost.ts';

/** `observe` becomes an invariant of the description, so it must return true. */
export const compile = (source: string, observe = (_snapshot: Untyped) => true): Untyped =>
  compileFunction(`'use strict';\n${source}`, ['observe', 'implemented'])(observe, implemented);

/** The URL of a module's compiled form, also if this module runs from its source. */
export function builtUrl(path: string): string {
  const root = import.meta.url.endsWith('.ts') ? '../../../dist/harness/' : '../../';
  return new URL(`${root}${path}`, import.meta.url).href;
}

/** Returns a module that commands can load. `sources` has the descriptions by the names of their exports. */
export function moduleOf(sources: Readonly<Record<string, string>>): string {
  const exports = Object.entries(sources).map(
    ([name, source]) =>
      `export ${name === 'default' ? name : `const ${name} =`} defineSystem((() => {\n${source}\n})());`,
  );
  return [
    `import { defineSystem } from '${builtUrl('index.js')}';`,
    `import { implemented } from '${builtUrl('dev/differential/interpretedHost.js')}';`,
    'const observe = () => true;',
    ...exports,
    '',
  ].join('\n');
}
