/**
 * # The pool of candidates
 *
 * It has every short clause that holds in all accepted states. There are millions, so they are never listed. A state
 * gives one row of truth values for each binding of a template's variables. A clause that is false in one row and true
 * in all accepted rows is a hitting set of their differences.
 */

import type { AnySnapshot } from '../../../refinement/framework/viewRefinement.ts';
import { partnersOf } from '../proof/concrete.ts';
import { cached } from '../smt/terms.ts';
import type { AnyPacket, Subject } from '../systems/subject.ts';
import type { Literal } from './atoms.ts';
import { compile, conjunction, type Disjunction, functionSource } from './source.ts';
import type { Template } from './templates.ts';

export const MAX_LITERALS = 3;
/** A clause competes with the cheapest one if it costs at most this much more. */
const COST_SLACK = 4;
const MAX_COMPETITORS = 60;
/** V8 stores integers of this size without allocating. */
const WORD_BITS = 30;

type Row = readonly number[];
/** The rows of one state. */
export type Rows = ReadonlyMap<Template, readonly Row[]>;
export type PacketPair = readonly [first: AnyPacket, second: AnyPacket];
export type Predicate = (...args: readonly unknown[]) => boolean;

export const pairsOf = (subject: Subject, packets: readonly AnyPacket[]): readonly PacketPair[] =>
  packets.flatMap((first, index) =>
    partnersOf(subject, packets, index).map((second) => [first, second] as const),
  );

const bitOf = (row: Row, atom: number): number =>
  ((row[(atom / WORD_BITS) | 0] as number) >> (atom % WORD_BITS)) & 1;

function bitsOf(row: Row): number[] {
  const bits: number[] = [];
  for (let index = 0; index < row.length; index++)
    for (let word = row[index] as number; word !== 0; word &= word - 1)
      bits.push(index * WORD_BITS + 31 - Math.clz32(word & -word));
  return bits;
}

function countBits(row: Row): number {
  let count = 0;
  for (let word of row) for (; word !== 0; word &= word - 1) count++;
  return count;
}

const literalAgainst = ({ atoms }: Template, row: Row, atom: number): Literal =>
  atoms[atom]?.[1 - bitOf(row, atom)] as Literal;

/** Says that one of the atoms has another value than in the excluded row. */
export class Clause implements Disjunction {
  readonly template: Template;
  readonly literals: readonly Literal[];
  readonly cost: number;
  readonly #isTrueIn: (row: Row) => boolean;

  constructor(template: Template, excluded: Row, atoms: readonly number[]) {
    this.template = template;
    this.literals = atoms
      .toSorted((a, b) => a - b)
      .map((atom) => literalAgainst(template, excluded, atom));
    this.cost = this.literals.reduce((sum, { cost }) => sum + cost, 0);
    this.#isTrueIn = (row) => atoms.some((atom) => bitOf(row, atom) !== bitOf(excluded, atom));
  }

  get source(): string {
    return functionSource(this.template, conjunction([this]));
  }

  holdsIn(rows: Rows): boolean {
    return rows.get(this.template)?.every(this.#isTrueIn) ?? true;
  }
}

/** An invariant that passes its rows to `emit`. It reads each operand once, which is many times faster. */
function evaluatorSource(template: Template): string {
  const names = new Map<string, string>();
  const bits = template.atoms.map(([, { text, operands }], atom) => {
    const test = operands
      .toSorted((a, b) => b.text.length - a.text.length)
      .reduce(
        (rest, each) =>
          rest.replace(
            each.text,
            cached(names, each.text, () => `_${names.size}`),
          ),
        text,
      );
    return `${atom % WORD_BITS === 0 ? ',' : '|'}(${test} ? ${1 << (atom % WORD_BITS)} : 0)`;
  });
  return functionSource(template, [
    `((${[...names.values()]}) => emit([${bits.join('').slice(1)}]))(${[...names.keys()]})`,
  ]);
}

export class Pool {
  readonly #evaluators = new Map<Template, Predicate>();
  readonly #accepted = new Map<Template, Map<string, Row>>();
  readonly #clauses = new Map<string, Clause>();
  #emitted: Row[] = [];

  constructor(templates: readonly Template[]) {
    for (const template of templates)
      this.#evaluators.set(
        template,
        compile(evaluatorSource(template), (row: Row) => this.#emitted.push(row)),
      );
  }

  /** Without a snapshot, only the pairs have rows. */
  rowsOf(
    snapshot: AnySnapshot | undefined,
    packets: readonly AnyPacket[],
    pairs: readonly PacketPair[] = [],
  ): Rows {
    return new Map(
      Array.from(this.#evaluators, ([template, evaluate]) => {
        this.#emitted = [];
        try {
          const { length } = template.types;
          if (length === 2) for (const pair of pairs) evaluate(...pair);
          else if (length === 1) for (const packet of packets) evaluate(packet, snapshot);
          else if (snapshot) evaluate(snapshot);
        } catch (error) {
          // The types do not cover states after an exception, or with other numbers of hosts.
          if (!(error instanceof TypeError)) throw error;
        }
        return [template, this.#emitted];
      }),
    );
  }

  /** Removes the clauses that are false in a state. */
  accept(state: Rows): void {
    for (const [template, rows] of state)
      for (const row of rows)
        cached(this.#accepted, template, () => new Map()).set(row.join(), row);
  }

  /** The cheapest clauses that are false in a state. Equal clauses are the same object. */
  excluding(state: Rows): readonly Clause[] {
    const found: Clause[] = [];
    let limit = Number.POSITIVE_INFINITY;
    const searches = [...state].flatMap(([template, rows]) =>
      rows.flatMap((row) => {
        const accepted = this.#accepted.get(template) ?? new Map<string, Row>();
        if (accepted.has(row.join())) return [];
        const byDistance: Row[][] = [];
        for (const other of accepted.values()) {
          const difference = other.map((word, index) => word ^ (row[index] as number));
          const distance = countBits(difference);
          byDistance[distance] ??= [];
          byDistance[distance].push(difference);
        }
        return { template, row, differences: byDistance.flat() };
      }),
    );
    for (let size = 0; size <= MAX_LITERALS; size++) {
      for (const { template, row, differences } of searches) {
        const isCheap = (atoms: readonly number[]): boolean =>
          atoms.reduce((sum, atom) => sum + literalAgainst(template, row, atom).cost, 0) <= limit;
        for (const atoms of hittingSets(differences, size, [], isCheap)) {
          const clause = new Clause(template, row, atoms);
          limit = Math.min(limit, clause.cost + COST_SLACK);
          found.push(clause);
        }
      }
    }
    const cheapest = found
      .filter(({ cost }) => cost <= limit)
      .sort((a, b) => a.cost - b.cost)
      .slice(0, MAX_COMPETITORS);
    return [
      ...new Set(cheapest.map((clause) => cached(this.#clauses, clause.source, () => clause))),
    ];
  }
}

/** Extends `chosen` to sets of `size` bits, of which each row has one. Rows with few bits should come first. */
function* hittingSets(
  rows: readonly Row[],
  size: number,
  chosen: readonly number[],
  isCheap: (bits: readonly number[]) => boolean,
): Generator<readonly number[], void> {
  if (size === 0) return yield* rows.length === 0 ? [[]] : [];
  const isMissed = (row: Row): boolean => chosen.every((bit) => bitOf(row, bit) === 0);
  let options = bitsOf(rows.find(isMissed) ?? []).filter((bit) => isCheap([...chosen, bit]));
  if (chosen.length + 1 < size) {
    const missed = options.length > 0 ? rows.filter(isMissed) : [];
    for (const bit of options) yield* hittingSets(missed, size, [...chosen, bit], isCheap);
    return;
  }
  for (const row of rows) {
    if (options.length === 0) return;
    if (isMissed(row)) options = options.filter((bit) => bitOf(row, bit) === 1);
  }
  for (const bit of options) yield [...chosen, bit];
}
