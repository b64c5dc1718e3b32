/**
 * # The steps of a host
 *
 * Applies actions. The explorer, which tries all steps of a host, and the checkers, which compare observed steps,
 * both use these functions.
 */
import type { Packet } from '../../spec/framework/environment.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import type { Action, Step } from './action.ts';

/** The input of an action, except for the choice. */
export interface StepInput<Message> {
  /** The packet, for an action that receives one. */
  readonly packet: Packet<Message> | undefined;
  readonly now: number;
}

const NO_CHOICE: readonly undefined[] = [undefined];

/** All choices of an action. A deterministic action has one, `undefined`. */
export function choicesOf<State, Message>(
  action: Action<State, Message>,
  state: State,
  { packet, now }: StepInput<Message>,
): Iterable<unknown> {
  if (action.choices === undefined) return NO_CHOICE;
  if (action.takes === 'nothing') return action.choices(state, now);
  return packet === undefined ? [] : action.choices(state, now, packet);
}

/** Evaluates the guard. Returns the failed clause, or `undefined` if the action is enabled. */
export function guardOf<State, Message>(
  action: Action<State, Message>,
  state: State,
  { packet, now }: StepInput<Message>,
  choice: unknown,
): Verdict {
  if (action.takes === 'nothing') {
    return packet === undefined
      ? action.guard(state, { now, choice })
      : { failed: 'the action receives nothing' };
  }
  return packet === undefined
    ? { failed: 'the action receives a packet' }
    : action.guard(state, { packet, now, choice });
}

/** The step of an action with this input, which `guardOf` must allow. */
export function stepOf<State, Message>(
  action: Action<State, Message>,
  state: State,
  { packet, now }: StepInput<Message>,
  choice: unknown,
): Step<State, Message> {
  if (action.takes === 'nothing') return action.step(state, { now, choice });
  if (packet === undefined) throw new Error(`${action.name} without a packet`);
  return action.step(state, { packet, now, choice });
}

/** All steps of an action: one for each choice that its guard allows. */
export function* stepsOf<State, Message>(
  action: Action<State, Message>,
  state: State,
  input: StepInput<Message>,
): Iterable<Step<State, Message>> {
  for (const choice of choicesOf(action, state, input)) {
    if (guardOf(action, state, input, choice) === undefined) {
      yield stepOf(action, state, input, choice);
    }
  }
}
