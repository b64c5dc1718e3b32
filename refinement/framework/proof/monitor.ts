/**
 * # Following a behaviour with a proof
 *
 * Records the history of a real behaviour, and evaluates the conditions that the prover proves. A condition that is
 * proved and yet false here shows a fault in the prover or in one of its assumptions.
 */
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { type Verdict, withDetails } from '../../../spec/framework/verdict.ts';
import type { ProofCheck, SystemStep } from '../systemRefinement.ts';
import { type FalseCondition, falseGoal, firstFalse } from './conditions.ts';
import type { LayeredProof } from './layeredProof.ts';

const verdictOf = (condition: FalseCondition | undefined): Verdict =>
  condition
  && withDetails({ failed: condition.name }, () => [
    `from      \`${condition.table}\` of the proof`,
  ]);

export class ProofMonitor<History, Host, Message> implements ProofCheck<Host, Message> {
  readonly #proof: LayeredProof<History, Host, Message>;
  readonly #sent: Packet<Message>[] = [];
  #history: History;

  constructor(proof: LayeredProof<History, Host, Message>, initialHistory: History) {
    this.#proof = proof;
    this.#history = initialHistory;
  }

  checkStep(
    me: EndPoint,
    step: SystemStep<Host, Message>,
    newPackets: readonly Packet<Message>[],
  ): Verdict {
    const before = this.#history;
    this.#history = this.#proof.record(before, step);
    this.#sent.push(...newPackets);
    return verdictOf(falseGoal(this.#proof, before, this.#history, me, step));
  }

  checkState(hosts: readonly Host[]): Verdict {
    const { lemmas, invariants, hostInvariants, packetInvariants, theorems } = this.#proof;
    const h = this.#history;
    let failed = firstFalse('lemmas', lemmas, h) ?? firstFalse('invariants', invariants, h);
    for (const host of hosts) failed ??= firstFalse('hostInvariants', hostInvariants, h, host);
    for (const packet of this.#sent)
      failed ??= firstFalse('packetInvariants', packetInvariants, h, packet);
    return verdictOf(failed ?? firstFalse('theorems', theorems, h, hosts, this.#sent));
  }
}
