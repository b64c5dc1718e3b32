/**
 * # Warming servers up
 *
 * V8 compiles a function only after many calls, so a fresh server can take tens of seconds to reach its rate.
 */
import { FULL, type LoadTimes } from './benchmark.ts';

/** The rate is steady once this many windows in a row have not exceeded the best earlier one by `MIN_GAIN`. */
const STEADY_WINDOWS = 4;
const MIN_GAIN = 1.05;
const MAX_WINDOWS = 20;

export const WARM_UP_METHOD = `Servers warm up until their rate stops rising, for at most ${(MAX_WINDOWS * FULL.windowMs) / 1_000} s.`;

/** Repeats a load until its rate is steady. Returns the mean rate of the last windows. */
export async function warmUntilSteady(
  load: (times: LoadTimes) => Promise<number | { readonly rate: number }>,
  { windowMs }: { readonly windowMs: number },
): Promise<number> {
  const rates: number[] = [];
  const latest = () => rates.slice(-STEADY_WINDOWS);
  const isSteady = () =>
    Math.max(...latest()) < MIN_GAIN * Math.max(...rates.slice(0, -STEADY_WINDOWS));
  while (rates.length < MAX_WINDOWS && !isSteady()) {
    const result = await load({ warmUpMs: 0, measuredMs: windowMs });
    rates.push(typeof result === 'number' ? result : result.rate);
  }
  return latest().reduce((sum, rate) => sum + rate) / STEADY_WINDOWS;
}
