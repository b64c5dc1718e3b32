/**
 * # Inaccurate clocks
 *
 * Each host's clock starts with some skew, runs too fast or too slow, and may jump forward or back at any time.
 */

import type { Random } from '../random.ts';
import type { FaultPlan } from './faults.ts';

/** Limits on clock error in a schedule, for specifications that refer to time. */
export interface ClockErrorLimits {
  readonly drift: number;
  readonly skew: number;
  readonly jump: number;
}

/** The range of readings that a clock can have at a given time. */
interface ReadingRange {
  readonly time: number;
  readonly min: number;
  readonly max: number;
}

/**
 * Tracks the possible readings of one host's clock during replay. Removing events can make the recorded readings
 * impossible: without the restart that reset it to 0, a clock cannot go backwards.
 */
export class ClockConstraints {
  readonly #bounds: ClockErrorLimits;
  /** The latest and the first reading since the host started. The first keeps tolerances from adding up. */
  #anchors: readonly [ReadingRange, ReadingRange?];

  constructor(bounds: ClockErrorLimits) {
    this.#bounds = bounds;
    this.#anchors = [{ time: 0, min: 0, max: bounds.skew }];
  }

  /** Records a crash. The host restarts at any later time, with its clock at 0. */
  restart(time: number): void {
    this.#anchors = [{ time, min: Number.NEGATIVE_INFINITY, max: 0 }];
  }

  /** Returns the possible reading at `time` that is closest to `wanted`. */
  nearestReading(wanted: number, time: number): number {
    const [latest, first = latest] = this.#anchors;
    const fromLatest = this.#rangeAt(time, latest);
    const fromFirst = this.#rangeAt(time, first);
    const min = Math.ceil(Math.max(fromLatest.min, fromFirst.min));
    const max = Math.floor(Math.min(fromLatest.max, fromFirst.max));
    return Math.min(Math.max(wanted, min), max);
  }

  /** Records a reading, which constrains later ones. */
  read(clock: number, time: number): void {
    const reading = { time, min: clock, max: clock };
    this.#anchors = [reading, this.#anchors[1] ?? reading];
  }

  #rangeAt(time: number, { time: then, min, max }: ReadingRange): ReadingRange {
    const { drift, jump } = this.#bounds;
    const elapsed = Math.max(0, time - then);
    // The adversary may have made the clock jump once in each of its turns.
    const jumps = jump === 0 ? 0 : jump * (1 + elapsed / TURN_MS);
    const rounding = Math.min(ROUNDING_MS, elapsed);
    return {
      time,
      min: Math.max(0, min + (1 - drift) * elapsed - rounding) - jumps,
      max: max + (1 + drift) * elapsed + rounding + jumps,
    };
  }
}

/** Tolerance for rounding: both the time and the reading are whole milliseconds. */
const ROUNDING_MS = 2;

/** The interval between the adversary's turns. It may set one clock per turn. */
export const TURN_MS = 20;

export class Clocks {
  /** Each clock's reading at time 0, and its rate. */
  readonly #offset: number[];
  readonly #rate: readonly number[];

  constructor(offset: readonly number[], rate: readonly number[]) {
    this.#offset = [...offset];
    this.#rate = rate;
  }

  /** Creates `count` clocks with random skew and drift within the plan's limits. */
  static astray(count: number, { skew, drift }: FaultPlan, random: Random): Clocks {
    const hosts = Array.from({ length: count });
    return new Clocks(
      hosts.map(() => random.below(skew + 1)),
      hosts.map(() => 1 + drift * (2 * random.fraction() - 1)),
    );
  }

  /** Creates clocks without drift that start at the given readings. */
  static reading(readings: readonly number[]): Clocks {
    return new Clocks(
      readings,
      readings.map(() => 1),
    );
  }

  /** Returns a host's clock reading at `time`, in whole milliseconds. */
  read(host: number, time: number): number {
    return Math.floor(time * (this.#rate[host] as number)) + (this.#offset[host] as number);
  }

  /** Returns the time at which a host's clock reaches `reading` if it does not jump, but not earlier than `now`. */
  timeOfReading(host: number, reading: number, now: number): number {
    const time = Math.ceil(
      (reading - (this.#offset[host] as number)) / (this.#rate[host] as number),
    );
    return Math.max(time, now);
  }

  /** Resets a clock to 0 at `time`, as when a server's process starts. */
  restart(host: number, time: number): void {
    this.#offset[host] = -Math.floor(time * (this.#rate[host] as number));
  }

  jump(host: number, deltaMs: number): void {
    this.#offset[host] = (this.#offset[host] as number) + deltaMs;
  }
}
