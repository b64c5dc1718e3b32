/**
 * # Finding the mutants that a check kills
 *
 * Most checks kill few mutants. So a check runs with all of them active at once, and if it passes, they all survive
 * it. If it fails, a binary search finds a suspect, which must then fail the check alone. One mutant may mask another,
 * so the search can miss a kill, but it cannot invent one.
 */

export interface RunResult {
  /** Why the check failed, or `undefined` if it passed. */
  readonly failure: string | undefined;
  /** The active mutants that may have changed the run, in the order of their first effect. This is only a hint. */
  readonly reached: readonly number[];
  readonly seconds: number;
}

/** The `failure` of a run that exceeded its timeout. */
export const TIMED_OUT = 'timed out';

export interface Check {
  run(active: readonly number[], timeoutSeconds: number): Promise<RunResult>;
  /** The timeout until the check's normal duration is known. */
  readonly timeoutSeconds: number;
  /** If false, a kill needs two failures. */
  readonly isDeterministic: boolean;
  /** If true, a mutant that times out is run again with `killTimeout`. Otherwise the first timeout is reported. */
  readonly confirmsTimeouts: boolean;
}

const MAX_CONTROL_SECONDS = 900;
/** A wrong timeout during the search only costs time, but a kill by timeout must not be due to a busy machine. */
const searchTimeout = (normalSeconds: number): number => 1.5 * normalSeconds + 3;
const shortTimeout = (secondsToFailure: number): number => 1.3 * secondsToFailure + 1;
const killTimeout = (normalSeconds: number): number => 5 * normalSeconds + 20;

/**
 * Calls `onKill` for each of the `living` mutants that fails the check alone. Other checks may shrink that set
 * meanwhile. Returns the check's failure if it also fails without a mutant; it then kills none.
 */
export async function findKills(
  check: Check,
  living: ReadonlySet<number>,
  onKill: (id: number, failure: string) => void,
): Promise<string | undefined> {
  const passed = new Set<number>();
  const isOpen = (id: number): boolean => living.has(id) && !passed.has(id);
  /** The run without any mutant. It shows that the check can pass, and how long it normally takes. */
  let control: RunResult | undefined;
  /** True if the last suspect passed alone. Short timeouts may have misled that search, so the next one uses none. */
  let wasSuspectWrong = false;

  /** Narrows a failed group down to one suspect, or to none if other checks kill them meanwhile. */
  async function bisect(group: readonly number[], first: RunResult, normalSeconds: number) {
    let failed = { group, run: first };
    let suspects = suspectsOf(first, group).filter(isOpen);
    for (let isFirst = true; suspects.length > 1; isFirst = false) {
      // A run often fails soon after the mutant's first effect, so the latest one is tried first.
      const half = suspects.slice(isFirst ? -1 : Math.ceil(suspects.length / 2));
      // If this half has the cause, it fails about as soon. So it need not run to the end.
      const isShort = !wasSuspectWrong && failed.run.failure !== TIMED_OUT;
      const timeout = isShort ? shortTimeout(failed.run.seconds) : searchTimeout(normalSeconds);
      const run = await check.run(half, timeout);
      if (run.failure === undefined) for (const id of half) passed.add(id);
      if (run.failure === undefined || (isShort && run.failure === TIMED_OUT)) {
        suspects = suspects.slice(0, -half.length).filter(isOpen);
      } else {
        failed = { group: half, run };
        suspects = suspectsOf(run, half).filter(isOpen);
      }
    }
    return { suspect: suspects[0], failedAlone: failed.group.length === 1 ? [failed.run] : [] };
  }

  for (let group = [...living]; group.length > 0; group = group.filter(isOpen)) {
    const timeout = control ? searchTimeout(control.seconds) : check.timeoutSeconds;
    const run = await check.run(group, timeout);
    if (run.failure === undefined) break;
    control ??= await check.run([], MAX_CONTROL_SECONDS);
    if (control.failure !== undefined) return control.failure;
    const { suspect, failedAlone } = await bisect(group, run, control.seconds);
    if (suspect === undefined) continue;
    const failure = await confirm(check, suspect, failedAlone, control);
    wasSuspectWrong = failure === undefined;
    if (failure === undefined) passed.add(suspect);
    else if (living.has(suspect)) onKill(suspect, failure);
  }
  return undefined;
}

const suspectsOf = ({ reached }: RunResult, group: readonly number[]): readonly number[] =>
  reached.length > 0 ? reached : group;

/** Runs one mutant alone until its kill is certain. `known` are the runs that it has already failed alone. */
async function confirm(
  check: Check,
  id: number,
  known: readonly RunResult[],
  control: RunResult,
): Promise<string | undefined> {
  const failures = known.map(({ failure }) => failure).filter((each) => each !== TIMED_OUT);
  if (failures.length < known.length && !check.confirmsTimeouts) return TIMED_OUT;
  const timeout = (check.confirmsTimeouts ? killTimeout : searchTimeout)(control.seconds);
  while (failures.length < (check.isDeterministic ? 1 : 2)) {
    const { failure } = await check.run([id], timeout);
    if (failure === undefined || failure === TIMED_OUT) return failure;
    failures.push(failure);
  }
  return failures.at(-1);
}
