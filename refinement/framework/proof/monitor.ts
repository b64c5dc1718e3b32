/**
 * # Following a behaviour with a proof
 *
 * Records the history of a real behaviour, and evaluates the conditions that the prover proves. A condition that is
 * proved and yet false here shows a fault in the prover or in one of its assumptions.
 */
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { type Verdict, withDetails } from '../../../spec/framework/verdict.ts';
import type { ProofCheck, SystemStep } from '../systemRefinement.ts';
import {
  type FalseCondition,
  falseGoal,
  firstFalse,
  ghostOf,
  isStated,
  type StatedProof,
} from './conditions.ts';
import type { LayeredProof } from './layeredProof.ts';
import {
  type Observation,
  type Observed,
  observationOf,
  type Types,
  theoremOf,
} from './statement.ts';

type Failed = FalseCondition<string> | undefined;

const verdictOf = (condition: Failed): Verdict =>
  condition
  && withDetails({ failed: condition.name }, () => [
    `from      \`${condition.table}\` of the proof`,
  ]);

/** Follows the histories of a behaviour with the ghost state, and evaluates the statement. */
class StatementMonitor {
  readonly #proof: StatedProof;
  readonly #theorem: ReturnType<typeof theoremOf<Types>>;
  readonly #first: Observation<Types>;
  #history: Observed<Types>;
  #ghost: unknown;
  #now: Observation<Types>;

  constructor(proof: StatedProof, history: unknown) {
    this.#proof = proof;
    this.#theorem = theoremOf(proof.statement);
    this.#history = history as Observed<Types>;
    this.#ghost = ghostOf(proof.abstraction).initial(this.#history);
    this.#first = this.#observe([]);
    this.#now = this.#first;
  }

  #observe(samples: readonly unknown[]): Observation<Types> {
    const { statement, abstraction } = this.#proof;
    return observationOf(
      statement,
      this.#history,
      abstraction.stateOf(this.#history, this.#ghost),
      samples,
    );
  }

  checkStep(history: unknown): Failed {
    const next = history as Observed<Types>;
    const before = this.#now;
    this.#ghost = ghostOf(this.#proof.abstraction).advance(this.#ghost, this.#history, next);
    this.#history = next;
    this.#now = this.#observe(before.samples);
    return firstFalse('statement', this.#theorem.inEachStep, before, this.#now);
  }

  checkState(hosts: readonly unknown[], sent: readonly Packet<unknown>[]): Failed {
    const { invariants } = ghostOf(this.#proof.abstraction);
    return (
      firstFalse('abstraction', invariants, this.#ghost, this.#history, this.#now.samples)
      ?? firstFalse('statement', this.#theorem.initially, this.#first)
      ?? firstFalse('statement', this.#theorem.always, this.#now, hosts, sent)
    );
  }
}

export class ProofMonitor<History, Host, Message> implements ProofCheck<Host, Message> {
  readonly #proof: LayeredProof<History, Host, Message>;
  readonly #sent: Packet<Message>[] = [];
  readonly #statement: StatementMonitor | undefined;
  #history: History;

  constructor(proof: LayeredProof<History, Host, Message>, initialHistory: History) {
    this.#proof = proof;
    this.#history = initialHistory;
    this.#statement = isStated(proof) ? new StatementMonitor(proof, initialHistory) : undefined;
  }

  checkStep(
    me: EndPoint,
    step: SystemStep<Host, Message>,
    newPackets: readonly Packet<Message>[],
  ): Verdict {
    const before = this.#history;
    this.#history = this.#proof.record(before, step);
    this.#sent.push(...newPackets);
    return verdictOf(
      falseGoal(this.#proof, before, this.#history, me, step)
        ?? this.#statement?.checkStep(this.#history),
    );
  }

  checkState(hosts: readonly Host[]): Verdict {
    const { lemmas, invariants, hostInvariants, packetInvariants, theorems } = this.#proof;
    const h = this.#history;
    let failed: Failed = firstFalse('lemmas', lemmas, h) ?? firstFalse('invariants', invariants, h);
    for (const host of hosts) failed ??= firstFalse('hostInvariants', hostInvariants, h, host);
    for (const packet of this.#sent)
      failed ??= firstFalse('packetInvariants', packetInvariants, h, packet);
    failed ??= firstFalse('theorems', theorems, h, hosts, this.#sent);
    return verdictOf(failed ?? this.#statement?.checkState(hosts, this.#sent));
  }
}
