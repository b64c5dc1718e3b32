/**
 * # The rules that use fairness: why some steps of a live host occur infinitely often
 *
 * A line of a proof names its cause in `by`. The rule for that cause adds obligations for the solver, and returns a
 * predicate for the *helpful* steps, which then occur infinitely often.
 *
 * | `by`                     | Helpful steps                                   | Obligations                       |
 * | ------------------------ | ----------------------------------------------- | --------------------------------- |
 * | `{ fair: 'heartbeats' }` | take an action of that fair group               | one becomes enabled, and stays so |
 * | `'delivery'`             | receive a packet of the latest line `sends`     | some action takes the packet      |
 * | `'event'`                | are those of the latest line `repeats`          | that line is about this host      |
 * | `{ assumption }`         | receive a packet that is assumed to keep coming | some action takes the packet      |
 * | `{ assumption, peer }`   | choose `peer`, as peers are assumed to rotate   | the peer can be chosen            |
 *
 * An obligation reads: for each transition `t` in `range` and all constants `c`, `given` implies `goal`. `t.host` is
 * the host's state, and `t.own` is its step, if it takes one.
 */
import type { Cause } from '../../../refinement/framework/liveness/proof.ts';
import type { Assumption } from '../../../refinement/framework/liveness/theorem.ts';
import type { Condition, Constants, Position, Transition, Untyped } from './obligation.ts';
import {
  addObligation,
  bind,
  entryOf,
  hostNamed,
  isAt,
  MalformedProof,
  ofStatement,
  type Recurring,
  type Scope,
} from './scope.ts';

type IsHost = Condition<Position>;
type IsStep = Condition<Transition>;
type CauseWith<Key extends string> = Extract<Cause<Untyped>, Record<Key, unknown>>;

/**
 * Weak fairness: a group that stays enabled, while its `when` holds, is taken infinitely often. `due` is its timer.
 *
 * Suppose that the group is taken only finitely often. After that, no step moves `due` further into the future, so the
 * clock passes it for good. From then on the group is enabled and `when` holds, which weak fairness excludes.
 */
function byFairness(
  scope: Scope,
  isHere: IsHost,
  { fair, due = () => 0 }: CauseWith<'fair'>,
): IsStep {
  const [sentence, { actions, when, at }] = entryOf(scope, scope.fairness, fair, 'fair group');
  scope.derivation.fair.add(sentence);
  const dueAt = (position: Position, c: Constants): number =>
    due(position.host, c, position.history);
  const isHelpful = ({ own }: Transition): boolean =>
    own !== undefined && actions.includes(own.action);
  addObligation(scope, {
    demands: `${actions.join(' or ')} is enabled`,
    guards: actions,
    range: 'every state',
    given: [isHere],
    goal: (t, c) => Number.isInteger(dueAt(t, c)) && (t.now < dueAt(t, c) || t.mayTake(actions)),
  });
  if (when)
    addObligation(scope, {
      demands: `${actions.join(' or ')} may not wait`,
      range: 'every state',
      given: [isHere, bind(scope, (t, c) => dueAt(t, c) <= t.now)],
      goal: bind(scope.theorem, (t, c) => when(t.host, c)),
    });
  addObligation(scope, {
    demands: 'no other step postpones the timer',
    range: 'all steps',
    given: [isHere],
    goal: (t, c) =>
      isHelpful(t)
      || dueAt(t.after, c) <= dueAt(t, c)
      || (t.own !== undefined && dueAt(t.after, c) <= Math.max(t.now, 0)),
  });
  const occurs = bind(scope, isHelpful);
  if (at === undefined) return occurs;
  const isHost: IsHost = bind(scope.theorem, ({ me }, c) => isAt(at, me, c));
  return recurringAt(scope, isHere, { isHost, occurs });
}

/** Returns steps that are known to recur at some host, with the obligation that it is this host. */
function recurringAt(scope: Scope, isHere: IsHost, recurring: Recurring | undefined): IsStep {
  if (recurring === undefined) throw new MalformedProof(scope, 'follows no line that is its cause');
  addObligation(scope, {
    demands: 'its cause is at this host',
    range: 'every state',
    given: [isHere],
    goal: recurring.isHost,
  });
  return recurring.occurs;
}

/** Some action must take the packets. Otherwise no network could be fair, and the theorem would be vacuous. */
function byReceiving(scope: Scope, isHere: IsHost, recurring: Recurring | undefined): IsStep {
  const receives = recurringAt(scope, isHere, recurring);
  addObligation(scope, {
    demands: 'some action takes the packet',
    range: 'every packet',
    given: [isHere, receives],
    goal: (t) => t.mayTake(),
  });
  return receives;
}

/**
 * The assumption is strong fairness: if a host takes `action` infinitely often while a peer is eligible, it chooses
 * that peer infinitely often. So each step of the latest `repeats` must be such a step, and allow that choice.
 */
function byTurns(
  scope: Scope,
  isHere: IsHost,
  { action, isEligible, chooses }: NonNullable<Assumption<Untyped>['takesTurns']>,
  peer: string,
): IsStep {
  hostNamed(scope, peer); // Throws unless it names a host.
  const stated = { ...scope, binding: ofStatement(scope.binding) };
  addObligation(stated, {
    demands: `\`${peer}\` may be chosen`,
    range: 'its own steps',
    given: [isHere, recurringAt(scope, isHere, scope.event)],
    goal: (t, c) =>
      t.own?.action === action
      && isEligible(t.host, c[peer] as string)
      && t.mayTake([action], (choice) => chooses(choice, c[peer] as string)),
  });
  return bind(
    stated,
    (t, c) => t.own?.action === action && chooses(t.choice as never, c[peer] as string),
  );
}

function byAssumption(
  scope: Scope,
  isHere: IsHost,
  { assumption, peer }: CauseWith<'assumption'>,
): IsStep {
  const { theorem } = scope;
  const [, assumed] = entryOf(scope, theorem.assumes, assumption, 'assumption');
  const { at, receives, takesTurns } = assumed;
  const isHost: IsHost = bind(theorem, ({ me }, c) => isAt(at, me, c));
  if (takesTurns && peer !== undefined)
    return recurringAt(scope, isHere, { isHost, occurs: byTurns(scope, isHere, takesTurns, peer) });
  if (receives === undefined)
    throw new MalformedProof(scope, 'names an assumption that causes no step');
  const occurs: IsStep = bind(theorem, (t, c) => t.packet !== undefined && receives(t.packet, c));
  return byReceiving(scope, isHere, { isHost, occurs });
}

export function helpfulSteps(scope: Scope, isHere: IsHost, by: Cause<Untyped>): IsStep {
  if (by === 'delivery') return byReceiving(scope, isHere, scope.delivery);
  if (by === 'event') return recurringAt(scope, isHere, scope.event);
  return 'fair' in by ? byFairness(scope, isHere, by) : byAssumption(scope, isHere, by);
}
