/** # Tracks whether a program or the simulator itself is calling Node's APIs */
import type { Random } from '../../../simulator/random.ts';
import type { MachineConfig } from '../../worldMessages.ts';
import { withOriginalFs } from './patches.ts';

/** The part of a program that the disk and the system files depend on. */
export interface Caller {
  readonly machine: { readonly config: MachineConfig; readonly address: string };
  readonly random: Random;
  umask: number;
  /** The wall clock. */
  now(): number;
}

/** `program` is undefined while the simulator's own code runs. */
export const caller: { program: Caller | undefined } = { program: undefined };

/** Runs `work` outside any program, so that its calls are not intercepted and reach the real disk. */
export function asSimulator<Result>(work: () => Result): Result {
  const { program } = caller;
  caller.program = undefined;
  try {
    return work();
  } finally {
    caller.program = program;
  }
}

/** The results of `computeOnce` by key, shared by all behaviours in this thread. */
const cache = new Map<string, unknown>();

export function computeOnce<Result>(key: string, compute: () => Result): Result {
  if (!cache.has(key))
    cache.set(
      key,
      asSimulator(() => withOriginalFs(compute)),
    );
  return cache.get(key) as Result;
}
