/**
 * # `import * as` in TypeScript without `esModuleInterop`
 *
 * tsc translates it to a plain `require`, so the result may be a function or an instance. esbuild always builds a
 * namespace object. A project that runs with tsx may rely on that, so an import whose `default` is read keeps it.
 */
import type { TsConfigJson } from 'get-tsconfig';
import { isTypeScript, tsconfigOf } from './pathAliases.ts';

/** A `callable` import is called or extended. It needs the default export if the package has an ES module wrapper. */
export type PlainImport = 'exports' | 'callable';

export const hasInterop = ({ esModuleInterop, module }: TsConfigJson.CompilerOptions): boolean =>
  esModuleInterop ?? /^node/i.test(module ?? '');

function lacksInterop(file: string): boolean {
  try {
    const options = tsconfigOf(file)?.config.compilerOptions;
    return options !== undefined && !hasInterop(options);
  } catch {
    // esbuild has accepted this tsconfig.json, as it does if a base is not installed.
    return false;
  }
}

/** Returns the imports of a file in a CommonJS package that get no namespace, by local name. `source` has no types. */
export function plainImportsOf(file: string, source: string): ReadonlyMap<string, PlainImport> {
  const imports = new Map<string, PlainImport>();
  if (!isTypeScript(file) || !lacksInterop(file)) return imports;
  for (const [, name = ''] of source.matchAll(/^import \* as ([\w$]+) from /gm)) {
    const word = String.raw`(?<![\w$.])${name.replaceAll('$', '\\$')}(?![\w$])`;
    const readsDefault = new RegExp(
      String.raw`${word}(?:\??\.|\[")default\b|\bdefault:[^;]*\} = ${word}`,
    );
    const calls = new RegExp(String.raw`${word}\(|\bextends ${word} `);
    if (!readsDefault.test(source)) imports.set(name, calls.test(source) ? 'callable' : 'exports');
  }
  return imports;
}
