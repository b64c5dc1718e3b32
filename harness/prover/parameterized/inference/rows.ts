/**
 * # Rows: the truth values of a scope's facts, for one value of each variable
 *
 * A *table* has the rows of reachable states. A clause is a candidate if it holds in all of them. So a candidate that
 * excludes another row is a set of facts of which one tells that row from each row of the table.
 */
import type { Origins } from '../../smt/instantiation.ts';
import type { AnyPacket, Fields } from '../../systems/subject.ts';
import { type Atom, numberedEntries } from './atoms.ts';
import { PACKETS, type Scope } from './scopes.ts';
import { compile, type Literal } from './source.ts';

/** A host or a packet of a counterexample has the origins of its key. */
export interface Derived {
  readonly origins?: Origins | undefined;
  /** True for a host at which no invariant was instantiated. */
  readonly isUnnamed?: boolean;
  /** The fields on which the violation of the goal relies. The others have arbitrary values. Default: all. */
  readonly relied?: ReadonlySet<string>;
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

/** The row is overwritten afterwards. `values` has the packets and then the hosts. */
type Emit = (row: Row, ...values: readonly Derived[]) => void;
type Reader = (
  world: World,
  row: Row,
  emit: Emit,
  first?: WorldPacket,
  second?: WorldPacket,
  changed?: WorldHost,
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
    ...variables.flatMap((each) => (each.kind === 'host' ? each.name : [])),
  ];
  const hosts = variables.filter((each) => each.kind === 'host' && !each.isStateless);
  const isNew = ['changed === undefined', ...hosts.map(({ name }) => `changed === ${name}`)];
  return compile(`({ hosts, roles, ghost, members }, row, emit, packet0, packet1, changed) => {
    ${[...packets, ...loops, `if (${isNew.join(' || ')}) {`, ...words].join('\n')}
    emit(${['row', ...values]});
    ${'}'.repeat(loops.length + 1)}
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

/** The atoms for which a condition holds. */
export function maskOf({ atoms }: Scope, holds: (atom: Atom) => boolean): Row {
  const mask = new Int32Array(Math.ceil(atoms.length / BITS));
  for (const [index, atom] of atoms.entries()) if (holds(atom)) setBit(mask, index);
  return mask;
}

function setBit(bits: Int32Array, index: number): void {
  bits[index >> 5] = (bits[index >> 5] as number) | (1 << (index & 31));
}

const lowestBit = (word: number): number => 31 - Math.clz32(word & -word);

function atomsIn(mask: Row): readonly number[] {
  const atoms: number[] = [];
  for (const [index, bits] of mask.entries())
    for (let word = bits; word !== 0; word &= word - 1) atoms.push(index * BITS + lowestBit(word));
  return atoms;
}

/** The search branches on the nearest of this many rows. */
const COMPARED_ROWS = 32;

/** Starting a scan takes about as long as reading this many words. */
const SCAN_OVERHEAD = 100;

export class Table {
  readonly scope: Scope;
  /** The number of facts that may still be sampled. */
  budget = 0;
  /** The number of words that the search for clauses has read. */
  work = 0;
  readonly #reader: Reader;
  readonly #buffer: Row;
  readonly #hashes = new Set<number>();
  readonly #rows: Row[] = [];
  /** For each literal, the rows in which it is false. */
  #columns: readonly Int32Array[] | undefined;

  constructor(scope: Scope) {
    this.scope = scope;
    this.#reader = readerOf(scope);
    this.#buffer = maskOf(scope, () => false);
  }

  /** With `changed`, it reads only the rows that depend on the state of that host. */
  read(
    world: World,
    emit: Emit,
    first?: WorldPacket,
    second?: WorldPacket,
    changed?: WorldHost,
  ): void {
    this.#reader(world, this.#buffer, emit, first, second, changed);
  }

  readonly add = (row: Row): void => {
    const hash = hashOf(row);
    this.budget -= this.scope.atoms.length;
    if (this.#hashes.has(hash)) return;
    this.#hashes.add(hash);
    this.#rows.push(row.slice());
    this.#columns = undefined;
  };

  has(row: Row): boolean {
    return this.#hashes.has(hashOf(row));
  }

  get size(): number {
    return this.#rows.length;
  }

  /** The candidates that the row violates, with exactly this many literals, all of atoms in the mask. */
  clausesAgainst(row: Row, length: number, mask: Row): readonly (readonly Literal[])[] {
    if (this.size === 0 || length === 0) return this.size + length === 0 ? [[]] : [];
    const found: (readonly Literal[])[] = [];
    const literalOf = (atom: number): Literal => 2 * atom + Number(isTrueIn(row, atom));
    const difference = (other: Row, allowed: Row): Row =>
      allowed.map((word, index) => word & ((other[index] as number) ^ (row[index] as number)));
    // A further literal must be true in each row that violates the chosen ones.
    const extend = (chosen: readonly Literal[], allowed: Row): void => {
      if (chosen.length < length - 1) {
        const nearest = this.#nearest(chosen, (other) => difference(other, allowed));
        const rest = allowed.slice();
        for (const atom of nearest ? atomsIn(nearest) : []) {
          rest[atom >> 5] = (rest[atom >> 5] as number) & ~(1 << (atom & 31));
          extend([...chosen, literalOf(atom)], rest);
        }
        return;
      }
      for (const atom of this.#completions(chosen, row, allowed))
        found.push([...chosen, literalOf(atom)].sort((a, b) => a - b));
    };
    extend([], mask);
    return found;
  }

  /** The number of rows in which all of the literals are false. */
  countViolations(literals: readonly Literal[]): number {
    const columns = this.#columnsOf(literals);
    let count = 0;
    for (let index = 0; index * BITS < this.size; index++)
      count += countBits(this.#wordOf(columns, index));
    return count;
  }

  /** The share of rows in which only one literal holds, for the literal with the fewest. A clause with few may be an accident. */
  supportOf(literals: readonly Literal[]): number {
    const counts = literals.map((_, index) => this.countViolations(literals.toSpliced(index, 1)));
    return this.size === 0 ? 1 : Math.min(this.size, ...counts) / this.size;
  }

  /** The smallest difference from the first rows that violate the literals. */
  #nearest(literals: readonly Literal[], differenceFrom: (row: Row) => Row): Row | undefined {
    let best: Row | undefined;
    let least = Number.POSITIVE_INFINITY;
    let count = 0;
    this.#someViolation(literals, (other) => {
      const difference = differenceFrom(other);
      const distance = difference.reduce((sum, word) => sum + countBits(word), 0);
      if (distance < least) best = difference;
      least = Math.min(least, distance);
      return ++count === COMPARED_ROWS || least <= 1;
    });
    return best;
  }

  /** The allowed atoms that tell a row from all rows that violate the literals, if there are such rows. */
  #completions(literals: readonly Literal[], row: Row, allowed: Row): readonly number[] {
    const common = allowed.slice();
    let isViolated = false;
    this.#someViolation(literals, (other) => {
      let any = 0;
      isViolated = true;
      for (let index = 0; index < common.length; index++) {
        const word =
          (common[index] as number) & ((other[index] as number) ^ (row[index] as number));
        common[index] = word;
        any |= word;
      }
      return any === 0;
    });
    return isViolated ? atomsIn(common) : [];
  }

  /** Visits the rows in which all of the literals are false, until the visitor returns true. */
  #someViolation(literals: readonly Literal[], stops: (row: Row) => boolean): void {
    const columns = this.#columnsOf(literals);
    this.work += SCAN_OVERHEAD;
    for (let index = 0; index * BITS < this.size; index++) {
      this.work += columns.length;
      for (let word = this.#wordOf(columns, index); word !== 0; word &= word - 1) {
        this.work += this.#buffer.length;
        if (stops(this.#rows[index * BITS + lowestBit(word)] as Row)) return;
      }
    }
  }

  #wordOf(columns: readonly Int32Array[], index: number): number {
    const left = this.size - index * BITS;
    let word = left >= BITS ? -1 : ~(-1 << left);
    for (const column of columns) word &= column[index] as number;
    return word;
  }

  #columnsOf(literals: readonly Literal[]): readonly Int32Array[] {
    this.#columns ??= this.scope.atoms.flatMap((_, atom) => {
      const isTrue = new Int32Array(Math.ceil(this.size / BITS));
      for (let index = 0; index < this.size; index++)
        if (isTrueIn(this.#rows[index] as Row, atom)) setBit(isTrue, index);
      return [isTrue.map((word) => ~word), isTrue];
    });
    const columns = this.#columns;
    return literals.map((literal) => columns[literal] as Int32Array);
  }
}
