/** # Tracks databases embedded in a program's process, so that the verdict can mention what they hide */

import type { EmbeddedDatabase } from '../../worldMessages.ts';
import type { SimProgram } from '../core/simProgram.ts';

const PGLITE = /[\\/]@electric-sql[\\/]pglite[\\/]/;

const databasesByMachine = new WeakMap<SimProgram['machine'], Set<EmbeddedDatabase>>();

export function markEmbedded({ machine }: SimProgram, database: EmbeddedDatabase): void {
  databasesByMachine.set(
    machine,
    (databasesByMachine.get(machine) ?? new Set<EmbeddedDatabase>()).add(database),
  );
}

export function markIfEmbedded(program: SimProgram, module: string): void {
  if (PGLITE.test(module)) markEmbedded(program, 'PGlite');
}

export const embeddedIn = (machine: SimProgram['machine']): readonly EmbeddedDatabase[] => [
  ...(databasesByMachine.get(machine) ?? []),
];
