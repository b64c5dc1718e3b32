/**
 * # Proof obligations, and the formulas of conditions
 *
 * Interpreting a condition yields a formula and *failures*: the cases in which the code throws or cannot be read. A
 * goal must rule these out, and a premise says nothing in them. A failure of kind `excluded` is an assumption instead.
 */
import type { Contract } from '../../../refinement/framework/proof/layeredProof.ts';
import { and, type Bool, not, or } from '../smt/terms.ts';
import {
  type Execution,
  execute,
  type Failure,
  inProof,
  type Locate,
} from '../symbolic/context.ts';
import { asBool, iterate, mapItems } from '../symbolic/control.ts';
import { interpret, reflect } from '../symbolic/heap.ts';
import { all } from '../symbolic/items.ts';
import { strictEquals } from '../symbolic/operators.ts';
import type { Type } from '../symbolic/types.ts';
import type { Value } from '../symbolic/values.ts';
import type { AnyFunction } from './subject.ts';

export interface Goal {
  readonly name: string;
  readonly locate?: Locate | undefined;
  readonly holds: Bool;
}

export interface TriedStep {
  readonly action: string;
  readonly message: Type | undefined;
  readonly locate?: Locate | undefined;
}

/** A function with a contract, and the type of the record of its arguments. */
export interface TriedCall {
  readonly name: string;
  readonly real: AnyFunction;
  readonly contract: Contract;
  readonly takes: Type;
}

/** Obligations that share their premises, such as those of one action for one type of message. */
export interface Part {
  /** The name of an action, or a phrase. */
  readonly name: string;
  readonly locate?: Locate | undefined;
  /** For an action, the type of the received message. */
  readonly message?: string | undefined;
  /** The steps in which to search for a counterexample, if an obligation is not proved. */
  readonly steps?: () => readonly TriedStep[];
  /** For a contract: the call in which to search for a counterexample. */
  readonly call?: TriedCall;
  /** For a postcondition: the part without its last clause. It only serves to name the clause that fails. */
  readonly earlierClauses?: (() => Part) | undefined;
  readonly premises: Bool;
  /** Each must be impossible, given the premises and the `excluded` ones before it. */
  readonly failures?: readonly Failure[];
  /** A further premise of the goals, such as a guard. */
  readonly applies?: Bool;
  readonly goals: readonly Goal[];
}

export function locationOf(real: object): string | undefined {
  const closure = reflect().closureOf(real);
  return closure?.source.locate(closure.node);
}

/** That no failure occurs, and that `holds` is true then. */
export const withoutFailures = (failures: readonly Failure[], holds: Bool = true): Bool =>
  failures.reduceRight(
    (rest, { kind, condition }) =>
      kind === 'excluded' ? or(condition, rest) : and(not(condition), rest),
    holds,
  );

/** What may be assumed of a condition that is known to be true. Its formula may be imprecise where it has a failure. */
export const unlessFailed = (failures: readonly Failure[], holds: Bool): Bool =>
  failures.reduceRight(
    (rest, { kind, condition }) =>
      kind === 'excluded' ? and(not(condition), rest) : or(condition, rest),
    holds,
  );

/** What code lets later checks assume, once another part has ruled out its failures. */
export const assumptionsOf = (...executions: readonly Execution<unknown>[]): readonly Failure[] =>
  executions
    .flatMap(({ failures }) => failures)
    .filter(({ kind, iteration }) => kind === 'excluded' && iteration === undefined);

export const isTrue = (condition: unknown, ...args: readonly unknown[]): Bool =>
  inProof(() => strictEquals(interpret(condition, ...args), true));

/** Whether a condition holds for every element. */
export const every = (elements: Value, holds: (element: Value) => Bool): Bool =>
  all(
    mapItems(iterate(elements), ({ value }) => holds(value)),
    ({ value }) => asBool(value),
  );

/** Interprets a condition as a goal. */
export const holdsFor = (condition: unknown, ...args: readonly unknown[]): Bool =>
  asGoal(execute(() => isTrue(condition, ...args)));

export const asPremise = ({ result, failures }: Execution<Bool>): Bool =>
  unlessFailed(failures, result);
export const asGoal = ({ result, failures }: Execution<Bool>): Bool =>
  withoutFailures(failures, result);

type Conditions = Readonly<Record<string, object>> | undefined;

export const premiseOf = (conditions: Conditions, ...args: readonly Value[]): Bool =>
  and(
    ...Object.values(conditions ?? {}).map((condition) =>
      asPremise(execute(() => isTrue(condition, ...args))),
    ),
  );

/** `evaluate` applies one condition. */
export const goalsBy = (
  conditions: Conditions,
  evaluate: (condition: object) => Bool,
): readonly Goal[] =>
  Object.entries(conditions ?? {}).map(([name, condition]) => ({
    name,
    locate: () => locationOf(condition),
    holds: asGoal(execute(() => evaluate(condition))),
  }));

export const goalsOf = (conditions: Conditions, ...args: readonly Value[]): readonly Goal[] =>
  goalsBy(conditions, (condition) => isTrue(condition, ...args));
