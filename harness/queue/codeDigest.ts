/**
 * # Digests of code
 *
 * A behaviour depends on its seed and on all the code that runs it. So machines that share a campaign compare digests
 * of that code. A digest covers a module, the files that it imports, and the versions of imported packages. It does not
 * cover files that the module reads, or imports under a computed name.
 */
import { createHash, type Hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const IMPORT = /\b(?:from|import|require)\s*\(?\s*(['"])([^'"\n]+)\1/g;

/** A digest of a module and of everything that it imports. Throws an Error if it cannot be read. */
export function digestOf(module: string): string {
  const hash = createHash('sha256');
  addFile(resolve(module), hash, new Set());
  return hash.digest('hex');
}

/** A digest of the code that runs batches, with all built-in systems. */
export const programDigest = (batchThread: URL): string => {
  const entry = fileURLToPath(batchThread);
  return digestOf(resolveImport(entry) ?? entry);
};

function addFile(file: string, hash: Hash, seen: Set<string>): void {
  if (seen.has(file)) return;
  seen.add(file);
  // Git on Windows checks the same file out with other line endings.
  const text = readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
  hash.update(`${text.length}\n${text}`);
  for (const [, , name = ''] of text.matchAll(IMPORT)) {
    if (/^\.{0,2}\//.test(name)) {
      const imported = resolveImport(resolve(dirname(file), name));
      if (imported !== undefined) addFile(imported, hash, seen);
    } else if (!isBuiltin(name)) {
      hash.update(`${name} ${versionOf(name, dirname(file))}\n`);
    }
  }
}

const IMPORT_SUFFIXES = ['', '.ts', '.js', '/index.ts', '/index.js'];

/** Returns the file that an import refers to. A TypeScript file may be imported under its compiled name. */
const resolveImport = (path: string): string | undefined =>
  [path, path.replace(/\.([cm]?)js$/, '.$1ts')]
    .flatMap((name) => IMPORT_SUFFIXES.map((suffix) => name + suffix))
    .find((name) => statSync(name, { throwIfNoEntry: false })?.isFile());

/** Returns the version of the package as resolved from `folder`, or '' if it is not installed. */
function versionOf(name: string, folder: string): string {
  const [scope = '', rest = ''] = name.split('/');
  const manifest = join(scope.startsWith('@') ? `${scope}/${rest}` : scope, 'package.json');
  for (let directory = folder; ; directory = dirname(directory)) {
    const file = join(directory, 'node_modules', manifest);
    if (statSync(file, { throwIfNoEntry: false })) {
      return String(Object(JSON.parse(readFileSync(file, 'utf8'))).version);
    }
    if (directory === dirname(directory)) return '';
  }
}
