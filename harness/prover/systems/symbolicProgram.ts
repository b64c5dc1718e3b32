/** # Calls of a description's functions on symbolic values, for a fixed or any number of hosts */

import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import type { CompiledSystem, HostProgram } from '../../models/compile/compiledSystem.ts';
import { and, type Bool, not } from '../smt/terms.ts';
import { context, execute, type Failure, recovering, reject } from '../symbolic/context.ts';
import { branch, stored, throws } from '../symbolic/control.ts';
import { interpret } from '../symbolic/heap.ts';
import { strictEquals } from '../symbolic/operators.ts';
import { THROW_WITH_EFFECT } from '../symbolic/statements.ts';
import { NO_VALUE, RecordValue, type Value } from '../symbolic/values.ts';
import { type Condition, condition, type SymbolicInput, type Transition } from './subject.ts';
import type { Turn } from './turn.ts';

const BLOCKED_HINT = 'Or return at once after `defer`, and if `quorum` gives an empty list.';

export const evaluateAll = (checks: object, ...args: readonly unknown[]): readonly Condition[] =>
  Object.entries(checks).map(([name, holds]) =>
    condition(name, () => strictEquals(interpret(holds, ...args), true)),
  );

/** The initial state of a host. */
export function startState({ initial }: HostProgram, turn: Turn): RecordValue {
  const state = stored(interpret(initial, turn.startArgument()));
  if (state instanceof RecordValue) return state;
  const { what, hint } = context.failures.find(({ kind }) => kind !== 'overflow') ?? {
    what: 'an initial state whose fields vary',
    hint: 'Return one plain object.',
  };
  return reject(what, hint);
}

/** The initial state of a host, except for its durable fields. */
export function restartedState(
  program: HostProgram,
  durable: readonly string[],
  before: RecordValue,
  turn: Turn,
): RecordValue {
  const { fields } = startState(program, turn);
  if (durable.some((name) => !(name in fields)))
    reject(
      'a durable field that a host does not have',
      'Give hosts with different fields different roles.',
    );
  const kept = durable.map((name) => [name, before.fields[name]]);
  return new RecordValue({ ...fields, ...Object.fromEntries(kept) });
}

/** Runs the handler of a message, an action or a timer. Returns the next state of the host. */
export function runHandler(
  { actions, timers, on }: HostProgram,
  { action, type }: Transition,
  before: RecordValue,
  turn: Turn,
  input: SymbolicInput,
): RecordValue {
  const name = handlerOfAction(action);
  const handler = type === undefined ? { ...actions, ...timers }[name] : on[name];
  const run = typeof handler === 'object' && handler === actions[name] ? handler.do : handler;
  const result = interpret(run, turn.handlerArgument(before, input));
  throws('returning a value from a handler', not(strictEquals(result, undefined)));
  return turn.state;
}

/** The framework discards the effects of a blocked handler, but code outside the subset may have others, or hang. */
export const failuresIfBlocked = (turn: Turn, act: (turn: Turn) => unknown): readonly Failure[] =>
  turn
    .failuresIfBlocked(act)
    .filter(({ kind, what }) => kind === 'unsupported' || what === THROW_WITH_EFFECT)
    .map((failure) => ({ ...failure, hint: `${failure.hint} ${BLOCKED_HINT}` }));

/** Evaluates the conditions of the failure model in turn, until one is false. */
export function mayCrash({ faults }: CompiledSystem, host: object, snapshot: () => Value): Bool {
  let isAllowed: Bool = true;
  for (const holds of Object.values(faults.mayCrash)) {
    const evaluate = () => interpret(holds, host, snapshot());
    const result = branch(isAllowed, evaluate, () => false);
    isAllowed = strictEquals(result, true);
    throws('returning no boolean', and(not(isAllowed), not(strictEquals(result, false))));
  }
  return isAllowed;
}

/** Interprets the functions that are no part of the claim, for their side effects. `live` is a snapshot for liveness. */
export function runUnproved(
  system: CompiledSystem,
  snapshot: Value,
  live: Value,
  view: Value,
): void {
  const { sometimes, eventually, eventuallyAlways, leadsTo, exploreWhile, spec } = system;
  const run = (callee: unknown, ...args: readonly unknown[]) =>
    callee && recovering(() => execute(() => interpret(callee, ...args)), undefined);
  for (const goal of Object.values(sometimes)) run(goal, snapshot);
  for (const goal of Object.values({ ...eventually, ...eventuallyAlways })) run(goal, live, live);
  for (const { when, later } of Object.values(leadsTo)) {
    run(when, live);
    run(later, live, NO_VALUE);
  }
  run(exploreWhile, snapshot, NO_VALUE);
  run(spec?.show, view);
}
