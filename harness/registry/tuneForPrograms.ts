/** # V8's settings for a campaign of programs. They must be set before the world's thread starts. */
import { setFlagsFromString } from 'node:v8';

const FLAGS = [
  // A world fills a small heap many times before V8 has let it grow.
  '--min-semi-space-size=16',
  '--initial-old-space-size=128',
  // The other cores run worlds of their own.
  '--no-parallel-scavenge',
];

export function tuneForPrograms(): void {
  for (const flag of FLAGS) setFlagsFromString(flag);
}
