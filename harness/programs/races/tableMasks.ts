/**
 * # Compares the tables of two outcomes, without their generated values
 *
 * A *table* holds the rows of an SQL table, the Redis keys of one pattern, or the calls to one route (`effects.ts`).
 * Its *mask* hides the ids and times that differ between *twins*, which are two runs of one serial order (`mask.ts`).
 */
import { without } from '../databases/rows.ts';
import type { Effects, EffectTable } from './effects.ts';
import { Mask } from './mask.ts';
import type { Outcome, PartPair } from './outcomes.ts';
import type { Lesson } from './valueSource.ts';

export interface TableDifference extends Pick<EffectTable, 'name' | 'kind'> {
  /** The rows that only the first outcome has, and those that only the second has. */
  readonly extra: readonly unknown[];
  readonly missing: readonly unknown[];
  /** True for keys that all expire within a minute. */
  readonly isShortLived: boolean;
  readonly mask: Mask;
}

const SHORT_LIFETIME_MS = 60_000;

export class TableMasks {
  readonly masks = new Map<string, Mask>();
  /** The tables whose number of calls or rows differs between twins, with both numbers. */
  readonly varyingCounts = new Map<string, { kind: string; counts: readonly number[] }>();
  readonly #isIgnored: (name: string) => boolean;
  readonly #leftOut: Map<string, string>;

  /** `leftOut` receives the tables that are not fully compared, each with the reason. */
  constructor(isIgnored: (name: string) => boolean, leftOut: Map<string, string>) {
    this.#isIgnored = isIgnored;
    this.#leftOut = leftOut;
  }

  /** `twin` repeats `one` with other random numbers, clocks or sequences. Each table's mask hides what differs. */
  learn(one: Outcome, twin: Outcome, lesson: Lesson): void {
    for (const { name, first, second } of differingTablePairs(one, twin)) {
      // If the numbers of expiring keys differ, short-lived ones are skipped, or they would look generated.
      const hasExpired = first?.lifetimes?.length !== second?.lifetimes?.length;
      const minMs = hasExpired ? minLifetimeOf(one, twin) : 0;
      this.#maskOf(name).learn(lastingRowsOf(first, minMs), lastingRowsOf(second, minMs), lesson);
    }
  }

  learnCounts(one: Outcome, twin: Outcome): void {
    for (const { name, kind, first, second } of differingTablePairs(one, twin)) {
      if (kind === 'expiring keys' || this.#isIgnored(name)) continue;
      const counts = [rowsOf(first).length, rowsOf(second).length];
      if (counts[0] !== counts[1]) this.varyingCounts.set(name, { kind, counts });
    }
  }

  /** Returns the tables whose masked rows differ. A key that is about to expire may be missing from either outcome. */
  differences(a: Outcome, b: Outcome): readonly TableDifference[] {
    const minMs = minLifetimeOf(a, b);
    return differingTablePairs(a, b).flatMap(({ name, kind, first, second }) => {
      const mask = this.#maskOf(name);
      if (mask.isLeftOut) return [];
      const keyed = (rows: readonly unknown[]) =>
        rows.map((row) => ({ row, key: mask.keyOf(row) }));
      const lifetimes = [...(first?.lifetimes ?? []), ...(second?.lifetimes ?? [])];
      if (lifetimes.some((ms) => ms < minMs)) this.#leftOut.set(name, 'expires too soon');
      const onlyIn = (table: EffectTable | undefined, other: EffectTable | undefined) =>
        without(keyed(lastingRowsOf(table, minMs)), keyed(rowsOf(other)), ({ key }) => key);
      const extra = onlyIn(first, second);
      const missing = onlyIn(second, first);
      if (extra.length + missing.length === 0) return [];
      return {
        name,
        kind,
        mask,
        isShortLived: kind === 'expiring keys' && lifetimes.every((ms) => ms < SHORT_LIFETIME_MS),
        extra: extra.map(({ row }) => row),
        missing: missing.map(({ row }) => row),
      };
    });
  }

  /** The tables that have generated values or lifetimes. */
  *generatedParts(a: Outcome, b: Outcome): Generator<PartPair> {
    for (const { name, kind, first, second } of tablePairs(a, b)) {
      const hasLifetimes = kind === 'expiring keys' && !this.#isIgnored(name);
      const mask = hasLifetimes ? this.#maskOf(name) : this.masks.get(name);
      if (mask === undefined || mask.isLeftOut || !(hasLifetimes || mask.hasGenerated)) continue;
      yield [
        { kind, mask, rows: rowsOf(first), lifetimes: first?.lifetimes },
        { kind, mask, rows: rowsOf(second), lifetimes: second?.lifetimes },
      ];
    }
  }

  #maskOf(name: string): Mask {
    const mask =
      this.masks.get(name) ?? new Mask(name, { isUnordered: true, isIgnored: this.#isIgnored });
    this.masks.set(name, mask);
    return mask;
  }
}

/** The tables that both runs have read. */
function* tablePairs({ effects: a }: Outcome, { effects: b }: Outcome) {
  if (a === undefined || b === undefined) return;
  const byKey = ({ tables }: Effects) =>
    new Map(tables.map((each) => [`${each.kind} ${each.name}`, each]));
  const firsts = byKey(a);
  const seconds = byKey(b);
  for (const [key, { name, kind }] of new Map([...firsts, ...seconds])) {
    const first = firsts.get(key);
    const second = seconds.get(key);
    if (!isOmitted(a, name) && !isOmitted(b, name)) yield { name, kind, first, second };
  }
}

const differingTablePairs = (a: Outcome, b: Outcome) =>
  [...tablePairs(a, b)].filter(({ first, second }) => first?.rows !== second?.rows);

const isOmitted = ({ omitted }: Effects, table: string): boolean =>
  omitted.some(
    ({ name }) => name === table || (name.endsWith('.*') && table.startsWith(name.slice(0, -1))),
  );

const rowsOf = (table: EffectTable | undefined): readonly unknown[] =>
  JSON.parse(table?.rows ?? '[]');

/** The rows that never expire, or have at least `minMs` left. */
const lastingRowsOf = (table: EffectTable | undefined, minMs: number): readonly unknown[] =>
  rowsOf(table).filter((_, index) => (table?.lifetimes?.[index] ?? minMs) >= minMs);

/** A key that expires sooner may have expired in the other run, in which it was written earlier. */
const minLifetimeOf = (a: Outcome, b: Outcome): number => Math.max(a.spanMs, b.spanMs);
