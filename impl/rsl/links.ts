/**
 * # The failure detector of a replica
 *
 * Tracks which links to other members work, and their round-trip times. A link works if each end has recently received
 * something from the other. Every heartbeat carries a report of its sender's links, so a replica also knows those of its
 * neighbours. With `compatible=true` a replica sends no reports, and is assumed to receive everything.
 *
 * A slow disk delays votes like a long link does, so reports include that delay, too.
 *
 * Timeouts count only the time for which this replica was running. After a pause of its own, it suspects no one.
 */
import type { FlowControl } from '../framework/io.ts';
import type { Constants } from './constants.ts';
import type { Membership } from './membership.ts';
import type { Ballot, Heartbeat, LinkReport } from './messages.ts';

/** The status of a link, as reports encode it. A member that is `deaf` sends, but does not receive from this replica. */
export const LINK = { working: 0, silent: 1, deaf: 2 } as const;

/** Heartbeat periods between the heartbeats of an idle replica, and of one that sends no reports. */
export const IDLE_HEARTBEAT_PERIODS = 2;
const UNREPORTED_IDLE_PERIODS = 4;

/** A member is silent after this share of the view timeout, but not before it has missed this many heartbeats. */
const SILENCE_SHARE = 0.75;
export const MIN_MISSED_HEARTBEATS = 3;
/** Servers are not started at the same moment, so the first message may take this many timeouts. */
export const STARTUP_TIMEOUTS = 3;

/** Timeouts are extended by this many round trips: enough for TCP to resend a lost segment. */
export const ROUND_TRIPS_PER_TIMEOUT = 2;

/** The round-trip time is the median of this many heartbeat periods. */
export const SAMPLES = 5;

/**
 * Estimates a round-trip time. When a link works again, it delivers old heartbeats in a burst. So each heartbeat period
 * contributes only its shortest sample, and the estimate rises only gradually.
 */
class RoundTripEstimate {
  ms = 0;
  readonly #samples: number[] = [];
  #periodEnd = Number.NEGATIVE_INFINITY;

  add(measured: number, now: number, { parameters }: Constants): void {
    const samples = this.#samples;
    let sample = Math.min(measured, 2 * this.ms + parameters.baselineViewTimeout / 2);
    if (now < this.#periodEnd) sample = Math.min(sample, samples.pop() ?? sample);
    else this.#periodEnd = now + parameters.heartbeatPeriod;
    if (samples.push(sample) > SAMPLES) samples.shift();
    this.ms = samples.toSorted((a, b) => a - b)[(samples.length - 1) >> 1] ?? 0;
  }
}

/** Measures how long packets wait for the disk, one at a time, to the precision of a heartbeat period. */
class DiskDelay {
  /** The shorter of the last two waits, so that a single stall does not count. */
  ms = 0;
  #lastMs = 0;
  #packet: Uint8Array | undefined;
  #loggedAt = 0;

  onLogged(packet: Uint8Array, now: number): void {
    if (this.#packet !== undefined) return;
    this.#packet = packet;
    this.#loggedAt = now;
  }

  onReceived(packet: Uint8Array, now: number): void {
    if (packet !== this.#packet) return;
    this.#packet = undefined;
    this.ms = Math.min(this.#lastMs, now - this.#loggedAt);
    this.#lastMs = now - this.#loggedAt;
  }
}

/** What a replica knows of another member. */
class Peer {
  status: number = LINK.working;
  /** When its latest packet arrived, in running time. At first, when it became a member. */
  receivedAt: number;
  hasSent = false;
  /** True if a packet has arrived since the last update. */
  hasNewPacket = false;
  /** Its latest heartbeat, and the clock reading when that arrived. */
  heartbeat: Heartbeat | undefined;
  heartbeatClock = 0;
  /** The replicas to which it reports working links, itself included. Absent without a report. */
  linked: ReadonlySet<number> | undefined;
  readonly roundTrip = new RoundTripEstimate();

  constructor(now: number) {
    this.receivedAt = now;
  }
}

/** Extra time for the leader, which may be busy taking over. */
export interface LeaderAllowance {
  readonly leader: number;
  readonly ms: number;
}

export class Links {
  /** The time for which this replica has been running, as of the last update. */
  now = 0;
  /** The local time at which the next member becomes silent. */
  deadline = Number.POSITIVE_INFINITY;
  /** Increases whenever the report changes in more than its times. */
  version = 0;
  /** True if no member reports a link that does not work. */
  allWork = true;
  /** The round-trip time within which a majority answers, in milliseconds. */
  roundTripMs = 0;
  /** What a timeout allows in addition if it waits for the votes of a majority: their round trips and disks. */
  voteAllowanceMs = 0;
  readonly disk = new DiskDelay();
  readonly #constants: Constants;
  readonly #membership: Membership;
  readonly #flow: FlowControl;
  readonly #onRestored: () => void;
  /** Indexed by replica. */
  readonly #peers: (Peer | undefined)[] = [];
  readonly #linked: Set<number>;
  #clock: number | undefined;

  /** `onRestored` is called when a link works again. */
  constructor(
    constants: Constants,
    membership: Membership,
    flow: FlowControl,
    onRestored: () => void,
  ) {
    this.#constants = constants;
    this.#membership = membership;
    this.#flow = flow;
    this.#onRestored = onRestored;
    this.#linked = new Set(membership.indices.values());
  }

  /** One of {@link LINK}. A link is assumed to work until it has timed out. */
  statusOf(replica: number): number {
    return this.#peers[replica]?.status ?? LINK.working;
  }

  works(replica: number): boolean {
    return this.statusOf(replica) === LINK.working;
  }

  /** The longest round-trip time to any member, including the silent ones. */
  get longestRoundTripMs(): number {
    return this.#peers.reduce((longest, peer) => Math.max(longest, peer?.roundTrip.ms ?? 0), 0);
  }

  /** The latest heartbeat of a member, if the link to it works. */
  heartbeatOf(replica: number): Heartbeat | undefined {
    return this.works(replica) ? this.#peers[replica]?.heartbeat : undefined;
  }

  /** The replicas to which this or another one has working links, or `undefined` if it does not report them. */
  linksOf(replica: number): ReadonlySet<number> | undefined {
    return replica === this.#constants.index ? this.#linked : this.#peers[replica]?.linked;
  }

  /** The view whose leader a member does not suspect, according to its latest heartbeat. */
  trustedViewOf(replica: number): Ballot | undefined {
    const heartbeat = this.#peers[replica]?.heartbeat;
    return heartbeat?.suspicious === false ? heartbeat.view : undefined;
  }

  /** Notes a packet of any kind, without reading the clock. */
  onPacket(from: number): void {
    const peer = this.#peers[from];
    if (peer !== undefined) peer.hasNewPacket = true;
  }

  /** Records a heartbeat. Call {@link update} afterwards. */
  onHeartbeat(from: number, heartbeat: Heartbeat, clock: number): void {
    const { index } = this.#constants;
    if (from === index) return;
    this.#advance(clock);
    const peer = this.#peer(from);
    const { report } = heartbeat;
    peer.hasNewPacket = true;
    peer.receivedAt = this.now;
    peer.heartbeat = heartbeat;
    peer.heartbeatClock = clock;
    peer.linked = report && this.#linkedIn(report);
    const echo = report?.links[index]?.echo ?? 0;
    if (echo > 0 && echo <= clock) peer.roundTrip.add(clock - echo, this.now, this.#constants);
  }

  /** Applies the timeouts. Must be called at least once in each idle heartbeat interval. */
  update(clock: number, allowance: LeaderAllowance): void {
    const before = this.now;
    this.#advance(clock);
    const roundTrips = [0];
    const voteDelays = [this.disk.ms];
    let timeLeft = Number.POSITIVE_INFINITY;
    this.allWork = true;
    for (const [endPoint, replica] of this.#membership.sources) {
      if (replica === this.#constants.index) continue;
      const peer = this.#peer(replica);
      const wasSilent = peer.status === LINK.silent && !peer.hasNewPacket;
      if (peer.hasNewPacket) {
        peer.receivedAt = Math.max(peer.receivedAt, before);
        peer.hasSent = true;
        peer.hasNewPacket = false;
      }
      const extraMs = replica === allowance.leader ? allowance.ms : 0;
      const left = peer.receivedAt + this.#timeoutOf(peer) + extraMs - this.now;
      const isSilent = wasSilent || left <= 0 || this.#flow.isGone?.(endPoint) === true;
      this.#setStatus(replica, peer, isSilent ? LINK.silent : this.#statusInReportOf(peer));
      if (!isSilent) timeLeft = Math.min(timeLeft, left);
      if (peer.status === LINK.working) {
        roundTrips.push(peer.roundTrip.ms);
        voteDelays.push(peer.roundTrip.ms + (peer.heartbeat?.report?.diskMs ?? 0));
      }
      this.allWork &&= peer.status === LINK.working && hasOnlyWorkingLinks(peer.heartbeat?.report);
    }
    this.deadline = clock + Math.ceil(timeLeft);
    this.roundTripMs = this.#forMajority(roundTrips);
    // If links are cut, the leader's majority may not be the fastest one.
    const voteDelay = this.allWork ? this.#forMajority(voteDelays) : Math.max(...voteDelays);
    this.voteAllowanceMs = ROUND_TRIPS_PER_TIMEOUT * voteDelay;
  }

  /** The report for a heartbeat that is sent at this clock reading. */
  report(clock: number, hasLeader: boolean): LinkReport {
    const links = this.#membership.replicas.map((endPoint, replica) => {
      const peer = this.#membership.sources.has(endPoint) ? this.#peers[replica] : undefined;
      const sentAt = peer?.status === LINK.silent ? undefined : peer?.heartbeat?.report?.sentAt;
      const heldMs = clock - (peer?.heartbeatClock ?? 0);
      return {
        status: peer?.status ?? LINK.working,
        echo: sentAt === undefined ? 0 : toNatural(sentAt + heldMs),
      };
    });
    const diskMs = toNatural(this.disk.ms);
    return { sentAt: toNatural(clock), period: this.#idleIntervalMs, diskMs, hasLeader, links };
  }

  /** The delay of the slowest among the fastest majority, or of the slowest if there are too few. */
  #forMajority(delays: number[]): number {
    const index = Math.min(delays.length - 1, this.#membership.sources.size >> 1);
    return delays.sort((a, b) => a - b)[index] ?? 0;
  }

  get #idleIntervalMs(): number {
    return toNatural(IDLE_HEARTBEAT_PERIODS * this.#constants.parameters.heartbeatPeriod);
  }

  /** A longer gap than between two idle heartbeats is a pause of this replica. */
  #advance(clock: number): void {
    const elapsed = clock - (this.#clock ?? clock);
    const maxGap = this.#idleIntervalMs + this.#constants.parameters.heartbeatPeriod;
    this.now += Math.max(0, Math.min(elapsed, maxGap));
    this.#clock = clock;
  }

  #peer(replica: number): Peer {
    const known = this.#peers[replica];
    if (known !== undefined) return known;
    const peer = new Peer(this.now);
    this.#peers[replica] = peer;
    this.#linked.add(replica);
    return peer;
  }

  #timeoutOf({ heartbeat, hasSent, roundTrip }: Peer): number {
    const { baselineViewTimeout, heartbeatPeriod } = this.#constants.parameters;
    const interval =
      heartbeat === undefined
        ? this.#idleIntervalMs
        : (heartbeat.report?.period ?? UNREPORTED_IDLE_PERIODS * heartbeatPeriod);
    const timeout = Math.max(SILENCE_SHARE * baselineViewTimeout, MIN_MISSED_HEARTBEATS * interval);
    return hasSent ? timeout + ROUND_TRIPS_PER_TIMEOUT * roundTrip.ms : STARTUP_TIMEOUTS * timeout;
  }

  #statusInReportOf({ heartbeat }: Peer): number {
    const status = heartbeat?.report?.links[this.#constants.index]?.status;
    return status === LINK.silent ? LINK.deaf : LINK.working;
  }

  #setStatus(replica: number, peer: Peer, status: number): void {
    if (peer.status === status) return;
    peer.status = status;
    this.version++;
    if (status !== LINK.working) {
      this.#linked.delete(replica);
      return;
    }
    this.#linked.add(replica);
    this.#onRestored();
  }

  /** A link that a report does not list is assumed to work. */
  #linkedIn({ links }: LinkReport): ReadonlySet<number> {
    const linked = new Set<number>();
    for (const replica of this.#membership.replicas.keys()) {
      if ((links[replica]?.status ?? LINK.working) === LINK.working) linked.add(replica);
    }
    return linked;
  }
}

const hasOnlyWorkingLinks = (report: LinkReport | undefined): boolean =>
  report?.links.every(({ status }) => status === LINK.working) ?? true;

const toNatural = (ms: number): number =>
  Math.min(Math.max(0, Math.floor(ms)), Number.MAX_SAFE_INTEGER);
