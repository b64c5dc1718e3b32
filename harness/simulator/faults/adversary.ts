/**
 * # The adversary
 *
 * Injects faults. It gets a turn at regular intervals, in which each kind of fault may occur once. Faults that it
 * cannot apply directly to the world or the network are delegated to the simulator.
 *
 * Other faults come after a step. A *follow-up* fault comes a few steps after a host has restarted, or has given up or
 * taken over a role (a *hand-over*): `aimAt` starts a countdown, and `followUp` injects the fault when that ends.
 */

import { type MachineFault, randomImminentFault } from '../hosts/machine.ts';
import type { Random } from '../random.ts';
import type { SimWorld } from '../world.ts';
import type { SimPacket } from '../worldEvent.ts';
import type { FaultCounts, FaultPlan } from './faults.ts';
import type { FaultyNetwork } from './network.ts';

/** The operations that the simulator provides to the adversary. */
export interface FaultInjector<P> {
  /** Pauses a host until the given time. */
  pause(host: number, until: number): void;
  /** Crashes a host and restarts it at time `at`. If the host has a machine, the cause is `fault` or a random one. */
  restart(host: number, at: number, fault?: MachineFault): void;
  setClock(host: number, deltaMs: number): void;
  /** Schedules the delivery of a packet from a *stranger*: a sender that is neither a host nor a known client. */
  carry(packet: P): void;
}

/** Upper bounds for pauses, link cuts and clock jumps. */
const MAX_PAUSE_MS = 2_000;
const MAX_CUT_MS = [20, 100, 3_000] as const;
/** The share of packets that a cut link still delivers. */
const LEAK_RATES = [0, 0, 0.4] as const;
const MAX_JUMP_MS = 10_000;
/** A follow-up fault lets the host take this many steps first. */
const FOLLOW_UP_STEPS = [0, 0, 1, 2, 4, 8, 16];
/** A follow-up cut is short, so that a behaviour has many. */
const MAX_FOLLOW_UP_MS = [10, 30, 200] as const;
/** Limited restarts become available within one of these shares of a behaviour. */
const FIRST_CRASH_SHARES = [0, 0.1, 0.5, 1] as const;

export class Adversary<Payload, P extends SimPacket<Payload>> {
  readonly #world: SimWorld<Payload, P>;
  readonly #plan: FaultPlan;
  readonly #random: Random;
  readonly #network: FaultyNetwork<P>;
  readonly #faults: FaultCounts;
  readonly #injector: FaultInjector<P>;
  /** For each host that a fault is aimed at, the steps until then. */
  readonly #countdowns = new Map<number, number>();
  /** No host crashes before the world has taken this many steps. */
  #firstCrashStep = 0;

  constructor(
    world: SimWorld<Payload, P>,
    plan: FaultPlan,
    random: Random,
    network: FaultyNetwork<P>,
    faults: FaultCounts,
    injector: FaultInjector<P>,
  ) {
    this.#world = world;
    this.#plan = plan;
    this.#random = random;
    this.#network = network;
    this.#faults = faults;
    this.#injector = injector;
  }

  /** If restarts are limited, saves them for a random one of the next `steps`. They would all be spent at the start. */
  postponeCrashes(steps: number): void {
    if (this.#world.protocol.failureModel?.maxRestarts === undefined) return;
    const latest = Math.ceil(steps * this.#random.pick(FIRST_CRASH_SHARES));
    this.#firstCrashStep = this.#world.seen.steps + this.#random.below(latest + 1);
  }

  #mayCrash(host: number): boolean {
    return this.#world.seen.steps >= this.#firstCrashStep && this.#world.mayCrashNow(host);
  }

  takeTurn(now: number): void {
    const { partition, pause, jump, stranger, restart } = this.#plan;
    const random = this.#random;
    const count = this.#world.names.length;
    this.#network.links.restoreExpired(now);
    if (random.happens(partition)) this.#cut(random.below(count), random.below(count), now);
    if (random.happens(pause)) {
      this.#faults['a host paused']++;
      this.#injector.pause(random.below(count), now + random.below(MAX_PAUSE_MS));
    }
    if (random.happens(jump)) {
      const host = random.below(count);
      const maxJump = Math.min(MAX_JUMP_MS, this.#plan.jumpBy ?? MAX_JUMP_MS);
      const deltaMs = random.below(2 * maxJump) - maxJump;
      this.#faults[deltaMs >= 0 ? 'a clock was set forward' : 'a clock was set back']++;
      this.#injector.setClock(host, deltaMs);
    }
    if (random.happens(stranger)) this.#sendFromStranger(random.below(count));
    if (this.#world.restart !== undefined && random.happens(restart)) {
      const isImmediate = random.happens(0.5);
      const host = random.below(count);
      const at = now + (isImmediate ? 0 : random.below(MAX_PAUSE_MS));
      if (this.#mayCrash(host)) this.#injector.restart(host, at);
    }
  }

  /** May let one of the host's next disk operations fail. It then restarts immediately. */
  afterStep(host: number, now: number): void {
    const rate = this.#plan.restart > 0 ? (this.#world.machines?.disks?.failureRate ?? 0) : 0;
    if (this.#random.happens(rate))
      this.#injector.restart(host, now, randomImminentFault(this.#random));
  }

  /**
   * May crash a host right after it has sent a packet, when others may know state that it has not persisted. It
   * restarts immediately, while they still rely on that state.
   */
  afterSend(host: number, now: number): void {
    const { restartAfterSending = 0 } = this.#plan;
    const random = this.#random;
    if (!this.#world.mayRestart(host) || !random.happens(restartAfterSending)) return;
    if (!this.#mayCrash(host)) return;
    // A machine that has written nothing has nothing to lose.
    if (this.#world.machines?.hasWritten(host) === false) return;
    this.#faults['a host stopped right after it had sent']++;
    this.#injector.restart(host, now, { kind: 'power', after: 0, seed: random.below(2 ** 31) });
  }

  /** May plan a fault for one of the host's next steps. Some damage of a hand-over or a recovery shows only then. */
  aimAt(host: number): void {
    if (!this.#countdowns.has(host) && this.#random.happens(this.#world.followUpRate))
      this.#countdowns.set(host, this.#random.pick(FOLLOW_UP_STEPS));
  }

  /** Called after each step. A planned fault is a crash only if the plan has crashes. */
  followUp(host: number, now: number): void {
    if (this.#world.isAfterHandOver) this.aimAt(host);
    const steps = this.#countdowns.get(host);
    if (steps === undefined) return;
    this.#countdowns.set(host, steps - 1);
    if (steps > 0) return;
    this.#countdowns.delete(host);
    const random = this.#random;
    const other = random.below(this.#world.names.length);
    const victim = random.pick([host, host, other]);
    if (this.#plan.restart > 0 && this.#mayCrash(victim) && random.happens(0.5))
      this.#injector.restart(victim, now);
    else this.#cut(victim, random.pick([host, other]), now, MAX_FOLLOW_UP_MS);
  }

  /** Cuts one direction of a link. If `from` equals `to`, cuts that host off from all others. */
  #cut(from: number, to: number, now: number, maxMs: readonly number[] = MAX_CUT_MS): void {
    const until = now + this.#random.below(this.#random.pick(maxMs));
    const leak = this.#random.pick(LEAK_RATES);
    if (from === to) {
      this.#faults['a host was cut off']++;
      this.#network.links.cutOff(from, until, leak);
      this.#world.listener?.fault?.({ type: 'host cut off', host: from, until });
    } else {
      this.#faults['a link was cut one way']++;
      this.#network.links.cut(from, to, until, leak);
      this.#world.listener?.fault?.({ type: 'link cut', from, to, until });
    }
  }

  #sendFromStranger(host: number): void {
    const random = this.#random;
    const { captured } = this.#network;
    const src = random.pick(this.#world.strangers);
    const dst = this.#world.names[host] as string;
    if (captured.length > 0 && random.happens(0.5)) {
      this.#faults['a stranger repeated a host']++;
      this.#injector.carry(this.#world.repeat(src, dst, random.pick(captured)));
    } else {
      const { msg, fault } = this.#world.forge(random, captured);
      this.#faults[fault]++;
      this.#injector.carry(this.#world.send(src, dst, msg));
    }
  }
}
