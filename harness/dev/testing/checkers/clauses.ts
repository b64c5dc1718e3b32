/**
 * # Listing the clauses of a module
 *
 * A clause that never fails in any test may be vacuous. Tests therefore read the clause names from a module's source,
 * and fail if a clause has no test row.
 */
import { readFileSync } from 'node:fs';

const CALL = /(?<!\w)(?:clause|either)\(/g;
const NAMED_CALL = /(?<!\w)(?:clause|either)\(\s*(?:'([^'\\]+)'|"([^"\\]+)")/g;
const LITERAL = /(?<!\w)(?:failed: |clauseName = |fail\()\s*(?:'([^'\\]+)'|"([^"\\]+)")/g;

/**
 * Returns the clause names in `source`, one for each occurrence.
 *
 * @throws Error if a clause's name is not a string literal, because it could not be matched to a row.
 */
export function clausesIn(source: string): readonly string[] {
  const named = [...source.matchAll(NAMED_CALL)];
  const calls = [...source.matchAll(CALL)].length;
  if (named.length !== calls) {
    throw new Error(
      `${calls - named.length} of ${calls} clauses have a name that is not a literal`,
    );
  }
  const names = [...named, ...source.matchAll(LITERAL)].map(
    ([, single, double]) => single ?? double ?? '',
  );
  if (names.length === 0) throw new Error('this module has no clauses: is it the right one?');
  return names;
}

/** Like {@link clausesIn}, but reads a file: `clausesOf(new URL('./x.ts', import.meta.url))`. */
export const clausesOf = (module: URL): readonly string[] =>
  clausesIn(readFileSync(module, 'utf8'));

/** This module runs from its source or from `dist`. */
const ROOT = import.meta.url.replace(/(dist\/)?harness\/dev\/testing\/checkers\/[^/]+$/, '');

/** Like {@link clausesOf}, for a path from the root of the project. */
export const clausesOfSource = (path: string): readonly string[] => clausesOf(new URL(path, ROOT));

/** Returns the clauses that have fewer test rows than occurrences. */
export function untestedClauses(
  clauses: readonly string[],
  rows: readonly string[],
): readonly string[] {
  const unusedRows = [...rows];
  return clauses.filter((name) => {
    const row = unusedRows.indexOf(name);
    if (row >= 0) unusedRows.splice(row, 1);
    return row < 0;
  });
}
