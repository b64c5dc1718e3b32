/**
 * # How long a timer runs
 *
 * A timer may be given a range of times, so that hosts that wait for the same thing do not all act at once. The time
 * is drawn by a hash of the host, the timer and the clock, so the same behaviour comes out the same again.
 */

/** In milliseconds: a time, or the shortest and the longest. */
export type TimerRange = number | readonly [least: number, most: number];

/** Whether a timer can be set to this, which may come from a program without types. */
export function isTimerRange(range: TimerRange): boolean {
  const [least, most] = typeof range === 'number' ? [range, range] : range;
  return least >= 0 && most >= least && most < Number.POSITIVE_INFINITY;
}

export const leastOf = (range: TimerRange): number =>
  typeof range === 'number' ? range : range[0];

/** The time that a host's timer runs if it is set when its clock reads `now`. */
export function drawnFrom(range: TimerRange, host: string, timer: string, now: number): number {
  if (typeof range === 'number') return range;
  const [least, most] = range;
  let hash = now | 0;
  for (const text of [host, timer]) {
    for (let at = 0; at < text.length; at++) hash = mix(hash ^ text.charCodeAt(at));
  }
  return least + ((mix(hash) >>> 0) % (Math.floor(most - least) + 1));
}

/** Spreads small differences over all bits, as the end of MurmurHash3 does. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
