/** # Puts the interpreter into the mode of layered proofs, and back */
import { folding } from '../smt/terms.ts';
import { mode, reject } from '../symbolic/context.ts';
import { resetInterpreter } from '../symbolic/globalState.ts';
import { clearHeap } from '../symbolic/heap.ts';
import { type Hooks, hooks } from '../symbolic/hooks.ts';

/** Runs one proof or search. Afterwards all its terms are cleared, and must not be used. */
export async function withHooks<Result>(
  current: Hooks,
  run: () => Promise<Result>,
): Promise<Result> {
  if (hooks.current !== undefined) throw new Error('a process can run only one proof at a time');
  clearHeap();
  mode.isApproximate = true;
  hooks.current = current;
  folding.onRounded = () => reject('arithmetic that reaches 2^53', 'Use smaller constants.');
  try {
    return await run();
  } finally {
    resetInterpreter();
  }
}
