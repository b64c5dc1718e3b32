/**
 * # A member that has missed changes needs only one current member
 *
 * Two liveness checks for membership changes. `expectJoinWithoutOne` adds a replica while a member is cut off, so that
 * this member misses a change. `expectRejoin` requires such a member to catch up over a single link: to the member that
 * joined last, which it is least likely to know. Other checks would let it choose among many sources.
 */

import { isBelow } from '../../../protocol/rsl/ballot.ts';
import { stableCheckpoint } from '../../../protocol/rsl/executor.ts';
import { encodeCommand } from '../../../protocol/rsl/membership.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { executed, lastConfiguration } from '../../../refinement/rsl/liveness.ts';
import { isMajorityOf } from '../../../refinement/rsl/members.ts';
import { PersistentClient } from '../../simulator/clients/requestClient.ts';
import type { BoundedLiveness, HealedConditions, LivenessCheck } from '../../simulator/liveness.ts';
import { checksFrom, inSequence, PASSED } from '../../simulator/livenessChain.ts';
import type { ApplicationName, RslConfig } from './configuration.ts';
import {
  CLIENT_PERIOD,
  catchUpBound,
  decidingConfigurations,
  formatReplicas,
  IMPL_TIMING,
  replyBound,
  requiredReplicas,
  timersLeft,
} from './liveness.ts';
import { clientProtocolFor } from './requests.ts';

export const REJOINS = 'a member that has missed changes catches up from any one member in time';

export const JOINS = 'a replica joins in time while a minority of the members is cut off';

/** Higher than any sequence number that administrators have used, also in other checks. */
const COMMAND_SEQNO = 2_000_000;

type Check = LivenessCheck<Message>;

/** Checks a member that the faults have left behind, then `liveness`, and then a member that is left behind on purpose. */
export const withRejoining = (
  liveness: BoundedLiveness<Message>,
  { founders, application, clientLibrary, quietPhases }: RslConfig,
  states: readonly Replica[],
): BoundedLiveness<Message> => {
  if (founders === undefined) return liveness;
  const begin = inSequence<Message>(function* (start) {
    let healed = yield expectRejoin(states, start);
    healed = yield* checksFrom(liveness.begin(healed));
    // In these cases the behaviour continues, with clients that would not know of the change.
    if (clientLibrary || quietPhases !== undefined) return healed;
    healed = yield expectJoinWithoutOne(application, states, healed);
    return yield expectRejoin(states, healed);
  });
  return { silent: liveness.silent, begin };
};

/** Cuts off a member that the others can do without, and adds a spare replica. */
function expectJoinWithoutOne(
  application: ApplicationName,
  states: readonly Replica[],
  healed: HealedConditions,
): Check {
  const [current, pending] = decidingConfigurations(states) ?? [];
  if (current === undefined || pending !== undefined) return PASSED;
  const { number, voters, learners, next } = current;
  const liveWithout = (index: number) => healed.live.filter((other) => other !== index);
  const absent = requiredReplicas(healed.live, states)().find((index) =>
    isMajorityOf(liveWithout(index), current),
  );
  if (absent === undefined || !healed.live.includes(next)) return PASSED;
  const { me, replicas, parameters, members } = (states[next] as Replica).constants;
  const request = encodeCommand({ after: number, voters, learners: [...learners, next], file: '' });
  const msg: Message = { type: 'request', seqno: COMMAND_SEQNO, request };
  const call = { client: members?.administrators[0] ?? '', seqno: COMMAND_SEQNO, msg };
  const connected = { ...healed, live: liveWithout(absent) };
  const required = requiredReplicas(connected.live, states);
  // An earlier command may still be decided instead.
  const isSuperseded = (): boolean =>
    !required().includes(next) && states.some((r) => configurationNumber(r) > number);
  const hasJoined = (): boolean => canHelp(states[next] as Replica, states[absent] as Replica);
  return {
    property: JOINS,
    bound:
      replyBound(states, connected, IMPL_TIMING)
      + catchUpBound(states.length, IMPL_TIMING, parameters, connected),
    client: new PersistentClient(call, replicas, clientProtocolFor(application), CLIENT_PERIOD),
    faults: { isCut: (from, to) => from !== to && (from === absent || to === absent) },
    observe: () => {},
    waitsFor: () => (hasJoined() || isSuperseded() ? [] : [me]),
    details: () => formatReplicas(states, healed),
  };
}

const configurationNumber = (r: Replica): number => lastConfiguration(r)?.number ?? -1;

/**
 * Whether `member` has missed a change, and `source` can supply it. `source` must know `member` and be ahead of it. It
 * refuses state requests until its view has reached the ballots that it has executed.
 */
const canHelp = (source: Replica, member: Replica): boolean =>
  configurationNumber(member) < configurationNumber(source)
  && member.constants.index < (lastConfiguration(source)?.next ?? 0)
  && executed(member) < stableCheckpoint(source.executor)
  && !isBelow(source.election.view, source.executor.maxBallotReflected);

function expectRejoin(states: readonly Replica[], healed: HealedConditions): Check {
  const stateOf = (index: number): Replica => states[index] as Replica;
  const required = requiredReplicas(healed.live, states);
  const members = required().map(stateOf);
  const source = members.findLast((each) => members.some((member) => canHelp(each, member)));
  const member = source && members.find((each) => canHelp(source, each));
  if (source === undefined || member === undefined) return PASSED;
  const { index, me, parameters } = member.constants;
  const pair = [index, source.constants.index];
  const target = stableCheckpoint(source.executor);
  const isPending = (): boolean =>
    executed(stateOf(index)) < target && pair.every((each) => required().includes(each));
  return {
    property: REJOINS,
    // The protocol does not back off, but needs as long: it picks its sources at random, also among the silent ones.
    bound:
      timersLeft(healed.live.map(stateOf), healed)
      + catchUpBound(pair.length, IMPL_TIMING, parameters, healed),
    faults: { isCut: (from, to) => from !== to && !(pair.includes(from) && pair.includes(to)) },
    observe: () => {},
    waitsFor: () => (isPending() ? [`${me}, which reaches only ${source.constants.me}`] : []),
    details: () => formatReplicas(states, healed),
  };
}
