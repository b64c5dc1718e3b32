/**
 * # Checking protocol mutants from sampled states
 *
 * Sampling states that satisfy all invariants is slower than trying steps from them. The states are therefore sampled
 * once, with the correct protocol, and shared by all mutants.
 */
import { Induction } from '../../../induction/induction.ts';
import type { InductionModel } from '../../../induction/model.ts';
import type { InductionState } from '../../../induction/systemState.ts';
import { walk } from '../../../induction/walk.ts';
import type { ProtocolChange } from '../../../simulator/mutation/protocolChanges.ts';
import { Random } from '../../../simulator/random.ts';

/** Returns a predicate: does a step of the mutated protocol violate an invariant? Tries at most `maxStates` states. */
export function breaksInvariant<State, Message extends object, Ghost, Spec>(
  models: readonly InductionModel<State, Message, Ghost, Spec>[],
  maxStates: number,
): (change: ProtocolChange<State, Message>) => boolean {
  const systems = models.map((model, index) => ({
    model,
    states: walk(new Induction(model), new Random(models.length + index)),
    sampled: [] as InductionState<State, Message>[],
  }));
  return (change) => {
    const mutants = systems.map(({ model, ...rest }) => {
      const refinement = { ...model.refinement, protocol: change(model.refinement.protocol) };
      return { ...rest, induction: new Induction({ ...model, refinement }) };
    });
    for (let round = 0; round * models.length < maxStates; round++) {
      for (const { states, sampled, induction } of mutants) {
        const state = sampled[round] ?? states.next().value;
        sampled[round] = state;
        for (const _ of induction.counterexamples(state)) return true;
      }
    }
    return false;
  };
}
