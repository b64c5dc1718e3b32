import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TRUSTED_FILES, TRUSTED_FOR_LIVENESS } from './trustedFiles.ts';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

const TYPE_IMPORT = /^(?:import|export) type [^;]*;/gm;
const IMPORT = /(?:from |import[ (]\s*)'(\.[^']+)'/g;
const PROOF_FILE = /^refinement\/(?!framework\/)\w+\/(?:proof|livenessProof)\b/;

/** These files, and all whose code they import, directly or not. */
function importsOf(roots: readonly string[], sourceOf = read): readonly string[] {
  const files = new Set(roots);
  for (const file of files)
    for (const [, target] of sourceOf(file).replace(TYPE_IMPORT, '').matchAll(IMPORT))
      files.add(posix.join(file, '..', target));
  return [...files];
}

const isFolder = (path: string) => path.endsWith('/');

const LISTS = Object.entries(TRUSTED_FILES).flatMap(
  ([service, files]): [string, readonly string[]][] => [
    [service, files],
    [`${service} with liveness`, [...files, ...TRUSTED_FOR_LIVENESS[service]]],
  ],
);

describe.each(LISTS)('the trusted files of %s', (_, trusted) => {
  const imported = importsOf(trusted.filter((path) => !isFolder(path)));

  test('import only each other', () => {
    const isListed = (file: string) => trusted.some((path) => file.startsWith(path));
    expect(imported.filter((file) => !isListed(file))).toEqual([]);
  });

  test('include no file of a proof', () => {
    expect(imported.filter((file) => PROOF_FILE.test(file))).toEqual([]);
  });
});

test('an indirect import of a proof is detected', () => {
  const planted = (path: string) =>
    path === 'refinement/sht/definitions.ts'
      ? "import { record } from './proof/record.ts';"
      : read(path);
  const imported = importsOf(['refinement/sht/statement.ts'], planted);
  expect(imported.filter((file) => PROOF_FILE.test(file))).toContain(
    'refinement/sht/proof/record.ts',
  );
});

test('the manual says how many lines the proofs trust, to within 5 %', () => {
  const filesIn = (folder: string) =>
    readdirSync(new URL(`../../../${folder}`, import.meta.url), { recursive: true })
      .map((name) => folder + String(name).replaceAll('\\', '/'))
      .filter((path) => path.endsWith('.ts') && !path.endsWith('.test.ts'));
  const paths = new Set(LISTS.flatMap(([, trusted]) => trusted));
  const files = [...paths].flatMap((path) => (isFolder(path) ? filesIn(path) : path));
  const lines = files.map(read).join('').split('\n').length;
  const [, thousands] = /about\s(\d+),000\slines/.exec(read('harness/docs/trust.md')) ?? [];
  expect((Number(thousands) * 1_000) / lines, `${lines} lines`).toBeCloseTo(1, 1);
});
