/** # Chooses the candidate invariant that best excludes a counterexample */
import { cached } from '../../smt/terms.ts';
import type { Subject } from '../../systems/subject.ts';
import { type Atom, WEIGHTS } from './atoms.ts';
import {
  type Derived,
  hashOf,
  maskOf,
  type Row,
  type Table,
  violates,
  type World,
  type WorldPacket,
} from './rows.ts';
import { PACKETS, type Scope, type Variable } from './scopes.ts';
import { type Lemma, type Literal, lemmaOf, mentions, textOf } from './source.ts';

type Example = World & { readonly packets: readonly WorldPacket[] };

/** A row of a counterexample. */
interface Suspect {
  readonly table: Table;
  readonly row: Row;
  /** The number of origins that an instance for it has. */
  readonly depth: number;
  /** The atoms about fields on which the violation of the goal relies. */
  readonly relevant: Row;
}

export interface Wishes {
  /** Instances may have this many origins. */
  readonly depth: number;
  /** If true, a new clause with several facts must be about packets of the past. Others would only restate the goal. */
  readonly isDerivation: boolean;
  /** The greatest weight of a new clause. */
  readonly maxWeight: number;
  /** The lemmas that the goal assumes already, and those that other goals do. */
  readonly assumed: readonly Lemma[];
  readonly known: readonly Lemma[];
  allows(lemma: Lemma): boolean;
}

interface Candidate {
  readonly table: Table;
  readonly literals: readonly Literal[];
  readonly cost: number;
}

/** What adds to the cost of a candidate, besides the weights of its facts. */
const COSTS = { variable: 0.3, end: 0.15, origin: 0.1, irrelevant: 1.3, support: -0.2 };
const MAX_LITERALS = 4;
/** Clauses with one fact are seldom false, so this many are assumed at once. */
const MAX_UNITS = 5;
/** Only this many of the cheapest candidates are compared by their support. */
const FINALISTS = 30;

const costOfScope = ({ types, variables }: Scope): number =>
  types.length * COSTS.variable
  + variables.reduce(
    (sum, each) => sum + (each.kind === 'host' && each.end ? COSTS.end : COSTS.variable),
    0,
  );

const weightOf = ({ atoms }: Scope, literals: readonly Literal[]): number =>
  literals.reduce((sum, each) => sum + ((atoms[each >> 1] as Atom).weights[each & 1] as number), 0);

/** A mask is a row in which its atoms are true. */
const isRelevant = ({ relevant }: Suspect, literals: readonly Literal[]): boolean =>
  violates(
    relevant,
    literals.map((each) => each | 1),
  );

const SEPARATOR = ' || ';

/** The ways in which a scope with one packet or one host is part of another. Each maps names of the whole to those of the part. */
function renamings(whole: Scope, part: Scope): readonly ReadonlyMap<string, string>[] {
  const [only] = part.variables;
  if (part.types.length + part.variables.length !== 1) return [];
  if (only === undefined)
    return PACKETS.filter((_, index) => whole.types[index] === part.types[0]).map(
      (names) => new Map(Object.entries(names).map(([field, name]) => [name, field])),
    );
  return whole.variables
    .filter((each) => each.kind === 'host' && only.kind === 'host' && each.role === only.role)
    .map(
      ({ name }) =>
        new Map([
          [name, only.name],
          [`${name}Index`, `${only.name}Index`],
        ]),
    );
}

/** Returns `undefined` if the text uses one of the new names for something else. */
function rename(text: string, names: ReadonlyMap<string, string>): string | undefined {
  if ([...names.values()].some((name) => !names.has(name) && mentions(text, name)))
    return undefined;
  return text.replace(/(?<![\w.])\w+/g, (name) => names.get(name) ?? name);
}

export class Candidates {
  readonly #tables: readonly Table[];
  readonly #channels: Subject['channels'];
  /** Unless it is true, only a clause with one fact may be about a field on which the counterexample does not rely. */
  readonly #isLax: boolean;
  /** The work that tables may still do to find clauses. */
  #budget: number;
  /** By their source. */
  readonly #lemmas = new Map<string, Lemma>();
  readonly #refuted = new Set<Lemma>();
  /** The rows of states that follow a counterexample which no candidate has excluded. */
  readonly #successors = new Map<Table, Suspect[]>();

  constructor(
    tables: readonly Table[],
    channels: Subject['channels'],
    isLax: boolean,
    budget: number,
  ) {
    this.#budget = budget;
    this.#tables = tables;
    this.#channels = channels;
    this.#isLax = isLax;
  }

  get isExhausted(): boolean {
    return this.#budget < 0;
  }

  /** Returns the known lemmas that exclude the example, or else the best new ones. */
  against(example: Example, wishes: Wishes): readonly Lemma[] {
    const { assumed, known, allows, maxWeight } = wishes;
    const excludes = ({ scope, literals }: Lemma, { table, row }: Suspect): boolean =>
      table.scope === scope && violates(row, literals);
    // A row that violates an assumption shows only that an instance was missing.
    const suspects = this.#tables
      .filter(({ scope }) => maxWeight > 0 || known.some((each) => each.scope === scope))
      .flatMap((table) => this.#suspectsIn(table, example, wishes.depth))
      .filter((suspect) => !assumed.some((each) => excludes(each, suspect)));
    const reused = known.filter((each) => allows(each) && suspects.some((x) => excludes(each, x)));
    if (reused.length > 0 || maxWeight === 0) return reused;
    const accepted: { readonly lemma: Lemma; readonly cost: number }[] = [];
    const leastCost = (): number => Math.min(...accepted.map(({ cost }) => cost));
    for (let length = 0; length <= MAX_LITERALS; length++) {
      const limit = leastCost() - COSTS.support;
      const found = suspects.flatMap((each) => this.#clausesAgainst(each, length, limit, wishes));
      let finalists = 0;
      for (const { table, literals, cost } of found.sort((a, b) => a.cost - b.cost)) {
        if (finalists === FINALISTS) break;
        const support = table.supportOf(literals);
        if (support === 0 || this.#belongsElsewhere(table.scope, literals)) continue;
        const lemma = this.#lemmaOf(table.scope, literals);
        const isTaken = assumed.includes(lemma) || accepted.some((each) => each.lemma === lemma);
        if (isTaken || this.#refuted.has(lemma) || !allows(lemma)) continue;
        accepted.push({ lemma, cost: cost + COSTS.support * support });
        finalists++;
      }
    }
    const best = accepted.sort((a, b) => a.cost - b.cost).map(({ lemma }) => lemma);
    const end = best.findIndex(({ literals }) => literals.length > 1);
    return best.slice(0, Math.min(MAX_UNITS, end < 0 ? best.length : Math.max(1, end)));
  }

  /** Gives up a lemma. No candidate has excluded the state before the step, so those that fail after it go too. */
  refute(lemma: Lemma, step?: { readonly before: Example; readonly after: Example }): void {
    this.#refuted.add(lemma);
    if (step === undefined) return;
    for (const table of this.#tables) {
      const suspectsIn = (example: Example) =>
        this.#suspectsIn(table, example, Number.POSITIVE_INFINITY);
      const old = new Set(suspectsIn(step.before).map(({ row }) => hashOf(row)));
      const fresh = suspectsIn(step.after).filter(({ row }) => !old.has(hashOf(row)));
      cached(this.#successors, table, () => []).push(...fresh);
    }
  }

  #clausesAgainst(suspect: Suspect, length: number, maxCost: number, wishes: Wishes) {
    const { maxWeight, isDerivation } = wishes;
    const { table, row, depth, relevant } = suspect;
    const { scope } = table;
    const base = costOfScope(scope) + depth * COSTS.origin;
    // Two facts may be about names, and weigh little.
    const leastWeight = Math.max(WEIGHTS.names[0] * length, length - 2 * (1 - WEIGHTS.names[0]));
    if (base + leastWeight >= maxCost || leastWeight > maxWeight || this.isExhausted) return [];
    const isOfPast = depth > 0 && scope.variables.every(({ kind }) => kind === 'entry');
    if (length > 1 && (scope.hasOnlyUnits || (isDerivation && !isOfPast))) return [];
    const isFree = length === 1 || (this.#isLax && length < MAX_LITERALS);
    const mask = isFree ? maskOf(scope, () => true) : relevant;
    const successors = this.#successors.get(table) ?? [];
    const { work } = table;
    const clauses = table.clausesAgainst(row, length, mask);
    this.#budget -= table.work - work;
    return clauses.flatMap((literals): readonly Candidate[] => {
      const weight = weightOf(scope, literals);
      const cost = base + weight + (isRelevant(suspect, literals) ? 0 : COSTS.irrelevant);
      if (weight > maxWeight || cost >= maxCost) return [];
      const subjects = new Set(literals.map((each) => scope.atoms[each >> 1]?.subject));
      const hasFailed = successors.some(
        (each) => violates(each.row, literals) && isRelevant(each, literals),
      );
      return subjects.size < length || hasFailed ? [] : [{ table, literals, cost }];
    });
  }

  /** Whether a smaller scope has the same clause. */
  #belongsElsewhere(scope: Scope, literals: readonly Literal[]): boolean {
    const { types, variables } = scope;
    const text = literals.map((each) => textOf(scope, each)).join(SEPARATOR);
    const sources = variables.flatMap((each) =>
      each.kind === 'entry' ? each.collection.text : [],
    );
    const all = [text, ...sources].join(SEPARATOR);
    const isUsed = ({ kind, name }: Variable): boolean =>
      kind === 'entry' || mentions(all, name) || mentions(all, `${name}Index`);
    if (!variables.every(isUsed)) return true;
    if (types.length + variables.length < 2 || literals.length === 0) return false;
    return this.#tables.some((table) => {
      return renamings(scope, table.scope).some((names) => {
        const facts = table.scope.atoms.flatMap(({ texts }) => texts);
        const renamed = rename(text, names)?.split(SEPARATOR);
        const same = renamed?.map((each) => facts.indexOf(each)) ?? [-1];
        return !same.includes(-1) && table.countViolations(same) === 0;
      });
    });
  }

  #lemmaOf(scope: Scope, literals: readonly Literal[]): Lemma {
    const lemma = lemmaOf(scope, literals);
    return cached(this.#lemmas, lemma.source, () => lemma);
  }

  #suspectsIn(table: Table, example: Example, maxDepth: number): readonly Suspect[] {
    const { scope } = table;
    const hosts = scope.variables.filter((each) => each.kind === 'host');
    const suspects = new Map<string, Suspect>();
    const emit = (row: Row, ...owners: readonly Derived[]): void => {
      // The sender and the receiver of a packet need no key of their own.
      const keys = owners.filter((_, index) => !hosts[index - scope.types.length]?.end);
      if (keys.some(({ isUnnamed }) => isUnnamed)) return;
      const depth = new Set(keys.flatMap(({ origins = [] }) => origins)).size;
      if (depth > maxDepth || table.has(row)) return;
      const relevant = maskOf(scope, ({ reads }) =>
        reads.every(
          ({ owner, field }) => owner === undefined || owners[owner]?.relied?.has(field) !== false,
        ),
      );
      const key = `${hashOf(row)} ${hashOf(relevant)}`;
      if (depth < (suspects.get(key)?.depth ?? Number.POSITIVE_INFINITY))
        suspects.set(key, { table, row: row.slice(), depth, relevant });
    };
    const { packets } = example;
    const [firsts, seconds] = scope.types.map((type) =>
      packets.filter(({ msg }) => msg.type === type),
    );
    const formPair = (a: WorldPacket, b: WorldPacket): boolean => {
      if (this.#channels === undefined) return true;
      const areOrdered = this.#channels.isInOrder && a.src === b.src && a.dst === b.dst;
      return areOrdered ? packets.indexOf(a) < packets.indexOf(b) : a !== b;
    };
    for (const first of firsts ?? [undefined])
      for (const second of seconds ?? [undefined])
        if (!(first && second) || formPair(first, second)) table.read(example, emit, first, second);
    return [...suspects.values()];
  }
}
