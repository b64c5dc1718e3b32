/**
 * # Tests that the rules of liveness are sound, on random toy protocols
 *
 * The explorer finds a fair behaviour that misses a theorem's goal. No proof of that theorem may then be accepted.
 */
import type { Proof } from '../../../../../refinement/framework/liveness/proof.ts';
import { hypothesesOf } from '../../../../prover/liveness/hypotheses.ts';
import type { Constants } from '../../../../prover/liveness/obligation.ts';
import { applyRules } from '../../../../prover/liveness/rules.ts';
import { MalformedProof, type Scope } from '../../../../prover/liveness/scope.ts';
import { Random } from '../../../../simulator/random.ts';
import { Evaluation, worldOf } from './evaluation.ts';
import { findCounterexample } from './fairCycle.ts';
import { Generator, type Kind } from './generator.ts';
import { type Ranges, rangesOf, type State, statesOf } from './stateGraph.ts';
import { type Host, livenessOf, subjectOf, THEOREM, type Toy, type ToyClaim } from './toy.ts';

const HOSTS = ['a', 'b'];
export const BOTH_LIVE = worldOf(HOSTS, HOSTS, { a: 'a', b: 'b' });
const ONE_LIVE = worldOf(HOSTS, ['a'], { a: 'a', b: 'a' });

/** For each line of a proof. */
const MAX_TRIES = 30;
const PROOFS_PER_TOY = 8;
const MUTANTS_PER_PROOF = 6;
const SHARE_WITH_DEAD_HOST = 0.3;

function statesOfToy(claim: ToyClaim): readonly State[] | undefined {
  const subject = subjectOf(claim);
  const { protocol, initialHistory } = subject.build(HOSTS, {} as never);
  return statesOf({
    protocol,
    history: initialHistory(),
    record: subject.proof.record,
    keyOf: (local) => local,
    now: 0,
    tick: (host: Host) => ({ ...host, deadline: 0 }),
    requests: [0, 1].map((value) => ({ type: 'signal', value })),
  });
}

const startOf = (claim: ToyClaim): Scope => hypothesesOf(livenessOf(claim), THEOREM).denied;

/** The scope after the lines, if all their obligations hold. */
function accept(
  scope: Scope,
  lines: Proof<Toy>,
  ranges: Ranges,
  world: Constants,
): Scope | undefined {
  const { obligations } = scope.derivation;
  const evaluation = new Evaluation(scope.derivation, world);
  obligations.length = 0; // All scopes of a proof share this list. Only the new lines are to be checked.
  try {
    const next = applyRules(scope, lines as never);
    return obligations.every((each) => evaluation.holds(each, ranges)) ? next : undefined;
  } catch (error) {
    if (error instanceof MalformedProof) return undefined;
    throw error;
  }
}

/** Tries random lines, and yields after each one that is accepted. */
function* growProof(
  random: Random,
  claim: ToyClaim,
  ranges: Ranges,
  world: Constants,
  plan = new Generator(random).plan(),
) {
  let scope = startOf(claim);
  let proof: Proof<Toy> = {};
  for (const kind of plan)
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const line = new Generator(random, scope.sorts).line(kind);
      const next = accept(scope, line, ranges, world);
      if (next === undefined) continue;
      scope = next;
      proof = { ...proof, ...line };
      yield { scope, proof, kind };
      break;
    }
}

/**
 * Grows proofs about a fair behaviour that misses the goal. All that they establish must be true of it, so none reaches
 * a contradiction. Returns the kinds of the accepted lines, and of the first false one.
 */
export function compareLines(seed: number, plan?: readonly Kind[]) {
  const random = new Random(seed);
  const world = random.happens(SHARE_WITH_DEAD_HOST) ? ONE_LIVE : BOTH_LIVE;
  const claim = { ...new Generator(random).claim(), mayBeOneHost: true };
  const states = statesOfToy(claim);
  const behaviour = states && findCounterexample(states, livenessOf(claim), world);
  const accepted: string[] = [];
  for (let count = 0; behaviour && count < PROOFS_PER_TOY; count++)
    for (const { scope, kind } of growProof(random, claim, behaviour.whole, world, plan)) {
      if (!new Evaluation(scope.derivation, world).describes(scope, behaviour))
        return { accepted, unsound: kind };
      accepted.push(kind);
    }
  return { accepted };
}

/** A claim for two hosts. `isAccepted`: its obligations hold in Node. `isFalse`: the explorer refutes it. */
export interface Case {
  readonly claim: ToyClaim;
  readonly ranges: Ranges;
  readonly isAccepted: boolean;
  readonly isFalse: boolean;
}

export function caseOf(claim: ToyClaim): Case | undefined {
  const states = statesOfToy(claim);
  if (states === undefined) return undefined;
  const ranges = rangesOf(states);
  // The rule `holds` requires that its nested proof ends in a contradiction.
  const closed: Proof<Toy> = { theorem: { holds: () => false, otherwise: claim.proof } };
  return {
    claim,
    ranges,
    isAccepted: accept(startOf(claim), closed, ranges, BOTH_LIVE) !== undefined,
    isFalse: findCounterexample(states, livenessOf(claim), BOTH_LIVE) !== undefined,
  };
}

function searchProof(random: Random, claim: ToyClaim, ranges: Ranges): Proof<Toy> | undefined {
  const last = [...growProof(random, claim, ranges, BOTH_LIVE)].at(-1);
  for (let tries = 0; last && tries < MAX_TRIES; tries++) {
    const end = { contradiction: new Generator(random, last.scope.sorts).contradiction() };
    if (accept(last.scope, end, ranges, BOTH_LIVE)) return { ...last.proof, ...end };
  }
  return undefined;
}

/** A theorem that needs fairness with a proof that was found for it, and their mutants. Most seeds yield none. */
export function casesOf(seed: number): readonly Case[] {
  const random = new Random(seed);
  const generator = new Generator(random);
  const claim = generator.claim();
  const states = statesOfToy(claim);
  // A theorem needs fairness if it has a counterexample without its fair groups.
  const unfair = livenessOf({ ...claim, fairness: {} });
  if (!states || !findCounterexample(states, unfair, BOTH_LIVE)) return [];
  const proof = searchProof(random, claim, rangesOf(states));
  if (proof === undefined) return [];
  const proved = { ...claim, proof };
  const mutants = Array.from({ length: MUTANTS_PER_PROOF }, () => generator.mutantOf(proved));
  return [proved, ...mutants].flatMap((each) => caseOf(each) ?? []);
}
