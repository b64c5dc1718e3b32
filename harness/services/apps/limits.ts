/**
 * # Requests at the limits of an application
 *
 * A request is rarely exactly at a limit by chance. So the limit is moved to the request: the pure application says how
 * low it can be before the request is handled differently.
 */
import type { Application, AppState, Handled } from '../../../spec/apps/application.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { equal } from '../../../spec/framework/equal.ts';

export interface Exchange {
  readonly before: AppState;
  readonly request: Bytes;
  readonly after: Handled;
}

/**
 * The lowest limit with which all exchanges stay as they are, and the first one that needs it; nothing if none needs
 * more than `least`. They must stay so with `highest`.
 */
export function lowestLimit(
  exchanges: readonly Exchange[],
  within: (limit: number) => Application,
  [least, highest]: readonly [number, number],
): { readonly limit: number; readonly exchange: Exchange } | undefined {
  let found: ReturnType<typeof lowestLimit>;
  let application = within(least);
  for (const exchange of exchanges) {
    const fits = ({ handle }: Application): boolean =>
      equal(handle(exchange.before, exchange.request), exchange.after);
    if (fits(application)) continue;
    let low = found?.limit ?? least;
    let high = low + 1;
    while (high < highest && !fits(within(high))) [low, high] = [high, Math.min(2 * high, highest)];
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      [low, high] = fits(within(middle)) ? [low, middle] : [middle, high];
    }
    found = { limit: high, exchange };
    application = within(high);
  }
  return found;
}
