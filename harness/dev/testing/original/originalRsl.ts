/**
 * # A reference model of the original IronFleet's replica
 *
 * A transcription, as literal as possible, of IronFleet's
 * Protocol/RSL/{Replica,Acceptor,Proposer,Election,Learner,Executor}.i.dfy: the handler of each message, and the nine
 * actions that receive none. An action with nothing to do leaves the state unchanged. The protocol that is compared
 * with this model shares only field names with it.
 */
import type { Step } from '../../../../protocol/framework/action.ts';
import type { Ballot } from '../../../../protocol/rsl/ballot.ts';
import type { Message, Request, Vote } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { counter } from '../../../../spec/apps/counter.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';

type Outcome = Step<Replica, Message>;
type MessageOf<Type extends Message['type']> = Extract<Message, { readonly type: Type }>;

const lt = (a: Ballot, b: Ballot): boolean =>
  a.seqno < b.seqno || (a.seqno === b.seqno && a.proposer < b.proposer);
const eq = (a: Ballot, b: Ballot): boolean => a.seqno === b.seqno && a.proposer === b.proposer;
const leq = (a: Ballot, b: Ballot): boolean => !lt(b, a);

const noSends = (state: Replica): Outcome => ({ state, sends: [] });

const broadcast = ({ constants: { me, replicas } }: Replica, msg: Message): Packet<Message>[] =>
  replicas.map((dst) => ({ src: me, dst, msg }));

const sendTo = ({ constants: { me } }: Replica, dst: string, msg: Message): Packet<Message>[] => [
  { src: me, dst, msg },
];

const cappedAdd = ({ constants }: Replica, a: number, b: number): number =>
  Math.min(a + b, constants.parameters.maxInteger);

const capRequests = ({ constants }: Replica, requests: readonly Request[]): readonly Request[] =>
  requests.slice(0, constants.parameters.maxInteger);

/** Returns the possible outcomes of receiving a packet: up to two for a request, otherwise one. */
export function originalReceive(
  s: Replica,
  packet: Packet<Message>,
  clock: number,
): readonly Outcome[] {
  const { src, msg } = packet;
  if (msg.type === 'request') return processRequest(s, src, msg);
  if (!s.constants.replicas.includes(src)) return [noSends(s)];
  switch (msg.type) {
    case '1a':
      return [process1a(s, src, msg)];
    case '1b':
      return [process1b(s, src, msg)];
    case '2a':
      return [process2a(s, msg)];
    case '2b':
      return [process2b(s, src, msg)];
    case 'heartbeat':
      return [processHeartbeat(s, src, msg, clock)];
    case 'startingPhase2': {
      const { ballot, logTruncationPoint: operation } = msg;
      if (operation <= s.executor.operationsComplete) return [noSends(s)];
      return [{ state: s, sends: broadcast(s, { type: 'appStateRequest', ballot, operation }) }];
    }
    case 'appStateRequest':
      return [processAppStateRequest(s, src, msg)];
    case 'appStateSupply':
      return [processAppStateSupply(s, msg)];
    default:
      return [noSends(s)];
  }
}

function processRequest(s: Replica, client: string, msg: MessageOf<'request'>): readonly Outcome[] {
  const { seqno, request: value } = msg;
  if (value.length > 128 * 1024 * 1024) return [noSends(s)];
  const clientRequest = { client, seqno, request: value };
  const { receivedEarlier: prev, receivedThisEpoch: current } = s.election;
  const known = [...prev, ...current].some((r) => r.client === client && r.seqno === seqno);
  const election = known
    ? s.election
    : { ...s.election, receivedThisEpoch: capRequests(s, [...current, clientRequest]) };
  const highest = s.proposer.highestRequested.get(client);
  const shouldQueue = s.proposer.phase !== 0 && (highest === undefined || seqno > highest);
  const proposer = !shouldQueue
    ? s.proposer
    : {
        ...s.proposer,
        requestQueue: [...s.proposer.requestQueue, clientRequest],
        highestRequested: new Map([...s.proposer.highestRequested, [client, seqno]]),
      };
  const proposed = noSends({ ...s, election, proposer });
  const cached = s.executor.replyCache.get(client);
  if (cached === undefined || seqno > cached.seqno) return [proposed];
  const { seqno: latest, reply } = cached;
  return [
    { state: s, sends: sendTo(s, client, { type: 'reply', seqno: latest, reply }) },
    proposed,
  ];
}

function process1a(s: Replica, src: string, { ballot }: MessageOf<'1a'>): Outcome {
  const { maxBallot, votes, logTruncationPoint } = s.acceptor;
  if (!lt(maxBallot, ballot)) return noSends(s);
  return {
    state: { ...s, acceptor: { ...s.acceptor, maxBallot: ballot } },
    sends: sendTo(s, src, { type: '1b', ballot, logTruncationPoint, votes }),
  };
}

function truncateLog(acceptor: Replica['acceptor'], operation: number): Replica['acceptor'] {
  if (operation <= acceptor.logTruncationPoint) return acceptor;
  const votes = new Map([...acceptor.votes].filter(([voted]) => voted >= operation));
  return { ...acceptor, votes, logTruncationPoint: operation };
}

function process1b(s: Replica, src: string, msg: MessageOf<'1b'>): Outcome {
  const { maxBallotSent1a, phase, received1bs } = s.proposer;
  if (!eq(msg.ballot, maxBallotSent1a) || phase !== 1 || received1bs.has(src)) return noSends(s);
  return noSends({
    ...s,
    proposer: { ...s.proposer, received1bs: new Map([...received1bs, [src, msg]]) },
    acceptor: truncateLog(s.acceptor, msg.logTruncationPoint),
  });
}

function process2a(s: Replica, { ballot, operation, batch }: MessageOf<'2a'>): Outcome {
  const { maxBallot, votes, logTruncationPoint: old } = s.acceptor;
  const { maxInteger, maxLogLength } = s.constants.parameters;
  if (!leq(maxBallot, ballot) || operation > maxInteger) return noSends(s);
  const windowStart = operation - maxLogLength + 1;
  const logTruncationPoint = windowStart > old ? windowStart : old;
  const all: [number, Vote][] = [...votes, [operation, { ballot, batch }]];
  const retainedVotes = new Map(all.filter(([voted]) => voted >= logTruncationPoint));
  return {
    state: {
      ...s,
      acceptor: {
        ...s.acceptor,
        maxBallot: ballot,
        votes: old <= operation ? retainedVotes : votes,
        logTruncationPoint,
      },
    },
    sends: broadcast(s, { type: '2b', ballot, operation, batch }),
  };
}

function process2b(
  s: Replica,
  src: string,
  { ballot, operation, batch }: MessageOf<'2b'>,
): Outcome {
  const { operationsComplete, decided } = s.executor;
  const learnable =
    operationsComplete < operation || (operationsComplete === operation && decided === undefined);
  const { maxBallotSeen, tallies } = s.learner;
  if (!learnable || lt(ballot, maxBallotSeen)) return noSends(s);
  const sender = s.constants.replicas.indexOf(src);
  const tally = tallies.get(operation);
  const newTally = { voters: new Set([sender]), batch };
  const learn = (learner: Replica['learner']): Outcome => noSends({ ...s, learner });
  if (lt(maxBallotSeen, ballot)) {
    return learn({
      ...s.learner,
      maxBallotSeen: ballot,
      tallies: new Map([[operation, newTally]]),
    });
  }
  if (tally === undefined) {
    return learn({
      ...s.learner,
      maxBallotSeen,
      tallies: new Map([...tallies, [operation, newTally]]),
    });
  }
  if (tally.voters.has(sender)) return noSends(s);
  const updatedTally = { voters: new Set([...tally.voters, sender]), batch: tally.batch };
  return learn({
    ...s.learner,
    maxBallotSeen,
    tallies: new Map([...tallies, [operation, updatedTally]]),
  });
}

/** Returns the election and proposer states after entering `view`. */
function enterView(s: Replica, view: Ballot, suspectors: readonly number[], clock: number) {
  const { epochLength, receivedEarlier, receivedThisEpoch } = s.election;
  const doubled = cappedAdd(s, epochLength, epochLength);
  return {
    election: {
      view,
      suspectors: new Set(suspectors),
      epochLength: doubled,
      epochEnd: cappedAdd(s, clock, doubled),
      receivedEarlier: capRequests(s, [...receivedEarlier, ...receivedThisEpoch]),
      receivedThisEpoch: [],
    },
    proposer: { ...s.proposer, phase: 0 as const, requestQueue: [] },
  };
}

function processHeartbeat(
  s: Replica,
  src: string,
  msg: MessageOf<'heartbeat'>,
  clock: number,
): Outcome {
  const sender = s.constants.replicas.indexOf(src);
  const { view, suspectors } = s.election;
  const last = s.acceptor.lastCheckpointed;
  const checkpointed =
    msg.checkpoint > (last[sender] as number)
      ? { ...s.acceptor, lastCheckpointed: last.with(sender, msg.checkpoint) }
      : s.acceptor;
  const updated = { ...s, acceptor: checkpointed };
  if (eq(msg.view, view) && msg.suspicious) {
    const newSuspectors = new Set([...suspectors, sender]);
    return noSends({ ...updated, election: { ...s.election, suspectors: newSuspectors } });
  }
  if (!lt(view, msg.view)) return noSends(updated);
  return noSends({ ...updated, ...enterView(s, msg.view, msg.suspicious ? [sender] : [], clock) });
}

function processAppStateRequest(
  s: Replica,
  src: string,
  msg: MessageOf<'appStateRequest'>,
): Outcome {
  const { maxBallotReflected: ballot, operationsComplete: operation, app } = s.executor;
  if (!leq(ballot, msg.ballot) || operation < msg.operation) return noSends(s);
  const supply = { type: 'appStateSupply', ballot, operation, app, replyCache: undefined } as const;
  return { state: s, sends: sendTo(s, src, supply) };
}

function processAppStateSupply(s: Replica, msg: MessageOf<'appStateSupply'>): Outcome {
  if (msg.operation <= s.executor.operationsComplete) return noSends(s);
  const tallies = new Map([...s.learner.tallies].filter(([voted]) => voted >= msg.operation));
  return noSends({
    ...s,
    learner: { ...s.learner, tallies },
    executor: {
      ...s.executor,
      app: msg.app,
      operationsComplete: msg.operation,
      maxBallotReflected: msg.ballot,
      decided: undefined,
    },
  });
}

// Actions 1 to 9 of Replica.i.dfy, which are spontaneous. Action 0 receives a packet.

type Action = (s: Replica, clock: number) => Outcome;

const isCurrent = ({ election: { view }, proposer: { maxBallotSent1a: ballot } }: Replica) =>
  view.seqno === ballot.seqno && view.proposer === ballot.proposer;

const quorumOf = ({ constants: { replicas } }: Replica): number =>
  Math.floor(replicas.length / 2) + 1;

/** Action 1. */
function maybeEnterNewViewAndSend1a(s: Replica): Outcome {
  const { view, receivedEarlier, receivedThisEpoch } = s.election;
  const sent = s.proposer.maxBallotSent1a;
  if (view.proposer !== s.constants.index || !lt(sent, view)) return noSends(s);
  const proposer = {
    ...s.proposer,
    phase: 1 as const,
    maxBallotSent1a: view,
    received1bs: new Map(),
    highestRequested: new Map(),
    requestQueue: [...receivedEarlier, ...receivedThisEpoch],
  };
  return { state: { ...s, proposer }, sends: broadcast(s, { type: '1a', ballot: view }) };
}

/** Action 2. */
function maybeEnterPhase2(s: Replica): Outcome {
  const { received1bs, phase, maxBallotSent1a: ballot } = s.proposer;
  if (received1bs.size < quorumOf(s) || phase !== 1) return noSends(s);
  const { logTruncationPoint } = s.acceptor;
  const proposer = { ...s.proposer, phase: 2 as const, nextOperation: logTruncationPoint };
  const msg: Message = { type: 'startingPhase2', ballot, logTruncationPoint };
  return { state: { ...s, proposer }, sends: broadcast(s, msg) };
}

/** Action 3. */
function maybeNominateValueAndSend2a(s: Replica, clock: number): Outcome {
  const { maxBatchSize, maxBatchDelay, maxLogLength, maxInteger } = s.constants.parameters;
  const { phase, received1bs, nextOperation: opn, requestQueue, batchDeadline } = s.proposer;
  const promises = [...received1bs.values()];
  const canNominate =
    isCurrent(s)
    && phase === 2
    && promises.length >= quorumOf(s)
    && promises.every(({ logTruncationPoint }) => logTruncationPoint <= opn)
    && opn < cappedAdd(s, s.acceptor.logTruncationPoint, maxLogLength)
    && opn >= 0
    && opn < maxInteger;
  if (!canNominate) return noSends(s);
  const { maxBallotSent1a: ballot } = s.proposer;
  const next = { ...s.proposer, nextOperation: opn + 1 };
  const votes = promises.flatMap((p) => (p.votes.has(opn) ? [p.votes.get(opn) as Vote] : []));
  if (votes.length > 0) {
    votes.sort(({ ballot: a }, { ballot: b }) => b.seqno - a.seqno || b.proposer - a.proposer);
    const { batch } = votes[0] as Vote;
    return {
      state: { ...s, proposer: next },
      sends: broadcast(s, { type: '2a', ballot, operation: opn, batch }),
    };
  }
  const laterVoted = promises.some((p) => [...p.votes.keys()].some((voted) => voted > opn));
  const isBatchDue =
    requestQueue.length > 0 && batchDeadline !== undefined && clock >= batchDeadline;
  const deadline = cappedAdd(s, clock, maxBatchDelay);
  if (laterVoted || requestQueue.length >= maxBatchSize || isBatchDue) {
    const size = Math.min(requestQueue.length, maxBatchSize);
    const proposer = {
      ...next,
      requestQueue: requestQueue.slice(size),
      batchDeadline: requestQueue.length > size ? deadline : undefined,
    };
    const batch = requestQueue.slice(0, size);
    return {
      state: { ...s, proposer },
      sends: broadcast(s, { type: '2a', ballot, operation: opn, batch }),
    };
  }
  if (requestQueue.length > 0 && batchDeadline === undefined) {
    return noSends({ ...s, proposer: { ...s.proposer, batchDeadline: deadline } });
  }
  return noSends(s);
}

/** Action 4. */
function truncateLogBasedOnCheckpoints(s: Replica): Outcome {
  const { lastCheckpointed: last, logTruncationPoint, votes } = s.acceptor;
  const valid = last.find(
    (v) =>
      last.filter((other) => other > v).length < quorumOf(s)
      && last.filter((other) => other >= v).length >= quorumOf(s),
  ) as number;
  if (valid <= logTruncationPoint) return noSends(s);
  const retainedVotes = new Map([...votes].filter(([voted]) => voted >= valid));
  const acceptor = { ...s.acceptor, votes: retainedVotes, logTruncationPoint: valid };
  return noSends({ ...s, acceptor });
}

/** Action 5. */
function maybeMakeDecision(s: Replica): Outcome {
  const tally = s.learner.tallies.get(s.executor.operationsComplete);
  if (s.executor.decided !== undefined || tally === undefined) return noSends(s);
  if (tally.voters.size < quorumOf(s)) return noSends(s);
  const decided = { batch: tally.batch, ballot: s.learner.maxBallotSeen };
  return noSends({ ...s, executor: { ...s.executor, decided } });
}

/** Action 6. */
function maybeExecute(s: Replica): Outcome {
  const { decided, operationsComplete, maxBallotReflected } = s.executor;
  if (decided === undefined) return noSends(s);
  if (operationsComplete >= s.constants.parameters.maxInteger) return noSends(s);
  let { app } = s.executor;
  const sends: Packet<Message>[] = [];
  let { receivedEarlier, receivedThisEpoch } = s.election;
  for (const { client, seqno, request: value } of decided.batch) {
    const handled = counter.handle(app, value);
    app = handled.state;
    sends.push(...sendTo(s, client, { type: 'reply', seqno, reply: handled.reply }));
    const isPending = (r: Request): boolean => r.client !== client || r.seqno > seqno;
    receivedEarlier = receivedEarlier.filter(isPending);
    receivedThisEpoch = receivedThisEpoch.filter(isPending);
  }
  const tallies = new Map([...s.learner.tallies].filter(([op]) => op !== operationsComplete));
  const ballot = leq(maxBallotReflected, decided.ballot) ? decided.ballot : maxBallotReflected;
  const executor = {
    ...s.executor,
    app,
    operationsComplete: operationsComplete + 1,
    maxBallotReflected: ballot,
    decided: undefined,
  };
  const election = { ...s.election, receivedEarlier, receivedThisEpoch };
  return { state: { ...s, learner: { ...s.learner, tallies }, executor, election }, sends };
}

/** Action 7. */
function checkForViewTimeout(s: Replica, clock: number): Outcome {
  const { receivedEarlier: prev, receivedThisEpoch: current, epochEnd, epochLength } = s.election;
  if (clock < epochEnd) return noSends(s);
  const { baselineViewTimeout, maxInteger } = s.constants.parameters;
  const election =
    prev.length === 0
      ? {
          ...s.election,
          epochLength: baselineViewTimeout,
          epochEnd: cappedAdd(s, clock, baselineViewTimeout),
          receivedEarlier: current,
          receivedThisEpoch: [],
        }
      : {
          ...s.election,
          suspectors: new Set([...s.election.suspectors, s.constants.index]),
          epochEnd: cappedAdd(s, clock, epochLength),
          receivedEarlier: [...prev, ...current].slice(0, maxInteger),
          receivedThisEpoch: [],
        };
  return noSends({ ...s, election });
}

/** Action 8. */
function checkForQuorumOfViewSuspicions(s: Replica, clock: number): Outcome {
  const { suspectors, view } = s.election;
  const { parameters, replicas } = s.constants;
  if (suspectors.size < quorumOf(s) || view.seqno >= parameters.maxInteger) return noSends(s);
  const successor =
    view.proposer + 1 < replicas.length
      ? { seqno: view.seqno, proposer: view.proposer + 1 }
      : { seqno: view.seqno + 1, proposer: 0 };
  return noSends({ ...s, ...enterView(s, successor, [], clock) });
}

/** Action 9. */
function maybeSendHeartbeat(s: Replica, clock: number): Outcome {
  if (clock < s.nextHeartbeat) return noSends(s);
  const nextHeartbeat = cappedAdd(s, clock, s.constants.parameters.heartbeatPeriod);
  const { view, suspectors } = s.election;
  const suspicious = suspectors.has(s.constants.index);
  const checkpoint = s.executor.operationsComplete;
  const msg: Message = { type: 'heartbeat', view, suspicious, checkpoint };
  return { state: { ...s, nextHeartbeat }, sends: broadcast(s, msg) };
}

/** Each action of the original, with the names of the corresponding actions in this project's protocol. */
export const ORIGINAL_ACTIONS: readonly (readonly [action: Action, names: readonly string[]])[] = [
  [maybeEnterNewViewAndSend1a, ['startPhase1']],
  [maybeEnterPhase2, ['startPhase2']],
  [maybeNominateValueAndSend2a, ['proposeVoted', 'proposeBatch', 'fillGap', 'startBatchTimer']],
  [truncateLogBasedOnCheckpoints, ['truncateLog']],
  [maybeMakeDecision, ['decide']],
  [maybeExecute, ['execute']],
  [checkForViewTimeout, ['startEpoch', 'suspect']],
  [checkForQuorumOfViewSuspicions, ['changeView']],
  [maybeSendHeartbeat, ['sendHeartbeat']],
];
