/**
 * # Checks that running replicas meet the assumptions of RSL's theorems of liveness
 *
 * The theorems of `refinement/rsl/liveness.ts` assume that things happen eventually. A simulation needs deadlines, so
 * this file derives them from the servers' timeouts. After the faults have healed, two observers watch the live
 * members:
 *
 * - `FairGroups`: an action that stays enabled is taken within its `delaysMs`.
 * - `Duties`: an assumption such as "no replica suspects a live leader" holds after `graceMs`, unless it has a waiver.
 */
import {
  IDLE_HEARTBEAT_PERIODS,
  MIN_MISSED_HEARTBEATS,
  ROUND_TRIPS_PER_TIMEOUT,
  SAMPLES,
  STARTUP_TIMEOUTS,
} from '../../../impl/rsl/links.ts';
import { MAX_LOG_BYTES } from '../../../impl/rsl/proposer.ts';
import type { Replica as RunningReplica } from '../../../impl/rsl/replica.ts';
import { MAX_DOUBLINGS } from '../../../impl/rsl/retry.ts';
import type { Protocol } from '../../../protocol/framework/action.ts';
import { NO_BALLOT } from '../../../protocol/rsl/ballot.ts';
import { isViewOver } from '../../../protocol/rsl/election.ts';
import type { Message, Request } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { World } from '../../../refinement/framework/liveness/theorem.ts';
import { isMajority } from '../../../refinement/framework/proof/facts.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import {
  executed,
  hasCompletedChange,
  lastConfiguration,
  type RslLiveness,
  rslLiveness,
} from '../../../refinement/rsl/liveness.ts';
import type { Setting } from '../../../refinement/rsl/statement.ts';
import { Duties, type DutyException } from '../../simulator/fairness/duties.ts';
import { FairGroups } from '../../simulator/fairness/fairGroups.ts';
import {
  type HealedPhase,
  type PhaseObserver,
  worldOf,
} from '../../simulator/fairness/healedPhase.ts';
import type { HealedConditions } from '../../simulator/liveness.ts';
import { catchUpBound, IMPL_TIMING } from './liveness.ts';
import { RSL_WAIVERS } from './waivers.ts';

type Observer = PhaseObserver<Replica, Message>;
type Step = SystemStep<Replica, Message>;

/** The deadlines in milliseconds, by action. They depend on the round trips and disk times that replicas have measured. */
function boundsOf(
  { parameters }: Setting,
  healed: HealedConditions,
  replicas: readonly RunningReplica[],
) {
  const latency = healed.latency + healed.reaction;
  const roundTripMs = Math.max(
    2 * latency,
    ...replicas.map(({ links }) => links.longestRoundTripMs),
  );
  const diskMs = Math.max(...replicas.map(({ links }) => links.disk.ms));
  const { heartbeatPeriod, baselineViewTimeout, retryPeriod } = parameters;
  const idleInterval = IDLE_HEARTBEAT_PERIODS * heartbeatPeriod;
  // Timeouts allow for round trips and disks, whose estimates take a few heartbeats to recover from the faults.
  const slack = ROUND_TRIPS_PER_TIMEOUT * (roundTripMs + diskMs) + SAMPLES * idleInterval;
  const silenceTimeout = Math.max(baselineViewTimeout, MIN_MISSED_HEARTBEATS * idleInterval);
  // The longest time until a dead leader is suspected.
  const timeToSuspect = STARTUP_TIMEOUTS * silenceTimeout + 2 * slack;
  // A healed link is trusted after three heartbeats: one arrives, the next reports that, and a third tells the others.
  const timeToTrust = 3 * (idleInterval + latency);
  // A leader with a full log waits for a quorum's checkpoints. A log fills only if the campaign has lowered its limit.
  const mayFillLog = MAX_LOG_BYTES.value < MAX_LOG_BYTES.standard;
  const timeToTruncate =
    catchUpBound(replicas.length, IMPL_TIMING, parameters, healed) + 2 * timeToTrust;
  return {
    delaysMs: {
      proposeBatch: mayFillLog ? timeToTruncate : 0,
      sendHeartbeat: idleInterval - heartbeatPeriod,
      suspectEarly: timeToSuspect,
      startEpoch: baselineViewTimeout + slack,
      changeView: timeToSuspect + timeToTrust,
      requestVotes: 2 ** MAX_DOUBLINGS * retryPeriod + slack,
      // A disk write begins after a heartbeat, and is repeated after two more if the replica's packet to itself is
      // lost.
      beginCheckpoint: timeToTrust,
      beginTruncation: timeToTrust,
    },
    graceMs: {
      suspectEarly: timeToTrust,
      withdrawSuspicion: timeToSuspect + timeToTrust,
      nominate: timeToSuspect + timeToTrust,
      requestSnapshot: timeToTrust,
    },
    /** Whether the next heartbeat always arrives before its sender counts as silent. */
    isTimely: latency < (MIN_MISSED_HEARTBEATS - 1) * idleInterval,
  };
}

const pendingAt = ({ election }: Replica): readonly Request[] => [
  ...election.receivedEarlier,
  ...election.receivedThisEpoch,
];

/** A theorem has constants, such as its client and the replica that it contacts. These dummies match no real ones. */
const PLACEHOLDERS = {
  contact: '',
  client: '',
  seqno: 0,
  since: 0,
  reach: 'all',
  start: 0,
  inherited: NO_BALLOT,
  oldVoters: [],
  newVoters: [],
  end: 0,
  informed: '',
  viewSeqno: 0,
  viewProposer: 0,
};

/** Returns the constants for which a step is checked. `dropRequests` is checked once for each pending request. */
function constantsIn(world: World<Setting>, states: readonly Replica[]) {
  const anyRequest = { ...world, ...PLACEHOLDERS };
  // A replica may rightly drop the requests of clients that were pending during the faults: they seemed to give up.
  const earlierClients = states.map((r) => new Set(pendingAt(r).map(({ client }) => client)));
  return ({ host, action, before }: Step): readonly RslLiveness['constants'][] =>
    action === 'dropRequests'
      ? pendingAt(before)
          .filter(({ client }) => !earlierClients[host]?.has(client))
          .map(({ client, seqno }) => ({ ...anyRequest, client, seqno }))
      : [anyRequest];
}

const DETECTOR_ACTIONS = ['suspectEarly', 'withdrawSuspicion', 'nominate', 'requestSnapshot'];

/** The known cases in which real replicas violate an assumption. `waivers.ts` explains each. */
function exceptionsIn(
  world: World<Setting>,
  isTimely: boolean,
): readonly DutyException<RslLiveness>[] {
  const mayYield = ({ before, step }: Step): boolean => {
    const lacksState = executed(before) < before.acceptor.logTruncationPoint;
    return (lacksState || isViewOver(before)) && world.isLiveAt(step.state.election.view.proposer);
  };
  return [
    { waiver: RSL_WAIVERS.overdueRequest, holds: ({ action }) => action === 'suspect' },
    { waiver: RSL_WAIVERS.yieldingLeader, holds: mayYield, actions: ['nominate'] },
    { waiver: RSL_WAIVERS.lateHeartbeats, holds: () => !isTimely, actions: DETECTOR_ACTIONS },
  ];
}

/** The live members, if they have a majority and have completed the last change. Other replicas count as cut off. */
function settledMembers({ states, live }: HealedPhase<Replica>): readonly number[] | undefined {
  const [last] = states.flatMap((r) => lastConfiguration(r) ?? []).sort((a, b) => b.from - a.from);
  if (last === undefined) return live;
  const members = live.filter((index) => [...last.voters, ...last.learners].includes(index));
  const isComplete = states.every(
    (r, index) => !members.includes(index) || hasCompletedChange(r, last.from),
  );
  return isComplete && isMajority(last.voters, (index) => live.includes(index))
    ? members
    : undefined;
}

/** Passes the steps of the live members on, until the members change again. */
function untilMembersChange(phase: HealedPhase<Replica>, observers: readonly Observer[]): Observer {
  let active = observers;
  return {
    advanceTo(time) {
      for (const observer of active) observer.advanceTo?.(time);
    },
    step(step, time) {
      if (!phase.live.includes(step.host)) return;
      if (lastConfiguration(step.before)?.from !== lastConfiguration(step.step.state)?.from) {
        phase.waived.count(RSL_WAIVERS.noTheorem, true);
        active = [];
      }
      for (const observer of active) observer.step(step, time);
    },
  };
}

export function rslFairness(
  setting: Setting,
  { hosts, actions }: Protocol<Replica, Message>,
  healed: HealedPhase<Replica>,
  replicas: readonly RunningReplica[],
): readonly Observer[] {
  const live = settledMembers(healed);
  const isWaived = setting.parameters.compatible || live === undefined;
  healed.waived.count(RSL_WAIVERS.noTheorem, isWaived);
  if (isWaived) return [];
  const phase = { ...healed, live };
  const bounds = () => boundsOf(setting, phase, replicas);
  const { isTimely, graceMs } = bounds();
  const world = worldOf(setting, hosts, phase.live);
  const rules = { ...rslLiveness(setting.members !== undefined), actions, world };
  const observers = [
    new FairGroups(phase, { ...rules, delaysMs: () => bounds().delaysMs }),
    new Duties<RslLiveness>(phase, {
      ...rules,
      graceMs,
      constantsFor: constantsIn(world, phase.states),
      exceptions: exceptionsIn(world, isTimely),
    }),
  ];
  return [untilMembersChange(phase, observers)];
}
