/**
 * # A cache of the behaviours that killed mutants
 *
 * Some mutants are killed by only one behaviour in thousands. `killedIn.json` stores that behaviour's index for seed
 * 1, so that it can be tried first. A stale entry costs one extra behaviour before the normal search.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Mutant } from './mutant.ts';
import type { MutantResult } from './mutantRunner.ts';

const FILE = new URL('../../../../harness/dev/mutants/killedIn.json', import.meta.url);

/** Earlier behaviours are soon reached anyway. */
const MIN_CACHED_INDEX = 3;

const nameOf = ({ service, level, name }: Mutant): string =>
  [service, level, name].filter(Boolean).join(', ');

export class KillCache {
  readonly #indices: Readonly<Record<string, number>> = JSON.parse(readFileSync(FILE, 'utf8'));

  indexOf(mutant: Mutant): number | undefined {
    return this.#indices[nameOf(mutant)];
  }

  /** Rewrites the file for these mutants. Mutants without a result keep their entries. */
  save(mutants: readonly Mutant[], results: ReadonlyMap<Mutant, MutantResult>): void {
    const entries = mutants.flatMap((mutant) => {
      const index = results.has(mutant) ? results.get(mutant)?.behaviour : this.indexOf(mutant);
      return index !== undefined && index >= MIN_CACHED_INDEX ? [[nameOf(mutant), index]] : [];
    });
    writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`);
  }
}
