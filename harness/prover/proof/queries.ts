/** # Queries to the solver */

import { createHash } from 'node:crypto';
import { Model } from '../smt/model.ts';
import { approximations, simplifyGoal, withDefinitions } from '../smt/quantifiers.ts';
import { Script } from '../smt/script.ts';
import { Session } from '../smt/session.ts';
import type { Answer, Query, Solver } from '../smt/solver.ts';
import { and, type Bool, cached, conjuncts, not, or, temporaryTerms } from '../smt/terms.ts';
import type { Goal } from './obligations.ts';

/** The solver's resource limit for one query: about a minute. */
const RESOURCE_LIMIT = 30_000_000;
const SHORT_ATTEMPT = 0.2;

/** Satisfiable with the facts if one of the goals does not follow from them. */
export const negationOf = (facts: Bool, goals: readonly Goal[]): Bool =>
  or(
    ...goals.map(({ premise, conclusion }) =>
      and(premise, not(simplifyGoal(conclusion, new Set(conjuncts(and(facts, premise)))))),
    ),
  );

/** The configurations of a system have many queries in common. */
const answersBySolver = new WeakMap<Solver, Map<string, Promise<Answer>>>();

export type Refuter = Pick<Queries, 'refutes'>;

export class Queries {
  readonly #solver: Solver;
  readonly #effort: number;
  readonly #answers: Map<string, Promise<Answer>>;

  constructor(solver: Solver, effort = 1) {
    this.#solver = solver;
    this.#answers = answersBySolver.get(solver) ?? new Map();
    answersBySolver.set(solver, this.#answers);
    this.#effort = Math.ceil(effort * RESOURCE_LIMIT);
  }

  /** Whether `facts ∧ negation` is found unsatisfiable, in at most so many attempts. */
  async refutes(
    label: string,
    facts: Bool,
    negation: Bool,
    attempts = Number.POSITIVE_INFINITY,
    purpose: Query['purpose'] = 'proof',
  ): Promise<boolean> {
    if (and(facts, negation) === false) return true;
    const temporarily = temporaryTerms();
    const formulas = approximations(facts, negation);
    for (let count = 0; count < attempts; count++) {
      const script = temporarily(() => {
        const { done, value } = formulas.next();
        return done ? undefined : new Script(value, true);
      });
      if (script === undefined) break;
      if ((await this.#check(label, script, purpose)).status === 'unsat') return true;
    }
    return false;
  }

  /** As `refutes`, in one short attempt that leaves the quantifiers to the solver. */
  async refutesDirectly(label: string, facts: Bool, negation: Bool): Promise<boolean> {
    const formula = withDefinitions(and(facts, negation));
    if (formula === false) return true;
    const effort = Math.ceil(this.#effort * SHORT_ATTEMPT);
    return (
      (await this.#check(label, new Script(formula, true), 'proof', effort)).status === 'unsat'
    );
  }

  /** Returns a model of a formula about bounded collections, if the solver finds one. */
  async solve(label: string, formula: Bool): Promise<Model | undefined> {
    if (formula === false) return undefined;
    const script = new Script(withDefinitions(formula));
    const answer = await this.#check(label, script, 'counterexample');
    if (answer.status !== 'sat') return undefined;
    const values = script.decode(answer.values);
    return new Model((unknown) => values.get(unknown));
  }

  /** Starts a session about formulas without quantifiers. */
  open(label: string, purpose: Query['purpose']): Session {
    const effort = Math.ceil(this.#effort * SHORT_ATTEMPT);
    return new Session(this.#solver, { label, purpose, effort });
  }

  #check(
    label: string,
    { text: script, constants }: Script,
    purpose: Query['purpose'],
    effort = this.#effort,
  ): Promise<Answer> {
    const symbols = purpose === 'counterexample' ? [...constants.values()] : [];
    const key = createHash('sha256').update(`${purpose} ${effort}`).update(script).digest('hex');
    return cached(this.#answers, key, () =>
      this.#solver.check({ label, script, symbols, purpose, effort }),
    );
  }
}
