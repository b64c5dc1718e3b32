/**
 * # Wrong protocols in drawn states
 *
 * Drawing states that satisfy all invariants takes longer than trying steps from them. So they are drawn once, with
 * the right protocol, and every wrong one takes its steps from the same states.
 */
import { Induction } from '../search/induction/induction.ts';
import type { Model } from '../search/induction/model.ts';
import type { SystemState } from '../search/induction/systemState.ts';
import { walk } from '../search/induction/walk.ts';
import type { ProtocolChange } from '../simulation/protocolChanges.ts';
import { Random } from '../simulation/random.ts';

/** Tells of a changed protocol whether one of its steps breaks an invariant, from at most `most` states. */
export function breaksInvariant<State, Message extends object, Ghost, Spec>(
  models: readonly Model<State, Message, Ghost, Spec>[],
  most: number,
): (change: ProtocolChange<State, Message>) => boolean {
  const systems = models.map((model, place) => ({
    model,
    states: walk(new Induction(model), new Random(models.length + place)),
    drawn: [] as SystemState<State, Message>[],
  }));
  return (change) => {
    const wrong = systems.map(({ model, ...rest }) => {
      const refinement = { ...model.refinement, protocol: change(model.refinement.protocol) };
      return { ...rest, induction: new Induction({ ...model, refinement }) };
    });
    for (let round = 0; round * models.length < most; round++) {
      for (const { states, drawn, induction } of wrong) {
        const state = drawn[round] ?? states.next().value;
        drawn[round] = state;
        for (const _ of induction.counterexamples(state)) return true;
      }
    }
    return false;
  };
}
