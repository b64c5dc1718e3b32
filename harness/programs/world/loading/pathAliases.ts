/** # Resolves import aliases from `paths` and `baseUrl` in the nearest tsconfig.json */

import { dirname, isAbsolute, sep } from 'node:path';
import { computeOnce } from '../core/caller.ts';
import { builtIn } from '../core/seams.ts';

const library = (): typeof import('get-tsconfig') => builtIn('get-tsconfig');

/** Throws if the nearest tsconfig.json cannot be read. */
export const tsconfigOf = (file: string) =>
  computeOnce(`tsconfig ${dirname(file)}`, () => library().getTsconfig(dirname(file)));

/** Returns the candidate paths for a specifier, in order of priority. */
export function aliasesOf(specifier: string, parent: string): readonly string[] {
  const isInPackage = parent.includes(`${sep}node_modules${sep}`);
  if (isInPackage || specifier.startsWith('.') || isAbsolute(specifier)) return [];
  const { match, allowJs } = computeOnce(`aliases ${dirname(parent)}`, () => {
    const tsconfig = tsconfigOf(parent);
    return {
      match: tsconfig && library().createPathsMatcher(tsconfig),
      allowJs: tsconfig?.config.compilerOptions?.allowJs,
    };
  });
  return allowJs || isTypeScript(parent) ? (match?.(specifier) ?? []) : [];
}

export const isTypeScript = (file: string): boolean => /\.[cm]?tsx?$/.test(file);
