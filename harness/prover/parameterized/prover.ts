/** # Attempts to prove one goal for any number of hosts, with more and more instances */
import type { Goal } from '../proof/obligations.ts';
import type { Queries, Refuter } from '../proof/queries.ts';
import { Grounder } from '../smt/grounder.ts';
import { Grounding, type Limits, type Status } from '../smt/grounding.ts';
import { simplifyGoal } from '../smt/quantifiers.ts';
import type { Query } from '../smt/solver.ts';
import { and, type Bool, cached, conjuncts, not, type Term } from '../smt/terms.ts';
import type { Invariant } from './invariants.ts';
import type { Hypothesis, Obligation } from './obligations.ts';
import { Provenance } from './provenance.ts';

export interface Stage extends Limits {
  readonly usesProvenance: boolean;
}

export const BRIEF: Stage = { depth: 3, rounds: 10, instances: 120, usesProvenance: false };
export const SHALLOW: Stage = { depth: 3, rounds: 15, instances: 600, usesProvenance: false };
export const WITH_PAST: Stage = { depth: 4, rounds: 25, instances: 900, usesProvenance: true };
const DEEP: Stage = { depth: 8, rounds: 40, instances: 1_500, usesProvenance: true };
export const STAGES = [SHALLOW, WITH_PAST, DEEP] as const;

/** The proof of one goal. It keeps its instances when it goes on with a further lemma or stage. */
export interface Attempt {
  readonly grounding: Grounding;
  assume(lemma: Invariant): void;
  run(stage: Stage): Promise<Status>;
}

export class Prover implements Refuter {
  readonly hypothesis: Hypothesis;
  readonly grounder: Grounder;
  /** Whether some proof has had provenance. */
  hasUsedProvenance = false;
  readonly #queries: Queries;
  readonly #effort: number;
  readonly #typeFacts: Bool;
  /** For each goal, the lemmas that each of its proofs has assumed. */
  readonly #proofs = new Map<Goal, (readonly Invariant[])[]>();
  /** Goals share their constants, and so their instances. */
  readonly #constants = new Map<string, Term>();
  #provenance: Provenance | undefined;

  constructor(hypothesis: Hypothesis, queries: Queries, effort = 1) {
    this.hypothesis = hypothesis;
    this.grounder = new Grounder(hypothesis.system.hosts.universe);
    this.#queries = queries;
    this.#effort = effort;
    this.#typeFacts = hypothesis.system.typeFacts;
  }

  /** It relies on packets staying in flight, so only a lossy network has it. */
  get provenance(): Provenance | undefined {
    const { hypothesis } = this;
    if (hypothesis.system.channels === undefined) this.#provenance ??= new Provenance(hypothesis);
    return this.#provenance;
  }

  factsOf(obligation: Obligation, lemmas: readonly Invariant[]): Bool {
    const premises = obligation.transition
      ? lemmas.map((each) => this.hypothesis.before(each).premise)
      : [];
    return and(obligation.facts, ...premises);
  }

  ground(label: string, formula: Bool, purpose: Query['purpose']): Grounding {
    const grounding = new Grounding(this.grounder, (query) =>
      this.#queries.decide(label, query, purpose),
    );
    return grounding.assume(and(formula, this.hypothesis.system.hosts.axiom));
  }

  attempt(obligation: Obligation, goal: Goal, lemmas: readonly Invariant[]): Attempt {
    const assumed = [...lemmas];
    const facts = this.factsOf(obligation, lemmas);
    const negation = and(
      goal.premise,
      not(simplifyGoal(goal.conclusion, new Set(conjuncts(facts)), this.#constants)),
    );
    const grounding = this.ground(
      `${obligation.label}: ${goal.name}`,
      and(negation, facts),
      'proof',
    );
    let hasPast = false;
    return {
      grounding,
      assume: (lemma) => {
        assumed.push(lemma);
        if (obligation.transition) grounding.assume(this.hypothesis.before(lemma).premise);
      },
      run: async ({ depth, rounds, instances, usesProvenance }) => {
        const past = usesProvenance && obligation.transition ? this.provenance : undefined;
        if (past) grounding.assume(past.formula);
        hasPast ||= past !== undefined;
        const factor = Math.max(1, this.#effort);
        const status = await grounding.solve({
          depth,
          rounds: rounds * factor,
          instances: instances * factor,
        });
        if (status !== 'refuted') return status;
        this.hasUsedProvenance ||= hasPast;
        cached(this.#proofs, goal, () => []).push([...assumed]);
        return status;
      },
    };
  }

  /** Whether the goal follows from the invariants of the description and these lemmas. */
  async proves(
    obligation: Obligation,
    goal: Goal,
    lemmas: readonly Invariant[],
    stages: readonly Stage[] = STAGES,
  ): Promise<boolean> {
    if (this.#proofs.get(goal)?.some((assumed) => assumed.every((each) => lemmas.includes(each))))
      return true;
    const attempt = this.attempt(obligation, goal, lemmas);
    for (const stage of stages) {
      const status = await attempt.run(stage);
      if (status !== 'open') return status === 'refuted';
    }
    return false;
  }

  /** Whether `facts ∧ negation` is found unsatisfiable in a state of the inferred types, without provenance. */
  async refutes(
    label: string,
    facts: Bool,
    negation: Bool,
    _attempts?: number,
    purpose: Query['purpose'] = 'proof',
  ): Promise<boolean> {
    return (
      (await this.ground(label, and(negation, facts, this.#typeFacts), purpose).solve(SHALLOW))
      === 'refuted'
    );
  }
}
