/**
 * # Where mutants were refused
 *
 * Some mutants show in one of thousands of behaviours. `refusedIn.json` has the number of that behaviour for seed 1, so
 * that it can be tried first. A number that a change has outdated costs one behaviour; then the hunt is as usual.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Result } from './judge.ts';
import type { Mutant } from './mutant.ts';

const FILE = new URL('../../../../harness/testing/mutants/refusedIn.json', import.meta.url);

/** Earlier behaviours are soon reached anyway. */
const LATE = 5;

const nameOf = ({ service, level, name }: Mutant): string =>
  [service, level, name].filter(Boolean).join(', ');

export class RefusedIn {
  readonly #numbers: Readonly<Record<string, number>> = JSON.parse(readFileSync(FILE, 'utf8'));

  numberOf(mutant: Mutant): number | undefined {
    return this.#numbers[nameOf(mutant)];
  }

  /** Writes the file anew for these mutants. Those without a result keep their numbers. */
  keep(mutants: readonly Mutant[], results: ReadonlyMap<Mutant, Result>): void {
    const late = mutants.flatMap((mutant) => {
      const number = results.has(mutant) ? results.get(mutant)?.behaviour : this.numberOf(mutant);
      return number !== undefined && number >= LATE ? [[nameOf(mutant), number]] : [];
    });
    writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(late), undefined, 2)}\n`);
  }
}
