/** # Solves a formula for the search for counterexamples, and turns its models into small JavaScript values */

import { Model } from '../smt/model.ts';
import { withDefinitions } from '../smt/quantifiers.ts';
import { Script } from '../smt/script.ts';
import type { Solver } from '../smt/solver.ts';
import {
  and,
  type Bool,
  eq,
  type Int,
  implies,
  isTerm,
  ite,
  le,
  lt,
  not,
  or,
  subterms,
  type Term,
} from '../smt/terms.ts';
import { STARTS_WITH, STRING_LENGTH } from '../symbolic/approximation.ts';
import type { Failure } from '../symbolic/context.ts';
import { lower } from '../symbolic/heap.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import { isSealedType, type Type } from '../symbolic/types.ts';
import {
  alternativesOf,
  Collection,
  isBigInteger,
  newRecord,
  RecordValue,
  type Value,
} from '../symbolic/values.ts';
import type { LayeredSubject } from './subject.ts';

/** The number of hosts, and the maximum sizes of collections: `facts` in the history, `entries` elsewhere. */
export interface Bounds {
  readonly hosts: number;
  readonly entries: number;
  readonly facts: number;
}

/** For the strings that a model invents. Like the names of hosts, they have length 1. */
const OTHER_STRINGS = [...'xyzuvwpqstklmnefghij'];
/** Small numbers are easier to read, so they are tried first. */
const MAX_NUMBERS = [9, 2 ** 40];
const EFFORT = 10_000_000;

export function anyValue(type: Type, name: string, bounds: Bounds): Value {
  const hasKnownKeyOrder = false;
  if (type.kind === 'record' && !isSealedType(type))
    return newRecord(
      Object.fromEntries(
        type.fields.map(([field, part]) => [field, anyValue(part, `${name}.${field}`, bounds)]),
      ),
      hasKnownKeyOrder,
    );
  const mayBePerHost = type.kind === 'array' && type.element.kind === 'integer';
  return arbitrary(type, name, mayBePerHost ? bounds.hosts : bounds.entries);
}

/** A Map with bigint keys stands for a sorted one. Its keys ascend, and the first exceeds -1. */
export function hasSortedKeys(value: Value): Bool {
  return and(
    ...alternativesOf(value).flatMap(({ value: single }) => {
      if (single instanceof RecordValue) return Object.values(single.fields).map(hasSortedKeys);
      if (!(single instanceof Collection)) return [];
      return single.items.map(({ guard, key, value: element }, index, items) => {
        const isSorted = !isBigInteger(key) || not(le(key, (items[index - 1]?.key ?? -1n) as Term));
        return and(implies(guard, isSorted), hasSortedKeys(element));
      });
    }),
  );
}

/** Gives the unknown functions of strings their real values. An invented string has length 1. */
function stringAxioms(formula: Bool): Bool {
  const terms = subterms(formula);
  const strings = [
    ...new Set(terms.flatMap(({ args }) => args.filter((arg) => typeof arg === 'string'))),
  ];
  return and(
    ...terms.map((term) => {
      const [text, prefix] = term.args as [Term | string, Term | string];
      const orLengthOf = (otherwise: Int, each: string) =>
        ite(eq(text, each), each.length, otherwise);
      if (term.unknown === STRING_LENGTH) return eq(term, strings.reduce<Int>(orLengthOf, 1));
      if (term.unknown !== STARTS_WITH || isTerm(prefix)) return true;
      const matching = strings.filter((each) => each.startsWith(prefix));
      return eq(term, or(...matching.map((each) => eq(text, each))));
    }),
  );
}

export const occurs = (failures: readonly Failure[], kinds: readonly Failure['kind'][]): Bool =>
  or(...failures.filter(({ kind }) => kinds.includes(kind)).map(({ condition }) => condition));

export class SmallModels {
  readonly #subject: LayeredSubject;
  readonly #solver: Solver;
  readonly #effort: number;

  constructor(subject: LayeredSubject, solver: Solver, effort: number) {
    this.#subject = subject;
    this.#solver = solver;
    this.#effort = effort;
  }

  /** Yields what a symbolic value is in some models of a formula. */
  async *valuesFor(label: string, formula: Bool, value: Value): AsyncGenerator<unknown> {
    for (const max of MAX_NUMBERS) {
      const model = await this.#solve(label, formula, max);
      if (model) yield lower(value, model, (map, entries) => this.#sortedMap(map, entries));
    }
  }

  /** Returns a model whose numbers are at most `max`. */
  async #solve(label: string, formula: Bool, max: number): Promise<Model | undefined> {
    if (formula === false) return undefined;
    const complete = withDefinitions(formula);
    const isInRange = (term: Term): Bool => {
      const { unknown, args, sort } = term;
      // Only free constants are bounded. One with a `search` or `axioms` gets its value from that definition.
      if (unknown === undefined || args.length > 0 || unknown.search || unknown.axioms) return true;
      // -1 is the hash table's `KEY_ZERO`, the bound before all keys.
      if (sort === 'bigint') return and(le(-1n, term), le(term, BigInt(max)));
      // A parameter may have to be the largest number, which stands for no limit.
      const limit = unknown.name.startsWith('settings') ? Number.MAX_SAFE_INTEGER : max;
      return sort !== 'number' || and(le(0, term), not(lt(limit, term)));
    };
    const script = new Script(
      and(complete, stringAxioms(complete), ...subterms(complete).map(isInRange)),
    );
    const symbols = [...script.constants.values()];
    const answer = await this.#solver.check({
      label,
      script: script.text,
      symbols,
      purpose: 'counterexample',
      effort: this.#effort * EFFORT,
    });
    if (answer.status !== 'sat') return undefined;
    const values = script.decode(
      answer.values,
      (number) => OTHER_STRINGS[number - 1] ?? `s${number}`,
    );
    // A string without a value in the model is arbitrary. It gets a letter that is not in `OTHER_STRINGS`.
    return new Model(
      (unknown) => values.get(unknown) ?? (unknown.sort === 'string' ? 'o' : undefined),
    );
  }

  /** Builds a Map with bigint keys as the class that is modelled as a Map (it has `methods`), such as `OrderedMap`. */
  #sortedMap({ items }: Collection, entries: Iterable<unknown>): unknown {
    const { real } = this.#subject.unread.find(({ methods }) => methods !== undefined) ?? {};
    return real && items.some(({ key }) => isBigInteger(key))
      ? Reflect.apply(Reflect.get(real, 'from'), real, [entries])
      : undefined;
  }
}
