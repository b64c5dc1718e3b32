/** # What a violation of liveness reports: what each host has done since the check began, and what it waits for */
import { plural } from '../../../impl/support/counts.ts';
import { describe } from '../../../protocol/framework/described/handlerProtocol.ts';
import type { HandlerHostState } from '../../../protocol/framework/described/handlerRunner.ts';
import type { HeldPackets } from '../../../refinement/framework/heldPackets.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { HealedConditions } from '../../simulator/liveness.ts';

/** In characters. Generous, because the field that explains a stall may come last. */
const MAX_STATE_LENGTH = 1_000;

export type Held = Pick<HeldPackets<AnyMessage>, 'unsent' | 'ignored'> | undefined;

export interface ReportedHosts {
  /** Kept up to date by the monitor. */
  readonly states: readonly HandlerHostState[];
  /** The packets that a host of the implementation has delayed or dropped. */
  heldBy(host: number): Held;
}

export const packetsIn = (held: Held): readonly Packet<AnyMessage>[] =>
  held ? [...held.unsent, ...held.ignored] : [];

export class ProgressReport {
  readonly #hosts: ReportedHosts;
  readonly #healed: HealedConditions;
  readonly #actionCounts: readonly Map<string, number>[];
  readonly #heldBefore: ReadonlySet<Packet<AnyMessage>>;

  constructor(hosts: ReportedHosts, healed: HealedConditions) {
    this.#hosts = hosts;
    this.#healed = healed;
    this.#actionCounts = hosts.states.map(() => new Map());
    this.#heldBefore = new Set(hosts.states.flatMap((_, host) => packetsIn(hosts.heldBy(host))));
  }

  onStep(host: number, action: string): void {
    const counts = this.#actionCounts[host];
    counts?.set(action, (counts.get(action) ?? 0) + 1);
  }

  lines(): readonly string[] {
    const { states, heldBy } = this.#hosts;
    const { latency, live } = this.#healed;
    return [
      `    network   messages took up to ${latency} ms`,
      ...states.flatMap((state, host) => [
        `    ${state.me.padEnd(9)} ${live.includes(host) ? formatActivity(state, this.#actionCounts[host], heldBy(host) !== undefined) : 'stays down'}`,
        `              ${show(state.state, MAX_STATE_LENGTH)}`,
        ...formatHeld(heldBy(host), this.#heldBefore),
      ]),
    ];
  }
}

/** For each message type, the latest packet that the model would have sent or handled since the network healed. */
function formatHeld(held: Held, earlier: ReadonlySet<Packet<AnyMessage>>): readonly string[] {
  const lines = (
    packets: readonly Packet<AnyMessage>[] = [],
    format: (packet: Packet<AnyMessage>) => string,
  ): readonly string[] => {
    const recent = packets.filter((packet) => !earlier.has(packet));
    return [...new Map(recent.map((packet) => [packet.msg.type, packet]))].map(([type, last]) => {
      const others = recent.filter(({ msg }) => msg.type === type).length - 1;
      return `              ${format(last)}${others > 0 ? `, and ${others} more of this type` : ''}`;
    });
  };
  return [
    ...lines(held?.unsent, ({ dst, msg }) => `omitted the send of ${describe(msg)} to ${dst}`),
    ...lines(held?.ignored, ({ src, msg }) => `ignored ${describe(msg)} from ${src}`),
  ];
}

/**
 * Such as `took election 12 times, vote 5 times; waits for a message or its timer election`. The timers are the
 * description's, and an implementation may have failed to set them.
 */
function formatActivity(
  { timers }: HandlerHostState,
  actionCounts: ReadonlyMap<string, number> | undefined,
  isImplementation: boolean,
): string {
  const byFrequency = [...(actionCounts ?? [])].sort(([, a], [, b]) => b - a);
  const summary = byFrequency
    .map(([action, count]) => `${action} ${plural(count, 'time')}`)
    .join(', ');
  const timerNames = Object.keys(timers);
  const awaited =
    timerNames.length === 0 ? 'a message' : `a message or its timer ${timerNames.join(', ')}`;
  const unfired = isImplementation ? timerNames.filter((name) => !actionCounts?.has(name)) : [];
  const doubt =
    unfired.length === 0 ? '' : `; ${unfired.join(', ')} never fired, and may not be set`;
  return `${summary === '' ? 'took no action' : `took ${summary}`}; waits for ${awaited}${doubt}`;
}
