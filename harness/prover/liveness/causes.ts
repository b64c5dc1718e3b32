/**
 * # Why steps occur again and again
 *
 * Only these rules use fairness. Each returns the *helpful* steps H of a live host, and concludes □◇H. `rules.ts`
 * explains the notation.
 */
import type { Cause } from '../../../refinement/framework/liveness/proof.ts';
import type { Assumption } from '../../../refinement/framework/liveness/theorem.ts';
import type { Condition, Constants, Position, Transition, Untyped } from './obligation.ts';
import {
  bind,
  entryOf,
  hostNamed,
  isAt,
  MalformedProof,
  oblige,
  ofStatement,
  type Recurring,
  type Scope,
} from './scope.ts';

type Host = Condition<Position>;
type Helpful = Condition<Transition>;
type CauseWith<Key extends string> = Extract<Cause<Untyped>, Record<Key, unknown>>;

/**
 *     due ≤ now ⇒ when ∧ ENABLED H      ¬H ⇒ due′ ≤ max(due, now, 0)      ◇□(when ∧ ENABLED H) ⇒ □◇H
 *     ──────────────────────────────────────────────────────────────────────────────────────────────
 *                                            □◇H
 *
 * Suppose that H occurs only finitely often. After that, the clock passes 0 and the value that `due` then has. It is not
 * set back, so `due` never gets ahead of it again. So H stays enabled, which weak fairness excludes.
 */
function byFairness(scope: Scope, host: Host, { fair, due = () => 0 }: CauseWith<'fair'>): Helpful {
  const [sentence, { actions, when, at }] = entryOf(scope, scope.fairness, fair, 'fair group');
  scope.derivation.fair.add(sentence);
  const dueAt = (position: Position, c: Constants): number =>
    due(position.host, c, position.history);
  const isHelpful = ({ own }: Transition): boolean =>
    own !== undefined && actions.includes(own.action);
  oblige(scope, {
    demands: `${actions.join(' or ')} is enabled`,
    in: 'every state',
    given: [host],
    goal: (t, c) => Number.isInteger(dueAt(t, c)) && (t.now < dueAt(t, c) || t.mayTake(actions)),
  });
  if (when)
    oblige(scope, {
      demands: `${actions.join(' or ')} may not wait`,
      in: 'every state',
      given: [host, bind(scope, (t, c) => dueAt(t, c) <= t.now)],
      goal: bind(scope.theorem, (t, c) => when(t.host, c)),
    });
  oblige(scope, {
    demands: 'no other step postpones the timer',
    in: 'all steps',
    given: [host],
    goal: (t, c) =>
      isHelpful(t)
      || dueAt(t.after, c) <= dueAt(t, c)
      || (t.own !== undefined && dueAt(t.after, c) <= Math.max(t.now, 0)),
  });
  const occurs = bind(scope, isHelpful);
  if (at === undefined) return occurs;
  const isHost: Host = bind(scope.theorem, ({ me }, c) => isAt(at, me, c));
  return recurringAt(scope, host, { isHost, occurs });
}

/** □◇H is known of a host, which must be this one. */
function recurringAt(scope: Scope, host: Host, recurring: Recurring | undefined): Helpful {
  if (recurring === undefined) throw new MalformedProof(scope, 'follows no line that is its cause');
  oblige(scope, {
    demands: 'its cause is at this host',
    in: 'every state',
    given: [host],
    goal: recurring.isHost,
  });
  return recurring.occurs;
}

/**
 * □◇H is assumed, where H receives certain packets. Some action must take them: otherwise no network could be fair, and
 * the theorem would hold for no behaviour.
 */
function byReceiving(scope: Scope, host: Host, recurring: Recurring | undefined): Helpful {
  const receives = recurringAt(scope, host, recurring);
  oblige(scope, {
    demands: 'some action takes the packet',
    in: 'every packet',
    given: [host, receives],
    goal: (t) => t.mayTake(),
  });
  return receives;
}

/**
 *     □◇E      E ⇒ action ∧ isEligible(peer)      □◇(action ∧ isEligible(peer)) ⇒ □◇H
 *     ────────────────────────────────────────────────────────────────────────────────
 *                                            □◇H
 *
 * The third premise is the assumption, and H chooses the peer. As for packets, the protocol must allow that choice.
 */
function byTurns(
  scope: Scope,
  host: Host,
  { action, isEligible, chooses }: NonNullable<Assumption<Untyped>['takesTurns']>,
  peer: string,
): Helpful {
  hostNamed(scope, peer);
  const stated = { ...scope, binding: ofStatement(scope.binding) };
  oblige(stated, {
    demands: `\`${peer}\` may be chosen`,
    in: 'its own steps',
    given: [host, recurringAt(scope, host, scope.event)],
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
  host: Host,
  { assumption, peer }: CauseWith<'assumption'>,
): Helpful {
  const { theorem } = scope;
  const [, { at, receives, takesTurns }] = entryOf(
    scope,
    theorem.assumes,
    assumption,
    'assumption',
  );
  const isHost: Host = bind(theorem, ({ me }, c) => isAt(at, me, c));
  if (takesTurns && peer !== undefined)
    return recurringAt(scope, host, { isHost, occurs: byTurns(scope, host, takesTurns, peer) });
  if (receives === undefined)
    throw new MalformedProof(scope, 'names an assumption that causes no step');
  const occurs: Helpful = bind(
    theorem,
    ({ packet }, c) => packet !== undefined && receives(packet, c),
  );
  return byReceiving(scope, host, { isHost, occurs });
}

export function helpfulSteps(scope: Scope, host: Host, by: Cause<Untyped>): Helpful {
  if (by === 'delivery') return byReceiving(scope, host, scope.delivery);
  if (by === 'event') return recurringAt(scope, host, scope.event);
  return 'fair' in by ? byFairness(scope, host, by) : byAssumption(scope, host, by);
}
