/** # Limitations of database stand-ins, which a green verdict reports */

import { fileURLToPath } from 'node:url';
import type { ProgramsRun } from './programSystem.ts';
import type { FaultKind } from './scenario.ts';

/** The main module of `redisStandIn`. It runs as a program, and is never imported. */
export const REDIS_STAND_IN = fileURLToPath(
  new URL(
    `../services/rsl/redisStandIn.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`,
    import.meta.url,
  ),
);

const LIMITATIONS = {
  PGlite:
    'PGlite ran transactions one after the other, so no race between them was tested (postgres() runs the real server)',
  redis:
    'the stand-in for Redis has no disk, replica or eviction, so data loss from these was not tested (redis() runs the real server)',
  SQLite:
    'faults of the disk did not reach SQLite, so none of its commits was lost, slow or rejected (they do reach postgres())',
};

const DISK_FAULTS: readonly FaultKind[] = ['powerCut', 'slowDisk', 'fullDisk'];

/** Returns the limitation of each stand-in that the behaviour used. */
export function hiddenByStandIns({
  worldConfig,
  checker,
  coverage,
}: ProgramsRun): readonly string[] {
  const withDiskFaults = new Set(
    checker.steps.flatMap(({ fault }) =>
      fault && DISK_FAULTS.includes(fault.kind) ? fault.program : [],
    ),
  );
  return worldConfig.machines.flatMap(({ name, command }, index) => {
    const embedded = coverage?.machines[index]?.embedded ?? [];
    return [
      ...(embedded.includes('PGlite') ? [LIMITATIONS.PGlite] : []),
      ...(embedded.includes('SQLite') && withDiskFaults.has(name) ? [LIMITATIONS.SQLite] : []),
      ...(command?.file === REDIS_STAND_IN ? [LIMITATIONS.redis] : []),
    ];
  });
}
