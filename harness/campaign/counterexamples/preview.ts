/**
 * # Previewing a candidate
 *
 * Most candidates of a shrinker lose the violation, and then their last step is usually another one. A replay without
 * checks and disks shows that at a fifth of the cost. A preview only rejects candidates, so it cannot cause a wrong
 * verdict.
 */
import { IDLE } from '../../../protocol/framework/action.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { BehaviourOutcome } from '../behaviour/outcome.ts';

/** Returns false if the unchecked replay of a candidate ends with another kind of step than the counterexample. */
export type Preview = (candidate: BehaviourOutcome) => boolean;

/** A host that has less to do takes the same step earlier, and is idle afterwards. */
function lastStepOf({ actions = [], sent = [], violation }: BehaviourOutcome) {
  const index = actions.findLastIndex((action) => action !== IDLE);
  return { action: actions[index], packets: sent[index]?.length, throws: violation !== undefined };
}

/** Takes both replays of a counterexample. Returns `undefined` if they differ, as they do if a host restarts. */
export function previewOf(
  checked: BehaviourOutcome,
  unchecked: BehaviourOutcome,
): Preview | undefined {
  if (!equal(checked.actions, unchecked.actions)) return undefined;
  const expected = lastStepOf(unchecked);
  return (candidate) => equal(lastStepOf(candidate), expected);
}
