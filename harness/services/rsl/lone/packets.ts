/**
 * # Invented packets for a lone replica
 *
 * A *lone* replica runs without a cluster: this file invents the packets of its peers and clients from its current
 * state. Many are what it waits for, such as the promises of a quorum, so that it passes through all its roles. In the
 * others, a ballot, an operation or a sender is slightly wrong.
 */
import type { Ballot } from '../../../../protocol/rsl/ballot.ts';
import { encodeCommand } from '../../../../protocol/rsl/membership.ts';
import type {
  Batch,
  MemberConfiguration,
  Message,
  Request,
  Vote,
} from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { INCREMENT } from '../../../../spec/apps/counter.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { type InventedPacket, listOf, nearNumber } from '../../../simulator/loneHost.ts';
import { hexClientName } from '../../../simulator/names.ts';
import type { Random } from '../../../simulator/random.ts';

type Packets = readonly InventedPacket<Message>[];

export const ADMINISTRATOR = '0a';
const CLIENTS = listOf(4, (index) => hexClientName(index + 1));
const READ = '';
/** A reply cache may hold only the length of a reply, as those of invented snapshots do. */
const REPLY_BYTES = 8;

/** The probability of each unexpected value, such as another ballot or a client instead of a replica. */
const DEVIATION_RATE = 0.12;
/** The probability of the packets that the replica needs in order to advance. */
const AWAITED_RATE = 0.4;
/** The probability of a long row of requests or proposals. Its length exceeds 2^5, 2^6 or 2^8. */
const BURST_RATE = 0.005;
const BURST_LENGTHS = [40, 70, 270];
/** The length of other lists, at most. */
const MAX_ITEMS = 3;
/** The share of the replicas that send the same kind of message in a row. */
const SENDER_SHARES = [0.3, 0.6, 1];
const SEQNO_GAPS = [0, 1, 1, 9];

export class ReplicaPackets {
  readonly #replica: Replica;
  readonly #base: number;
  readonly #random: Random;
  /** The next operation to execute. */
  readonly #next: number;

  /** Ballots, operations and sequence numbers start at `base`. */
  constructor(replica: Replica, base: number, random: Random) {
    this.#replica = replica;
    this.#base = base;
    this.#random = random;
    this.#next = replica.executor.operationsComplete;
  }

  invent(): Packets {
    const random = this.#random;
    if (random.happens(BURST_RATE)) return this.#burst(random.pick(BURST_LENGTHS));
    if (random.happens(AWAITED_RATE)) return this.#awaited();
    return random.pick([
      () => this.#votes(),
      () => this.#fromOne(this.#snapshot(this.#operation())),
      () => this.#heartbeats(),
      () => this.#fromOne(this.#proposal(this.#operation())),
      () => this.#few(() => this.#fromClient(this.#request())),
      () => this.#fromOne(this.#otherMessage()),
      () => this.#fromOne(this.#otherMessage()),
    ])();
  }

  /** The packets that let the replica advance in its current role. It first needs a snapshot to reach `base`. */
  #awaited(): Packets {
    const { proposer, reads, election, constants } = this.#replica;
    if (this.#next < this.#base) return this.#fromOne(this.#snapshot(this.#base));
    if (proposer.phase === 1) return this.#fromMany(() => this.#promise());
    const { round, rounds } = reads;
    if (round !== undefined && this.#random.happens(AWAITED_RATE)) {
      const ballot = this.#ballot(round.ballot);
      return this.#fromMany(() => ({ type: 'confirmed', ballot, round: this.#mostly(rounds) }));
    }
    if (proposer.proposed.has(this.#next)) return this.#votes();
    if (proposer.phase === 2) return [this.#fromClient(this.#request())];
    // A follower mostly gets its next operation decided. Otherwise it learns of a later view, which it leads.
    if (!this.#deviates()) return [...this.#fromOne(this.#proposal(this.#next)), ...this.#votes()];
    const view = {
      seqno: Math.max(this.#base, election.view.seqno + 1),
      proposer: constants.index,
    };
    return this.#fromOne({ type: 'heartbeat', view, suspicious: false, checkpoint: this.#next });
  }

  /** Fills the queues from many clients or from one, or fills the log. */
  #burst(length: number): Packets {
    const first = this.#request();
    const create = this.#random.pick<(index: number) => Packets>([
      (index) => [this.#fromClient({ ...first, client: hexClientName(index + 1) })],
      (index) => [this.#fromClient({ ...first, seqno: first.seqno + index })],
      (index) => this.#fromOne(this.#proposal(this.#next + index)),
    ]);
    return listOf(length, create).flat();
  }

  #votes(): Packets {
    const { proposer, acceptor } = this.#replica;
    const operation = this.#random.pick([this.#next, this.#operation()]);
    const ballot = this.#ballot(this.#highestBallot());
    const proposed = proposer.proposed.get(operation);
    const batch = proposed ?? acceptor.votes.get(operation)?.batch ?? this.#batch();
    const vote: Message = { type: '2b', ballot, operation, batch };
    const accepted: Message = { type: 'accepted', ballot, operation };
    return this.#fromMany(() => (proposed ? this.#random.pick([vote, accepted]) : vote));
  }

  /** The highest ballot of either the acceptor or the learner. */
  #highestBallot(): Ballot {
    const { acceptor, learner } = this.#replica;
    return this.#random.pick([acceptor.maxBallot, learner.maxBallotSeen]);
  }

  #heartbeats(): Packets {
    const view = this.#ballot(this.#replica.election.view);
    const suspicious = this.#deviates();
    return this.#fromMany(() => ({
      type: 'heartbeat',
      view,
      suspicious,
      checkpoint: this.#operation(),
    }));
  }

  #proposal(operation: number): Message {
    return {
      type: '2a',
      ballot: this.#ballot(this.#replica.acceptor.maxBallot),
      operation,
      batch: this.#batch(),
      chosen: this.#random.pick([undefined, this.#operation()]),
    };
  }

  #promise(): Message {
    const { maxBallotSent1a } = this.#replica.proposer;
    const vote = (): Vote => ({
      ballot: this.#ballotNear(maxBallotSent1a.seqno - 2),
      batch: this.#batch(),
    });
    return {
      type: '1b',
      ballot: this.#ballot(maxBallotSent1a),
      logTruncationPoint: this.#mostly(Math.max(0, this.#next - 1)),
      votes: new Map(this.#few(() => [this.#operation(), vote()])),
    };
  }

  /**
   * Recovery may adopt a logged snapshot that the replica had ignored, because real replicas agree on the state at each
   * operation. So a durable replica always gets the same state, at `base`.
   */
  #snapshot(operation: number): Message {
    const { constants, election, executor } = this.#replica;
    const { members, parameters } = constants;
    const { durable, compatible, maxCachedReplies } = parameters;
    const hasReplies = !compatible && (members !== undefined || !this.#deviates());
    const served = durable
      ? CLIENTS.map((client) => ({ client, seqno: this.#base }))
      : this.#batch();
    const replies = served.map(
      ({ client, seqno }) => [client, { seqno, reply: REPLY_BYTES }] as const,
    );
    const configurations = durable
      ? []
      : (executor.configurations ?? []).map((each, index, all) =>
          index === all.length - 1 ? this.#changed(each) : each,
        );
    return {
      type: 'appStateSupply',
      ballot: this.#ballot(election.view),
      operation: durable ? this.#base : operation,
      app: BigInt(this.#base),
      replyCache: hasReplies ? replies.slice(0, maxCachedReplies) : undefined,
      ...(members && {
        configurations:
          configurations.length > 0 ? configurations : [this.#allJoined(members.founders)],
      }),
    };
  }

  /** Alters at most one field: the sender may have executed two changes that otherwise undo each other. */
  #changed(known: MemberConfiguration): MemberConfiguration {
    const changes = [
      {},
      { number: known.number + 2 },
      { from: known.from + 1 },
      { file: `${known.file}.` },
      { learners: known.learners.slice(1) },
    ];
    return { ...known, ...this.#random.pick(changes) };
  }

  #allJoined(founders: number): MemberConfiguration {
    const all = [...this.#replica.constants.replicas.keys()];
    const voters = all.slice(0, founders);
    const learners = all.slice(founders);
    return { number: learners.length, from: 0, voters, learners, next: all.length, file: '' };
  }

  #otherMessage(): Message {
    const random = this.#random;
    const ballot = this.#ballot(this.#highestBallot());
    const operation = this.#operation();
    const decision = (index: number) => ({
      ballot,
      operation: operation + index,
      batch: this.#batch(),
    });
    return random.pick<() => Message>([
      () => ({ type: '1a', ballot: this.#ballotNear(ballot.seqno) }),
      () => ({ type: 'chosen', ballot, operation }),
      () => ({ type: 'accepted', ballot, operation }),
      () => ({ type: 'appStateRequest', ballot, operation }),
      () => ({ type: 'startingPhase2', ballot, logTruncationPoint: operation }),
      () => ({ type: 'voteRequest', operation }),
      () => ({ type: random.pick(['checkpoint', 'truncate'] as const), operation }),
      () => ({ type: 'confirm', ballot, round: nearNumber(random, this.#base) }),
      () => ({ type: 'passedRequest', request: this.#request() }),
      () => ({ type: 'decisions', decisions: this.#few(decision) }),
      () => this.#snapshot(operation),
      () => this.#promise(),
    ])();
  }

  #request(): Request {
    const random = this.#random;
    const latest = this.#replica.executor.configurations?.at(-1);
    if (latest === undefined || !this.#deviates()) {
      const client = random.pick(CLIENTS);
      return {
        client,
        seqno: this.#seqno(client),
        request: random.pick([INCREMENT, INCREMENT, READ]),
      };
    }
    const request = encodeCommand({
      after: this.#mostly(latest.number),
      voters: [...latest.voters, ...latest.learners].filter(() => !this.#deviates()),
      learners: random.pick([[], [this.#mostly(latest.next)]]),
      file: '',
    });
    return { client: ADMINISTRATOR, seqno: this.#seqno(ADMINISTRATOR), request };
  }

  #seqno(client: EndPoint): number {
    const { executor, proposer } = this.#replica;
    const executed = executor.replyCache.get(client)?.seqno ?? this.#base;
    const requested = proposer.highestRequested.get(client) ?? executed;
    return nearNumber(this.#random, executed, requested) + this.#random.pick(SEQNO_GAPS);
  }

  #batch(): Batch {
    return this.#few(() => this.#request());
  }

  #operation(): number {
    const { constants, proposer, acceptor } = this.#replica;
    const window = constants.parameters.maxLogLength;
    const next = this.#next;
    return this.#deviates()
      ? nearNumber(this.#random, next + window, next + 2 * window)
      : nearNumber(
          this.#random,
          next,
          next,
          next,
          proposer.nextOperation,
          acceptor.logTruncationPoint,
        );
  }

  #ballot(expected: Ballot): Ballot {
    if (this.#deviates()) return this.#ballotNear(Math.max(this.#base, expected.seqno));
    return this.#random.pick([expected, expected, this.#replica.election.view]);
  }

  #ballotNear(seqno: number): Ballot {
    const proposer = this.#random.below(this.#replica.constants.replicas.length);
    return { seqno: nearNumber(this.#random, seqno), proposer };
  }

  #fromClient({ client, seqno, request }: Request): InventedPacket<Message> {
    const isMislabelled = this.#deviates();
    const isRead = isMislabelled ? request !== READ : request === READ;
    return { src: client, msg: { type: 'request', seqno, request, ...(isRead && { isRead }) } };
  }

  #fromOne(msg: Message): Packets {
    const { replicas, me } = this.#replica.constants;
    const peers = replicas.filter((replica) => replica !== me);
    return [
      { src: this.#random.pick(peers.length === 0 || this.#deviates() ? CLIENTS : peers), msg },
    ];
  }

  /** The senders start anywhere in the list of replicas, so that quorums include its end. */
  #fromMany(create: () => Message): Packets {
    const { replicas } = this.#replica.constants;
    const first = this.#random.below(replicas.length);
    const count = Math.ceil(this.#random.pick(SENDER_SHARES) * replicas.length);
    return [...replicas, ...replicas]
      .slice(first, first + count)
      .map((src) => ({ src, msg: create() }));
  }

  #few<T>(create: (index: number) => T): T[] {
    return listOf(this.#random.below(MAX_ITEMS + 1), create);
  }

  #mostly(expected: number): number {
    return this.#deviates() ? nearNumber(this.#random, expected) : expected;
  }

  #deviates(): boolean {
    return this.#random.happens(DEVIATION_RATE);
  }
}
