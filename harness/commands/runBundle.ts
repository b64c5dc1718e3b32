/**
 * # Running a bundle of the command line, with V8's code cache
 *
 * A bundle is a function expression; see `harness/dev/build/writeBundles.ts`, which bundles this module too.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { crc32 } from 'node:zlib';
import { commandCache } from './start/codeCache.ts';

/** Runs the command that the arguments of this thread name. */
export function runBundle(bundle: URL): Promise<void> {
  const source = readFileSync(bundle);
  const script = commandCache(crc32(source)).compile(source.toString(), bundle.href);
  return script.runInThisContext()(createRequire(bundle), bundle.href);
}
