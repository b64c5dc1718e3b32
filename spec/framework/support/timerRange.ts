/**
 * # Timer durations
 *
 * A timer may have a range of durations, so that hosts that wait for the same event do not all act simultaneously. The
 * duration is sampled by hashing the host, the timer and the clock, so behaviours are reproducible.
 */

/** A fixed duration or a range, in milliseconds. */
export type TimerRange = number | readonly [min: number, max: number];

/** Validates a range, which may come from untyped code. */
export function isTimerRange(range: TimerRange): boolean {
  const [min, max] = typeof range === 'number' ? [range, range] : range;
  return min >= 0 && max >= min && max < Number.POSITIVE_INFINITY;
}

export const minDuration = (range: TimerRange): number =>
  typeof range === 'number' ? range : range[0];

/** The duration of a host's timer that is set at clock reading `now`. */
export function sampleRange(range: TimerRange, host: string, timer: string, now: number): number {
  if (typeof range === 'number') return range;
  const [min, max] = range;
  let hash = now | 0;
  for (const text of [host, timer]) {
    for (let index = 0; index < text.length; index++) hash = mix(hash ^ text.charCodeAt(index));
  }
  return min + ((mix(hash) >>> 0) % (Math.floor(max - min) + 1));
}

/** The finaliser of MurmurHash3, which spreads small differences over all bits. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
