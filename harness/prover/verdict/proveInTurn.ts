/** # The driver of all proofs: runs their tasks in turn with one solver, until one fails */
import { endOutsideCalls } from '../../simulator/supervision/outsideCalls.ts';
import type { Solver } from '../smt/solver.ts';
import { openProofSolver, type ProofSolverOptions } from './proofSolver.ts';
import { prepareSmtFolder, withSmtFiles } from './smtFiles.ts';

/** `partial` means that the selected parts of a proof hold. */
export type VerdictName = 'proved' | 'partial' | 'counterexample' | 'undecided';

/** Receives the number of finished tasks, with a fraction for the current one. */
export type OnProgress = (done: number | undefined, note: string) => void;

export interface TaskContext {
  /** A task that has failed may close it, to free memory for a search. */
  readonly solver: Solver;
  readonly effort: number;
  /** Receives the finished fraction of this task. */
  readonly onProgress: OnProgress;
}

/** A configuration of a description, or a variant of a service. It runs only if no earlier task has ended the proof. */
export interface ProofTask<Result> {
  readonly name: string;
  run(context: TaskContext): Promise<Result>;
  /** Whether the later tasks run after this failure. */
  continuesAfter?(result: Result): boolean;
}

export interface TaskResults<Result> {
  readonly solver: string;
  readonly results: readonly Result[];
  /** The result of the last task that has failed. */
  readonly unproved: Result | undefined;
}

export const hasPassed = <Outcome extends { readonly verdict: VerdictName }>(
  outcome: Outcome,
): outcome is Extract<Outcome, { readonly verdict: 'proved' | 'partial' }> =>
  outcome.verdict === 'proved' || outcome.verdict === 'partial';

export async function proveInTurn<
  Result extends { readonly outcome: { readonly verdict: VerdictName } },
>(
  system: string,
  tasks: readonly ProofTask<Result>[],
  options: ProofSolverOptions,
  onProgress: OnProgress = () => {},
): Promise<TaskResults<Result>> {
  const { effort = 1, smt } = options;
  const solver = await openProofSolver(options);
  const results: Result[] = [];
  try {
    if (smt !== undefined) prepareSmtFolder(smt);
    for (const [index, { name, run, continuesAfter }] of tasks.entries()) {
      const result = await run({
        solver: smt === undefined ? solver : withSmtFiles(solver, smt, `${system}, ${name}`),
        effort,
        onProgress: (done, note) =>
          onProgress(done === undefined ? undefined : index + done, `${name}: ${note}`),
      });
      results.push(result);
      if (!hasPassed(result.outcome) && !continuesAfter?.(result)) break;
    }
    const unproved = results.findLast(({ outcome }) => !hasPassed(outcome));
    return { solver: solver.name, results, unproved };
  } finally {
    solver.close();
    endOutsideCalls();
  }
}
