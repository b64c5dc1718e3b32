/** # The solver that the options of a proof select */
import { UsageError } from '../../../impl/support/usageError.ts';
import { openSolver, type Solver } from '../smt/solver.ts';

/** Selects the solver and its limits. */
export interface ProofSolverOptions {
  /** A Z3 executable, such as `z3`. Default: the package `z3-solver`. */
  readonly solver?: string | undefined;
  /** The number of solver processes. Default: 1. */
  readonly jobs?: number | undefined;
  /** Multiplies the solver's limit, which counts steps, not time. Default: 1. */
  readonly effort?: number | undefined;
  /** The solver's random seed. Another one may decide a query that the solver gave up on. */
  readonly seed?: number | undefined;
  /** A folder for the verification conditions, as SMT-LIB files. They replace those of earlier runs. */
  readonly smt?: string | undefined;
}

/** Z3 takes 32 bits. */
const MAX_SEED = 2 ** 32 - 1;

/** Throws a UsageError if an option is invalid, or the solver is not installed. */
export async function openProofSolver(options: ProofSolverOptions): Promise<Solver> {
  const { solver: program, jobs = 1, effort = 1, seed } = options;
  if (!Number.isInteger(jobs) || jobs < 1)
    throw new UsageError('jobs must be a whole number from 1');
  if (!Number.isFinite(effort) || effort <= 0)
    throw new UsageError('effort must be a positive number');
  if (seed !== undefined && !(Number.isInteger(seed) && seed >= 0 && seed <= MAX_SEED))
    throw new UsageError(`seed must be a whole number from 0 to ${MAX_SEED}`);
  const solver = await openSolver({ program, jobs });
  return seed === undefined ? solver : withSeed(solver, seed);
}

const withSeed = (solver: Solver, seed: number): Solver => ({
  name: solver.name,
  jobs: solver.jobs,
  close: () => solver.close(),
  check: (query) => solver.check({ ...query, seed: (seed + (query.seed ?? 0)) % (MAX_SEED + 1) }),
});
