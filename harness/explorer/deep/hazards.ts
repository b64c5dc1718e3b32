/**
 * # Hazards: what often precedes a violation of safety
 *
 * A search has time to continue only some of its many thousand situations. A hazard describes one packet or one host, so
 * a model has only dozens, and each is continued often. There are two kinds:
 *
 * - A packet is *stale* if its sender has regressed since sending it. The hosts of such a state look harmless.
 * - A host *lags* if its log lacks a part of the specification's view, or diverges from it.
 */
import type { DescribedModel } from '../described/describedModel.ts';
import type { InternedHost } from '../described/describedMoves.ts';
import { mix } from '../described/fingerprinter.ts';
import type { DelayedPacket, Position } from './episodes.ts';
import type { Field } from './projections.ts';
import { hasPrefix, hasRegressed, haveDiverged, relationOf } from './relations.ts';
import type { Tags } from './situations.ts';

interface HostSummary {
  /** The values of the fields that have a magnitude. */
  readonly values: readonly unknown[];
  /** A hash of the tags of the other fields, such as a role. */
  readonly phase: number;
}

type Receivers = Pick<DescribedModel, 'changesReceiver'>;

/** What a stale packet does to its receiver. */
const EFFECTS = { none: 0, possible: 1, received: 2 };

const combine = (hash: number, part: number): number => (mix(hash) + part) | 0;

export class Hazards {
  readonly #measured: readonly Field[];
  readonly #tagged: readonly Field[];
  readonly #tags: Tags;
  readonly #receivers: Receivers;
  readonly #summaries = new WeakMap<InternedHost, HostSummary>();
  /** The phases of behaviours without a restart. A host in any other phase is still recovering. */
  readonly #ordinaryPhases = new Set<number>();

  constructor(fields: readonly Field[], tags: Tags, receivers: Receivers) {
    this.#measured = fields.filter(({ hasMagnitude }) => hasMagnitude);
    this.#tagged = fields.filter(({ hasMagnitude }) => !hasMagnitude);
    this.#tags = tags;
    this.#receivers = receivers;
  }

  /**
   * Hashes each stale packet from or to the host that has just moved: its type, a field that has regressed, and its
   * effect. A sender that is still recovering has lost everything, which tells nothing.
   */
  stalePackets({ state, trail, delayed, received, lastRestart }: Position): readonly number[] {
    const moved = trail?.move.after.place ?? 0;
    const host = state.hosts[moved];
    if (host && lastRestart === undefined) this.#ordinaryPhases.add(this.#summaryOf(host).phase);
    const hashes: number[] = [];
    const add = ({ packet, sender }: DelayedPacket, knownEffect?: number): void => {
      const now = state.hosts[sender.place];
      if (now === undefined || now === sender) return;
      const { values, phase } = this.#summaryOf(now);
      if (!this.#ordinaryPhases.has(phase)) return;
      const before = this.#summaryOf(sender).values;
      let effect = knownEffect;
      for (let field = 0; field < values.length; field++) {
        if (!hasRegressed(before[field], values[field])) continue;
        effect ??= this.#receivers.changesReceiver(state, packet) ? EFFECTS.possible : EFFECTS.none;
        const type = this.#tags.ofString(packet.value.msg.type);
        hashes.push(mix(combine(combine(type, field), effect)));
      }
    };
    for (const each of delayed) {
      if (each.sender.place === moved || each.packet.destination === moved) add(each);
    }
    if (received !== undefined) add(received, EFFECTS.received);
    return hashes;
  }

  /**
   * Hashes each lagging host: its phase, how its log relates to the view, from how many logs it diverges, and in which
   * numbers it is ahead of all others. A log is a list that begins with the view at some host.
   */
  laggingHosts({ state }: Position): readonly number[] {
    const { view } = state.memory.value;
    const hashes: number[] = [];
    if (!Array.isArray(view) || view.length === 0) return hashes;
    const hosts = state.hosts.map((host) => this.#summaryOf(host));
    for (let field = 0; field < this.#measured.length; field++) {
      if (!hosts.some(({ values }) => hasPrefix(values[field], view))) continue;
      for (const host of hosts) {
        const log = host.values[field];
        if (!Array.isArray(log) || hasPrefix(log, view)) continue;
        const rivals = hosts.filter(({ values }) => haveDiverged(log, values[field])).length;
        const parts = [field, relationOf(log, view), rivals, leadsOf(host, hosts)];
        hashes.push(mix(parts.reduce(combine, host.phase)));
      }
    }
    return hashes;
  }

  #summaryOf(host: InternedHost): HostSummary {
    return this.#summaries.getOrInsertComputed(host, this.#summarise);
  }

  readonly #summarise = (host: InternedHost): HostSummary => ({
    values: this.#measured.map(({ read }) => read(host)),
    phase: this.#tagged.reduce(
      (hash, { read }) => combine(hash, this.#tags.of(read(host), host)),
      0,
    ),
  });
}

/** Hashes the numbers in which no other host is as far as this one. */
function leadsOf(host: HostSummary, hosts: readonly HostSummary[]): number {
  return host.values.reduce((hash: number, value, field) => {
    if (typeof value !== 'number') return hash;
    const isMatched = hosts.some((other) => other !== host && Number(other.values[field]) >= value);
    return combine(hash, isMatched ? 1 : 2);
  }, 0);
}
