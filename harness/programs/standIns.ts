/** # Limitations of database stand-ins, which a green verdict reports */

import type { ProgramsRun } from './programSystem.ts';
import type { FaultKind } from './scenario.ts';

/** The limitation of each stand-in that is a program, by its main module. */
const programLimitations = new Map<string, string>();

/** Describes a program that stands in for a database. Its first run prepares its folder. */
export function defineStandIn(main: string, limitation: string) {
  programLimitations.set(main, limitation);
  return { run: main, prepare: main };
}

const LIMITATIONS = {
  PGlite:
    'PGlite ran transactions one after the other, so no race between them was tested (postgres() runs the real server)',
  SQLite:
    'faults of the disk did not reach SQLite, so none of its commits was lost, slow or rejected (they do reach postgres())',
};

const DISK_FAULTS: readonly FaultKind[] = ['powerCut', 'slowDisk', 'fullDisk'];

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
    const limitation = command && programLimitations.get(command.file);
    return [
      ...(embedded.includes('PGlite') ? [LIMITATIONS.PGlite] : []),
      ...(embedded.includes('SQLite') && withDiskFaults.has(name) ? [LIMITATIONS.SQLite] : []),
      ...(limitation === undefined ? [] : [limitation]),
    ];
  });
}
