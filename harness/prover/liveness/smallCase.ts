/**
 * # An obligation of liveness, for a few hosts
 *
 * The search for a counterexample interprets these conditions, and its confirmation runs them.
 */
import type { World } from '../../../refinement/framework/liveness/theorem.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Target } from '../layered/candidates.ts';
import type { Candidate } from '../layered/confirmation.ts';
import type { FailedObligation } from '../layered/outcome.ts';
import type { AnyFunction, AnyProof, LayeredSubject } from '../layered/subject.ts';
import type { Binding, Condition, Derivation, Obligation } from './obligation.ts';

/** An obligation that is not proved, and the transition to try. */
export interface Suspect extends Pick<Target, 'state' | 'history' | 'message'> {
  readonly failed: FailedObligation;
  readonly obligation: Obligation;
  readonly constants: Derivation['constants'];
  /** Absent if the host takes no step. */
  readonly action: string | undefined;
}

export interface LivenessCandidate extends Candidate {
  /** For each host, whether it is live. */
  readonly live: readonly boolean[];
  /** The values of the derivation's constants. */
  readonly values: readonly unknown[];
}

export function worldOf(
  hosts: readonly EndPoint[],
  live: readonly boolean[],
  setting: unknown,
  idealize: LayeredSubject['idealize'],
): World<unknown> {
  const isLiveAt = (index: number): boolean =>
    live.some((isLive, each) => isLive && each === index);
  return {
    setting: idealize ? idealize(setting as never) : setting,
    hosts,
    isLiveAt,
    isLive: (host) => isLiveAt(hosts.indexOf(host)),
    everyLive: (holds) => hosts.every((host, index) => !isLiveAt(index) || holds(host)),
    isMajorityLive: 2 * live.filter((isLive) => isLive).length > hosts.length,
  };
}

/** A transition and its parts, as real or symbolic values. */
interface SmallCase<Value> {
  readonly transition: Value;
  readonly me: Value;
  readonly host: Value;
  readonly history: Value;
  readonly packet: Value;
  readonly after: Value;
  /** The history after the host's own step, if it takes one. */
  readonly next: Value | undefined;
  constantsOf(binding: Binding): Value;
}

export type Call<Value> = readonly [condition: AnyFunction, ...args: Value[]];

/** Lists the premises and the goal as calls, without making them. `ofSent` applies only if a host sent the packet. */
export function conditionsOf<Value>(
  proof: AnyProof,
  { using, known, given, goal }: Obligation,
  { transition, me, host, history, packet, after, next, constantsOf }: SmallCase<Value>,
) {
  const cited = (table: Readonly<Record<string, AnyFunction>>, ...args: Value[]) =>
    Object.entries(table)
      .filter(([name]) => using.some((words) => name.includes(words)))
      .map(([, holds]): Call<Value> => [holds, ...args]);
  const appliedTo =
    (subject: Value) =>
    ({ holds, binding }: Condition<never>) =>
      [holds, subject, constantsOf(binding)] as Call<Value>;
  const ofStep =
    next === undefined
      ? []
      : [
          ...known.steps.map(appliedTo(transition)),
          ...known.states.map(appliedTo(after)),
          ...cited(proof.rules, history, next, me),
        ];
  return {
    premises: [
      ...[...known.states, ...given].map(appliedTo(transition)),
      ...cited(proof.lemmas, history),
      ...cited(proof.invariants, history),
      ...cited(proof.hostInvariants, history, host),
      ...ofStep,
    ],
    ofSent: [
      ...cited(proof.packetInvariants, history, packet),
      ...known.packets.map(appliedTo(packet)),
    ],
    goal: appliedTo(transition)(goal),
  };
}
