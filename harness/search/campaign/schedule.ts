/**
 * # Schedules
 *
 * A behaviour written down as the choices that made it: which host stepped when, what it received,
 * what its clock read and, where the host does not decide for itself, what it did. Everything else
 * follows. Unlike a seed, a schedule can be cut: an event that makes no sense any more, because the
 * packet it delivers was never sent or the host may not do this now, is left out.
 */
import { z } from 'zod';
import { fromJson, toJson } from '../../../impl/framework/json.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { Readings } from '../../simulation/clocks.ts';
import { NO_FAULTS } from '../../simulation/faults.ts';
import { type MachineFault, machineFault, PLAIN_FAULT } from '../../simulation/machine.ts';
import { type Fairness, fairness } from '../../simulation/plan.ts';
import { Simulation } from '../../simulation/simulation.ts';
import type { SimPacket, World, WorldEvent } from '../../simulation/world.ts';

const back = z.int().min(0);

const step = z.strictObject({
  /** The host that steps. */
  step: z.string(),
  /** What it does, and what it chooses, if that is not its own to decide. */
  action: z.string().optional(),
  choice: z.unknown().optional(),
  clock: z.number(),
  /** The world's time, if the specification speaks of it. */
  time: z.number().optional(),
  /**
   * What it receives: a packet from `src`, counted back from the latest one, which is 0. Such a number
   * still means the same packet when earlier events are cut. Without it, the host receives nothing.
   */
  receives: z.strictObject({ src: z.string(), back }).optional(),
});

export const scheduledEvent = z.union([
  step,
  z.strictObject({
    restart: z.string(),
    /** What happens to its machine; absent where it is killed at once, or has none. */
    fault: machineFault.optional(),
  }),
  /** The disk of a host does the next thing that it has to. */
  z.strictObject({ disk: z.string() }),
  /** From now on machines and connections of running hosts work. */
  z.strictObject({ heal: z.literal('machines') }),
  /** A client or stranger sends a message, as a record or as bytes in hexadecimal. */
  z.strictObject({ from: z.string(), to: z.string(), says: z.unknown() }),
  /** A stranger repeats a packet that `src` has sent to `dst`. */
  z.strictObject({
    from: z.string(),
    to: z.string(),
    repeats: z.strictObject({ src: z.string(), dst: z.string(), back }),
  }),
]);

export const schedule = z.strictObject({
  events: z.array(scheduledEvent).max(10_000_000),
  /** That the network works from then on, and what is promised must follow. */
  thenFair: fairness.optional(),
  /** The world's time then, if the specification speaks of it. */
  healsAt: z.number().optional(),
});

export type ScheduledEvent = z.infer<typeof scheduledEvent>;
export type Schedule = z.infer<typeof schedule>;

/** An event that is about to happen to a world, as it is written down. */
export function write<Said, P extends SimPacket<Said>>(
  event: WorldEvent<P>,
  world: Pick<World<Said, P>, 'names' | 'sentSoFar' | 'write' | 'clocks' | 'time'>,
): ScheduledEvent {
  const backOf = ({ src, dst, index }: P): number => world.sentSoFar(src, dst) - 1 - index;
  switch (event.type) {
    case 'send': {
      const { src: from, dst: to, msg } = event.parcel;
      if (event.repeats === undefined) return { from, to, says: world.write(msg) };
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
      const { clock, move, parcel } = event;
      return {
        step: world.names[event.host] as string,
        ...(move && { action: move.action }),
        ...(move && 'choice' in move && { choice: toJson(move.choice) }),
        clock,
        ...(world.clocks && { time: world.time }),
        ...(parcel && { receives: { src: parcel.src, back: backOf(parcel) } }),
      };
    }
  }
}

interface FollowOptions<P> {
  /** Called when the events are over. */
  readonly onHeal: (fairness: Fairness) => void;
  /** Called with every packet before that. */
  readonly onSent: (parcel: P) => void;
  readonly signal: Pick<AbortSignal, 'aborted'> | undefined;
  readonly asWritten: boolean | undefined;
}

/**
 * Lets a world go through a schedule; throws the first refusal. Gives what became of the promise, if the schedule
 * asks for one.
 */
export function follow<Said, P extends SimPacket<Said>>(
  world: World<Said, P>,
  { events, thenFair, healsAt }: Schedule,
  { onHeal, onSent, signal, asWritten = false }: FollowOptions<P>,
): Simulation<Said, P>['promise'] {
  const follower = new Follower(world, onSent, asWritten);
  for (const event of events) follower.follow(event);
  world.checkAll();
  if (thenFair === undefined) return undefined;
  const fairness = healsAt === undefined ? thenFair : follower.passTo(healsAt, thenFair);
  onHeal(fairness);
  const simulation = new Simulation(world, { seed: 0, steps: 0, faults: NO_FAULTS }, signal);
  simulation.heal(fairness);
  return simulation.promise;
}

class Follower<Said, P extends SimPacket<Said>> {
  readonly #world: World<Said, P>;
  /** What each source has sent to each destination, oldest first. */
  readonly #channels = new Map<string, P[]>();

  /** The clocks of the hosts, if the specification speaks of time. */
  readonly #clocks: readonly Readings[];
  readonly #onSent: (parcel: P) => void;
  readonly #asWritten: boolean;

  constructor(world: World<Said, P>, onSent: (parcel: P) => void, asWritten: boolean) {
    this.#world = world;
    this.#onSent = onSent;
    this.#asWritten = asWritten;
    const { names, clocks, machines } = world;
    this.#clocks = clocks === undefined || asWritten ? [] : names.map(() => new Readings(clocks));
    if (machines !== undefined) machines.losable = world.expect()?.silent ?? 0;
  }

  follow(event: ScheduledEvent): void {
    const world = this.#world;
    if ('restart' in event) {
      this.#restart(world.names.indexOf(event.restart), event.fault);
    } else if ('heal' in event) {
      world.heal();
    } else if ('disk' in event) {
      const host = world.names.indexOf(event.disk);
      world.machines?.work(host);
      this.#noticeRestart(host);
    } else if ('says' in event) {
      const said = world.read(event.says);
      if (this.#asWritten || world.maySend(event.from, said))
        this.#post(world.send(event.from, event.to, said));
    } else if ('repeats' in event) {
      const { src, dst, back } = event.repeats;
      const heard = this.#channel(src, dst).at(-1 - back);
      if (heard !== undefined) this.#post(world.repeat(event.from, event.to, heard));
    } else {
      this.#step(event);
    }
  }

  #step(event: z.infer<typeof step>): void {
    const { step: name, action, clock, time, receives } = event;
    const host = this.#world.names.indexOf(name);
    const parcel = receives && this.#channel(receives.src, name).at(-1 - receives.back);
    if (host < 0 || (receives !== undefined && parcel === undefined)) return;
    if (time !== undefined) this.#world.time = time;
    const reads = time === undefined ? clock : this.#at(host, clock);
    const choice = 'choice' in event ? { choice: fromJson(event.choice) } : {};
    const move = action === undefined ? undefined : { action, ...choice };
    const sent = this.#world.again(host, parcel, reads, move);
    if (sent !== undefined && time !== undefined) this.#clocks[host]?.read(reads, time);
    for (const each of sent ?? []) this.#post(each);
    this.#noticeRestart(host);
  }

  #restart(host: number, fault: MachineFault | undefined): void {
    const { machines, restart } = this.#world;
    if (host < 0 || !this.#world.mayRestart(host)) return;
    // In a simpler configuration fewer disks may be lost.
    if (!this.#asWritten && fault?.kind === 'lost' && machines && machines.losable <= 0) return;
    restart?.(host, fault);
    if (machines === undefined) this.#clocks[host]?.restart(this.#world.time);
    else this.#noticeRestart(host);
  }

  /** A host that has a machine may stop later than its fault begins. */
  #noticeRestart(host: number): void {
    const { machines, time } = this.#world;
    if (machines?.hasRestarted(host)) this.#clocks[host]?.restart(time);
  }

  /** What a host's clock reads now, if it should read `wanted`. */
  #at(host: number, wanted: number): number {
    return this.#clocks[host]?.at(wanted, this.#world.time) ?? wanted;
  }

  /** The network heals at this time; gives what the clocks read then. */
  passTo(time: number, fairness: Fairness): Fairness {
    this.#world.time = time;
    return {
      ...fairness,
      clocks: fairness.clocks.map((clock, host) => this.#at(host, clock)),
    };
  }

  #channel(src: string, dst: string): P[] {
    const key = `${src}>${dst}`;
    const found = this.#channels.get(key) ?? [];
    this.#channels.set(key, found);
    return found;
  }

  #post(parcel: P): void {
    this.#onSent(parcel);
    this.#channel(parcel.src, parcel.dst).push(parcel);
  }
}
