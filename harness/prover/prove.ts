/** # The entry point `ironfleet/prove`: proofs in a test suite */

import { UsageError } from '../../impl/support/usageError.ts';
import type { System } from '../models/system.ts';
import { proofOf } from './proofOf.ts';
import type { ProofSelection } from './verdict/claim.ts';
import type { ProofSolverOptions } from './verdict/proofSolver.ts';

/** The configurations to prove, and the solver to use. See the example of {@link prove}. */
export interface ProveOptions extends ProofSelection, ProofSolverOptions {}

const OPTIONS: readonly string[] = [
  'hosts',
  'infer',
  'settings',
  'property',
  'strict',
  'solver',
  'jobs',
  'effort',
  'seed',
  'smt',
] satisfies (keyof ProveOptions)[];

/**
 * Proves that the invariants of a described system are inductive, that no handler throws, and that the system refines
 * its specification, for any number of hosts if it can. It infers missing invariants. It also proves safety and liveness of the built-in lock, RSL and SHT, for any number of hosts.
 * Resolves to the verdict, as `ironfleet prove` prints it. Otherwise rejects with an Error that shows the counterexample,
 * or what was left unproved. It needs the package `z3-solver`, and often a longer test timeout.
 *
 * @example
 * const system = defineSystem({
 *   name: 'counter',
 *   messages: {},
 *   initial: () => ({ count: 0 }),
 *   actions: { add: ({ state, update }) => update({ count: state.count + 2 }) },
 *   invariants: { 'counts are even': ({ hosts }) => hosts.every(({ state }) => state.count % 2 === 0) },
 * });
 *
 * await prove(system, { hosts: 2 });
 */
export async function prove(system: System, options: ProveOptions = {}): Promise<string> {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`prove has no option ${unknown}; it has ${OPTIONS.join(', ')}`);
  const proof = await proofOf(system, options);
  const verdict = await proof.run(options);
  const report = verdict.format(false);
  if (!verdict.isGreen) throw new Error(report);
  return report;
}
