/** # Attempts to prove one goal for any number of hosts, with more and more instances */
import type { Goal } from '../proof/obligations.ts';
import type { Queries, Refuter } from '../proof/queries.ts';
import { Grounder } from '../smt/grounder.ts';
import { Grounding, type Limits, type Status } from '../smt/grounding.ts';
import type { Round } from '../smt/instantiation.ts';
import { leastCounterexample } from '../smt/leastCounterexample.ts';
import { simplifyGoal } from '../smt/quantifiers.ts';
import type { Query } from '../smt/solver.ts';
import { and, type Bool, cached, conjuncts, not, type Term } from '../smt/terms.ts';
import type { Invariant } from './invariants.ts';
import type { Hypothesis, Obligation } from './obligations.ts';
import { Provenance } from './provenance.ts';

export interface Stage extends Limits {
  /** Of which fields the past is known, besides that of packets. Without it, no past is known. */
  readonly provenance?: 'mentioned' | 'all';
}

export const BRIEF: Stage = { depth: 3, rounds: 10, instances: 120 };
export const SHALLOW: Stage = { depth: 3, rounds: 15, instances: 600 };
export const WITH_PAST: Stage = { depth: 4, rounds: 40, instances: 900, provenance: 'mentioned' };
export const DEEP: Stage = { depth: 6, rounds: 40, instances: 1_200, provenance: 'all' };

/** That a step establishes a goal. */
export interface StepClaim {
  readonly obligation: Obligation;
  readonly goal: Goal;
}

/** That an invariant follows from provenance and other invariants of the same state: see `discharge.ts`. */
export interface Derivation {
  readonly derived: Invariant;
}

export type Claim = StepClaim | Derivation;

export const keyOf = (claim: Claim): object => ('goal' in claim ? claim.goal : claim.derived);

/** The proof of one claim. It keeps its instances when it goes on with other lemmas or a further stage. */
export interface Attempt {
  readonly grounding: Grounding;
  /** After a refutation, the lemmas that it has used. */
  readonly used: readonly Invariant[];
  /** Why the last model violates the claim, whatever the invariants say. */
  explain(stage: Stage): Round;
  assume(lemma: Invariant): void;
  retract(lemma: Invariant): void;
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
  /** For each claim, the lemmas that each of its proofs has used. */
  readonly #proofs = new Map<object, (readonly Invariant[])[]>();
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
    const grounding = new Grounding(this.grounder, this.#queries.open(label, purpose));
    return grounding.assume(and(formula, this.hypothesis.system.hosts.axiom));
  }

  /** The lemmas of the latest proof that has used no others than these. */
  proofOf(claim: Claim, lemmas: readonly Invariant[]): readonly Invariant[] | undefined {
    const proofs = this.#proofs.get(keyOf(claim));
    return proofs?.findLast((used) => used.every((each) => lemmas.includes(each)));
  }

  /** A step may also assume the invariants of the description. A derivation may assume only the lemmas. */
  attempt(claim: Claim, lemmas: readonly Invariant[]): Attempt {
    const { hypothesis } = this;
    const { label, facts, negation, implicit } = this.#formulasOf(claim, lemmas);
    const hasPast = !('goal' in claim) || claim.obligation.transition !== undefined;
    const grounding = this.ground(label, and(negation, facts), 'proof');
    const assume = (lemma: Invariant): void => {
      if (hasPast) grounding.assume(hypothesis.before(lemma).premise, lemma);
    };
    for (const lemma of lemmas) assume(lemma);
    const used = (): readonly Invariant[] => [
      ...new Set([...implicit, ...(grounding.core as ReadonlySet<Invariant>)]),
    ];
    let past: Bool = true;
    return {
      grounding,
      get used() {
        return used();
      },
      explain: ({ depth }) => grounding.explain(and(negation, past), depth),
      assume,
      retract: (lemma) => grounding.retract(lemma),
      run: async ({ depth, rounds, instances, provenance }) => {
        if (provenance && hasPast && this.provenance) {
          past = provenance === 'all' ? this.provenance.formula : this.provenance.about(negation);
          grounding.assume(past);
        }
        const factor = Math.max(1, this.#effort);
        const status = await grounding.solve({
          depth,
          rounds: rounds * factor,
          instances: instances * factor,
        });
        if (status !== 'refuted') return status;
        this.hasUsedProvenance ||= past !== true;
        cached(this.#proofs, keyOf(claim), () => []).push(used());
        return status;
      },
    };
  }

  /** Returns the lemmas that a proof has used, or `undefined` if there is none. */
  async prove(
    claim: Claim,
    lemmas: readonly Invariant[],
    stages: readonly Stage[],
  ): Promise<readonly Invariant[] | undefined> {
    const known = this.proofOf(claim, lemmas);
    if (known || stages.length === 0) return known;
    const attempt = this.attempt(claim, lemmas);
    for (const stage of stages) {
      const status = await attempt.run(stage);
      if (status !== 'open') return status === 'refuted' ? attempt.used : undefined;
    }
    return undefined;
  }

  /** Whether `facts ∧ negation` is found unsatisfiable in a state of the inferred types, without provenance. */
  async refutes(
    label: string,
    facts: Bool,
    negation: Bool,
    _attempts?: number,
    purpose: Query['purpose'] = 'proof',
  ): Promise<boolean> {
    const grounding = this.ground(label, and(negation, facts, this.#typeFacts), purpose);
    return (await grounding.solve(SHALLOW)) === 'refuted';
  }

  /** `implicit` has the lemmas with which the goal was simplified. The solver's core cannot show those. */
  #formulasOf(claim: Claim, lemmas: readonly Invariant[]) {
    const { hypothesis } = this;
    if (!('goal' in claim)) {
      return {
        label: `any state: ${claim.derived.name}`,
        facts: this.#typeFacts,
        negation: leastCounterexample(hypothesis.before(claim.derived).conclusion),
        implicit: [],
      };
    }
    const { obligation, goal } = claim;
    const kept = lemmas.find((each) => obligation.transition && obligation.isKeeping(each, goal));
    const implicit = kept ? [kept] : [];
    const known = new Set(conjuncts(this.factsOf(obligation, implicit)));
    return {
      label: `${obligation.label}: ${goal.name}`,
      facts: obligation.facts,
      negation: and(
        obligation.step.premise,
        goal.premise,
        not(simplifyGoal(goal.conclusion, known, this.#constants)),
      ),
      implicit,
    };
  }
}
