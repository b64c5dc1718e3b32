/** # Counterexamples to induction, for a description with further clauses as invariants */

import { type AnySnapshot, snapshotOf } from '../../../refinement/framework/viewRefinement.ts';
import type { AnyConfiguration } from '../../models/compile/roles.ts';
import { type Goal, type Hypothesis, necessary, type Obligation } from '../proof/obligations.ts';
import { negationOf, type Queries } from '../proof/queries.ts';
import { and, type Bool, cached, implies, or } from '../smt/terms.ts';
import { interpret, lower } from '../symbolic/heap.ts';
import type { Items } from '../symbolic/items.ts';
import { isTruthy } from '../symbolic/operators.ts';
import { itemOf, type Value } from '../symbolic/values.ts';
import { type AnyPacket, condition, type SymbolicState } from '../systems/subject.ts';
import type { Clause, Pool, Predicate, Rows } from './pool.ts';
import { pairsOf } from './pool.ts';
import { compile } from './source.ts';

/** The size of unbounded collections during the search. The proof afterwards has no such limit. */
const COLLECTION_SIZE = 2;

/** A step from a state in which the description's own invariants hold. */
export interface Step {
  readonly label: string;
  readonly before: Rows;
  readonly after: Rows;
  /** The condition of the description that it violates, if any. */
  readonly violated: string | undefined;
}

export const snapshotIn = (
  configuration: AnyConfiguration,
  { hosts, ghost }: { readonly hosts: readonly unknown[]; readonly ghost: unknown },
): AnySnapshot =>
  snapshotOf(
    configuration,
    configuration.hosts.map((name, index) => ({ name, state: hosts[index] as never })),
    0,
    ghost,
  );

export class Checker {
  readonly #configuration: AnyConfiguration;
  readonly #hypothesis: Hypothesis;
  readonly #pool: Pool;
  readonly #queries: Queries;
  /** The one that failed last comes first. */
  readonly #obligations: Obligation[];
  /** The sets of clauses for which an obligation had no counterexample. */
  readonly #kept = new Map<Obligation, (readonly Clause[])[]>();
  readonly #predicates = new Map<Clause, Predicate>();
  readonly #formulas = new Map<SymbolicState | Value, Map<Value, Map<Clause, Bool>>>();

  constructor(
    configuration: AnyConfiguration,
    hypothesis: Hypothesis,
    pool: Pool,
    queries: Queries,
  ) {
    this.#configuration = configuration;
    this.#hypothesis = hypothesis;
    this.#pool = pool;
    this.#queries = queries;
    this.#obligations = hypothesis.subject.transitions.map((each) =>
      hypothesis.bounded(COLLECTION_SIZE).obligation(each),
    );
  }

  /** Returns a step that starts where the clauses hold, and violates one of them or the description. */
  async counterexample(clauses: readonly Clause[]): Promise<Step | undefined> {
    for (const obligation of [...this.#obligations]) {
      const step = await this.#check(obligation, clauses);
      if (step) return step;
      this.#obligations.push(...this.#obligations.splice(0, 1));
    }
    return undefined;
  }

  async #check(obligation: Obligation, clauses: readonly Clause[]): Promise<Step | undefined> {
    const { hypothesis, step, used, label, goals } = obligation;
    const { state } = hypothesis;
    const history = cached(this.#kept, obligation, () => []);
    const kept = history.filter((earlier) => earlier.every((each) => clauses.includes(each)));
    const open = clauses.filter((clause) => !kept.some((earlier) => earlier.includes(clause)));
    const facts = and(
      obligation.facts,
      this.#formula(clauses, state),
      this.#ofPackets(clauses, state, used),
    );
    const violations = [...(kept.length > 0 ? [] : goals), ...this.#goalsOf(obligation, open)].map(
      (goal) => {
        const others = goal.others.map((each) => itemOf(each));
        const premise = and(goal.premise, this.#ofPackets(clauses, state, others, used));
        const violated = goals.includes(goal) ? goal.name : undefined;
        return { violated, others, formula: negationOf(facts, [{ ...goal, premise }]) };
      },
    );
    const model = await this.#queries.solve(
      label,
      and(facts, or(...violations.map(({ formula }) => formula))),
    );
    const found = violations.find(({ formula }) => model?.holds(formula));
    if (!model || !found) {
      history.push(clauses);
      return undefined;
    }
    const rowsOf = ({ hosts, ghost }: SymbolicState, items: Items): Rows => {
      const packets = items
        .filter(({ guard }) => model.holds(guard))
        .map(({ value }) => lower(value, model) as AnyPacket);
      const real = { hosts: hosts.map((host) => lower(host, model)), ghost: lower(ghost, model) };
      const pairs = pairsOf(hypothesis.subject, packets);
      return this.#pool.rowsOf(snapshotIn(this.#configuration, real), packets, pairs);
    };
    return {
      label,
      violated: found.violated,
      before: rowsOf(state, [...used, ...found.others]),
      after: found.violated ? new Map() : rowsOf(step.after, [...found.others, ...step.sends]),
    };
  }

  /** That the step keeps the clauses: for the hosts and the sent packets, and for any other packet of each type. */
  #goalsOf({ hypothesis, step, used }: Obligation, clauses: readonly Clause[]): readonly Goal[] {
    const { isEnabled, after, sends } = step;
    if (isEnabled === false) return [];
    const { state, types } = hypothesis;
    const goal = { name: 'the clauses', failures: [], others: [], premise: isEnabled };
    return [
      {
        ...goal,
        conclusion: and(this.#formula(clauses, after), this.#ofPackets(clauses, after, sends)),
      },
      ...Array.from(types.packets.keys(), (type) => {
        const packet = hypothesis.anyPacket(type, 'first');
        const known = [
          ...hypothesis.ofPacket(packet, state),
          ...used.flatMap(({ guard, value }) =>
            guard === true ? hypothesis.ofPair(value, packet, state) : [],
          ),
        ];
        const premise = and(isEnabled, ...known.map(necessary));
        return {
          ...goal,
          others: [packet],
          premise,
          conclusion: and(
            this.#formula(clauses, after, packet),
            ...sends.map(({ guard, value }) =>
              implies(guard, this.#ofPair(clauses, packet, value)),
            ),
          ),
        };
      }),
    ];
  }

  /** The clauses about each of the packets, and about its pairs with those before it. */
  #ofPackets(
    clauses: readonly Clause[],
    state: SymbolicState,
    packets: Items,
    earlier: Items = [],
  ): Bool {
    const isLossy = this.#hypothesis.subject.channels === undefined;
    return and(
      ...packets.map(({ guard, value }, index) =>
        implies(
          guard,
          and(
            this.#formula(clauses, state, value),
            ...[...earlier, ...packets.slice(0, isLossy ? index + 1 : index)].map((other) =>
              implies(other.guard, this.#ofPair(clauses, other.value, value)),
            ),
          ),
        ),
      ),
    );
  }

  #ofPair(clauses: readonly Clause[], first: Value, second: Value): Bool {
    const inOrder = (a: Value, b: Value): Bool => this.#evaluate(clauses, 2, a, b, [a, b]);
    return and(
      inOrder(first, second),
      or(this.#hypothesis.areOrdered(first, second), inOrder(second, first)),
    );
  }

  /** The clauses about a packet or, without one, about the hosts. */
  #formula(clauses: readonly Clause[], state: SymbolicState, packet?: Value): Bool {
    const args = [...(packet ? [packet] : []), snapshotIn(this.#configuration, state)];
    return this.#evaluate(clauses, args.length - 1, state, packet, args);
  }

  /** The clauses about this number of packets. The two keys determine the arguments. */
  #evaluate(
    clauses: readonly Clause[],
    packets: number,
    outerKey: SymbolicState | Value,
    innerKey: Value,
    args: readonly unknown[],
  ): Bool {
    const formulas = cached(
      cached(this.#formulas, outerKey, () => new Map()),
      innerKey,
      () => new Map<Clause, Bool>(),
    );
    const evaluate = (clause: Clause): Bool => {
      const predicate = cached(this.#predicates, clause, () => compile<Predicate>(clause.source));
      return condition('', () => isTruthy(interpret(predicate, ...args))).result;
    };
    return and(
      ...clauses
        .filter(({ template }) => template.types.length === packets)
        .map((clause) => cached(formulas, clause, () => evaluate(clause))),
    );
  }
}
