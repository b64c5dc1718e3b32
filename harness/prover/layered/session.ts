/** # Puts the interpreter into the mode of layered proofs, and back */
import { clearTerms, folding } from '../smt/terms.ts';
import { counting } from '../symbolic/approximation.ts';
import { mode, reject } from '../symbolic/context.ts';
import { clearEncoding } from '../symbolic/encoding.ts';
import { clearHeap } from '../symbolic/heap.ts';
import { type Hooks, hooks } from '../symbolic/hooks.ts';

/** No term may be used afterwards. */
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
    mode.isApproximate = false;
    hooks.current = undefined;
    folding.onRounded = undefined;
    counting.axiomOf = undefined;
    clearEncoding();
    clearTerms();
    clearHeap();
  }
}
