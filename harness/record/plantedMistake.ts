/**
 * # The steps of a behaviour at which a planted mistake takes effect
 *
 * A *planted mistake* is the deliberate bug that `--wrong` selects. Each step is replayed with and without it.
 */
import type { Step } from '../../protocol/framework/action.ts';
import { choicesOf, guardOf } from '../../protocol/framework/steps.ts';
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { AnyProtocol } from '../simulator/mutation/protocolChanges.ts';
import { isTerminationClause } from '../simulator/supervision/stepTimeout.ts';
import { fieldsOf, truncatedChanges } from './describedStates.ts';
import { displayNames } from './displayNames.ts';
import { explainStep, type TakenStep, takenStepAt } from './explainStep.ts';
import type { BehaviourRecord } from './record.ts';

/** Returns true if the protocol has a step with this effect. */
export function isStepOf(protocol: AnyProtocol, taken: TakenStep): boolean {
  const { action, before, after, sends } = taken;
  if (action === RESTART) return equal(protocol.restart?.(before), after);
  const step = explainStep(protocol, taken)?.step;
  return step !== undefined && equal(step.sends, sends) && equal(step.state, after);
}

/** If the protocol has a planted mistake, names it in the record, and marks the steps that it changes. */
export function withMistakeMarked(record: BehaviourRecord, protocol: AnyProtocol): BehaviourRecord {
  const { mistake } = protocol;
  if (mistake === undefined) return record;
  const correct = mistake.correctProtocol();
  const { violation } = record;
  const endlessStep = isTerminationClause(violation?.reason.failed) ? violation?.step : undefined;
  const steps = record.steps.map((step, index) => {
    const taken = index === endlessStep ? undefined : takenStepAt(record, index);
    const difference = taken && describeDifference(taken, protocol, correct);
    return difference === undefined ? step : { ...step, mistake: difference };
  });
  return { ...record, steps, mistake: mistake.name };
}

/** Compares the two protocols, and not the recorded effect, because an implementation may do less than either. */
function describeDifference(
  taken: TakenStep,
  mutant: AnyProtocol,
  correct: AnyProtocol,
): string | undefined {
  if (taken.action === RESTART) {
    const after = mutant.restart?.(taken.before);
    if (isStepOf(correct, { ...taken, after })) return undefined;
    const state = correct.restart?.(taken.before);
    return describeEffect(correct, { state: after, sends: [] }, { state, sends: [] });
  }
  const mutantStep = explainStep(mutant, taken)?.step;
  if (mutantStep === undefined)
    return explainStep(correct, taken) && 'Without the mistake, this step is allowed.';
  const effect = { ...taken, sends: mutantStep.sends, after: mutantStep.state };
  // The mistake may change which choices there are, so any choice will do.
  if (isStepOf(correct, effect) || isStepOf(correct, { ...effect, choice: undefined }))
    return undefined;
  const correctStep = explainStep(correct, taken)?.step;
  if (correctStep !== undefined) return describeEffect(correct, mutantStep, correctStep);
  const clause = failedClauseOf(correct, taken);
  const reason = clause === undefined ? '' : `, because “${clause}” is false`;
  return `Without the mistake, this step is disabled${reason}.`;
}

/** Names the fields and packets in which the correct step differs. */
function describeEffect(
  { hosts, describe }: AnyProtocol,
  wrong: Step<unknown, unknown>,
  { state, sends }: Step<unknown, unknown>,
): string {
  const fields = truncatedChanges(fieldsOf(wrong.state) ?? wrong.state, fieldsOf(state) ?? state);
  const packets = Array.from(
    Map.groupBy(sends, ({ msg }) => describe(msg)),
    ([text, group]) => displayNames(hosts)(`${text} to ${group.map(({ dst }) => dst).join(' ')}`),
  );
  const effects = [
    ...(fields === undefined ? [] : [`ends with ${fields}`]),
    ...(equal(sends, wrong.sends) ? [] : [`sends ${packets.join(', ') || 'nothing'}`]),
  ];
  return `Without the mistake, this step ${effects.join(', and ') || 'has another effect'}.`;
}

function failedClauseOf(protocol: AnyProtocol, taken: TakenStep): string | undefined {
  const { before, packet, now = 0 } = taken;
  const action = protocol.actions.find(({ name }) => name === taken.action);
  if (action === undefined) return undefined;
  try {
    const [choice = taken.choice] = choicesOf(action, before, { packet, now });
    return guardOf(action, before, { packet, now }, choice)?.failed;
  } catch {
    // The correct protocol may throw on a state that only the mistake reaches.
    return undefined;
  }
}
