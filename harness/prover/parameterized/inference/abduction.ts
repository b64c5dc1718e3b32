/** # Proves one claim, assuming the candidates that exclude its counterexamples */
import type { Status } from '../../smt/grounding.ts';
import type { Invariant } from '../invariants.ts';
import type { Attempt, Claim, Prover, Stage } from '../prover.ts';
import type { Candidates, Wishes } from './candidates.ts';
import { Counterexample } from './counterexample.ts';
import { isLemma } from './source.ts';

export interface Failure {
  /** Present if it lacks no instance, and no candidate excludes it. */
  readonly counterexample?: Counterexample;
}

interface Proof {
  readonly used: readonly Invariant[];
}

interface Lemmas extends Pick<Wishes, 'known' | 'allows' | 'maxWeight' | 'isDerivation'> {
  /** What is assumed from the start. */
  readonly assumed: readonly Invariant[];
}

/** A query counts as its instances, plus this. */
const QUERY_COST = 50;
/** A proof may try this many lemmas, counting those that come together as one. */
const MAX_TRIES = 30;

export class Abduction {
  readonly #prover: Prover;
  readonly #candidates: Candidates;
  #budget: number;

  constructor(prover: Prover, candidates: Candidates, budget: number) {
    this.#prover = prover;
    this.#candidates = candidates;
    this.#budget = budget;
  }

  get isExhausted(): boolean {
    return this.#budget < 0 || this.#candidates.isExhausted;
  }

  async prove(claim: Claim, stage: Stage, lemmas: Lemmas): Promise<Proof | Failure> {
    const { state, network } = this.#prover.hypothesis;
    const assumed = [...lemmas.assumed];
    const attempt = this.#prover.attempt(claim, assumed);
    const isInitial = 'goal' in claim && claim.obligation.transition === undefined;
    for (let tries = 0; tries < MAX_TRIES && !this.isExhausted; tries++) {
      const status = await this.#run(attempt, stage);
      if (status === 'refuted') return this.#withoutNeedless(attempt, stage, assumed, lemmas);
      const { round } = attempt.grounding;
      if (status === 'unknown' || round === undefined) break;
      const counterexample = new Counterexample(this.#prover, round, attempt.explain(stage));
      const wishes = { ...lemmas, depth: stage.depth, assumed: assumed.filter(isLemma) };
      const next = isInitial
        ? []
        : this.#candidates.against(counterexample.read(state, network), wishes);
      if (next.length === 0) return attempt.grounding.isSaturated ? { counterexample } : {};
      assumed.push(...next);
      for (const each of next) attempt.assume(each);
    }
    return {};
  }

  async #run({ run, grounding: { cost } }: Attempt, stage: Stage): Promise<Status> {
    const spent = (): number => QUERY_COST * cost.queries + cost.instances;
    const before = spent();
    const status = await run(stage);
    this.#budget -= spent() - before;
    return status;
  }

  /** The solver's core is not minimal. The latest lemmas are the most doubtful. */
  async #withoutNeedless(
    attempt: Attempt,
    stage: Stage,
    assumed: readonly Invariant[],
    lemmas: Lemmas,
  ): Promise<Proof> {
    const isNew = (each: Invariant): boolean =>
      isLemma(each) && !lemmas.known.includes(each) && !lemmas.assumed.includes(each);
    const added = assumed.filter(isNew);
    let { used } = attempt;
    for (const extra of added.toReversed()) {
      if (!used.includes(extra) || used.filter(isNew).length === 1) continue;
      for (const each of added) if (each === extra || !used.includes(each)) attempt.retract(each);
      if ((await this.#run(attempt, stage)) === 'refuted') ({ used } = attempt);
      else attempt.assume(extra);
    }
    return { used };
  }
}
