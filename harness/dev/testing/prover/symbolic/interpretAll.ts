import { execute, Unsupported } from '../../../../prover/symbolic/context.ts';
import { interpret } from '../../../../prover/symbolic/heap.ts';

function outcomeOf(real: unknown): unknown {
  try {
    const { result, failures } = execute(() => interpret(real));
    return failures[0] ? `${failures[0].what} at ${failures[0].locate()}` : result;
  } catch (error) {
    if (error instanceof Unsupported) return `${error.message} at ${error.location}`;
    throw error;
  }
}

/** The result of each function, or why and where it is refused. */
export const interpretAll = (functions: object): object =>
  Object.fromEntries(Object.entries(functions).map(([name, real]) => [name, outcomeOf(real)]));
