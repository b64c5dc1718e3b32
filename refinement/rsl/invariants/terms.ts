/**
 * # Terms and quantifiers
 *
 * The terms that the invariants of a replicated service use, and the quantifiers with which they begin.
 *
 * Multi-Paxos runs one instance of Paxos for each operation. What the literature calls an acceptor is here the
 * acceptor of one replica in one instance: `maxBallot` is its `maxBal`, and `vote` its `maxVBal` and `maxVal`. Only
 * promises are made for all instances at once.
 *
 * After a step, a quantifier visits only what the step has changed or sent, among the parts or message types in
 * `dependsOn`: see refinement/framework/quantifiers.ts. `ghost.last` is that step, and `before` is the replica's state
 * before it. In a full check, both are `undefined`.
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
import type { RslGhost } from '../ghost.ts';
import { supporters } from '../operation.ts';
import { atMost, below, same } from '../values.ts';

type RslStatement = QuantifiedStatement<Replica, Message, RslGhost>;
export type RslInvariants = Invariants<Replica, Message, RslGhost>;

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
} = quantifiers<Replica, Message, RslGhost>();

const NONE: readonly never[] = [];

// Terms

export { implies } from '../../framework/proof/facts.ts';

/** Whether a value was proposed for an operation in a ballot. */
export const wasProposed = (ghost: RslGhost, operation: Operation, value: Vote): boolean =>
  supporters(ghost.operation(operation).proposals, value).length > 0;

/** The votes that a replica has cast for an operation. */
export const votesBy = (ghost: RslGhost, replica: number, operation: Operation): readonly Vote[] =>
  ghost.operation(operation).votes.filter(({ by }) => by.includes(replica));

/** A replica's promises for ballots above `ballot`; all its promises if that is `undefined`. */
export function promisesAbove(
  ghost: RslGhost,
  replica: number,
  ballot: Ballot | undefined,
): readonly Promise1b[] {
  const promises = ghost.promisesOf(replica);
  // Promises are sorted by ballot.
  const first =
    ballot === undefined ? 0 : 1 + promises.findLastIndex(({ msg }) => atMost(msg.ballot, ballot));
  return first === promises.length ? NONE : promises.slice(first).map(({ msg }) => msg);
}

/** A promise's report on one operation: the promising replica, and its vote, if any. */
export interface PromiseReport {
  readonly replica: number;
  readonly vote: Vote | undefined;
}

/** The reports on an operation in all promises for a ballot. */
export function reportsFor(
  ghost: RslGhost,
  ballot: Ballot,
  operation: Operation,
): readonly PromiseReport[] {
  const reports: PromiseReport[] = [];
  for (let replica = 0; replica < ghost.setting.replicas.length; replica++) {
    const promises = ghost.promisesOf(replica);
    for (let index = promises.length - 1; index >= 0; index--) {
      const { msg } = promises[index] as (typeof promises)[number];
      if (below(msg.ballot, ballot)) break;
      if (same(msg.ballot, ballot) && msg.logTruncationPoint <= operation) {
        reports.push({ replica, vote: msg.votes.get(operation) });
      }
    }
  }
  return reports;
}

// Quantifiers

/** The values proposed and chosen for one operation, with their ballots. */
export interface PaxosInstance {
  readonly proposals: readonly Vote[];
  readonly chosen: readonly Vote[];
}

/** Every instance of Paxos that has chosen a value. Its record keeps only one, so `holds` gets all with a quorum. */
export const everyInstance = (holds: (instance: PaxosInstance) => Verdict): RslStatement => ({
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
  holds: (acceptor: InstanceAcceptor, ghost: RslGhost) => Verdict,
): RslStatement => ({
  dependsOn: ['acceptor', SENT],
  ofHost: ({ acceptor }, ghost, replica, before) =>
    forAll(operationsOf(acceptor, ghost, before?.acceptor), (operation) =>
      holds({ replica, operation, vote: acceptor.votes.get(operation) }, ghost),
    ),
});

/** The operations on which an acceptor may have voted. After a step, only those whose votes the step affects. */
function operationsOf(
  { votes, logTruncationPoint }: Acceptor,
  ghost: RslGhost,
  before: Acceptor | undefined,
): readonly Operation[] {
  const { newPackets } = ghost;
  // A promise concerns the votes for all operations.
  const affectsAll =
    before === undefined
    || before.logTruncationPoint > logTruncationPoint
    || newPackets.some(({ msg }) => msg.type === '1b');
  if (!affectsAll && votes === before.votes && newPackets.length === 0) return NONE;
  const operations = new Set(
    affectsAll
      ? [...votes.keys(), ...ghost.operationsFrom(logTruncationPoint)]
      : differingKeys(before.votes, votes),
  );
  for (const { msg } of newPackets) {
    const vote = ghost.voteIn(msg);
    if (vote !== undefined) operations.add(vote.operation);
  }
  return [...operations].filter((operation) => operation >= logTruncationPoint);
}

/** Every vote that a replica has sent, as `2b`, as `accepted`, or implied by a leader's `2a`: see `voteIn`. */
export const everyVote = (
  holds: (vote: CastVote, ghost: RslGhost, sender: number) => Verdict,
): RslStatement => ({
  dependsOn: ['2a', '2b', 'accepted'],
  ofPacket: ({ msg }, ghost, sender) => {
    const vote = ghost.voteIn(msg);
    return vote && holds(vote, ghost, sender);
  },
});

/**
 * Every pair of a replica's vote and its promise for a higher ballot that covers the operation. `holds` receives that
 * vote and the vote that the promise reports.
 */
export function everyVoteBelowPromise(
  holds: (vote: Vote, reported: Vote | undefined, operation: Operation) => Verdict,
): readonly RslStatement[] {
  const check = (promise: Promise1b, operation: Operation, vote: Vote): Verdict =>
    operation < promise.logTruncationPoint || !below(vote.ballot, promise.ballot)
      ? undefined
      : holds(vote, promise.votes.get(operation), operation);
  return [
    everyVote((vote, ghost, sender) =>
      forAll(promisesAbove(ghost, sender, vote.ballot), (promise) =>
        check(promise, vote.operation, vote),
      ),
    ),
    everyMessage('1b', (promise, ghost, sender) =>
      forAll(ghost.operationsFrom(promise.logTruncationPoint), (operation) =>
        forAll(votesBy(ghost, sender, operation), (vote) => check(promise, operation, vote)),
      ),
    ),
  ];
}

const everyMatchingStep = (
  parts: readonly (keyof Replica)[],
  matches: (step: SystemStep<Replica, Message>) => boolean,
  holds: (step: SystemStep<Replica, Message>, ghost: RslGhost) => Verdict,
): RslStatement => ({
  dependsOn: parts,
  ofHost: (_state, ghost, _index, before) =>
    before !== undefined && ghost.last !== undefined && matches(ghost.last)
      ? holds(ghost.last, ghost)
      : undefined,
});

/** Every step that changes this part of a replica without receiving a packet, restarts excepted. */
export const everyLocalStep = (
  part: keyof Replica,
  holds: (step: SystemStep<Replica, Message>, ghost: RslGhost) => Verdict,
): RslStatement =>
  everyMatchingStep(
    [part],
    ({ packet, action }) => packet === undefined && action !== RESTART,
    holds,
  );

/** Every step that changes one of these parts of a replica and has a known clock reading. */
export const everyTimedStep = (
  parts: readonly (keyof Replica)[],
  holds: (step: SystemStep<Replica, Message>, now: number, ghost: RslGhost) => Verdict,
): RslStatement =>
  everyMatchingStep(
    parts,
    ({ now }) => now !== undefined,
    (step, ghost) => holds(step, step.now ?? 0, ghost),
  );

/**
 * The index of the replica that sent a packet. Returns `undefined` for a promise, proposal or vote that was sent
 * before, to any destination, so that each is checked once.
 */
export const senderOf = (packet: Packet<Message>, ghost: RslGhost): number | undefined =>
  ghost.last !== undefined && isPaxosMessage(packet.msg) && !ghost.newPackets.includes(packet)
    ? undefined
    : ghost.indexOf(packet.src);

const PAXOS_TYPES: ReadonlySet<Message['type']> = new Set(['1b', '2a', '2b', 'accepted']);
const isPaxosMessage = ({ type }: Message): boolean => PAXOS_TYPES.has(type);
