/**
 * # `perf_hooks.monitorEventLoopDelay`
 *
 * Node samples with a timer, so an idle process sees delays equal to the resolution. Here the samples are added when
 * the histogram is read, because a timer would change the order of the program's other events.
 */
import { builtIn, replace } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';

type PerformanceHooks = typeof import('node:perf_hooks');

const NS_PER_MS = 1e6;
/** The maximum number of idle samples that one read adds. */
const MAX_SAMPLES = 100_000;

function monitor({ world, loop }: SimProgram, resolutionMs: number): object {
  const histogram = builtIn<PerformanceHooks>('node:perf_hooks').createHistogram();
  let sampledUntil = 0;
  const recordIdleTime = (): void => {
    if (!loop.stallListeners.has(recordStall)) return;
    const count = Math.max(0, Math.floor((world.time - sampledUntil) / resolutionMs));
    sampledUntil += count * resolutionMs;
    for (let index = 0; index < Math.min(count, MAX_SAMPLES); index++)
      histogram.record(resolutionMs * NS_PER_MS);
  };
  const recordStall = (ms: number): void => {
    recordIdleTime();
    histogram.record(Math.round((resolutionMs + ms) * NS_PER_MS));
    sampledUntil = Math.max(sampledUntil, world.time + ms);
  };
  const enable = (): boolean => {
    if (loop.stallListeners.has(recordStall)) return false;
    sampledUntil = world.time;
    loop.stallListeners.add(recordStall);
    return true;
  };
  const disable = (): boolean => {
    recordIdleTime();
    return loop.stallListeners.delete(recordStall);
  };
  return new Proxy(Object.assign(histogram, { enable, disable }), {
    get(target, key) {
      recordIdleTime();
      const value: unknown = Reflect.get(target, key);
      return typeof value === 'function' && key !== 'constructor' ? value.bind(target) : value;
    },
  });
}

export function simulateEventLoopDelay(): void {
  const { validateInteger } = builtIn<{
    validateInteger(value: unknown, name: string, min: number): void;
  }>('internal/validators');
  replace(
    builtIn<PerformanceHooks>('node:perf_hooks'),
    'monitorEventLoopDelay',
    ({ program }, { resolution = 10 }: { resolution?: number } = {}) => {
      validateInteger(resolution, 'options.resolution', 1);
      return monitor(program, resolution);
    },
  );
}
