/**
 * # Requests at the limits of an application
 *
 * A random request is rarely exactly at a limit. So the limit is moved to the request: a binary search on the pure
 * application finds how low it can be before the request is handled differently.
 */
import type { Application, AppState, HandleResult } from '../../../spec/apps/application.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { equal } from '../../../spec/framework/equal.ts';

export interface HandledRequest {
  readonly before: AppState;
  readonly request: Bytes;
  readonly after: HandleResult;
}

/**
 * Returns the lowest limit that leaves all results unchanged, and the first request that needs it. Returns `undefined`
 * if `min` is enough. The results must be unchanged at `max`.
 */
export function lowestLimit(
  exchanges: readonly HandledRequest[],
  withLimit: (limit: number) => Application,
  [min, max]: readonly [number, number],
): { readonly limit: number; readonly exchange: HandledRequest } | undefined {
  let result: ReturnType<typeof lowestLimit>;
  let application = withLimit(min);
  for (const exchange of exchanges) {
    const isUnchanged = ({ handle }: Application): boolean =>
      equal(handle(exchange.before, exchange.request), exchange.after);
    if (isUnchanged(application)) continue;
    let low = result?.limit ?? min;
    let high = low + 1;
    while (high < max && !isUnchanged(withLimit(high))) {
      low = high;
      high = Math.min(2 * high, max);
    }
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      [low, high] = isUnchanged(withLimit(middle)) ? [low, middle] : [middle, high];
    }
    result = { limit: high, exchange };
    application = withLimit(high);
  }
  return result;
}
