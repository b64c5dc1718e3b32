/**
 * # How long a reply may take
 *
 * The theorem of the original promises that a reply comes, not when: under its assumptions, a
 * request that a client keeps sending to a live quorum is answered at last. Here is a bound, from
 * the parameters and from where the replicas' timers stand when the assumptions begin to hold. It
 * is no tight one; but a protocol that is not live exceeds every bound.
 *
 * In what follows, a packet takes less than L, and a replica that may do something of its own
 * accord begins within R and goes on until there is nothing more to do. A is the client's period,
 * H that of heartbeats at rest, B the length of a first epoch, W the window.
 *
 * - *News*, such as a view or a suspicion, reaches every live replica within N = H + 2R + L: with
 *   the next heartbeat.
 * - *Service*: a live replica that leads long enough has the request executed within S of the
 *   beginning of its view: the view gets about (N), then come 1a, 1b, 2a (3L + 3R) and, if
 *   a replica is behind, three messages that bring it the state (3L + 3R). Then come rounds of at
 *   most W operations each, for which the leader waits for a batch to fill, if it has to; they are
 *   voted on and executed, are written down, and their checkpoints get about and move the window
 *   (batch delay + 2L + 3R + N). There are as many rounds as it takes for what is in the window
 *   already, for each waiting request, and for ours. How many batches these make: whatever a batch
 *   that is cut by its bytes has, with what the next one has, is more than it may have; so there
 *   are no more of these than twice all bytes make. The last round ends with the reply (L); or it
 *   was another leader's proposal that was executed, which no other replica answers, and the client
 *   has to ask once more (A + 2L + R).
 * - *Suspicion*: once all live replicas know of the request, after A + L, and while none of them
 *   has executed it, each suspects its leader at the latest at the end of its next epoch but one.
 *   So a view whose Q-th shortest epoch, of live replicas, is E is over after 2E + 2N. A replica
 *   that enters a view doubles its epoch; none makes it short again, for something old is waiting.
 * - A *short* view is one whose Q-th shortest epoch is less than S, so that it may be over too
 *   soon. All Q who end it have a short epoch, and double it. An epoch is doubled at most
 *   m = ⌈log₂ S/B⌉ times until it is no longer short, so there are at most n·m/Q + 1 short views.
 *   Each of the n replicas has each length only once; all that it has before S add up to less than
 *   2S, so all short views together last no longer than 4nS + (n·m/Q + 1)·2N.
 * - A *lost* view is a longer one whose leader is dead, or whose ballot is too low, as a replica has
 *   promised a higher one. There are at most l = f + G + 1, where f replicas are dead and G is how
 *   many views the highest ballot ever seen is ahead of the live replicas' highest view. The first
 *   has an epoch of at most E₀ = max(2S, 2e), where e is the longest that any live replica has when
 *   all this begins, and each of the others at most one twice as long as the one before it.
 *   Together they last no longer than 2E₀(2ˡ − 1) + 2Nl.
 *
 * Running replicas never have two operations with requests of one client under way, so each round
 * may be of one operation only: for them W is 1.
 *
 * Before any of that, whatever the timers were set to has to pass: clocks that were set back make
 * that long.
 *
 * Where replicas pass requests on, the client need reach only one of them. That one tells the others at the
 * end of its next epoch but one, at the latest: so long a lost view lasts, and there is one more of these.
 *
 * Where replicas try again, more is promised: every live replica answers, so each has caught up,
 * within C of the first reply. P is the period of retries.
 *
 * - *Catching up*: a replica hears that it is behind (N); looks twice, and then asks, in turns, for
 *   votes and for the state of one of the n others, until it has one that is ahead (2nP + 4L + 4R).
 *   That one may be behind, too: this happens at most n times. Then the client has to ask once more
 *   (A + 2L + R). Running replicas try less and less often, the longer it takes, and ask for
 *   states less often still: for them P is the longest that they wait.
 *
 * And more is promised for the time when clients ask for nothing any more: no request waits at any live
 * replica in the end, whichever replicas its client has reached, and all live replicas are in one view.
 *
 * - *Quiet*: what waits somewhere grows no more, but for what replicas pass on to one another. So who is
 *   in a quorum that waits has waited all the while, and as above every view ends. The leader of a view
 *   that is neither short nor lost has proposed and executed all that it waited for, and waits no
 *   longer; so after n such views in a row no quorum waits. They are as long as n more that are lost, at
 *   most. What waits elsewhere is then passed on, as above: one view more. When no view ends any
 *   more, the last one gets about (2N: there may have been one suspicion too many).
 *
 * Where members may change, one voter may be left, so Q is 1. The client reaches a member, which may
 * first have to catch up (C). No more orders are given, but those under way may still change the
 * members: each that waits, and one that is voted on, for the next is accepted only when that counts.
 * Each change may end a view, which counts as a lost one. Nothing is promised any more when the live
 * replicas are no majority of some voters who have to decide. A replica promises nothing once it is
 * removed, nor while all members that it knows of are silent: it never hears of the others.
 */
import { PERIODS_AT_REST } from '../../../impl/rsl/heartbeat.ts';
import { MOST_DOUBLINGS, PERIODS_BETWEEN_STATES } from '../../../impl/rsl/retry.ts';
import { type Ballot, compareBallots, NO_BALLOT } from '../../../protocol/rsl/ballot.ts';
import { type Parameters, quorumOf } from '../../../protocol/rsl/configuration.ts';
import {
  type Configuration,
  configurationInForce,
  isHeard,
  orderIn,
} from '../../../protocol/rsl/membership.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { areMost } from '../../../refinement/rsl/members.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Expect, Expectation, Healed } from '../../simulation/expectation.ts';
import { Random } from '../../simulation/random.ts';
import { PersistentClient } from '../../simulation/requestClient.ts';
import { type ApplicationName, ASKED, conversationWith, LONGEST } from './requests.ts';

/** How often the client asks. */
const PERIOD = 50;
/** A number beyond all that clients have used before. */
const FRESH = 1_000_000;

/** How fast replicas are that do not do all that they may as soon as they may. */
interface Pace {
  /** How many operations are under way at once, if that is fewer than there may be. */
  readonly window?: number;
  /** In how many retry periods they try once, if not in each. */
  readonly patience?: number;
  /** In how many heartbeat periods they send one at rest, if not in each. */
  readonly rest?: number;
}

/** Those that run: no two operations with requests of one client, longer and longer waits, and fewer heartbeats at rest. */
export const RUNNING: Pace = {
  window: 1,
  patience: Math.max(2 ** MOST_DOUBLINGS, PERIODS_BETWEEN_STATES),
  rest: PERIODS_AT_REST,
};

/** Replies to a client that keeps asking all live replicas. */
export function expectReply(
  application: ApplicationName,
  name: EndPoint,
  states: readonly Replica[],
  pace: Pace = {},
): Expect<Message> {
  const [first] = states;
  if (first === undefined) throw new RangeError('no replica, no reply');
  const { replicas, parameters } = first.constants;
  const msg = { type: 'request', seqno: FRESH, request: ASKED[application].request(new Random(0)) };
  const request = { client: name, seqno: FRESH, msg: msg as Message };
  const conversation = conversationWith(application);
  const clientOf = (asked: readonly EndPoint[]) =>
    new PersistentClient(request, asked, conversation, PERIOD);
  const replyOf = (replica: EndPoint): string => `the reply of ${replica} to ${name}#${FRESH}`;
  /** The client reaches one live replica, and asks all of them once that has answered. */
  const beginAtOne = (healed: Healed): Expectation<Message> => {
    const going = goingOn(healed.live, states);
    const place = going().at(-1) ?? 0;
    const reached = replicas[place] as EndPoint;
    const client = clientOf([reached]);
    return {
      client,
      observe: () => {},
      law: 'once a quorum lives and the network delivers, any live replica has a request answered in time',
      bound: replyBound(states, healed, pace, 1) + (areFixed(states) ? 0 : catchUp(healed)),
      waitsFor: () =>
        client.answeredBy.size > 0 || !going().includes(place) ? [] : [replyOf(reached)],
      story: () => tellReplicas(states, healed),
      after: begin,
    };
  };
  const catchUp = (healed: Healed): number =>
    catchUpBound(replicas.length, pace, parameters, healed);
  const begin = (healed: Healed): Expectation<Message> => {
    const asked = healed.live.map((place) => replicas[place] as EndPoint);
    const client = clientOf(asked);
    const common = { client, observe: () => {}, story: () => tellReplicas(states, healed) };
    const bound = replyBound(states, healed, pace);
    if (parameters.compatible) {
      return {
        ...common,
        law: 'once a quorum lives and the network delivers, a request is answered in time',
        bound,
        waitsFor: () => (client.answeredBy.size > 0 ? [] : [`a reply to ${client.name}#${FRESH}`]),
      };
    }
    const going = goingOn(healed.live, states);
    return {
      ...common,
      law: 'once a quorum lives and the network delivers, every live replica answers in time',
      bound: bound + catchUp(healed),
      waitsFor: () => {
        const silent = asked.filter((replica) => !client.answeredBy.has(replica));
        if (silent.length === 0) return silent;
        const members = going();
        return silent.filter((replica) => members.includes(replicas.indexOf(replica))).map(replyOf);
      },
      after: (now) => expectQuiet(states, now, pace),
    };
  };
  const sizes = areFixed(states)
    ? [replicas.length]
    : (decidingConfigurations(states) ?? []).map(({ voters }) => voters.length);
  const silent = Math.min(...sizes.map((size) => size - quorumOf(size)));
  return { silent, begin: parameters.compatible ? begin : beginAtOne };
}

/**
 * What comes after the last reply, when clients ask for nothing more: in the end nothing waits, so no
 * view ends any more, and all live replicas are in one.
 */
function expectQuiet(states: readonly Replica[], healed: Healed, pace: Pace): Expectation<never> {
  const going = goingOn(healed.live, states);
  const live = (): readonly Replica[] => going().map((place) => states[place] as Replica);
  return {
    law: 'once nobody asks for more, nothing waits anywhere and views end no more, in time',
    bound: quietBound(states, healed, pace),
    story: () => tellReplicas(states, healed),
    observe: () => {},
    waitsFor: () => {
      const impatient = live().filter(isImpatient);
      if (impatient.length > 0) return impatient.map(nameOf);
      const latest = live().map(viewOf).reduce(higher, NO_BALLOT);
      return live()
        .filter((r) => compareBallots(viewOf(r), latest) !== 0)
        .map(nameOf);
    },
  };
}

/** Where each replica stands. */
const tellReplicas = (states: readonly Replica[], { live }: Healed): readonly string[] =>
  states.map(({ constants, election, proposer, acceptor, executor }, place) => {
    const { view, suspectors, receivedEarlier, receivedThisEpoch } = election;
    const facts = [
      `view ${view.seqno}.${view.proposer}, suspected by ${suspectors.size}`,
      ['follows', 'collects promises', `leads, next operation ${proposer.nextOperation}`][
        proposer.phase
      ],
      `log from ${acceptor.logTruncationPoint}, ${executor.operationsComplete} executed`,
      `waiting requests: ${receivedEarlier.length + receivedThisEpoch.length}`,
    ];
    return `    ${constants.me.padEnd(9)} ${live.includes(place) ? facts.join('; ') : 'has stopped for ever'}`;
  });

const nameOf = ({ constants }: Replica): EndPoint => constants.me;
const viewOf = ({ election }: Replica): Ballot => election.view;
const isImpatient = ({ election: { receivedEarlier, receivedThisEpoch } }: Replica): boolean =>
  receivedEarlier.length + receivedThisEpoch.length > 0;

/** How long after the first reply the last may come, in milliseconds, as derived above. */
function catchUpBound(
  replicas: number,
  pace: Pace,
  parameters: Parameters,
  healed: Healed,
): number {
  const { latency: L, reaction: R } = healed;
  const asking = 2 * replicas * (pace.patience ?? 1) * parameters.retryPeriod;
  const round = newsTime(parameters, healed, pace) + asking + 4 * (L + R);
  return replicas * round + PERIOD + 2 * L + R;
}

/** How long news takes, in milliseconds: N above. */
const newsTime = (
  { heartbeatPeriod }: Parameters,
  { latency, reaction }: Healed,
  { rest = 1 }: Pace,
): number => rest * heartbeatPeriod + 2 * reaction + latency;

/** How long it may take until it is quiet, in milliseconds, as derived above. */
function quietBound(states: readonly Replica[], healed: Healed, pace: Pace): number {
  const news = newsTime((states[0] as Replica).constants.parameters, healed, pace);
  return replyBound(states, healed, pace, states.length + 1) + 2 * news;
}

/**
 * How long the first reply may take, in milliseconds, as derived above. With `turns`, until after the end of the chaos that many more views have passed
 * in which no replica hurries.
 */
export function replyBound(
  states: readonly Replica[],
  healed: Healed,
  pace: Pace = {},
  turns = 0,
  period = PERIOD,
): number {
  const { latency: L, reaction: R } = healed;
  const live = healed.live.map((place) => states[place] as Replica);
  const { parameters, quorum: usual } = (live[0] as Replica).constants;
  const quorum = areFixed(states) ? usual : 1;
  const news = newsTime(parameters, healed, pace);
  const maxLogLength = pace.window ?? parameters.maxLogLength;
  const times = { L, R, news, period };
  const service = serviceTime(live, { ...parameters, maxLogLength }, times);
  const doublings = Math.max(0, Math.ceil(Math.log2(service / parameters.baselineViewTimeout)));
  const short = Math.floor((states.length * doublings) / quorum) + 1;
  const longest = Math.max(...live.map(({ election }) => election.epochLength));
  const dead = states.length - live.length;
  const lost = dead + ballotsAhead(states, live) + 1 + changesUnderWay(live) + turns;
  const shortViews = 4 * states.length * service + short * 2 * news;
  const lostViews = 2 * Math.max(2 * service, 2 * longest) * (2 ** lost - 1) + lost * 2 * news;
  const first = timersLeft(live, healed) + period + L + 2 * longest + 2 * news;
  return first + shortViews + lostViews + service;
}

interface Times {
  readonly L: number;
  readonly R: number;
  readonly news: number;
  readonly period: number;
}

function serviceTime(live: readonly Replica[], parameters: Parameters, times: Times) {
  const { L, R, news, period } = times;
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
  let bytes = LONGEST;
  for (const length of waiting.values()) bytes += length;
  const cut = Math.floor((2 * bytes) / maxBatchBytes);
  const batches = Math.min(waiting.size + 1, Math.ceil((waiting.size + 1) / maxBatchSize) + cut);
  const rounds = 1 + Math.ceil(batches / maxLogLength);
  const round = maxBatchDelay + 2 * L + 3 * R + news;
  return news + 6 * (L + R) + rounds * round + L + period + 2 * L + R;
}

/** How often the members may still change, at most. */
function changesUnderWay(live: readonly Replica[]): number {
  if (areFixed(live)) return 0;
  const orders = live
    .flatMap(({ election }) => [...election.receivedEarlier, ...election.receivedThisEpoch])
    .filter((request) => orderIn((live[0] as Replica).constants, request) !== undefined);
  return 1 + new Set(orders.map(({ client, seqno }) => `${client} ${seqno}`)).size;
}

/** How far the latest of the live replicas' timers is ahead of its clock. */
function timersLeft(live: readonly Replica[], { live: places, clocks }: Healed): number {
  const left = live.map(({ nextHeartbeat, election, proposer, retry }, index) => {
    const clock = clocks[places[index] as number] as number;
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

/** The higher of two ballots. */
const higher = (a: Ballot, b: Ballot): Ballot => (compareBallots(a, b) >= 0 ? a : b);

// Which replicas are to go on. Where members may change, a service makes progress only if enough of those live that
// have to decide something, and only members need follow. The members may still change while progress is awaited.

/** Whether members never change. */
export const areFixed = ([first]: readonly Replica[]): boolean =>
  first?.constants.members === undefined;

const furthestOf = (states: readonly Replica[]): Replica =>
  states.reduce((one, other) =>
    other.executor.operationsComplete > one.executor.operationsComplete ? other : one,
  );

/**
 * The configurations whose voters have to decide something yet if these replicas go on: from that of
 * their next operation to the latest. Undefined if no replica knows one of them.
 */
export function decidingConfigurations(
  states: readonly Replica[],
  live: readonly Replica[] = states,
): readonly Configuration[] | undefined {
  const latest = furthestOf(states).executor.configurations?.at(-1);
  const next = configurationInForce(furthestOf(live));
  if (latest === undefined || next === undefined) return undefined;
  const found = [next];
  for (let number = next.number + 1; number <= latest.number; number++) {
    const known = states
      .flatMap(({ executor }) => executor.configurations ?? [])
      .find((configuration) => configuration.number === number);
    if (known === undefined) return undefined;
    found.push(known);
  }
  return found;
}

/** Of the replicas at these places, the only live ones, those that are to go on, as things stand. */
export function goingOn(
  places: readonly number[],
  states: readonly Replica[],
): () => readonly number[] {
  if (areFixed(states)) return () => places;
  let seen: readonly Replica['executor'][] = [];
  let members: readonly number[] = [];
  return () => {
    if (states.some(({ executor }, place) => executor !== seen[place])) {
      seen = states.map(({ executor }) => executor);
      members = membersAmong(places, states);
    }
    return members;
  };
}

/** The members among live replicas; none if these cannot go on without others. */
function membersAmong(places: readonly number[], states: readonly Replica[]): readonly number[] {
  const live = places.map((place) => states[place] as Replica);
  const deciding = decidingConfigurations(states, live) ?? [];
  const latest = deciding.at(-1);
  if (latest === undefined || !deciding.every((each) => areMost(places, each))) return [];
  return places.filter(
    (place) =>
      (latest.voters.includes(place) || latest.learners.includes(place))
      && hearsOf(latest, states[place] as Replica, live),
  );
}

/** Whether a replica knows the latest members, or hears of them from those that it knows. */
function hearsOf({ number }: Configuration, replica: Replica, live: readonly Replica[]): boolean {
  const known = new Set([replica]);
  for (const each of known) {
    if (each.executor.configurations?.at(-1)?.number === number) return true;
    for (const other of live) if (isHeard(each, other.constants.me)) known.add(other);
  }
  return false;
}
