/**
 * # Peterson's mutual exclusion
 *
 * Two processes have a flag each and share a `turn` variable. A process raises its flag, yields the turn, and waits
 * until the other's flag is down or the turn is its own.
 *
 * The steps have the granularity of Peterson.tla (locks_auxiliary_vars) in the TLA+ Examples: 42 states, 77 generated,
 * 11 levels.
 */
import { clause } from '../../../../spec/framework/verdict.ts';
import { invariants, type Model } from '../../../explorer/engine/model.ts';
import type { LivenessProperty } from '../../../explorer/liveness/liveness.ts';

type ProgramCounter = 'idle' | 'raise' | 'yield' | 'wait' | 'critical' | 'lower';
type Pair<T> = readonly [T, T];
type Process = 0 | 1;

export interface Peterson {
  readonly at: Pair<ProgramCounter>;
  readonly flags: Pair<boolean>;
  readonly turn: Process;
}

export interface PetersonStep {
  readonly process: Process;
  readonly from: ProgramCounter;
}

const PROCESSES: readonly Process[] = [0, 1];
const other = (process: Process): Process => (process === 0 ? 1 : 0);
const put = <T>(pair: Pair<T>, process: Process, value: T): Pair<T> =>
  process === 0 ? [value, pair[1]] : [pair[0], value];

/** Returns the state after the process's next step, or `undefined` while it is blocked. */
function nextState({ at, flags, turn }: Peterson, process: Process): Peterson | undefined {
  const jumpTo = (pc: ProgramCounter) => put(at, process, pc);
  switch (at[process]) {
    case 'idle':
      return { at: jumpTo('raise'), flags, turn };
    case 'raise':
      return { at: jumpTo('yield'), flags: put(flags, process, true), turn };
    case 'yield':
      return { at: jumpTo('wait'), flags, turn: other(process) };
    case 'wait':
      return !flags[other(process)] || turn === process
        ? { at: jumpTo('critical'), flags, turn }
        : undefined;
    case 'critical':
      return { at: jumpTo('lower'), flags, turn };
    case 'lower':
      return { at: jumpTo('idle'), flags: put(flags, process, false), turn };
  }
}

export const peterson: Model<Peterson, PetersonStep> = {
  name: 'Peterson',
  initial: () => [{ at: ['idle', 'idle'], flags: [false, false], turn: 0 }],
  successors(s, visit) {
    for (const process of PROCESSES) {
      const next = nextState(s, process);
      if (next !== undefined) visit({ process, from: s.at[process] }, next);
    }
  },
  actionOf: ({ from }) => from,
  checkState: invariants({
    'mutual exclusion': ({ at }) =>
      clause(
        'one process at a time is critical',
        !at.every((pc) => pc === 'critical' || pc === 'lower'),
      ),
  }),
};

/** Under weak fairness, a process that has raised its flag eventually enters the critical section. */
export const entersCriticalSection = (
  process: Process,
): LivenessProperty<Peterson, PetersonStep> => ({
  name: `process ${process} gets in`,
  isProgress: (_s, step) => step.process === process && step.from === 'wait',
  isGoal: ({ at }) => at[process] === 'idle' || at[process] === 'raise',
  weakFairness: (step) => `process ${step.process}`,
});
