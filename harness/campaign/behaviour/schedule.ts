/**
 * # Schedules
 *
 * A schedule records a behaviour as the choices that produced it: which host stepped when, what it received, what its
 * clock read and, if the host does not choose for itself, which action it took. Everything else is deterministic.
 * Unlike a seed, a schedule can be shrunk: replay skips an event that has become impossible, because its packet was
 * never sent or its action is disabled.
 *
 * The fields of an event determine its kind:
 *
 *     step, …             a host takes a step
 *     restart, fault      a host crashes and restarts, perhaps with a fault of its machine
 *     disk                a host's disk completes its next operation
 *     heal                the faults of machines and connections end
 *     from, to, says      a client or stranger sends a message, or a leap raises a counter
 *     from, to, repeats   a stranger replays a packet
 */

import { fromJson, toJson } from '../../../impl/framework/json.ts';
import { storedActionNames } from '../../../impl/trace/storedActionNames.ts';
import { z } from '../../../impl/zod.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { ClockConstraints } from '../../simulator/faults/clocks.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { type HealPlan, healPlan } from '../../simulator/faults/plan.ts';
import { type MachineFault, machineFault, PLAIN_FAULT } from '../../simulator/hosts/machine.ts';
import { losableIn } from '../../simulator/liveness.ts';
import { Simulation } from '../../simulator/simulation.ts';
import type { SimWorld } from '../../simulator/world.ts';
import type { ActionChoice, SimPacket, WorldEvent } from '../../simulator/worldEvent.ts';
import { substitutePacket } from './substitutePacket.ts';

const back = z.int().min(0);

const step = z.strictObject({
  /** The host that steps. */
  step: z.string(),
  /** The action, unless the host selects it itself. */
  action: z.string().optional(),
  /** The action's nondeterministic choice, if it has one. */
  choice: z.unknown().optional(),
  /** What the host's clock reads. */
  clock: z.number(),
  /** The global time, if the specification refers to time. */
  time: z.number().optional(),
  /**
   * The packet received, if any. `back` counts back from the latest packet from `src`, which is 0, so it identifies the
   * same packet when earlier events are removed.
   */
  receives: z.strictObject({ src: z.string(), back }).optional(),
});

export const scheduledEvent = z.union([
  step,
  z.strictObject({
    restart: z.string(),
    /** The machine fault. Absent if the host is simply killed, or has no machine. */
    fault: machineFault.optional(),
  }),
  /** The host's disk completes its next pending operation. */
  z.strictObject({ disk: z.string() }),
  /** Ends the machine and connection faults of implementation hosts. */
  z.strictObject({ heal: z.literal('machines') }),
  /** A client or stranger sends a message, as a record or as bytes in hexadecimal. */
  z.strictObject({
    from: z.string(),
    to: z.string(),
    says: z.unknown(),
    /** Set if the message's `field` was raised `to` a number near `limit`. The sender may then be a host. */
    raise: z.strictObject({ field: z.string(), to: z.int(), limit: z.int() }).optional(),
  }),
  /** A stranger replays a packet that `src` has sent to `dst`. */
  z.strictObject({
    from: z.string(),
    to: z.string(),
    repeats: z.strictObject({ src: z.string(), dst: z.string(), back }),
  }),
]);

export const schedule = z.strictObject({
  /** The events, in order. */
  events: z.array(scheduledEvent).max(10_000_000),
  /** If set, the network is reliable after the events, and liveness is checked. */
  thenFair: healPlan.optional(),
  /** The global time at which the network heals, if the specification refers to time. */
  healsAt: z.number().optional(),
});

/** The events with which a behaviour starts, and the time and the clock readings after them. */
export const startSchema = z.strictObject({
  events: schedule.shape.events,
  time: z.number(),
  clocks: z.array(z.number()).readonly(),
});

export type BehaviourStart = z.infer<typeof startSchema>;
export type ScheduledEvent = z.infer<typeof scheduledEvent>;
export type Schedule = z.infer<typeof schedule>;

/** Serialises an event. Must be called before the event is applied to the world. */
export function toScheduledEvent<Payload, P extends SimPacket<Payload>>(
  event: WorldEvent<P>,
  world: Pick<SimWorld<Payload, P>, 'names' | 'sentSoFar' | 'write' | 'clocks' | 'time'>
    & Partial<Pick<SimWorld<Payload, P>, 'protocol'>>,
): ScheduledEvent {
  const backOf = ({ src, dst, index }: P): number => world.sentSoFar(src, dst) - 1 - index;
  switch (event.type) {
    case 'send': {
      const { src: from, dst: to, msg } = event.packet;
      const { raise } = event;
      if (event.repeats === undefined)
        return { from, to, says: world.write(msg), ...(raise && { raise }) };
      const { src, dst } = event.repeats;
      return { from, to, repeats: { src, dst, back: backOf(event.repeats) } };
    }
    case 'restart': {
      const { host, fault } = event;
      const isPlain = fault === undefined || equal(fault, PLAIN_FAULT);
      return { restart: world.names[host] as string, ...(!isPlain && { fault }) };
    }
    case 'disk':
      return { disk: world.names[event.host] as string };
    case 'heal':
      return { heal: 'machines' };
    case 'step': {
      const { clock, move, packet } = event;
      return {
        step: world.names[event.host] as string,
        ...(move && { action: storedActionNames(world.protocol?.name).encode(move.action) }),
        ...(move && 'choice' in move && { choice: toJson(move.choice) }),
        clock,
        ...(world.clocks && { time: world.time }),
        ...(packet && { receives: { src: packet.src, back: backOf(packet) } }),
      };
    }
  }
}

interface ReplayOptions<P> {
  /** Called when the network heals, after the last event. */
  readonly onHeal: (fairness: HealPlan) => void;
  /** Called with every packet sent before healing. */
  readonly onSent: (packet: P) => void;
  readonly signal: Pick<AbortSignal, 'aborted'> | undefined;
  /** If true, events are replayed even if the clocks, the clients or the limit on lost disks rule them out. */
  readonly asWritten: boolean | undefined;
  /**
   * For each event, the payload that it should receive. Setting this allows substitute packets and waits for timers.
   */
  readonly wanted?: readonly unknown[] | undefined;
  /** The clause that the last event is expected to violate. */
  readonly presumed?: string | undefined;
}

/**
 * Replays a schedule in a world, and throws the first violation. Returns the result of the liveness check, if the
 * schedule has one.
 */
export function replaySchedule<Payload, P extends SimPacket<Payload>>(
  world: SimWorld<Payload, P>,
  { events, thenFair, healsAt }: Schedule,
  { onHeal, onSent, signal, asWritten = false, wanted, presumed }: ReplayOptions<P>,
): Simulation<Payload, P>['livenessResult'] {
  const replayer = new Replayer(world, onSent, asWritten);
  // The clock readings after healing are fixed, so a wait would put timers beyond them.
  replayer.waitsForTimers = wanted !== undefined && thenFair === undefined;
  for (const [index, event] of events.entries()) {
    if (presumed !== undefined && index === events.length - 1)
      world.monitor.presumed = { step: world.seen.steps, clause: presumed };
    replayer.apply(event, wanted?.[index]);
  }
  world.checkAll();
  if (thenFair === undefined) return undefined;
  const fairness = healsAt === undefined ? thenFair : replayer.advanceTo(healsAt, thenFair);
  onHeal(fairness);
  const simulation = new Simulation(world, { seed: 0, steps: 0, faults: NO_FAULTS }, signal);
  simulation.heal(fairness);
  return simulation.livenessResult;
}

/** Replays the start of a behaviour. Returns the packets to hosts that have not arrived. */
export function replayStart<Payload, P extends SimPacket<Payload>>(
  world: SimWorld<Payload, P>,
  { events, time }: BehaviourStart,
): readonly P[] {
  const sent: P[] = [];
  const replayer = new Replayer(world, (packet) => sent.push(packet), false);
  for (const event of events) replayer.apply(event);
  if (world.clocks) world.time = time;
  return sent.filter(
    (packet) =>
      world.names.includes(packet.dst)
      && !replayer.arrived.has(packet)
      && (world.inFlight?.covers(packet) !== true || world.inFlight.has(packet)),
  );
}

/** How long a host waits for a timer. Round numbers keep the clock readings legible. */
export const WAITS_MS = [100, 1_000, 10_000, 100_000, 1_000_000];

class Replayer<Payload, P extends SimPacket<Payload>> {
  /** The packets that replayed steps have received. */
  readonly arrived = new Set<P>();
  readonly #world: SimWorld<Payload, P>;
  /** The packets sent on each link, oldest first. */
  readonly #channels = new Map<string, P[]>();
  /** The packets sent on all links, oldest first. */
  readonly #packets: P[] = [];

  /** The hosts' clocks, if the specification refers to time. */
  readonly #clocks: readonly ClockConstraints[];
  readonly #onSent: (packet: P) => void;
  readonly #asWritten: boolean;
  /** If true, a host whose timer is not yet due waits for it, unless the specification refers to time. */
  waitsForTimers = false;
  /** How long each host has waited. All its later clock readings are later by that much. */
  readonly #waited = new Map<number, number>();

  constructor(world: SimWorld<Payload, P>, onSent: (packet: P) => void, asWritten: boolean) {
    this.#world = world;
    this.#onSent = onSent;
    this.#asWritten = asWritten;
    const { names, clocks, machines } = world;
    this.#clocks =
      clocks === undefined || asWritten ? [] : names.map(() => new ClockConstraints(clocks));
    if (machines !== undefined) machines.losable = losableIn(world.expect());
  }

  /** With a `wanted` payload, a step receives the packet that is most like it. */
  apply(event: ScheduledEvent, wanted?: unknown): void {
    const world = this.#world;
    if ('restart' in event) {
      this.#restart(world.names.indexOf(event.restart), event.fault);
    } else if ('heal' in event) {
      world.heal();
    } else if ('disk' in event) {
      const host = world.names.indexOf(event.disk);
      world.machines?.work(host);
      this.#resetClockIfRestarted(host);
    } else if ('says' in event) {
      const payload = world.read(event.says);
      if (this.#asWritten || world.maySend(event.from, payload))
        this.#post(world.send(event.from, event.to, payload, event.raise));
    } else if ('repeats' in event) {
      const { src, dst, back } = event.repeats;
      const original = this.#channel(src, dst).at(-1 - back);
      if (original !== undefined) this.#post(world.repeat(event.from, event.to, original));
    } else {
      this.#step(event, wanted);
    }
  }

  #step(event: z.infer<typeof step>, wanted: unknown): void {
    const { step: name, action, clock, time, receives } = event;
    const host = this.#world.names.indexOf(name);
    const packet = receives && this.#packetFor(name, receives, wanted);
    if (host < 0 || (receives !== undefined && packet === undefined)) return;
    if (time !== undefined) this.#world.time = time;
    const waited = this.#waited.get(host) ?? 0;
    const reading = time === undefined ? clock + waited : this.#clockReading(host, clock);
    const choice = 'choice' in event ? { choice: fromJson(event.choice) } : {};
    const names = storedActionNames(this.#world.protocol.name);
    const move = action === undefined ? undefined : { action: names.decode(action), ...choice };
    let sent = this.#world.again(host, packet, reading, move);
    if (sent === undefined && move && !packet && time === undefined && this.waitsForTimers)
      sent = this.#stepAfterWait(host, reading, move);
    if (sent !== undefined && time !== undefined) this.#clocks[host]?.read(reading, time);
    if (packet !== undefined) this.arrived.add(packet);
    for (const each of sent ?? []) this.#post(each);
    this.#resetClockIfRestarted(host);
  }

  #stepAfterWait(host: number, clock: number, move: ActionChoice): readonly P[] | undefined {
    for (const wait of WAITS_MS) {
      const sent = this.#world.again(host, undefined, clock + wait, move);
      if (sent === undefined) continue;
      this.#waited.set(host, (this.#waited.get(host) ?? 0) + wait);
      return sent;
    }
    return undefined;
  }

  #packetFor(
    dst: string,
    { src, back }: { readonly src: string; readonly back: number },
    wanted: unknown,
  ): P | undefined {
    const scheduled = this.#channel(src, dst).at(-1 - back);
    if (wanted === undefined) return scheduled;
    const inbox = this.#packets.filter((packet) => packet.dst === dst);
    return substitutePacket(this.#world, inbox, { src, payload: wanted, scheduled });
  }

  #restart(host: number, fault: MachineFault | undefined): void {
    const { machines, restart } = this.#world;
    if (host < 0 || !this.#world.mayCrashNow(host)) return;
    // A simplified configuration may tolerate fewer lost disks.
    if (!this.#asWritten && fault?.kind === 'lost' && machines && machines.losable <= 0) return;
    restart?.(host, fault);
    if (machines === undefined) this.#clocks[host]?.restart(this.#world.time);
    else this.#resetClockIfRestarted(host);
  }

  /** A host on a simulated machine may crash some time after its fault is injected. */
  #resetClockIfRestarted(host: number): void {
    const { machines, time } = this.#world;
    if (machines?.hasRestarted(host)) this.#clocks[host]?.restart(time);
  }

  /** Returns the possible reading of the host's clock that is closest to `wanted`. */
  #clockReading(host: number, wanted: number): number {
    return this.#clocks[host]?.nearestReading(wanted, this.#world.time) ?? wanted;
  }

  /** Advances to the time at which the network heals. Returns `fairness` with the clock readings at that time. */
  advanceTo(time: number, fairness: HealPlan): HealPlan {
    this.#world.time = time;
    return {
      ...fairness,
      clocks: fairness.clocks.map((clock, host) => this.#clockReading(host, clock)),
    };
  }

  #channel(src: string, dst: string): P[] {
    const key = `${src}>${dst}`;
    const channel = this.#channels.get(key) ?? [];
    this.#channels.set(key, channel);
    return channel;
  }

  #post(packet: P): void {
    this.#onSent(packet);
    this.#packets.push(packet);
    this.#channel(packet.src, packet.dst).push(packet);
  }
}
