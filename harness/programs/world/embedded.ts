/** # The databases that programs run in their own process. The verdict names what these hide. */
import type { Embedded } from './messages.ts';
import type { Program } from './program.ts';

const PGLITE = /[\\/]@electric-sql[\\/]pglite[\\/]/;

const used = new WeakMap<Program['machine'], Set<Embedded>>();

export function markEmbedded({ machine }: Program, database: Embedded): void {
  used.set(machine, (used.get(machine) ?? new Set<Embedded>()).add(database));
}

export function markIfEmbedded(program: Program, module: string): void {
  if (PGLITE.test(module)) markEmbedded(program, 'PGlite');
}

export const embeddedIn = (machine: Program['machine']): readonly Embedded[] => [
  ...(used.get(machine) ?? []),
];
