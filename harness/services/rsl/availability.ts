/**
 * # Availability
 *
 * The liveness theorem in `liveness.ts` assumes that the network heals, and its deadline grows with the replicas' own
 * timers. Availability is stronger. The bound is fixed, and the faults stay:
 *
 * > With default parameters and round trips of at most 200 ms: if a replica has links to a majority that work in both
 * > directions, then a client that reaches only this replica is answered within 5 s, whatever happened before.
 *
 * Meanwhile any other link may be cut, in one direction or both, and a minority may be silent. One disk may take 600 ms
 * for each flush, which adds up to 3 s. Clocks must not jump. Two further properties hold under the same faults:
 *
 * - *Stability*: a leader that keeps working links to a majority is not replaced, unless a disk is slow.
 * - *Cost*: once there is a leader, replicas exchange bytes in proportion to what is written, however large the state is.
 *
 * If the members can change, only voters count, and a change precedes each topology. All links work during it. It may
 * take two ballots, and delay a client that reaches all voters by 1 s.
 *
 * `protocol/rsl/failover.ts` explains why replicas achieve this. The check runs a sequence of random topologies, which
 * include the three scenarios of the Omni-Paxos paper, and times in which no replica reaches a majority. Bandwidth
 * is unlimited. `harness/servers/availability/` checks whole servers and real clients under load, over thin links.
 */
import { isBelow, isSame, showBallot } from '../../../protocol/rsl/ballot.ts';
import { encodeCommand, type MembershipCommand } from '../../../protocol/rsl/membership.ts';
import {
  describe,
  type MemberConfiguration,
  type Message,
} from '../../../protocol/rsl/messages.ts';
import { startPhase1 } from '../../../protocol/rsl/proposer.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { wireOf } from '../../../refinement/rsl/wire.ts';
import { keyValue } from '../../../spec/apps/keyValue.ts';
import { encodeRequest } from '../../../spec/apps/keyValueMessages.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { SimulatedClient } from '../../simulator/clients/client.ts';
import type { BoundedLiveness, HealedConditions, LivenessCheck } from '../../simulator/liveness.ts';
import { checksFrom, inSequence, waivedIf } from '../../simulator/livenessChain.ts';
import { Random } from '../../simulator/random.ts';
import { FEW_BALLOTS, MAX_BALLOTS } from './changeBounds.ts';
import { decidingConfigurations, formatReplicas } from './liveness.ts';
import { randomChange } from './plannedChanges.ts';
import {
  allLinksWork,
  formatTopology,
  isQuorumConnected,
  outage,
  type Replicas,
  randomTopology,
  type Topology,
} from './topologies.ts';
import { RSL_WAIVERS } from './waivers.ts';

export const AVAILABLE = 'a replica that reaches a majority has a request answered in seconds';
export const STABLE = 'a leader that reaches a majority is not replaced';
export const PROPORTIONAL = 'replicas exchange bytes in proportion to what is written';
export const SHORT_PAUSE = 'a change of members delays a request by at most a second';
const ACCEPTS_CHANGE = 'a valid change of members is accepted';
const RECOVERS = 'a connected member catches up in seconds';

const BOUND_MS = 5_000;
const PAUSE_MS = 1_000;
/** An election and a request take this many flushes, if each has to wait for one that is in progress. */
const SLOW_FLUSHES = 5;

/** For each write and replica, the replicas may exchange this many copies of the request and of an overhead. */
const COPIES_PER_WRITE = 4;
const WRITE_OVERHEAD_BYTES = 256;
/** A single snapshot of a state with this value exceeds the bound for all writes in a topology. */
const LARGE_VALUE_BYTES = 40 * 1024;

const TOPOLOGIES = 4;
const MEMBER_CHANGES = 3;
const WRITES_PER_TOPOLOGY = 6;
const WRITE_INTERVAL_MS = 200;
/** The probability of an outage before a topology, and how often the links change during one. */
const OUTAGE_RATE = 0.3;
const OUTAGE_CHANGES = 4;
const MAX_MS_BETWEEN_CHANGES = 2_000;
/** Long enough for all replicas to catch up. */
const RECOVERY_MS = 2_000;

/** As often as the client library resends a request at first. */
const RESEND_MS = 500;
/** Higher than any sequence number that clients have used. */
const FIRST_SEQNO = 1_000_000;

interface ClientRequest {
  readonly src: EndPoint;
  readonly targets: readonly EndPoint[];
  readonly msg: Message & { type: 'request' };
}

/** Sends one request until one of its targets answers. Without a request, it only waits. */
class TimedClient implements SimulatedClient<Message> {
  readonly name: EndPoint;
  wakeAt = 0;
  isAnswered = false;
  hasWaited = false;
  readonly #request: ClientRequest | undefined;
  readonly #waitMs: number;
  #startedAt: number | undefined;

  constructor(name: EndPoint, waitMs: number, request?: ClientRequest) {
    this.name = name;
    this.#waitMs = waitMs;
    this.#request = request;
  }

  act(now: number): readonly Packet<Message>[] {
    this.#startedAt ??= now;
    const endsAt = this.#startedAt + this.#waitMs;
    this.hasWaited = now >= endsAt;
    this.wakeAt = this.hasWaited ? now + RESEND_MS : Math.min(now + RESEND_MS, endsAt);
    if (this.#request === undefined || this.isAnswered) return [];
    const { src, targets, msg } = this.#request;
    return targets.map((dst) => ({ src, dst, msg }));
  }

  hear({ src, msg }: Packet<Message>): void {
    const isReply = msg.type === 'reply' && msg.seqno === this.#request?.msg.seqno;
    this.isAnswered ||= isReply && this.#request?.targets.includes(src) === true;
  }
}

const WIRE = wireOf(keyValue, false);

/**
 * Counts the bytes between replicas. Leaves out heartbeats, which do not depend on writes, and what each election costs
 * once: promises, and the proposals and votes for operations before `firstOperation`.
 */
class Traffic {
  bytes = 0;
  #largest = { bytes: 0, text: '' };
  readonly #replicas: readonly EndPoint[];
  readonly #firstOperation: number;

  constructor({ constants, executor }: Replica) {
    this.#replicas = constants.replicas;
    this.#firstOperation = executor.operationsComplete;
  }

  add({ src, dst, msg }: Packet<Message>): void {
    const isBetweenReplicas = src !== dst && [src, dst].every((id) => this.#replicas.includes(id));
    if (!isBetweenReplicas || msg.type === 'heartbeat' || msg.type === '1b') return;
    const isOfPhase2 = msg.type === '2a' || msg.type === '2b' || msg.type === 'accepted';
    if (isOfPhase2 && msg.operation < this.#firstOperation) return;
    const { length: bytes } = WIRE.write(msg);
    this.bytes += bytes;
    if (bytes <= this.#largest.bytes) return;
    this.#largest = { bytes, text: `${describe(msg)} from ${src} to ${dst}` };
  }

  toString(): string {
    return `${this.bytes}; the largest message is ${this.#largest.text}, with ${this.#largest.bytes}`;
  }
}

type Check = LivenessCheck<Message>;

/**
 * The simulator runs each yielded check until its `waitsFor` is empty. A topology's `contact` is the replica that the
 * client reaches. `states` always has the replicas' current states.
 */
class AvailabilityRun {
  readonly #states: readonly Replica[];
  readonly #client: EndPoint;
  readonly #healed: HealedConditions;
  readonly #random: Random;
  #seqno = FIRST_SEQNO;
  /** The latest configuration, unless the members are fixed. */
  #members: MemberConfiguration | undefined;

  constructor(states: readonly Replica[], client: EndPoint, healed: HealedConditions) {
    this.#states = states;
    this.#client = client;
    this.#healed = healed;
    this.#random = new Random(healed.seed ?? 0);
    this.#members = decidingConfigurations(states)?.at(-1);
  }

  *checks(): Generator<Check> {
    const replicas = this.#replicas;
    const healthy = allLinksWork(replicas);
    // The first topology follows the behaviour's other faults immediately, with their backlog of requests.
    const first = randomTopology(this.#random, replicas, this.#leaderSeenBy(healthy.contact));
    yield this.#write({ ...first, slowDisk: undefined });
    if (this.#members === undefined) {
      yield this.#write(healthy, 'x'.repeat(LARGE_VALUE_BYTES), RECOVERY_MS);
      yield* this.#checksInTopologies(TOPOLOGIES);
      return;
    }
    for (let round = 0; round < MEMBER_CHANGES; round++) {
      const command = randomChange(this.#random, this.#members, this.#replicas);
      if (command === undefined) return;
      yield* this.#recover(RECOVERY_MS);
      yield* this.#checksOfChange(command);
      yield* this.#checksInTopologies(1);
    }
  }

  get #replicas(): Replicas {
    const voters = this.#members?.voters ?? [...this.#states.keys()];
    return { count: this.#states.length, live: this.#healed.live, voters };
  }

  /** Checks `rounds` random topologies. The preceding check must have run with all links working. */
  *#checksInTopologies(rounds: number): Generator<Check> {
    const random = this.#random;
    const replicas = this.#replicas;
    let previous = allLinksWork(replicas);
    for (let round = 0; round < rounds; round++) {
      const hasOutage = random.happens(OUTAGE_RATE);
      for (let change = 0; hasOutage && change < OUTAGE_CHANGES; change++) {
        yield this.#endure(outage(random, replicas), random.below(MAX_MS_BETWEEN_CHANGES));
      }
      const topology = randomTopology(random, replicas, this.#leaderSeenBy(previous.contact));
      const hasSlowDisk = previous.slowDisk !== undefined || topology.slowDisk !== undefined;
      yield* this.#checksUnder(topology, hasOutage || hasSlowDisk ? undefined : previous.contact);
      previous = topology;
    }
  }

  /** A client that reaches all voters keeps writing, until the next voters have decided a write. */
  *#checksOfChange(command: MembershipCommand): Generator<Check> {
    const healthy = allLinksWork(this.#replicas);
    const voters = [...new Set([...healthy.voters, ...command.voters])];
    const intervalMs = this.#random.pick([0, WRITE_INTERVAL_MS]);
    let ballots = 0;
    const observe: Check['observe'] = (_, action) => {
      if (action === startPhase1.name) ballots++;
    };
    const details = () => [
      `    voters    from ${this.#formatNames(healthy.voters)} to ${this.#formatNames(command.voters)}`,
      `    ballots   ${ballots}`,
      ...formatReplicas(this.#states, this.#healed),
    ];
    const call = (request: string, src?: EndPoint): Check => ({
      ...this.#call(healthy, this.#request(voters, request, src), intervalMs),
      property: SHORT_PAUSE,
      bound: PAUSE_MS,
      observe,
      details,
    });
    yield call(encodeCommand(command), this.#state(0).constants.members?.administrators[0]);
    this.#members = decidingConfigurations(this.#states)?.at(-1);
    const { number, from = 0 } = this.#members ?? {};
    const latest = `the latest configuration is number ${number}`;
    yield this.#require(healthy, ACCEPTS_CHANGE, number === command.after + 1, latest);
    // `from` is the first operation that the new voters decide.
    while (this.#states.every(({ executor }) => executor.operationsComplete <= from))
      yield call(this.#setRequest(''));
    for (const check of this.#recover(0)) yield { ...check, observe };
    const result = this.#require(
      healthy,
      FEW_BALLOTS,
      ballots <= MAX_BALLOTS,
      `it took ${ballots}`,
    );
    yield { ...result, details };
  }

  /** Writes once while all links work, for at least `minMs`. Every live member must catch up. */
  *#recover(minMs: number): Generator<Check> {
    const healthy = allLinksWork(this.#replicas);
    yield this.#write(healthy, '', minMs);
    const executed = (index: number): number => this.#state(index).executor.operationsComplete;
    const target = executed(healthy.contact);
    const members = [...healthy.voters, ...(this.#members?.learners ?? [])];
    yield {
      ...this.#checkIn(healthy, RECOVERS, new TimedClient(this.#client, 0)),
      waitsFor: () =>
        members
          .filter((index) => healthy.live.includes(index) && executed(index) < target)
          .map((index) => this.#nameOf(index)),
    };
  }

  /**
   * Checks availability and cost. Checks stability too, given a `witness`: a replica that has just answered, so that
   * its view names the leader. Without one, the view of replica 0 only decides whether a waiver is reported.
   */
  *#checksUnder(topology: Topology, witness: number | undefined): Generator<Check> {
    const { view } = this.#state(witness ?? 0).election;
    // A replica may have begun a later view just before it was cut off.
    const isLatest = this.#states.every(({ election }) => !isBelow(view, election.view));
    const mustKeepLeader =
      witness !== undefined && isLatest && isQuorumConnected(topology, view.proposer);
    yield this.#write(topology);
    const traffic = new Traffic(this.#state(topology.contact));
    let allowed = 0;
    for (let write = 0; write < WRITES_PER_TOPOLOGY; write++) {
      const check = this.#write(topology, `${write}`, WRITE_INTERVAL_MS);
      const bytes = this.#setRequest(`${write}`).length + WRITE_OVERHEAD_BYTES;
      allowed += COPIES_PER_WRITE * this.#states.length * bytes;
      yield { ...check, observePacket: (packet) => traffic.add(packet) };
    }
    const cost = `${WRITES_PER_TOPOLOGY} short writes may cost ${allowed} bytes, and cost ${traffic}`;
    yield this.#require(topology, PROPORTIONAL, traffic.bytes <= allowed, cost);
    const after = this.#state(topology.contact).election.view;
    const change = `view ${showBallot(view)} gave way to ${showBallot(after)}`;
    const waiver =
      isQuorumConnected(topology, view.proposer)
      && waivedIf(RSL_WAIVERS.unstableLeader, () => !mustKeepLeader);
    const holds = !mustKeepLeader || isSame(view, after);
    yield { ...this.#require(topology, STABLE, holds, change), ...waiver };
  }

  /** A write that must be answered in time. The check lasts at least `minMs`. */
  #write(topology: Topology, value = '', minMs = 0): Check {
    return this.#call(topology, this.#request([topology.contact], this.#setRequest(value)), minMs);
  }

  #call(topology: Topology, request: ClientRequest, minMs = 0): Check {
    const client = new TimedClient(request.src, minMs, request);
    return {
      ...this.#checkIn(topology, AVAILABLE, client),
      waitsFor: () =>
        client.isAnswered && client.hasWaited
          ? []
          : [`the reply of ${request.targets.join(' or ')}`],
    };
  }

  /** A time in which a request is pending, and need not be answered. */
  #endure(topology: Topology, durationMs: number): Check {
    const client = new TimedClient(
      this.#client,
      durationMs,
      this.#request([topology.contact], this.#setRequest('')),
    );
    return {
      ...this.#checkIn(topology, 'time passes', client),
      waitsFor: () => (client.hasWaited ? [] : ['the end of the outage']),
    };
  }

  /** A check that is decided already. */
  #require(topology: Topology, property: string, holds: boolean, details: string): Check {
    return {
      ...this.#checkIn(topology, property, new TimedClient(this.#client, 0)),
      failure: holds ? undefined : details,
      waitsFor: () => [],
    };
  }

  #checkIn(topology: Topology, property: string, client: TimedClient): Omit<Check, 'waitsFor'> {
    const { replicas } = this.#state(0).constants;
    return {
      property,
      bound: BOUND_MS + SLOW_FLUSHES * (topology.slowDisk?.flushMs ?? 0),
      client,
      faults: topology,
      observe: () => {},
      details: () => [
        ...formatTopology(topology, replicas),
        ...formatReplicas(this.#states, this.#healed),
      ],
    };
  }

  #request(replicas: readonly number[], request: string, src = this.#client): ClientRequest {
    const msg = { type: 'request', seqno: this.#seqno++, request } as const;
    return { src, targets: replicas.map((index) => this.#nameOf(index)), msg };
  }

  /** Short values have at most one character. The large value has its own key, so that it stays in the state. */
  #setRequest(value: string): string {
    return encodeRequest({ type: 'set', key: value.length > 1 ? 'large' : 'short', value });
  }

  #leaderSeenBy(replica: number): number {
    return this.#state(replica).election.view.proposer;
  }

  #formatNames(replicas: readonly number[]): string {
    return replicas.map((index) => this.#nameOf(index)).join(' ');
  }

  #nameOf(replica: number): EndPoint {
    return this.#state(replica).constants.me;
  }

  #state(replica: number): Replica {
    return this.#states[replica] as Replica;
  }
}

/** Checks availability, and then `liveness`. The replicas must run a key-value store with default parameters. */
export function withAvailability(
  liveness: BoundedLiveness<Message>,
  client: EndPoint,
  states: readonly Replica[],
): BoundedLiveness<Message> {
  const begin = inSequence<Message>(function* (start) {
    let healed = start;
    for (const check of new AvailabilityRun(states, client, start).checks()) healed = yield check;
    return yield* checksFrom(liveness.begin(healed));
  });
  return { silent: liveness.silent, begin };
}
