/** # What the build's bundles share */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { BuildOptions } from 'esbuild';

export const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

export const OPTIONS = {
  absWorkingDir: ROOT,
  bundle: true,
  platform: 'node',
  format: 'esm',
  minifyWhitespace: true,
  lineLimit: 200,
} satisfies BuildOptions;

export const DEFINE_REQUIRE = `const require = process.getBuiltinModule('module').createRequire(import.meta.url);`;

/** Returns a comment with the licence of the package that has this name, or this folder in `node_modules`. */
export function licenceOf(name: string): string {
  const cwd = join(ROOT, 'node_modules', name);
  const [file = 'LICENSE'] = globSync('{LICENSE,license}*', { cwd });
  return `/*! ${name}\n${readFileSync(join(cwd, file), 'utf8')}*/`;
}
