/**
 * # Which faults the traffic of a behaviour allows
 *
 * A description does not declare which hosts communicate, and network faults generally need a packet on the right kind
 * of link. If a behaviour has no such packet, the fault cannot occur and is not required for coverage.
 */
import type { ChannelGuarantees } from '../../../protocol/framework/described/network.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { FaultCounts } from './faults.ts';

/** The index of an end point that is not a host. */
const OUTSIDE = -1;

/** A link that has carried a packet. */
interface UsedLink {
  readonly from: number;
  readonly to: number;
  /** When its latest packet was sent, and when the last of its packets arrives. */
  sentAt: number;
  arrivesAt: number;
  /** Whether a packet was sent while an earlier one was in flight. */
  hasOverlap: boolean;
  /** True if the sender has sent a packet while it had state to lose in a crash. */
  isAtRisk: boolean;
}

interface Hosts {
  readonly names: readonly string[];
  /** The delivery guarantees between hosts, if any. */
  readonly inFlight: ChannelGuarantees | undefined;
  readonly machines?: { hasWritten(host: number): boolean } | undefined;
  mayRestart(host: number): boolean;
  readonly protocol?: { readonly failureModel?: unknown };
}

export class TrafficSummary {
  readonly #hosts: Hosts;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #links = new Map<number, UsedLink>();

  constructor(hosts: Hosts) {
    this.#hosts = hosts;
    this.#indexOf = new Map(hosts.names.map((name, index) => [name, index]));
  }

  /** Records a packet, with the latency of each of its copies. */
  add({ src, dst }: Packet<unknown>, now: number, latencies: readonly number[]): void {
    const from = this.#indexOf.get(src) ?? OUTSIDE;
    const to = this.#indexOf.get(dst) ?? OUTSIDE;
    const key = from * (this.#indexOf.size + 1) + to;
    let link = this.#links.get(key);
    if (link === undefined) {
      link = { from, to, sentAt: now, arrivesAt: now, hasOverlap: false, isAtRisk: false };
      this.#links.set(key, link);
    }
    link.hasOverlap ||= link.sentAt < now && now < link.arrivesAt;
    link.isAtRisk ||= from !== OUTSIDE && this.#hosts.machines?.hasWritten(from) !== false;
    link.sentAt = now;
    for (const latency of latencies) link.arrivesAt = Math.max(link.arrivesAt, now + latency);
  }

  /** Returns the faults that could not have affected any recorded packet. */
  ruledOut(): readonly (keyof FaultCounts)[] {
    const channels = this.#hosts.inFlight;
    const links = [...this.#links.values()];
    const hostLinks = links.filter(({ from, to }) => from !== OUTSIDE && to !== OUTSIDE);
    const hasClients = hostLinks.length < links.length;
    const crossesNetwork = hostLinks.some(({ from, to }) => from !== to);
    const crashesAnyTime = (host: number): boolean =>
      this.#hosts.mayRestart(host) && this.#hosts.protocol?.failureModel === undefined;
    const isPossible: Partial<Record<keyof FaultCounts, boolean>> = {
      'a packet was lost': hasClients || (crossesNetwork && !channels?.isReliable),
      'a packet was repeated': hasClients || (hostLinks.length > 0 && channels === undefined),
      'a packet overtook another':
        !channels?.isInOrder && hostLinks.some((link) => link.hasOverlap),
      'a packet was late': links.length > 0,
      'a link was cut one way': this.#indexOf.size > 1,
      'a packet met a cut link': crossesNetwork,
      'a stranger repeated a host': links.length > 0,
      'a host stopped right after it had sent': links.some(
        ({ from, isAtRisk }) => isAtRisk && crashesAnyTime(from),
      ),
      'a packet met a host that was down': links.some(
        ({ to }) => to !== OUTSIDE && crashesAnyTime(to),
      ),
    };
    return (Object.keys(isPossible) as (keyof FaultCounts)[]).filter((fault) => !isPossible[fault]);
  }
}
