/** # What a proof of liveness starts from: the assumptions of its theorem, and the opposite of the goal */
import type {
  Assumption,
  Liveness,
  Theorem,
} from '../../../refinement/framework/liveness/theorem.ts';
import type { Binding, Derivation, Untyped } from './obligation.ts';
import {
  type Claim,
  declare,
  hostNamed,
  NOTHING,
  ofStatement,
  type Scope,
  withClaim,
  withSteps,
} from './scope.ts';

/** The scope with the assumptions of a theorem, and the one that also has the opposite of its goal. */
export function hypothesesOf({ fairness, theorems }: Liveness<Untyped>, sentence: string) {
  const theorem = theorems[sentence] as Theorem<Untyped>;
  const derivation: Derivation = {
    constants: [],
    obligations: [],
    probes: [],
    withoutGoal: [],
    fair: new Set(),
  };
  const binding: Binding = (world) => ({ ...world });
  const empty: Scope = {
    derivation,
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
  const declared = declare(empty, theorem.given);
  const stated = ofStatement(declared.binding);
  const given: Scope = { ...declared, binding: stated, theorem: { ...theorem, binding: stated } };
  const assumed = Object.values(theorem.assumes).reduce(assume, given);
  const denied = assume(assumed, oppositeOf(theorem));
  // The lines of the proof are not part of the statement, so they get the plain binding.
  return { assumed, denied: { ...denied, binding: declared.binding } };
}

/** A goal to be reached `once` is never reached. Any other is not reached from some time on. */
function oppositeOf(theorem: Theorem<Untyped>): Assumption<Untyped> {
  const { once = false, state, step, ...goal } = theorem.goal;
  return {
    ...goal,
    always: once,
    ...(state && { state: negated(state) }),
    ...(step && { step: negated(step) }),
  };
}

function assume(scope: Scope, { at, always, state, step, constants }: Assumption<Untyped>): Scope {
  if (at !== undefined && at !== 'live') hostNamed(scope, at);
  const ofHost: Claim['state'] = state && ((host, c) => state(host, c));
  const withFacts = withClaim(scope, { at, always, state: ofHost, constants });
  return step ? withSteps(withFacts, { at, always }, step) : withFacts;
}

export const negated =
  <Args extends readonly unknown[]>(condition: (...args: Args) => boolean) =>
  (...args: Args): boolean =>
    condition(...args) !== true;

/** The first function in a line or theorem, by which reports locate it. */
export function functionIn(part: unknown): object | undefined {
  if (typeof part === 'function') return part;
  if (typeof part !== 'object' || part === null) return undefined;
  return Object.values(part).map(functionIn).find(Boolean);
}
