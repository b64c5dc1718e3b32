/**
 * # Terms and quantifiers
 *
 * The terms that the invariants of a replicated service use, and the quantifiers with which they begin.
 *
 * Multi-Paxos runs one instance of Paxos for each operation. What the literature calls an acceptor is here the
 * acceptor of one replica in one instance: `maxBallot` is its `maxBal`, and `vote` its `maxVBal` and `maxVal`. Only
 * promises are made for all instances at once.
 */
import type { Acceptor } from '../../../protocol/rsl/acceptor.ts';
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type {
  CastVote,
  Message,
  Operation,
  Promise1b,
  Vote,
} from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { differingKeys } from '../../../spec/framework/insertionOrderMap.ts';
import { forAll, type Verdict } from '../../../spec/framework/verdict.ts';
import {
  type Invariants,
  type QuantifiedStatement,
  quantifiers,
  SENT,
} from '../../framework/quantifiers.ts';
import { RESTART, type SystemStep } from '../../framework/systemRefinement.ts';
import type { Ghost } from '../ghost.ts';
import { supporters } from '../operation.ts';
import { atMost, below, same } from '../values.ts';

type RslStatement = QuantifiedStatement<Replica, Message, Ghost>;
export type RslInvariants = Invariants<Replica, Message, Ghost>;

export const {
  every,
  everySender,
  everyHost: everyReplica,
  everyValue,
  everyEntry,
  everyMessage,
  everyStep,
  allHosts: allReplicas,
  allSenders,
} = quantifiers<Replica, Message, Ghost>();

const NONE: readonly never[] = [];

// Terms

export const implies = (a: boolean, b: boolean): boolean => !a || b;

/** Whether a value was proposed for an operation in a ballot. */
export const wasProposed = (ghost: Ghost, operation: Operation, value: Vote): boolean =>
  supporters(ghost.operation(operation).proposals, value).length > 0;

/** The votes that a replica has cast for an operation. */
export const votesBy = (ghost: Ghost, replica: number, operation: Operation): readonly Vote[] =>
  ghost.operation(operation).votes.filter(({ by }) => by.includes(replica));

/** The promises of a replica for ballots above one, or all of them. */
export function promisesAbove(
  ghost: Ghost,
  replica: number,
  ballot: Ballot | undefined,
): readonly Promise1b[] {
  const promises = ghost.promisesOf(replica);
  // They are in the order of their ballots.
  const first =
    ballot === undefined ? 0 : 1 + promises.findLastIndex(({ msg }) => atMost(msg.ballot, ballot));
  return first === promises.length ? NONE : promises.slice(first).map(({ msg }) => msg);
}

/** What a promise says about one operation: the replica that promises, and its vote if it reports one. */
export interface Report {
  readonly replica: number;
  readonly vote: Vote | undefined;
}

/** What the promises for a ballot report about an operation. */
export function reportsFor(ghost: Ghost, ballot: Ballot, operation: Operation): readonly Report[] {
  const reports: Report[] = [];
  for (let replica = 0; replica < ghost.setting.replicas.length; replica++) {
    const promises = ghost.promisesOf(replica);
    for (let at = promises.length - 1; at >= 0; at--) {
      const { msg } = promises[at] as (typeof promises)[number];
      if (below(msg.ballot, ballot)) break;
      if (same(msg.ballot, ballot) && msg.logTruncationPoint <= operation) {
        reports.push({ replica, vote: msg.votes.get(operation) });
      }
    }
  }
  return reports;
}

// Quantifiers

/** What was proposed and chosen for one operation, each in its ballot. */
export interface Instance {
  readonly proposals: readonly Vote[];
  readonly chosen: readonly Vote[];
}

/** Every instance of Paxos. */
export const everyInstance = (holds: (instance: Instance) => Verdict): RslStatement => ({
  dependsOn: ['2a', '2b', 'accepted'],
  ofPacket: ({ msg }, ghost) => {
    const { operation } = msg as Message & { readonly type: '2a' | '2b' | 'accepted' };
    const { proposals, votes, chosen } = ghost.operation(operation);
    return chosen === undefined
      ? undefined
      : holds({ proposals, chosen: votes.filter(({ by }) => ghost.isQuorum(by, operation)) });
  },
});

/** The acceptor of a replica in the instance for one operation. */
export interface InstanceAcceptor {
  readonly replica: number;
  readonly operation: Operation;
  readonly vote: Vote | undefined;
}

/** Every acceptor in every instance from its log's truncation point on. */
export const everyAcceptor = (
  holds: (acceptor: InstanceAcceptor, ghost: Ghost) => Verdict,
): RslStatement => ({
  dependsOn: ['acceptor', SENT],
  ofHost: ({ acceptor }, ghost, replica, before) =>
    forAll(operationsOf(acceptor, ghost, before?.acceptor), (operation) =>
      holds({ replica, operation, vote: acceptor.votes.get(operation) }, ghost),
    ),
});

/** The operations about which an acceptor may have voted; after a step, those whose votes it concerns. */
function operationsOf(
  { votes, logTruncationPoint }: Acceptor,
  ghost: Ghost,
  before: Acceptor | undefined,
): readonly Operation[] {
  const { news } = ghost;
  // A promise concerns the votes for all operations.
  const isAboutAll =
    before === undefined
    || before.logTruncationPoint > logTruncationPoint
    || news.some(({ msg }) => msg.type === '1b');
  if (!isAboutAll && votes === before.votes && news.length === 0) return NONE;
  const operations = new Set(
    isAboutAll
      ? [...votes.keys(), ...ghost.operationsFrom(logTruncationPoint)]
      : differingKeys(before.votes, votes),
  );
  for (const { msg } of news) {
    const vote = ghost.voteIn(msg);
    if (vote !== undefined) operations.add(vote.operation);
  }
  return [...operations].filter((operation) => operation >= logTruncationPoint);
}

/** Every vote that a replica has told of, in whatever message. */
export const everyVote = (
  holds: (vote: CastVote, ghost: Ghost, sender: number) => Verdict,
): RslStatement => ({
  dependsOn: ['2a', '2b', 'accepted'],
  ofPacket: ({ msg }, ghost, sender) => {
    const vote = ghost.voteIn(msg);
    return vote && holds(vote, ghost, sender);
  },
});

/**
 * Every vote that a replica has cast, with every promise that it has made for a higher ballot and that covers the
 * operation: the vote, and the vote that the promise reports.
 */
export function everyVoteBelowPromise(
  holds: (vote: Vote, reported: Vote | undefined) => Verdict,
): readonly RslStatement[] {
  const ask = (promise: Promise1b, operation: Operation, vote: Vote): Verdict =>
    operation < promise.logTruncationPoint || !below(vote.ballot, promise.ballot)
      ? undefined
      : holds(vote, promise.votes.get(operation));
  return [
    everyVote((vote, ghost, sender) =>
      forAll(promisesAbove(ghost, sender, vote.ballot), (promise) =>
        ask(promise, vote.operation, vote),
      ),
    ),
    everyMessage('1b', (promise, ghost, sender) =>
      forAll(ghost.operationsFrom(promise.logTruncationPoint), (operation) =>
        forAll(votesBy(ghost, sender, operation), (vote) => ask(promise, operation, vote)),
      ),
    ),
  ];
}

const everyAct = (
  parts: readonly (keyof Replica)[],
  isMeant: (act: SystemStep<Replica, Message>) => boolean,
  holds: (act: SystemStep<Replica, Message>, ghost: Ghost) => Verdict,
): RslStatement => ({
  dependsOn: parts,
  ofHost: (_state, ghost, _index, before) =>
    before !== undefined && ghost.last !== undefined && isMeant(ghost.last)
      ? holds(ghost.last, ghost)
      : undefined,
});

/** Every step that changes this part of a replica without receiving a packet, restarts excepted. */
export const everyLocalStep = (
  part: keyof Replica,
  holds: (act: SystemStep<Replica, Message>, ghost: Ghost) => Verdict,
): RslStatement =>
  everyAct([part], ({ packet, action }) => packet === undefined && action !== RESTART, holds);

/** Every step that changes one of these parts of a replica and reads its clock, as far as the reading is known. */
export const everyTimedStep = (
  parts: readonly (keyof Replica)[],
  holds: (act: SystemStep<Replica, Message>, now: number, ghost: Ghost) => Verdict,
): RslStatement =>
  everyAct(
    parts,
    ({ now }) => now !== undefined,
    (act, ghost) => holds(act, act.now ?? 0, ghost),
  );

/**
 * The index of the replica that sent a packet. Promises, proposals and votes count once, also when they are sent
 * again or to others.
 */
export const senderOf = (packet: Packet<Message>, ghost: Ghost): number | undefined =>
  ghost.last !== undefined && isOfPaxos(packet.msg) && !ghost.news.includes(packet)
    ? undefined
    : ghost.placeOf(packet.src);

const OF_PAXOS: ReadonlySet<Message['type']> = new Set(['1b', '2a', '2b', 'accepted']);
const isOfPaxos = ({ type }: Message): boolean => OF_PAXOS.has(type);
