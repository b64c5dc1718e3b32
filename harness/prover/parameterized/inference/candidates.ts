/** # Chooses the candidate invariant that best excludes a counterexample */
import { cached } from '../../smt/terms.ts';
import type { Subject } from '../../systems/subject.ts';
import { hashOf, type Row, type Table, violates, type World, type WorldPacket } from './rows.ts';
import type { Scope } from './scopes.ts';
import { type Lemma, type Literal, lemmaOf } from './source.ts';

type Example = World & { readonly packets: readonly WorldPacket[] };

/** The rows of a counterexample in one table, each with the number of origins that an instance for it has. */
interface Rows {
  readonly table: Table;
  readonly rows: readonly { readonly row: Row; readonly depth: number }[];
}

interface Wishes {
  /** Instances may have this many origins. */
  readonly depth: number;
  readonly maxLiterals: number;
  /** The names of the fields and messages that the goal and its step mention. */
  readonly relevant: ReadonlySet<string>;
  /** The lemmas that the goal assumes already, and those that other goals do. */
  readonly assumed: readonly Lemma[];
  readonly known: readonly Lemma[];
}

/** What adds to the cost of a candidate, besides the weights of its facts. */
const COSTS = { variable: 0.3, end: 0.15, origin: 0.1, irrelevant: 0.5, support: -0.2 };

const costOfScope = ({ types, variables }: Scope): number =>
  types.length * COSTS.variable
  + variables.reduce(
    (sum, each) => sum + (each.kind === 'host' && each.end ? COSTS.end : COSTS.variable),
    0,
  );

export class Candidates {
  readonly #tables: readonly Table[];
  readonly #channels: Subject['channels'];
  readonly #lemmas = new Map<Scope, Map<string, Lemma>>();
  readonly #refuted = new Set<string>();

  constructor(tables: readonly Table[], channels: Subject['channels']) {
    this.#tables = tables;
    this.#channels = channels;
  }

  /** A lemma that is known already is preferred to any new one. */
  against(example: Example, wishes: Wishes): Lemma | undefined {
    const { assumed, known, maxLiterals, relevant } = wishes;
    // A row that violates an assumption shows only that an instance was missing.
    const all = this.#tables.map((table) => {
      const own = assumed.filter(({ scope }) => scope === table.scope);
      const { rows } = this.#rowsOf(table, example, wishes.depth);
      return {
        table,
        rows: rows.filter(({ row }) => !own.some(({ literals }) => violates(row, literals))),
      };
    });
    const excludes = ({ scope, literals }: Lemma): boolean =>
      all.some(
        ({ table, rows }) =>
          table.scope === scope && rows.some(({ row }) => violates(row, literals)),
      );
    const reused = known.find((each) => !assumed.includes(each) && excludes(each));
    if (reused) return reused;
    const sources = new Set(assumed.map(({ source }) => source));
    const ofHosts = new Set(assumed.flatMap((each) => (each.packets === 0 ? factsOf(each) : [])));
    let best: { readonly cost: number; readonly lemma: Lemma } | undefined;
    for (let length = 0; length <= maxLiterals; length++) {
      for (const { table, rows } of all) {
        const { scope } = table;
        const unrelated = scope.types.filter((type) => !relevant.has(type)).length;
        for (const { row, depth } of rows) {
          const base = costOfScope(scope) + depth * COSTS.origin + unrelated * COSTS.irrelevant;
          if (best && base + length + COSTS.support >= best.cost) continue;
          for (const literals of table.clausesAgainst(row, length)) {
            const least = base + costOfFacts(scope, literals, relevant);
            if (best && least + COSTS.support >= best.cost) continue;
            const cost = least + COSTS.support * table.supportOf(literals);
            if (best && cost >= best.cost) continue;
            const lemma = this.#lemmaOf(scope, literals);
            const isNew = !sources.has(lemma.source) && !ofHosts.has(factsOf(lemma));
            if (isNew && !this.#refuted.has(lemma.source)) best = { cost, lemma };
          }
        }
      }
    }
    return best?.lemma;
  }

  /** Gives up a lemma, and the candidates that the same rows of the state after a step violate. */
  refute({ scope, literals, source }: Lemma, after: Example | undefined): void {
    this.#refuted.add(source);
    const table = this.#tables.find((each) => each.scope === scope) as Table;
    for (const { row } of after ? this.#rowsOf(table, after, Number.POSITIVE_INFINITY).rows : [])
      if (violates(row, literals)) table.add(row);
  }

  #lemmaOf(scope: Scope, literals: readonly Literal[]): Lemma {
    const lemmas = cached(this.#lemmas, scope, () => new Map<string, Lemma>());
    return cached(lemmas, `${literals}`, () => lemmaOf(scope, literals));
  }

  #rowsOf(table: Table, example: Example, maxDepth: number): Rows {
    const rows = new Map<number, Rows['rows'][number]>();
    const emit: Parameters<Table['read']>[1] = (row, ...values) => {
      if (values.some(({ isUnnamed }) => isUnnamed)) return;
      const depth = new Set(values.flatMap(({ origins = [] }) => origins)).size;
      const hash = hashOf(row);
      if (depth <= maxDepth && depth < (rows.get(hash)?.depth ?? Number.POSITIVE_INFINITY))
        rows.set(hash, { row: row.slice(), depth });
    };
    const { packets } = example;
    const [firsts, seconds] = table.scope.types.map((type) =>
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
    return { table, rows: [...rows.values()] };
  }
}

/** Equal for clauses that differ only in which host their one variable is. */
function factsOf({ scope, literals }: Lemma): string {
  const text = literals.map((literal) => scope.atoms[literal >> 1]?.texts[literal & 1]).join();
  const hosts = /\b(?:host|other|third|sender|receiver)(?=\.|Index)/g;
  return new Set(text.match(hosts)).size === 1
    ? text.replace(hosts, 'host')
    : `${scope.types} ${text}`;
}

function costOfFacts(
  { atoms }: Scope,
  literals: readonly Literal[],
  relevant: ReadonlySet<string>,
): number {
  const own = literals.flatMap((literal) => atoms[literal >> 1] ?? []);
  const unrelated = new Set(own.flatMap(({ fields }) => fields)).difference(relevant).size;
  return own.reduce((sum, { weight }) => sum + weight, 0) + unrelated * COSTS.irrelevant;
}
