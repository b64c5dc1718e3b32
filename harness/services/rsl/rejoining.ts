/**
 * # A member that has missed changes needs only one current member
 *
 * The other checks leave most replicas running, also the removed ones, so a lagging member can usually choose its source.
 * This check cuts all links but one: from that member to the one that joined last, which it is least likely to know.
 */
import { isBelow } from '../../../protocol/rsl/ballot.ts';
import { stableCheckpoint } from '../../../protocol/rsl/executor.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { executed, lastConfiguration } from '../../../refinement/rsl/liveness.ts';
import type {
  BoundedLiveness,
  HealedConditions,
  LivenessCheck,
} from '../../simulation/liveness.ts';
import {
  catchUpBound,
  formatReplicas,
  IMPL_TIMING,
  requiredReplicas,
  timersLeft,
} from './liveness.ts';

export const REJOINS = 'a member that has missed changes catches up from any one member in time';

/** Runs this check first, if a member has missed a change. */
export const withRejoining = (
  { silent, begin }: BoundedLiveness<Message>,
  states: readonly Replica[],
): BoundedLiveness<Message> => ({
  silent,
  begin(healed) {
    const check = expectRejoin(states, healed);
    return check === undefined ? begin(healed) : { ...check, after: begin };
  },
});

const configurationNumber = (r: Replica): number => lastConfiguration(r)?.number ?? -1;

/** The source must know the member. It refuses requests until its view has reached the ballots that it has executed. */
const canHelp = (source: Replica, member: Replica): boolean =>
  configurationNumber(member) < configurationNumber(source)
  && member.constants.index < (lastConfiguration(source)?.next ?? 0)
  && executed(member) < stableCheckpoint(source.executor)
  && !isBelow(source.election.view, source.executor.maxBallotReflected);

function expectRejoin(
  states: readonly Replica[],
  healed: HealedConditions,
): LivenessCheck<Message> | undefined {
  const stateOf = (index: number): Replica => states[index] as Replica;
  const required = requiredReplicas(healed.live, states);
  const members = required().map(stateOf);
  const source = members.findLast((each) => members.some((member) => canHelp(each, member)));
  const member = source && members.find((each) => canHelp(source, each));
  if (source === undefined || member === undefined) return undefined;
  const { index, me, parameters } = member.constants;
  const pair = [index, source.constants.index];
  const target = stableCheckpoint(source.executor);
  const isPending = (): boolean =>
    executed(stateOf(index)) < target && pair.every((each) => required().includes(each));
  return {
    law: REJOINS,
    // The protocol does not back off, but needs as long: it picks its sources at random, also among the silent ones.
    bound:
      timersLeft(healed.live.map(stateOf), healed)
      + catchUpBound(pair.length, IMPL_TIMING, parameters, healed),
    faults: { isCut: (from, to) => from !== to && !(pair.includes(from) && pair.includes(to)) },
    observe: () => {},
    waitsFor: () => (isPending() ? [`${me}, which reaches only ${source.constants.me}`] : []),
    story: () => formatReplicas(states, healed),
  };
}
