/**
 * # The adversary
 *
 * Gets a turn now and then, in which each kind of fault may happen once. What it cannot do to the
 * world or to the network itself, it has the simulator do.
 */
import type { FaultCounts, FaultPlan } from './faults.ts';
import type { MachineFault } from './machine.ts';
import type { Network } from './network.ts';
import type { Random } from './random.ts';
import type { SimPacket, World } from './world.ts';

/** What the simulator does for the adversary. */
export interface Powers<P> {
  /** A host does nothing until this time. */
  pause(host: number, until: number): void;
  /**
   * A host stops without warning, and starts again at this time. If it has a machine, this fault or one at
   * random stops it.
   */
  restart(host: number, at: number, fault?: MachineFault): void;
  setClock(host: number, by: number): void;
  /** Someone has sent this. */
  carry(parcel: P): void;
}

/** How long hosts stop, links are cut, and by how much clocks are set, at most: milliseconds. */
const PAUSE = 2_000;
const CUTS = [20, 100, 3_000] as const;
/** What share of packets a cut lets through. */
const LEAKS = [0, 0, 0.4] as const;
const JUMP = 10_000;

export class Adversary<Said, P extends SimPacket<Said>> {
  readonly #world: World<Said, P>;
  readonly #plan: FaultPlan;
  readonly #random: Random;
  readonly #network: Network<P>;
  readonly #faults: FaultCounts;
  readonly #powers: Powers<P>;

  constructor(
    world: World<Said, P>,
    plan: FaultPlan,
    random: Random,
    network: Network<P>,
    faults: FaultCounts,
    powers: Powers<P>,
  ) {
    this.#world = world;
    this.#plan = plan;
    this.#random = random;
    this.#network = network;
    this.#faults = faults;
    this.#powers = powers;
  }

  turn(now: number): void {
    const { partition, pause, jump, stranger, restart } = this.#plan;
    const random = this.#random;
    const count = this.#world.names.length;
    this.#network.links.mendExpired(now);
    if (random.happens(partition)) this.#cut(random.below(count), random.below(count), now);
    if (random.happens(pause)) {
      this.#faults['a host paused']++;
      this.#powers.pause(random.below(count), now + random.below(PAUSE));
    }
    if (random.happens(jump)) {
      const host = random.below(count);
      const most = Math.min(JUMP, this.#plan.jumpBy ?? JUMP);
      const by = random.below(2 * most) - most;
      this.#faults[by >= 0 ? 'a clock was set forward' : 'a clock was set back']++;
      this.#powers.setClock(host, by);
    }
    if (random.happens(stranger)) this.#haveStrangerSpeak(random.below(count));
    if (this.#world.restart !== undefined && random.happens(restart)) {
      const soon = random.happens(0.5);
      const [host, at] = [random.below(count), now + (soon ? 0 : random.below(PAUSE))];
      if (this.#world.mayRestart(host)) this.#powers.restart(host, at);
    }
  }

  /**
   * A host has sent something. If it stops now, others know of it what it may have forgotten. It comes back at
   * once, while they still rely on that.
   */
  hasSent(host: number, now: number): void {
    const { restartAfterSending = 0 } = this.#plan;
    const random = this.#random;
    if (!this.#world.mayRestart(host) || !random.happens(restartAfterSending)) return;
    // A machine that has written nothing forgets nothing.
    if (this.#world.machines?.hasWritten(host) === false) return;
    this.#faults['a host stopped right after it had sent']++;
    this.#powers.restart(host, now, { kind: 'power', after: 0, seed: random.below(2 ** 31) });
  }

  #cut(from: number, to: number, now: number): void {
    const until = now + this.#random.below(this.#random.pick(CUTS));
    const leak = this.#random.pick(LEAKS);
    if (from === to) {
      this.#faults['a host was cut off']++;
      this.#network.links.cutOff(from, until, leak);
      this.#world.listener?.trouble?.({ type: 'host cut off', host: from, until });
    } else {
      this.#faults['a link was cut one way']++;
      this.#network.links.cut(from, to, until, leak);
      this.#world.listener?.trouble?.({ type: 'link cut', from, to, until });
    }
  }

  #haveStrangerSpeak(host: number): void {
    const random = this.#random;
    const { heard } = this.#network;
    const src = random.pick(this.#world.strangers);
    const dst = this.#world.names[host] as string;
    if (heard.length > 0 && random.happens(0.5)) {
      this.#faults['a stranger repeated a host']++;
      this.#powers.carry(this.#world.repeat(src, dst, random.pick(heard)));
    } else {
      const { msg, fault } = this.#world.lie(random, heard);
      this.#faults[fault]++;
      this.#powers.carry(this.#world.send(src, dst, msg));
    }
  }
}
