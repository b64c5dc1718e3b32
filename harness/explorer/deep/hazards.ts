/**
 * # Hazards: what often precedes a violation of safety
 *
 * A search has time to continue only some of its many thousand situations. A hazard describes one packet or one host, so
 * a model has few, and each is continued often. There are two kinds:
 *
 * - A packet is *stale* if its sender has restarted, and has less than when it sent the packet. The hosts of such a
 *   state look harmless.
 * - A host *lags* if its log lacks a part of the specification's view, or diverges from it.
 */
import type { DescribedModel } from '../described/describedModel.ts';
import type { InternedHost } from '../described/describedMoves.ts';
import { mix } from '../described/fingerprinter.ts';
import type { Position } from './episodes.ts';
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

interface StaleHashes {
  readonly alone: number[];
  /** Those that have an effect, combined with the phases of all hosts. They follow the others' progress meanwhile. */
  readonly inContext: number[];
}

/** What a stale packet does to its receiver. */
const EFFECTS = { none: 0, possible: 1, received: 2 };

const combine = (hash: number, part: number): number => (mix(hash) + part) | 0;

export class Hazards {
  readonly #measured: readonly Field[];
  readonly #tagged: readonly Field[];
  readonly #tags: Tags;
  readonly #receivers: Receivers;
  readonly #summaries = new WeakMap<InternedHost, HostSummary>();
  /** The phases in which hosts send or receive before any restart. A host in another phase is still recovering. */
  readonly #ordinaryPhases = new Set<number>();

  constructor(fields: readonly Field[], tags: Tags, receivers: Receivers) {
    this.#measured = fields.filter(({ hasMagnitude }) => hasMagnitude);
    this.#tagged = fields.filter(({ hasMagnitude }) => !hasMagnitude);
    this.#tags = tags;
    this.#receivers = receivers;
  }

  /**
   * Hashes each stale packet: its type, a field that has regressed at its sender, and its effect. A sender that is still
   * recovering has lost everything, which tells nothing.
   */
  stalePackets({ state, trail, delayed, received, lastRestart }: Position): StaleHashes {
    const hashes: StaleHashes = { alone: [], inContext: [] };
    if (lastRestart === undefined) {
      const move = trail?.move;
      const host = move && (move.packet || move.sends.length > 0) && state.hosts[move.after.place];
      if (host) this.#ordinaryPhases.add(this.#summaryOf(host).phase);
      return hashes;
    }
    const hosts = state.hosts.map((host) => this.#summaryOf(host));
    const context = hosts.reduce((sum, { phase }) => (sum + mix(phase)) | 0, 0);
    for (const each of received ? [...delayed, received] : delayed) {
      const { packet, sender, hasSenderRestarted } = each;
      const now = hosts[sender.place];
      if (!hasSenderRestarted || !now || !this.#ordinaryPhases.has(now.phase)) continue;
      const before = this.#summaryOf(sender).values;
      let effect = each === received ? EFFECTS.received : undefined;
      for (let field = 0; field < before.length; field++) {
        if (!hasRegressed(before[field], now.values[field])) continue;
        effect ??= this.#receivers.changesReceiver(state, packet) ? EFFECTS.possible : EFFECTS.none;
        const type = this.#tags.ofString(packet.value.msg.type);
        const hash = mix(combine(combine(type, field), effect));
        hashes.alone.push(hash);
        if (effect !== EFFECTS.none) hashes.inContext.push(combine(hash, context));
      }
    }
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
