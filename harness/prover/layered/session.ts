/** # Puts the interpreter into the mode of layered proofs, and back */
import { clearTerms, folding } from '../smt/terms.ts';
import { mode, reject } from '../symbolic/context.ts';
import { clearEncoding } from '../symbolic/encoding.ts';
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
    mode.isApproximate = false;
    hooks.current = undefined;
    folding.onRounded = undefined;
    clearEncoding();
    clearTerms();
    clearHeap();
  }
}

/** Sets a field for the duration of a synchronous call. */
export function withField<Holder, Key extends keyof Holder, Result>(
  holder: Holder,
  key: Key,
  value: Holder[Key],
  run: () => Result,
): Result {
  const outer = holder[key];
  holder[key] = value;
  try {
    return run();
  } finally {
    holder[key] = outer;
  }
}
