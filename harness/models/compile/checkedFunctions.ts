/** # Errors in those functions of a description that are not handlers */
import { UsageError } from '../../../impl/support/usageError.ts';
import { formatThrown } from '../../../protocol/framework/described/handlerRunner.ts';
import { show } from '../../../spec/framework/difference.ts';
import { isPromise } from '../../../spec/framework/verdict.ts';
import type { AnyDescription } from '../describe/description.ts';

export const NOT_SYNCHRONOUS = 'a promise, but must be synchronous';

/** Calls a function of the description, and rethrows any error as a {@link UsageError} that starts with `label`. */
export function callUserFunction<Result>(label: string, call: () => Result): Result {
  try {
    return call();
  } catch (thrown) {
    throw new UsageError(`${label}: ${formatThrown(thrown).replaceAll('\n', '\n  ')}`);
  }
}

/**
 * Formats a view. `maxLength` does not apply to `spec.show`. If that fails, returns an error text, so that the rest of
 * the report is still printed.
 */
export function showView(spec: AnyDescription['spec'], view: unknown, maxLength?: number): string {
  if (spec?.show === undefined) return typeof view === 'string' ? view : show(view, maxLength);
  try {
    const text: unknown = spec.show(view);
    if (typeof text === 'string') return text;
    const problem = isPromise(text)
      ? NOT_SYNCHRONOUS
      : `${show(text, 40)}, but must return a string`;
    return `\`spec.show\` returns ${problem}`;
  } catch (thrown) {
    return `\`spec.show\`: ${formatThrown(thrown)}`;
  }
}
