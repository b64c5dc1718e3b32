/**
 * # Actions that change durable state declare `persists`
 *
 * The obligation that corresponds to protocol/framework/persistenceCheck.ts: if a host can restart, a step without
 * `persists` does not change the result of `restart`. Here that also applies if no action declares `persists`.
 */
import type { Action, Protocol } from '../../../protocol/framework/action.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { execute } from '../symbolic/context.ts';
import { getProperty } from '../symbolic/members.ts';
import type { Value } from '../symbolic/values.ts';
import { asGoal, type Goal } from './checks.ts';
import type { SymbolicAction, SymbolicProtocol } from './symbolicProtocol.ts';

export const DECLARES_PERSISTS = 'an action that changes durable state declares `persists`';

/** The prover interprets this function, and runs it to confirm a counterexample. */
export const declaresPersists = <State>(
  { restart }: Pick<Protocol<State, never>, 'restart'>,
  { persists }: Pick<Action<State, never>, 'persists'>,
  before: State,
  after: State,
): boolean => !restart || persists === true || equal(restart(before), restart(after));

export function persistenceGoal(
  protocol: SymbolicProtocol,
  { definition }: SymbolicAction,
  before: Value,
  step: Value,
): Goal {
  const holds = execute(() => {
    const after = getProperty(step, 'state');
    return after === before || protocol.satisfies(declaresPersists, definition, before, after);
  });
  return { name: DECLARES_PERSISTS, holds: asGoal(holds) };
}
