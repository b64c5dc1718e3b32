/** # `paths` and `baseUrl` of the tsconfig.json that is nearest to a module */
import { dirname, isAbsolute, sep } from 'node:path';
import { builtIn, once } from './seams.ts';

/** Returns the paths that a specifier may mean, in the order in which to try them. */
export function aliasesOf(specifier: string, parent: string): readonly string[] {
  const isInPackage = parent.includes(`${sep}node_modules${sep}`);
  if (isInPackage || specifier.startsWith('.') || isAbsolute(specifier)) return [];
  const { match, allowJs } = once(`tsconfig ${dirname(parent)}`, () => {
    const { getTsconfig, createPathsMatcher } =
      builtIn<typeof import('get-tsconfig')>('get-tsconfig');
    const found = getTsconfig(dirname(parent));
    return {
      match: found && createPathsMatcher(found),
      allowJs: found?.config.compilerOptions?.allowJs,
    };
  });
  return allowJs || isTypeScript(parent) ? (match?.(specifier) ?? []) : [];
}

export const isTypeScript = (file: string): boolean => /\.[cm]?tsx?$/.test(file);
