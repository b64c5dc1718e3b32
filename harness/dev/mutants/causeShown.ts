/**
 * # Checking that a report shows the bug
 *
 * The report of a counterexample shows the few steps that caused the violation. One of them must be a buggy step,
 * meaning one that would have differed without the bug:
 *
 * - a step that the correct protocol disables or executes differently;
 * - if there is none, the violating step, because the bug is then in the code that ran or checked it;
 * - for a liveness violation, the last state change of a host that fails to take an action that the correct protocol
 *   enables.
 */
import { IDLE } from '../../../protocol/framework/action.ts';
import { stepsOf } from '../../../protocol/framework/steps.ts';
import { causalSlice, nearestSteps } from '../../record/causalSlice.ts';
import type { AnyRefinement } from '../../record/causes.ts';
import { withDependencies } from '../../record/dependencies.ts';
import { takenStepAt } from '../../record/explainStep.ts';
import { isStepOf } from '../../record/plantedMistake.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import type { AnyProtocol } from '../../simulator/mutation/protocolChanges.ts';

export interface CauseShown {
  /** The number of steps that the report initially shows. */
  readonly steps: number;
  /** True if they include a buggy step. */
  readonly holdsBug: boolean;
}

/** `protocol` may have the bug, and so may its refinement; `unpatched` is the protocol without it. */
export function causeShownIn(
  record: BehaviourRecord,
  protocol: AnyProtocol,
  unpatched: AnyProtocol,
  refinement?: AnyRefinement,
): CauseShown {
  const shown = nearestSteps(causalSlice(withDependencies(record, protocol, refinement)));
  const isBug = (index: number): boolean => !conformsTo(record, index, unpatched);
  const buggySteps = record.steps.flatMap((_, index) => (isBug(index) ? index : []));
  if (buggySteps.length === 0) buggySteps.push(...(violatingOrStuckSteps(record, unpatched) ?? []));
  return { steps: shown.length, holdsBug: buggySteps.some((index) => shown.includes(index)) };
}

function conformsTo(record: BehaviourRecord, index: number, protocol: AnyProtocol): boolean {
  const recorded = takenStepAt(record, index);
  // If the implementation caused the violation, the recorded state after the step is the protocol's.
  return recorded === undefined || recorded.action === IDLE || isStepOf(protocol, recorded);
}

function violatingOrStuckSteps(
  { participants, steps, violation }: BehaviourRecord,
  protocol: AnyProtocol,
): readonly number[] {
  if (violation?.step !== undefined) return [violation.step];
  return participants.flatMap((_, host) => {
    const latest = steps.findLastIndex(
      ({ participant, before, after }) => participant === host && before !== after,
    );
    const { after } = steps[latest] ?? {};
    return after !== undefined && hasEnabledLocalAction(after, protocol) ? latest : [];
  });
}

/** True if some local action is enabled once enough time has passed. */
function hasEnabledLocalAction(state: unknown, { actions }: AnyProtocol): boolean {
  const input = { packet: undefined, now: Number.MAX_SAFE_INTEGER };
  const localActions = actions.filter(({ takes }) => takes === 'nothing');
  return localActions.some((action) => [...stepsOf(action, state, input)].length > 0);
}
