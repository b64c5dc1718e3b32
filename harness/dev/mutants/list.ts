/** # Loading the mutants of all built-in systems */
import { SYSTEMS } from '../../registry/registry.ts';
import type { Mutant, SystemMutants } from './mutant.ts';

const MUTANTS: Readonly<Record<string, () => Promise<object>>> = {
  lock: () => import('./lock/all.ts'),
  'primary-backup': () => import('./primaryBackup/all.ts'),
  rsl: () => import('./rsl/all.ts'),
  sht: () => import('./sht/all.ts'),
};

/** Throws a RangeError if there is no system of this name. */
export async function systemNamed(name: string) {
  const entry = Object.hasOwn(SYSTEMS, name) ? SYSTEMS[name] : undefined;
  if (entry === undefined) throw new RangeError(`there is no system "${name}"`);
  const { system } = await entry.load();
  const registry = (await MUTANTS[name]?.()) as SystemMutants | undefined;
  return { system, registry };
}

export async function allMutants(): Promise<readonly Mutant[]> {
  const all = await Promise.all(Object.keys(SYSTEMS).map(systemNamed));
  return all.flatMap(({ system, registry }) =>
    (registry?.mutants ?? []).map((mutant) => ({ service: system.name, ...mutant })),
  );
}
