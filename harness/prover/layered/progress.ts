/** # The progress of a layered proof. No verdict depends on it. */
import type { Property } from './outcome.ts';

/** Receives the finished fraction of some work. */
export type OnProgress = (done: number, note: string) => void;

/** Safety takes about twice as long as liveness. */
const SAFETY_SHARE = 2 / 3;

/** Returns the callback for the work between two fractions of the whole. */
export function between(from: number, to: number, onProgress?: OnProgress): OnProgress {
  return (done, note) => onProgress?.(from + (to - from) * done, note);
}

export function progressByProperty(properties: readonly Property[], onProgress?: OnProgress) {
  const hasBoth = properties.length > 1;
  return {
    safety: between(0, hasBoth ? SAFETY_SHARE : 1, onProgress),
    liveness: between(hasBoth ? SAFETY_SHARE : 0, 1, onProgress),
  };
}
