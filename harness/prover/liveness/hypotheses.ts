/**
 * # The hypotheses of a proof of liveness
 *
 * A theorem states: for all values of its constants, its assumptions imply its goal. The proof is by contradiction. So
 * it starts from the assumptions and the negated goal, and must derive false:
 *
 *     assumptions, ¬goal ⊢ ⊥
 *     ──────────────────────
 *       assumptions ⇒ goal
 *
 * This module translates the theorem into the facts of that first scope. It is trusted: a fact that is stronger than
 * the theorem's text would let a false theorem be proved.
 */
import type {
  Assumption,
  Goal,
  Liveness,
  Theorem,
} from '../../../refinement/framework/liveness/theorem.ts';
import type { Binding, Untyped } from './obligation.ts';
import {
  declare,
  functionIn,
  hostNamed,
  NOTHING,
  negated,
  ofStatement,
  type Scope,
  withClaim,
  withSteps,
} from './scope.ts';

export interface Hypotheses {
  /** Has only the assumptions. The prover uses it to look for a contradiction among them. */
  readonly assumed: Scope;
  /** Also has the negated goal. The first line of the proof is checked in this scope. */
  readonly denied: Scope;
}

/** `sentence` names the theorem. Both scopes share one derivation, which has no obligations yet. */
export function hypothesesOf(liveness: Liveness<Untyped>, sentence: string): Hypotheses {
  const theorem = liveness.theorems[sentence] as Theorem<Untyped>;
  const withConstants = declare(emptyScope(liveness, theorem, sentence), theorem.given);

  // Both bindings have the same constants. The statement's also keeps a proof's contracts from changing the meaning of
  // a condition. A fact keeps the binding of the scope to which it was added.
  const proofBinding = withConstants.binding;
  const statementBinding = ofStatement(proofBinding);

  const statement: Scope = {
    ...withConstants,
    binding: statementBinding,
    theorem: { ...theorem, binding: statementBinding },
  };
  const assumed = Object.values(theorem.assumes).reduce(withAssumption, statement);
  const denied = withAssumption(assumed, negatedGoal(theorem.goal));
  return { assumed, denied: { ...denied, binding: proofBinding } };
}

/** A scope without facts. Its only constants are those that every theorem has, such as the live hosts. */
function emptyScope(
  { fairness }: Liveness<Untyped>,
  theorem: Theorem<Untyped>,
  sentence: string,
): Scope {
  const binding: Binding = (world) => ({ ...world });
  return {
    derivation: { constants: [], obligations: [], probes: [], withoutGoal: [], fair: new Set() },
    fairness,
    theorem: { ...theorem, binding },
    binding,
    sorts: {},
    always: NOTHING,
    eventually: NOTHING,
    lemmas: {},
    sentences: [sentence],
    near: functionIn(theorem),
    using: [],
  };
}

/**
 * A goal G holds if `state` or `step` is true of some host among `at`. So ¬G says that both are false of all those hosts.
 *
 *     goal                       negation
 *     □◇G (again and again)      ◇□¬G (from some time on)
 *     ◇G  (`once`)               □¬G  (`always`)
 */
function negatedGoal({ once = false, state, step, ...hosts }: Goal<Untyped>): Assumption<Untyped> {
  return {
    ...hosts,
    always: once,
    ...(state && { state: negated(state) }),
    ...(step && { step: negated(step) }),
  };
}

/**
 * Adds what an assumption says about constants, states and steps. Its `receives` and `takesTurns` are about recurring
 * events, which are not facts of a scope: `causes.ts` reads them from the theorem.
 */
function withAssumption(scope: Scope, assumption: Assumption<Untyped>): Scope {
  const { at, always, constants, state, step } = assumption;
  // Throws unless `at` is a declared host. A misspelt name would match no host.
  if (at !== undefined && at !== 'live') hostNamed(scope, at);
  const withStates = withClaim(scope, {
    at,
    always,
    constants,
    // A claim also gets the history of the safety proof, which a theorem must not read.
    state: state && ((host, c) => state(host, c)),
  });
  return step === undefined ? withStates : withSteps(withStates, { at, always }, step);
}
