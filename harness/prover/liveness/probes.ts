/**
 * # Probes for contradictory assumptions
 *
 * A *probe* is an obligation that must not be provable: it claims that a theorem's assumptions exclude a state or step
 * that the theorem needs. A contradiction that takes several steps is found only if the proof itself derives it.
 */
import type { Condition, Obligation, Range, Transition } from './obligation.ts';
import { atAnyTime, bind, hostNamed, isAt, obligationOf, type Scope } from './scope.ts';

const probe = (scope: Scope, range: Range, given: Obligation['given']): Obligation =>
  obligationOf(scope, { demands: 'false', range, given, goal: () => false });

/** Probes the states of each named host, each assumed receipt, and each fair group that the finished proof has used. */
export function probesOf(scope: Scope): readonly Obligation[] {
  const { theorem, fairness, derivation } = scope;
  const names = Object.keys(theorem.given).filter((name) => theorem.given[name] === 'host');
  const anyHost: Obligation['given'] = [];
  const namedHosts = names.map((name) => [hostNamed(scope, name)]);
  const states = [anyHost, ...namedHosts].flatMap((host) => [
    probe(scope, 'every state', host),
    probe(atAnyTime(scope), 'the initial state', host),
  ]);
  const stepOf = (at: string | undefined, isSuch: Condition<Transition>['holds']): Obligation =>
    probe(scope, 'its own steps', [
      bind(scope, (t, c) => isSuch(t, c) && isAt(at ?? 'live', t.me, c)),
    ]);
  const receipts = Object.values(theorem.assumes).flatMap(({ at, receives }) =>
    receives ? [stepOf(at, ({ packet }, c) => packet !== undefined && receives(packet, c))] : [],
  );
  const fairSteps = Object.entries(fairness)
    .filter(([sentence]) => derivation.fair.has(sentence))
    .map(([, { at, actions }]) => stepOf(at, ({ own }) => actions.includes(own?.action ?? '')));
  return [...states, ...receipts, ...fairSteps];
}

/** The obligations without the negated goal as a premise. Reversed, because the last are likely to need it. */
export function withoutGoal(assumed: Scope, denied: Scope): readonly Obligation[] {
  const factsOf = ({ eventually }: Scope): readonly object[] => Object.values(eventually).flat();
  const opposite = factsOf(denied).filter((fact) => !factsOf(assumed).includes(fact));
  const isOther = (fact: object): boolean => !opposite.includes(fact);
  return assumed.derivation.obligations.toReversed().map(({ known, ...obligation }) => ({
    ...obligation,
    known: { ...known, states: known.states.filter(isOther), steps: known.steps.filter(isOther) },
  }));
}
