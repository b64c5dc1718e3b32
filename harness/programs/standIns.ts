/** # What stand-ins for database servers hide, so that a green verdict can name it */
import { fileURLToPath } from 'node:url';
import type { Run } from './behaviour.ts';
import type { FaultKind } from './scenario.ts';

/** The main module of `redisStandIn`. */
export const REDIS_STAND_IN = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? 'redis.ts' : 'redis.js', import.meta.url),
);

const HIDDEN = {
  PGlite:
    'PGlite ran transactions one after the other, so no race between them was tried (postgres() runs the real server)',
  redis:
    'the stand-in for Redis has no disk, replica or eviction, so what those lose was not tried (redis() runs the real server)',
  SQLite:
    'faults of the disk did not reach SQLite, so none of its commits was lost, slow or refused (they do reach postgres())',
};

const OF_DISK: readonly FaultKind[] = ['powerCut', 'slowDisk', 'fullDisk'];

/** A sentence for each stand-in that a behaviour has used. */
export function hiddenByStandIns({ order, judge, coverage }: Run): readonly string[] {
  const withDiskFaults = new Set(
    judge.steps.flatMap(({ fault }) =>
      fault && OF_DISK.includes(fault.kind) ? fault.program : [],
    ),
  );
  return order.machines.flatMap(({ name, command }, index) => {
    const embedded = coverage?.machines[index]?.embedded ?? [];
    return [
      ...(embedded.includes('PGlite') ? [HIDDEN.PGlite] : []),
      ...(embedded.includes('SQLite') && withDiskFaults.has(name) ? [HIDDEN.SQLite] : []),
      ...(command?.file === REDIS_STAND_IN ? [HIDDEN.redis] : []),
    ];
  });
}
