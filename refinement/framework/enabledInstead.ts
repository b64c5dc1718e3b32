/** # What the protocol would have allowed instead of an action that is not enabled */
import type { Action } from '../../protocol/framework/action.ts';
import { type StepInput, stepOf, stepsOf } from '../../protocol/framework/steps.ts';
import { show } from '../../spec/framework/difference.ts';

const MAX_ACTIONS = 3;
const MAX_MESSAGE_LENGTH = 120;

/**
 * Returns a line for each enabled action that competes with `disabled`: it takes the same packet, or `disabled` would
 * disable it. Nondeterministic actions are left out, because they may have very many choices.
 */
export function enabledInstead<State, Message>(
  actions: Iterable<Action<State, Message>>,
  disabled: Action<State, Message>,
  state: State,
  input: StepInput<Message>,
): readonly string[] {
  if (disabled.choices !== undefined) return [];
  const firstStep = (action: Action<State, Message>, from: State) => {
    const [step] = action.choices === undefined ? stepsOf(action, from, input) : [];
    return step;
  };
  try {
    const after = input.packet ? undefined : stepOf(disabled, state, input, undefined);
    const lines = [...actions].flatMap((action) => {
      const step = firstStep(action, state);
      if (step === undefined || (after && firstStep(action, after.state))) return [];
      const [packet] = step.sends;
      const sends = packet ? `, which sends ${show(packet.msg, MAX_MESSAGE_LENGTH)}` : '';
      return `    instead   the protocol allows ${action.name}${sends}`;
    });
    return lines.slice(0, MAX_ACTIONS);
  } catch {
    // A step need not be defined where its guard is false.
    return [];
  }
}
