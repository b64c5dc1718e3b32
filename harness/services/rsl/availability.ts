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
 * `protocol/rsl/failover.ts` explains why replicas achieve this. The check runs a sequence of random topologies, which
 * include the three scenarios of the Omni-Paxos paper, and times in which no replica reaches a majority. The members are
 * fixed, and bandwidth is unlimited. `harness/services/availability/` checks whole servers and real clients under load,
 * over thin links, and while the members change.
 */
import { isBelow, isSame, showBallot } from '../../../protocol/rsl/ballot.ts';
import { describe, type Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { wireOf } from '../../../refinement/rsl/wire.ts';
import { keyValue } from '../../../spec/apps/keyValue.ts';
import { encodeRequest } from '../../../spec/apps/keyValueMessages.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { SimulatedClient } from '../../simulation/clients/client.ts';
import type {
  BoundedLiveness,
  HealedConditions,
  LivenessCheck,
} from '../../simulation/liveness.ts';
import { checksFrom, inSequence } from '../../simulation/livenessChain.ts';
import { Random } from '../../simulation/random.ts';
import { formatReplicas } from './liveness.ts';
import {
  allLinksWork,
  formatTopology,
  isQuorumConnected,
  outage,
  randomTopology,
  type Topology,
} from './topologies.ts';
import { RSL_WAIVERS } from './waivers.ts';

export const AVAILABLE = 'a replica that reaches a majority has a request answered in seconds';
export const STABLE = 'a leader that reaches a majority is not replaced';
export const PROPORTIONAL = 'replicas exchange bytes in proportion to what is written';

const BOUND_MS = 5_000;
/** An election and a request take this many flushes, if each has to wait for one that is in progress. */
const SLOW_FLUSHES = 5;

/** For each write and replica, the replicas may exchange this many copies of the request and of an overhead. */
const COPIES_PER_WRITE = 4;
const WRITE_OVERHEAD_BYTES = 256;
/** A single snapshot of a state with this value exceeds the bound for all writes in a topology. */
const LARGE_VALUE_BYTES = 40 * 1024;

const TOPOLOGIES = 4;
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

/** Sends one request to one replica until that one answers. Without a request, it only waits. */
class TimedClient implements SimulatedClient<Message> {
  readonly name: EndPoint;
  wakeAt = 0;
  isAnswered = false;
  hasWaited = false;
  readonly #request: Packet<Message & { type: 'request' }> | undefined;
  readonly #waitMs: number;
  #startedAt: number | undefined;

  constructor(name: EndPoint, waitMs: number, request?: Packet<Message & { type: 'request' }>) {
    this.name = name;
    this.#waitMs = waitMs;
    this.#request = request;
  }

  act(now: number): readonly Packet<Message>[] {
    this.#startedAt ??= now;
    const endsAt = this.#startedAt + this.#waitMs;
    this.hasWaited = now >= endsAt;
    this.wakeAt = this.hasWaited ? now + RESEND_MS : Math.min(now + RESEND_MS, endsAt);
    return this.#request === undefined || this.isAnswered ? [] : [this.#request];
  }

  hear({ src, msg }: Packet<Message>): void {
    const isReply = msg.type === 'reply' && msg.seqno === this.#request?.msg.seqno;
    this.isAnswered ||= isReply && src === this.#request?.dst;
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
    if ((msg.type === '2a' || msg.type === '2b') && msg.operation < this.#firstOperation) return;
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

/** One run of the check. `states` always has the replicas' current states. */
class AvailabilityRun {
  readonly #states: readonly Replica[];
  readonly #client: EndPoint;
  readonly #healed: HealedConditions;
  readonly #random: Random;
  #seqno = FIRST_SEQNO;

  constructor(states: readonly Replica[], client: EndPoint, healed: HealedConditions) {
    this.#states = states;
    this.#client = client;
    this.#healed = healed;
    this.#random = new Random(healed.seed ?? 0);
  }

  *checks(): Generator<Check> {
    const random = this.#random;
    const { live } = this.#healed;
    const count = this.#states.length;
    // The first topology follows the behaviour's other faults immediately, with their backlog of requests.
    const first = randomTopology(random, count, live, this.#leaderSeenBy(live[0] ?? 0));
    yield this.#write({ ...first, slowDisk: undefined });
    const healthy = allLinksWork(count, live);
    yield this.#write(healthy, 'x'.repeat(LARGE_VALUE_BYTES), RECOVERY_MS);
    let previous = healthy;
    for (let round = 0; round < TOPOLOGIES; round++) {
      const hasOutage = random.happens(OUTAGE_RATE);
      for (let change = 0; hasOutage && change < OUTAGE_CHANGES; change++) {
        yield this.#endure(outage(random, count, live), random.below(MAX_MS_BETWEEN_CHANGES));
      }
      const topology = randomTopology(random, count, live, this.#leaderSeenBy(previous.contact));
      const isCalm = !hasOutage && (previous.slowDisk ?? topology.slowDisk) === undefined;
      yield* this.#checksIn(topology, isCalm ? previous.contact : undefined);
      previous = topology;
    }
  }

  /** `witness` is a replica that has just answered, so that its view has a working leader. */
  *#checksIn(topology: Topology, witness: number | undefined): Generator<Check> {
    const { view } = this.#state(witness ?? 0).election;
    // A replica may have begun a later view just before it was cut off.
    const isLatest = this.#states.every(({ election }) => !isBelow(view, election.view));
    const isStable =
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
    const isWaived = !isStable && isQuorumConnected(topology, view.proposer);
    const waived = () => (isWaived ? [RSL_WAIVERS.unstableLeader] : []);
    yield { ...this.#require(topology, STABLE, !isStable || isSame(view, after), change), waived };
  }

  /** A write that must be answered in time. The check lasts at least `minMs`. */
  #write(topology: Topology, value = '', minMs = 0): Check {
    const request = this.#packet(topology, value);
    const client = new TimedClient(this.#client, minMs, request);
    return {
      ...this.#checkIn(topology, AVAILABLE, client),
      waitsFor: () =>
        client.isAnswered && client.hasWaited ? [] : [`the reply of ${request.dst}`],
    };
  }

  /** A time in which a request is pending, and need not be answered. */
  #endure(topology: Topology, durationMs: number): Check {
    const client = new TimedClient(this.#client, durationMs, this.#packet(topology, ''));
    return {
      ...this.#checkIn(topology, 'time passes', client),
      waitsFor: () => (client.hasWaited ? [] : ['the end of the outage']),
    };
  }

  /** A check that is decided already. */
  #require(topology: Topology, law: string, holds: boolean, details: string): Check {
    return {
      ...this.#checkIn(topology, law, new TimedClient(this.#client, 0)),
      failure: holds ? undefined : details,
      waitsFor: () => [],
    };
  }

  #checkIn(topology: Topology, law: string, client: TimedClient): Omit<Check, 'waitsFor'> {
    const { replicas } = this.#state(0).constants;
    return {
      law,
      bound: BOUND_MS + SLOW_FLUSHES * (topology.slowDisk?.flushMs ?? 0),
      client,
      faults: topology,
      observe: () => {},
      story: () => [
        ...formatTopology(topology, replicas),
        ...formatReplicas(this.#states, this.#healed),
      ],
    };
  }

  #packet({ contact }: Topology, value: string): Packet<Message & { type: 'request' }> {
    const msg = {
      type: 'request',
      seqno: this.#seqno++,
      request: this.#setRequest(value),
    } as const;
    return { src: this.#client, dst: this.#state(contact).constants.me, msg };
  }

  #setRequest(value: string): string {
    return encodeRequest({ type: 'set', key: value.length > 1 ? 'large' : 'short', value });
  }

  #leaderSeenBy(replica: number): number {
    return this.#state(replica).election.view.proposer;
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
