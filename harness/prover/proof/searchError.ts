/** # A search that fails after a failed proof. The verdict shows both failures. */
import { TooLarge } from '../smt/terms.ts';
import { Unsupported } from '../symbolic/context.ts';

type Sought = 'a counterexample' | 'a reachable violation' | 'a proof';

export const formatIncompleteSearch = (sought: Sought, reason: string): string =>
  `The search for ${sought} is incomplete: ${reason}.`;

export function formatSearchError(sought: Sought, error: unknown): string {
  if (error instanceof Unsupported)
    return formatIncompleteSearch(sought, `it does not support ${error.message}`);
  if (error instanceof TooLarge)
    return formatIncompleteSearch(sought, 'its formulas are too large');
  return `A crash ended the search for ${sought}: ${String(error)}`;
}
