/**
 * # Rows: the truth values of a scope's facts, for one value of each variable
 *
 * A *table* has the rows of reachable states. A clause is a candidate if it holds in all of them. So a candidate that
 * excludes another row is a set of facts of which one tells that row from each row of the table.
 */
import type { Origins } from '../../smt/instantiation.ts';
import type { AnyPacket, Fields } from '../../systems/subject.ts';
import { numberedEntries } from './atoms.ts';
import { PACKETS, type Scope } from './scopes.ts';
import { compile, type Literal } from './source.ts';

/** A host or a packet of a counterexample has the origins of its key. */
interface Derived {
  readonly origins?: Origins | undefined;
  /** True for a host at which no invariant was instantiated. */
  readonly isUnnamed?: boolean;
}

export interface WorldHost extends Derived {
  readonly name: string;
  readonly state: Fields;
  readonly index: number;
}

export type WorldPacket = AnyPacket & Derived;

/** A state, or the part of one that a counterexample names. */
export interface World {
  /** Only its length and its first element are read, and the lengths of `roles`. */
  readonly hosts: ArrayLike<WorldHost>;
  readonly roles: Readonly<Record<string, ArrayLike<unknown>>>;
  readonly ghost: unknown;
  /** By the index of the role. */
  readonly members: readonly (readonly WorldHost[])[];
}

export type Row = Int32Array;

/** The row is overwritten afterwards. */
type Emit = (row: Row, ...values: readonly Derived[]) => void;
type Reader = (
  world: World,
  row: Row,
  emit: Emit,
  first?: WorldPacket,
  second?: WorldPacket,
) => void;

const BITS = 32;

function readerOf({ types, variables, atoms }: Scope): Reader {
  const packets = PACKETS.slice(0, types.length).map(
    ({ src, dst, msg }, index) =>
      `const { src: ${src}, dst: ${dst}, msg: ${msg} } = packet${index};`,
  );
  const loops = variables.map((variable) => {
    const { name } = variable;
    if (variable.kind === 'entry') {
      const { text, type } = variable.collection;
      const entries = type.kind === 'dictionary' ? numberedEntries(text) : `${text}.entries()`;
      return `for (const [${name}Key, ${name}] of ${entries}) {`;
    }
    const exemption = variable.end ? `if (${name}.name !== ${variable.end}) continue;` : '';
    return `for (const ${name} of members[${variable.role.index}]) { ${exemption} const ${name}Index = ${name}.index;`;
  });
  const words = Array.from({ length: Math.ceil(atoms.length / BITS) }, (_, word) => {
    const bits = atoms
      .slice(word * BITS, (word + 1) * BITS)
      .map(({ texts }, bit) => `(${texts[0]} ? ${1 << bit} : 0)`);
    return `row[${word}] = ${bits.join(' | ')};`;
  });
  const values = [
    ...types.map((_, index) => `packet${index}`),
    ...variables.flatMap((each) => (each.kind === 'host' && !each.end ? each.name : [])),
  ];
  return compile(`({ hosts, roles, ghost, members }, row, emit, packet0, packet1) => {
    ${[...packets, ...loops, ...words].join('\n')}
    emit(${['row', ...values]});
    ${'}'.repeat(loops.length)}
  }`);
}

const isTrueIn = (row: Row, atom: number): boolean =>
  (((row[atom >> 5] as number) >>> (atom & 31)) & 1) === 1;

export const violates = (row: Row, literals: readonly Literal[]): boolean =>
  literals.every((literal) => isTrueIn(row, literal >> 1) === ((literal & 1) === 1));

/** Rows with one hash count as equal. That only loses a sample, or a way to exclude a counterexample. */
export function hashOf(row: Row): number {
  let hash = 0;
  for (const word of row) hash = Math.imul(hash ^ word ^ (hash >>> 15), 0x9e3779b1) + (word >>> 13);
  return hash >> 1;
}

function countBits(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

export class Table {
  readonly scope: Scope;
  readonly #reader: Reader;
  readonly #buffer: Row;
  readonly #rows = new Map<number, Row>();
  /** For each atom, the rows in which it is true. */
  #columns: readonly Int32Array[] | undefined;

  constructor(scope: Scope) {
    this.scope = scope;
    this.#reader = readerOf(scope);
    this.#buffer = new Int32Array(Math.ceil(scope.atoms.length / BITS));
  }

  read(world: World, emit: Emit, first?: WorldPacket, second?: WorldPacket): void {
    this.#reader(world, this.#buffer, emit, first, second);
  }

  readonly add = (row: Row): void => {
    const hash = hashOf(row);
    if (this.#rows.has(hash)) return;
    this.#rows.set(hash, row.slice());
    this.#columns = undefined;
  };

  get size(): number {
    return this.#rows.size;
  }

  /** The candidates with exactly this many literals that the row violates, unless it violates a shorter one. */
  clausesAgainst(row: Row, length: number): readonly (readonly Literal[])[] {
    if (this.#rows.has(hashOf(row))) return [];
    const rows = [...this.#rows.values()];
    const columns = this.#columnsOf(rows);
    const distances = rows.map((other) =>
      other.reduce((sum, word, index) => sum + countBits(word ^ (row[index] as number)), 0),
    );
    const found = new Map<string, readonly Literal[]>();
    /** `agreeing` has the rows that the chosen atoms do not tell from this one. One of the nearest's atoms must follow. */
    const extend = (
      chosen: readonly number[],
      agreeing: Int32Array,
      excluded: ReadonlySet<number>,
    ): void => {
      const nearest = nearestIn(agreeing, distances, chosen.length === length);
      if (nearest < 0) {
        const literals = chosen
          .map((atom) => 2 * atom + Number(isTrueIn(row, atom)))
          .sort((a, b) => a - b);
        if (chosen.length === length) found.set(`${literals}`, literals);
        return;
      }
      if (chosen.length === length) return;
      const tried = new Set(excluded);
      for (const [atom, column] of columns.entries()) {
        const isTrue = isTrueIn(row, atom);
        if (tried.has(atom) || isTrueIn(rows[nearest] as Row, atom) === isTrue) continue;
        const mask = isTrue ? 0 : -1;
        extend(
          [...chosen, atom],
          agreeing.map((word, index) => word & ((column[index] as number) ^ mask)),
          tried,
        );
        tried.add(atom);
      }
    };
    extend(
      [],
      bitsOf(rows.length, () => true),
      new Set(),
    );
    return [...found.values()];
  }

  /** The number of rows in which only one literal holds, for the literal with the fewest. A clause with few may be an accident. */
  supportOf(literals: readonly Literal[]): number {
    const rows = [...this.#rows.values()];
    const counts = literals.map((literal) => {
      const others = literals.filter((each) => each !== literal);
      return rows.reduce((count, row) => count + Number(violates(row, others)), 0);
    });
    return Math.min(rows.length, ...counts) / Math.max(1, rows.length);
  }

  #columnsOf(rows: readonly Row[]): readonly Int32Array[] {
    this.#columns ??= this.scope.atoms.map((_, atom) =>
      bitsOf(rows.length, (index) => isTrueIn(rows[index] as Row, atom)),
    );
    return this.#columns;
  }
}

function bitsOf(length: number, isSet: (index: number) => boolean): Int32Array {
  const bits = new Int32Array(Math.ceil(length / BITS));
  for (let index = 0; index < length; index++)
    if (isSet(index)) bits[index >> 5] = (bits[index >> 5] as number) | (1 << (index & 31));
  return bits;
}

/** The index of the set bit with the least distance, or of any with `takesFirst`. -1 if there is none. */
function nearestIn(bits: Int32Array, distances: readonly number[], takesFirst: boolean): number {
  let nearest = -1;
  for (let index = 0; index < bits.length; index++) {
    for (let word = bits[index] as number; word !== 0; word &= word - 1) {
      const each = index * BITS + 31 - Math.clz32(word & -word);
      if (takesFirst) return each;
      if (nearest < 0 || (distances[each] as number) < (distances[nearest] as number))
        nearest = each;
    }
  }
  return nearest;
}
