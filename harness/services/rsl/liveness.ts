/**
 * # Time bounds for the liveness checks
 *
 * IronFleet's liveness theorem states that a request which a client keeps sending to a live quorum is eventually
 * answered. A simulation needs a deadline. This module derives one from the parameters, and from the replicas' timers
 * at the time when the theorem's assumptions start to hold. The bound is not tight, but a protocol that is not live
 * exceeds every bound. `availability.ts` has a property with a fixed bound, under faults that stay.
 *
 * In short, `replyBound` sums the durations of the current view, views that time out too soon, views whose leader
 * cannot succeed, and one view that serves the request. The rest of this comment derives them.
 *
 * Notation: a packet is delivered within L. A replica with an enabled spontaneous action starts within R, and continues
 * until it is idle. A is the client's retry period, H the idle heartbeat period, B the initial epoch length, W the
 * window, n the number of replicas and Q the quorum size.
 *
 * - *Propagation*: a new view or a suspicion reaches every live replica with the next heartbeat, within N = H + 2R + L.
 * - *Service*: a live replica that leads long enough executes the request within S of the start of its view. The view
 *   propagates (N), followed by 1a, 1b and 2a (3L + 3R) and, if a replica lags, three messages of state transfer (3L +
 *   3R). Then follow rounds of at most W operations. In each round the leader may wait for a batch to fill; the
 *   operations are voted on, executed and persisted; and their checkpoints propagate and advance the window (batch
 *   delay + 4L + 5R + N, since a durable replica sends itself two packets for that). The rounds must cover the operations already in the window, all pending requests, and ours. A
 *   batch that is cut by the byte limit exceeds that limit together with the next batch, so there are at most 2 · bytes
 *   / limit such batches. The last round ends with the reply (L). If another leader proposed the request, no other
 *   replica replies, and the client must retry once (A + 2L + R).
 * - *Suspicion*: all live replicas have the request after A + L. While none has executed it, each suspects its leader
 *   by the end of the epoch after next. So a view ends within 2E + 2N, where E is the Q-th shortest epoch among the
 *   live replicas. A replica doubles its epoch when it enters a view, and does not reset it while an old request is
 *   pending.
 * - A view is *short* if its Q-th shortest epoch is less than S, so that it may end too soon. The Q replicas that end
 *   it have short epochs, and double them. An epoch is no longer short after m = ⌈log₂ S/B⌉ doublings, so there are at
 *   most n·m/Q + 1 short views. Each replica uses each length only once, and its lengths below S add up to less than
 *   2S. So all short views together last at most 4nS + (n·m/Q + 1)·2N.
 * - A longer view is *lost* if its leader is dead, or if a replica has promised a higher ballot. There are at most l =
 *   f + G + 1 lost views, where f replicas are dead, and the highest ballot ever seen is G views ahead of the highest
 *   live view. The first has an epoch of at most E₀ = max(2S, 2e), where e is the longest epoch of a live replica at
 *   the start. Each later one at most doubles it. Together they last at most 2E₀(2ˡ − 1) + 2Nl.
 *
 * The implementation never has two operations of one client in flight, so a round may hold only one operation: there W
 * = 1.
 *
 * Before all of this, the timers that are already set must expire. That takes long if clocks were set back.
 *
 * If replicas forward requests, the client needs to reach only one of them. It forwards the request by the end of the
 * epoch after next, which counts as one more lost view.
 *
 * If replicas retry, the guarantee is stronger: every live replica catches up and answers within C of the first reply.
 * P is the retry period.
 *
 * - *Catching up*: a replica learns that it lags (N) and checks twice. It then alternately requests votes and the state
 *   of another replica, until it finds one that is ahead (2nP + 4L + 4R). That replica may lag too, so this repeats at
 *   most n times. Then the client must retry once (A + 2L + R). The implementation backs off, and even more so for
 *   state requests: there P is the longest back-off.
 *
 * A further guarantee applies once clients stop sending: eventually no request is pending at any live replica,
 * whichever replicas its client reached, and all live replicas are in the same view.
 *
 * - *Quiescence*: pending requests now grow only by forwarding. So the members of a waiting quorum have been waiting
 *   all along, and every view ends, as above. The leader of a view that is neither short nor lost proposes and executes
 *   all its pending requests. After n consecutive such views no quorum is waiting; they last no longer than n more lost
 *   views. Requests pending elsewhere are then forwarded, which costs one more view. Finally the last view propagates
 *   (2N, because there may have been one suspicion too many).
 *
 * If membership can change, a single voter may remain, so Q = 1. The client reaches a member that may first have to
 * catch up (C). Administrators issue no new commands, but earlier ones can still take effect: every pending one, and
 * one that is being voted on (the next is accepted only when that one is in force). Each change may end a view, which
 * counts as lost. There is no guarantee once the live replicas lack a majority in a configuration that still has to
 * decide. Nor is there one for a replica that was removed.
 */
import { IDLE_HEARTBEAT_PERIODS } from '../../../impl/rsl/links.ts';
import { MAX_DOUBLINGS, PERIODS_BETWEEN_STATES } from '../../../impl/rsl/retry.ts';
import { type Ballot, compareBallots, NO_BALLOT } from '../../../protocol/rsl/ballot.ts';
import { type Parameters, quorumOf } from '../../../protocol/rsl/configuration.ts';
import { configurationInForce, parseCommand } from '../../../protocol/rsl/membership.ts';
import type { MemberConfiguration, Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { isMajorityOf } from '../../../refinement/rsl/members.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { PersistentClient } from '../../simulator/clients/requestClient.ts';
import type { BoundedLiveness, HealedConditions, LivenessCheck } from '../../simulator/liveness.ts';
import { waivedIf } from '../../simulator/livenessChain.ts';
import { Random } from '../../simulator/random.ts';
import type { ApplicationName } from './configuration.ts';
import { clientProtocolFor, MAX_REQUEST_BYTES, WORKLOADS } from './requests.ts';
import { RSL_WAIVERS } from './waivers.ts';

/** The client's retry period (A), in milliseconds. */
export const CLIENT_PERIOD = 50;
/** Higher than any sequence number that clients have used. */
const FRESH_SEQNO = 1_000_000;

/** How much slower replicas are than the protocol allows. */
interface ReplicaTiming {
  /** The maximum number of operations in flight, if less than the window. */
  readonly window?: number;
  /** The longest back-off, in retry periods. Default: 1. */
  readonly maxBackoff?: number;
  /** The interval between idle heartbeats, in heartbeat periods. Default: 1. */
  readonly rest?: number;
}

/** The implementation has one operation per client in flight, backs off, and sends fewer heartbeats when idle. */
export const IMPL_TIMING: ReplicaTiming = {
  window: 1,
  maxBackoff: Math.max(2 ** MAX_DOUBLINGS, PERIODS_BETWEEN_STATES),
  rest: IDLE_HEARTBEAT_PERIODS,
};

/** Expects replies to a client that keeps sending one request to the live replicas. */
export function expectReply(
  application: ApplicationName,
  name: EndPoint,
  states: readonly Replica[],
  timing: ReplicaTiming = {},
): BoundedLiveness<Message> {
  const [first] = states;
  if (first === undefined) throw new RangeError('the liveness check needs at least one replica');
  const { replicas, parameters } = first.constants;
  const msg = {
    type: 'request',
    seqno: FRESH_SEQNO,
    request: WORKLOADS[application].request(new Random(0)),
  };
  const request = { client: name, seqno: FRESH_SEQNO, msg: msg as Message };
  const clientProtocol = clientProtocolFor(application);
  const clientOf = (targets: readonly EndPoint[]) =>
    new PersistentClient(request, targets, clientProtocol, CLIENT_PERIOD);
  const replyOf = (replica: EndPoint): string =>
    `the reply of ${replica} to ${name}#${FRESH_SEQNO}`;
  /** The client sends to one live replica, and to all of them once that one has answered. */
  const beginWithOneReplica = (healed: HealedConditions): LivenessCheck<Message> => {
    const required = requiredReplicas(healed.live, states);
    const index = required().at(-1) ?? 0;
    const contact = replicas[index] as EndPoint;
    const client = clientOf([contact]);
    return {
      client,
      observe: () => {},
      property:
        'once a quorum lives and the network delivers, any live replica has a request answered in time',
      bound:
        replyBound(states, healed, timing, 1) + (hasFixedMembers(states) ? 0 : catchUp(healed)),
      waitsFor: () =>
        client.answeredBy.size > 0 || !required().includes(index) ? [] : [replyOf(contact)],
      details: () => formatReplicas(states, healed),
      after: beginWithAll,
    };
  };
  const catchUp = (healed: HealedConditions): number =>
    catchUpBound(replicas.length, timing, parameters, healed);
  const beginWithAll = (healed: HealedConditions): LivenessCheck<Message> => {
    const targets = healed.live.map((index) => replicas[index] as EndPoint);
    const client = clientOf(targets);
    const common = { client, observe: () => {}, details: () => formatReplicas(states, healed) };
    const bound = replyBound(states, healed, timing);
    if (parameters.compatible) {
      return {
        ...common,
        property: 'once a quorum lives and the network delivers, a request is answered in time',
        bound,
        waitsFor: () =>
          client.answeredBy.size > 0 ? [] : [`a reply to ${client.name}#${FRESH_SEQNO}`],
      };
    }
    const required = requiredReplicas(healed.live, states);
    return {
      ...common,
      property: 'once a quorum lives and the network delivers, every live replica answers in time',
      bound: bound + catchUp(healed),
      waitsFor: () => {
        const silent = targets.filter((replica) => !client.answeredBy.has(replica));
        if (silent.length === 0) return silent;
        const members = required();
        return silent.filter((replica) => members.includes(replicas.indexOf(replica))).map(replyOf);
      },
      after: (now) => expectQuiescence(states, now, timing),
    };
  };
  const sizes = hasFixedMembers(states)
    ? [replicas.length]
    : (decidingConfigurations(states) ?? []).map(({ voters }) => voters.length);
  const silent = Math.min(...sizes.map((size) => size - quorumOf(size)));
  return { silent, begin: parameters.compatible ? beginWithAll : beginWithOneReplica };
}

/** Expects that, after the last reply, eventually no request is pending and all live replicas stay in one view. */
export function expectQuiescence(
  states: readonly Replica[],
  healed: HealedConditions,
  timing: ReplicaTiming,
): LivenessCheck<never> {
  const required = requiredReplicas(healed.live, states);
  const live = (): readonly Replica[] => required().map((index) => states[index] as Replica);
  return {
    property: 'once nobody asks for more, nothing waits anywhere and views end no more, in time',
    bound: quiescenceBound(states, healed, timing),
    details: () => formatReplicas(states, healed),
    ...(!hasFixedMembers(states)
      && waivedIf(RSL_WAIVERS.noMajority, () => membersAmong(healed.live, states).length === 0)),
    observe: () => {},
    waitsFor: () => {
      const busy = live().filter(hasPendingRequests);
      if (busy.length > 0) return busy.map(nameOf);
      const latest = live().map(viewOf).reduce(higher, NO_BALLOT);
      return live()
        .filter((r) => compareBallots(viewOf(r), latest) !== 0)
        .map(nameOf);
    },
  };
}

/** Formats one status line per replica. */
export const formatReplicas = (
  states: readonly Replica[],
  { live }: HealedConditions,
): readonly string[] =>
  states.map(({ constants, election, proposer, acceptor, executor }, index) => {
    const { view, suspectors, receivedEarlier, receivedThisEpoch } = election;
    const facts = [
      `view ${view.seqno}.${view.proposer}, suspected by ${suspectors.size}`,
      ['follows', 'collects promises', `leads, next operation ${proposer.nextOperation}`][
        proposer.phase
      ],
      `log from ${acceptor.logTruncationPoint}, ${executor.operationsComplete} executed`,
      `waiting requests: ${receivedEarlier.length + receivedThisEpoch.length}`,
    ];
    return `    ${constants.me.padEnd(9)} ${live.includes(index) ? facts.join('; ') : 'has stopped for ever'}`;
  });

const nameOf = ({ constants }: Replica): EndPoint => constants.me;
const viewOf = ({ election }: Replica): Ballot => election.view;
const hasPendingRequests = ({
  election: { receivedEarlier, receivedThisEpoch },
}: Replica): boolean => receivedEarlier.length + receivedThisEpoch.length > 0;

/** The maximum time between the first reply and the last, in milliseconds: C in the header. */
export function catchUpBound(
  replicas: number,
  timing: ReplicaTiming,
  parameters: Parameters,
  healed: HealedConditions,
): number {
  const { latency: L, reaction: R } = healed;
  const retryTime = 2 * replicas * (timing.maxBackoff ?? 1) * parameters.retryPeriod;
  const round = propagationTime(parameters, healed, timing) + retryTime + 4 * (L + R);
  return replicas * round + CLIENT_PERIOD + 2 * L + R;
}

/** N in the header, in milliseconds. */
const propagationTime = (
  { heartbeatPeriod }: Parameters,
  { latency, reaction }: HealedConditions,
  { rest = 1 }: ReplicaTiming,
): number => rest * heartbeatPeriod + 2 * reaction + latency;

/** The maximum time until quiescence, in milliseconds. */
function quiescenceBound(
  states: readonly Replica[],
  healed: HealedConditions,
  timing: ReplicaTiming,
): number {
  const propagation = propagationTime((states[0] as Replica).constants.parameters, healed, timing);
  return replyBound(states, healed, timing, states.length + 1) + 2 * propagation;
}

/**
 * The maximum time until the first reply, in milliseconds, as derived in the header. `extraViews` allows for that many
 * more lost views after the faults have stopped.
 */
export function replyBound(
  states: readonly Replica[],
  healed: HealedConditions,
  timing: ReplicaTiming = {},
  extraViews = 0,
  period = CLIENT_PERIOD,
): number {
  const { latency: L, reaction: R } = healed;
  const live = healed.live.map((index) => states[index] as Replica);
  const { parameters, quorum: fixedQuorum } = (live[0] as Replica).constants;
  const quorum = hasFixedMembers(states) ? fixedQuorum : 1;
  const propagation = propagationTime(parameters, healed, timing);
  const maxLogLength = timing.window ?? parameters.maxLogLength;
  const times = { L, R, propagation, period };
  const service = serviceTime(live, { ...parameters, maxLogLength }, times);
  const doublings = Math.max(0, Math.ceil(Math.log2(service / parameters.baselineViewTimeout)));
  const shortViews = Math.floor((states.length * doublings) / quorum) + 1;
  const longestEpoch = Math.max(...live.map(({ election }) => election.epochLength));
  const dead = states.length - live.length;
  const lostViews = dead + ballotsAhead(states, live) + 1 + pendingChanges(live) + extraViews;
  const shortViewsMs = 4 * states.length * service + shortViews * 2 * propagation;
  const firstLostEpoch = Math.max(2 * service, 2 * longestEpoch);
  const lostViewsMs = 2 * firstLostEpoch * (2 ** lostViews - 1) + lostViews * 2 * propagation;
  const firstViewMs = timersLeft(live, healed) + period + L + 2 * longestEpoch + 2 * propagation;
  return firstViewMs + shortViewsMs + lostViewsMs + service;
}

interface Times {
  readonly L: number;
  readonly R: number;
  readonly propagation: number;
  readonly period: number;
}

/** S in the header, in milliseconds. */
function serviceTime(live: readonly Replica[], parameters: Parameters, times: Times) {
  const { L, R, propagation, period } = times;
  const { maxLogLength, maxBatchSize, maxBatchBytes, maxBatchDelay } = parameters;
  const waiting = new Map<string, number>();
  for (const { election, proposer } of live) {
    for (const queue of [
      election.receivedEarlier,
      election.receivedThisEpoch,
      proposer.requestQueue,
    ]) {
      for (const { client, seqno, request } of queue) {
        waiting.set(`${client} ${seqno}`, request.length);
      }
    }
  }
  let bytes = MAX_REQUEST_BYTES;
  for (const length of waiting.values()) bytes += length;
  const cut = Math.floor((2 * bytes) / maxBatchBytes);
  const batches = Math.min(waiting.size + 1, Math.ceil((waiting.size + 1) / maxBatchSize) + cut);
  const rounds = 1 + Math.ceil(batches / maxLogLength);
  const round = maxBatchDelay + 4 * L + 5 * R + propagation;
  return propagation + 6 * (L + R) + rounds * round + L + period + 2 * L + R;
}

/** An upper bound on the remaining membership changes. */
function pendingChanges(live: readonly Replica[]): number {
  if (hasFixedMembers(live)) return 0;
  const commands = live
    .flatMap(({ election }) => [...election.receivedEarlier, ...election.receivedThisEpoch])
    .filter((request) => parseCommand((live[0] as Replica).constants, request) !== undefined);
  return 1 + new Set(commands.map(({ client, seqno }) => `${client} ${seqno}`)).size;
}

/** How far the latest of the live replicas' timers is ahead of its clock. */
export function timersLeft(
  live: readonly Replica[],
  { live: indexes, clocks }: HealedConditions,
): number {
  const left = live.map(({ nextHeartbeat, election, proposer, retry }, index) => {
    const clock = clocks[indexes[index] as number] as number;
    const latest = Math.max(
      nextHeartbeat,
      election.epochEnd,
      proposer.batchDeadline ?? 0,
      retry.time,
    );
    return Math.max(0, latest - clock);
  });
  return Math.max(...left);
}

/** How many views the highest ballot that any replica has seen is ahead of the highest live view. */
function ballotsAhead(states: readonly Replica[], live: readonly Replica[]): number {
  const highest = states
    .flatMap(({ acceptor, proposer, election, learner }) => [
      acceptor.maxBallot,
      proposer.maxBallotSent1a,
      election.view,
      learner.maxBallotSeen,
    ])
    .reduce(higher);
  const view = live.map(({ election }) => election.view).reduce(higher);
  const rank = ({ seqno, proposer }: Ballot): number => seqno * states.length + proposer;
  return Math.max(0, rank(highest) - rank(view));
}

const higher = (a: Ballot, b: Ballot): Ballot => (compareBallots(a, b) >= 0 ? a : b);

// The rest of this file determines which replicas must make progress. If membership can change, progress needs a live
// majority of each deciding configuration, and only members must follow. Membership may still change during the check.

export const hasFixedMembers = ([first]: readonly Replica[]): boolean =>
  first?.constants.members === undefined;

const furthestOf = (states: readonly Replica[]): Replica =>
  states.reduce((furthest, replica) =>
    replica.executor.operationsComplete > furthest.executor.operationsComplete ? replica : furthest,
  );

/**
 * Returns the configurations that still have operations to decide, from that of the live replicas' next operation to
 * the latest. Returns `undefined` if one of them is unknown to all replicas.
 */
export function decidingConfigurations(
  states: readonly Replica[],
  live: readonly Replica[] = states,
): readonly MemberConfiguration[] | undefined {
  const latest = furthestOf(states).executor.configurations?.at(-1);
  const next = configurationInForce(furthestOf(live));
  if (latest === undefined || next === undefined) return undefined;
  const configurations = [next];
  for (let number = next.number + 1; number <= latest.number; number++) {
    const known = states
      .flatMap(({ executor }) => executor.configurations ?? [])
      .find((configuration) => configuration.number === number);
    if (known === undefined) return undefined;
    configurations.push(known);
  }
  return configurations;
}

/** Given the indexes of the live replicas, returns a function that lists those currently required to make progress. */
export function requiredReplicas(
  indexes: readonly number[],
  states: readonly Replica[],
): () => readonly number[] {
  if (hasFixedMembers(states)) return () => indexes;
  let seen: readonly Replica['executor'][] = [];
  let members: readonly number[] = [];
  return () => {
    if (states.some(({ executor }, index) => executor !== seen[index])) {
      seen = states.map(({ executor }) => executor);
      members = membersAmong(indexes, states);
    }
    return members;
  };
}

/** The live members, or none if the live replicas lack a majority. */
function membersAmong(indexes: readonly number[], states: readonly Replica[]): readonly number[] {
  const live = indexes.map((index) => states[index] as Replica);
  const deciding = decidingConfigurations(states, live) ?? [];
  const latest = deciding.at(-1);
  if (latest === undefined || !deciding.every((each) => isMajorityOf(indexes, each))) return [];
  return indexes.filter(
    (index) => latest.voters.includes(index) || latest.learners.includes(index),
  );
}
