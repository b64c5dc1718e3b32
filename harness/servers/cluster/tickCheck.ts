/**
 * # The store's time runs no faster than the servers' clocks
 *
 * `spec/apps/storeTime.ts` assumes this of every tick. Clients notice a tick that is too early only if a timer is
 * nearly due, so the ticks themselves are checked. That includes each `wallTick`, whose wall clock may jump.
 */
import { formatStepTime, formatTime } from '../../programs/causes.ts';
import type { ProgramStep } from '../../programs/worldMessages.ts';

export const TICK = 'tick';

/** Allows for rounding. */
const TOLERANCE_MS = 2;

/** Returns the steps of a tick that is too early and of its predecessor, and a description. */
export function findEarlyTick(steps: readonly ProgramStep[], fastest: number) {
  /** The step that first submitted a tick to each time. */
  const firstTo = new Map<number, number>();
  for (const [index, { program, time, output }] of steps.entries())
    for (const each of output) {
      if (each.type !== 'observed' || each.name !== TICK) continue;
      const { from, to } = each.value as Record<'from' | 'to', number>;
      const previous = firstTo.get(from) ?? index;
      if (!firstTo.has(to)) firstTo.set(to, index);
      const elapsed = time - (steps[previous]?.time ?? 0);
      if (previous === index || to - from <= fastest * elapsed + TOLERANCE_MS) continue;
      const lines = [
        `before    ${steps[previous]?.program} ticks to ${from} at ${formatStepTime(steps, previous)}`,
        `tick      ${program} ticks from ${from} to ${to} at ${formatStepTime(steps, index)}`,
        `so        keys lose ${formatTime(to - from)} of their time to live in ${formatTime(elapsed)}`,
      ];
      return { server: program, steps: [previous, index], lines };
    }
  return undefined;
}
