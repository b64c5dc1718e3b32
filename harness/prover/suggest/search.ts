/**
 * # The search for inductive clauses
 *
 * This is Houdini (Flanagan and Leino, 2001), made lazy. A clause is added only to exclude the first state of a
 * counterexample to induction. If the pool has none, then no clause that the step violates can be proved from the pool,
 * so all of these are removed.
 */
import type { Step } from './checker.ts';
import type { Clause, Pool } from './pool.ts';

type Clauses = readonly Clause[];

/** Why the search has ended without a result: a step that no clause excludes, or its limit. */
export type DeadEnd = Step | 'limit';

const applies = ({ before }: Step, clauses: Clauses): boolean =>
  clauses.every((each) => each.holdsIn(before));

export class Search {
  readonly #pool: Pool;
  readonly #check: (clauses: Clauses) => Promise<Step | undefined>;
  /** All counterexamples so far. They are tried before the solver. */
  readonly #steps: Step[] = [];
  readonly #mayContinue: () => boolean;

  constructor(
    pool: Pool,
    check: (clauses: Clauses) => Promise<Step | undefined>,
    mayContinue: () => boolean,
  ) {
    this.#pool = pool;
    this.#check = check;
    this.#mayContinue = mayContinue;
  }

  get counterexamples(): number {
    return this.#steps.length;
  }

  async run(): Promise<{ readonly clauses: Clauses } | { readonly deadEnd: DeadEnd }> {
    let clauses: Clauses = [];
    while (this.#mayContinue()) {
      const step = this.#recall(clauses) ?? (await this.#discover(clauses));
      if (step === undefined) return { clauses: await this.#minimize(clauses) };
      const clause = this.#strongest(this.#pool.excluding(step.before));
      if (clause) clauses = [...clauses, clause];
      else if (step.violated !== undefined) return { deadEnd: step };
      else {
        this.#pool.accept(step.after);
        clauses = clauses.filter((each) => each.holdsIn(step.after));
      }
    }
    return { deadEnd: 'limit' };
  }

  #recall(clauses: Clauses): Step | undefined {
    return this.#steps.find(
      (step) =>
        applies(step, clauses)
        && (step.violated !== undefined || clauses.some((each) => !each.holdsIn(step.after))),
    );
  }

  async #discover(clauses: Clauses): Promise<Step | undefined> {
    const step = await this.#check(clauses);
    if (step) this.#steps.push(step);
    return step;
  }

  /** The clause that excludes the most counterexamples for its cost. */
  #strongest(clauses: Clauses): Clause | undefined {
    const scores = clauses.map(
      (clause) =>
        Math.log2(this.#steps.filter(({ before }) => !clause.holdsIn(before)).length) - clause.cost,
    );
    return clauses[scores.indexOf(Math.max(...scores))];
  }

  /** The largest subset that no known step refutes, if there is one. */
  #consistentSubset(clauses: Clauses): Clauses | undefined {
    const step = this.#recall(clauses);
    if (step === undefined) return clauses;
    return step.violated === undefined
      ? this.#consistentSubset(clauses.filter((each) => each.holdsIn(step.after)))
      : undefined;
  }

  /** Removes all clauses that no known step needs, the most expensive first, until the solver finds no further step. */
  async #minimize(inductive: Clauses): Promise<Clauses> {
    while (this.#mayContinue()) {
      const clauses = inductive
        .toSorted((a, b) => b.cost - a.cost)
        .reduce(
          (kept: Clauses, clause) =>
            this.#consistentSubset(kept.filter((each) => each !== clause)) ?? kept,
          inductive,
        );
      if ((await this.#discover(clauses)) === undefined) return clauses;
    }
    return inductive;
  }
}
