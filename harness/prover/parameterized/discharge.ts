/**
 * # Proving all goals
 *
 * Usually each step is shown to keep an invariant. On a lossy network, an invariant may instead be *derived*: in any one
 * state it follows from the types, provenance, and other invariants. That of Paxos about higher ballots is of this kind.
 *
 * Why that is sound: let all invariants hold in the earlier states of a behaviour. The goals of the last step may assume
 * them. So that step does not fail, and keeps the types and the invariants that are not derived. Then provenance is true of
 * the new state. The derived invariants follow one by one, since no derivation depends on itself, even through others.
 */
import { FORGE } from '../systems/subject.ts';
import type { Invariant } from './invariants.ts';
import {
  BRIEF,
  DEEP,
  type Prover,
  SHALLOW,
  type Stage,
  type StepClaim,
  WITH_PAST,
} from './prover.ts';

/** For each derived invariant, those from which it follows. */
export class Derivations extends Map<Invariant, readonly Invariant[]> {
  /** Whether the derivation of `derived` may assume `premise`. */
  allows(derived: Invariant, premise: Invariant): boolean {
    const reached = new Set([premise]);
    for (const each of reached) for (const next of this.get(each) ?? []) reached.add(next);
    return !reached.has(derived);
  }
}

/** A goal of a step, with the invariant that it keeps if a derivation of that would do instead. */
export interface Task extends StepClaim {
  readonly derivable: Invariant | undefined;
}

export function taskOf(prover: Prover, claim: StepClaim, invariants: readonly Invariant[]): Task {
  const { obligation, goal } = claim;
  const { transition } = obligation;
  // The packets of clients and strangers are not part of the state, so a derivation says nothing about them.
  const mayDerive =
    transition !== undefined
    && transition.action !== FORGE
    && prover.hypothesis.system.channels === undefined;
  const derivable = invariants.find((each) => mayDerive && obligation.isKeeping(each, goal));
  return { ...claim, derivable };
}

/** Proves the goals of the description, and the lemmas. Returns the first goal without a proof. */
export async function discharge(
  prover: Prover,
  lemmas: readonly Invariant[],
  thoroughness: 'brief' | 'usual' | 'deep',
): Promise<StepClaim | undefined> {
  const invariants = [...prover.hypothesis.invariants, ...lemmas];
  const derivations = new Derivations();
  const deep = thoroughness === 'deep' ? [DEEP] : [];
  const derives = async (derived: Invariant | undefined, stages: readonly Stage[]) => {
    if (derived === undefined) return false;
    if (derivations.has(derived)) return true;
    const premises = invariants.filter((each) => derivations.allows(derived, each));
    const used = await prover.prove({ derived }, premises, stages);
    if (used) derivations.set(derived, used);
    return used !== undefined;
  };
  const proves = async (task: Task) => {
    if (thoroughness === 'brief') return prover.prove(task, lemmas, [BRIEF]);
    return (
      prover.proofOf(task, lemmas)
      || (await derives(task.derivable, []))
      || (await prover.prove(task, lemmas, [SHALLOW]))
      || (await derives(task.derivable, [WITH_PAST]))
      || (await prover.prove(task, lemmas, [WITH_PAST, ...deep]))
      || (await derives(task.derivable, deep))
    );
  };
  for (const obligation of prover.hypothesis.obligations)
    for (const goal of [...obligation.goals, ...lemmas.map((each) => obligation.keeps(each))]) {
      const task = taskOf(prover, { obligation, goal }, invariants);
      if (!(await proves(task))) return task;
    }
  return undefined;
}
