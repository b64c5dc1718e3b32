/** # What `--suggest` adds to a verdict. The verdict and the exit code remain those of the unchanged description. */
import { endOutsideCalls } from '../../simulator/supervision/outsideCalls.ts';
import { formatSearchError } from '../proof/searchError.ts';
import type { Claim } from '../verdict/claim.ts';
import { openProofSolver } from '../verdict/proofSolver.ts';
import { type ClaimResult, proveClaim } from '../verdict/proveClaim.ts';
import { type Suggestion, suggest } from './suggest.ts';

/** Like {@link proveClaim}, with a suggestion unless the claim is proved. */
export async function proveOrSuggest(
  ...[claim, options, onProgress]: Parameters<typeof proveClaim>
): Promise<ClaimResult & { readonly suggestion?: Suggestion }> {
  const result = await proveClaim(claim, options, onProgress);
  if (result.unproved === undefined) return result;
  const { outcome, counterexample } = result.unproved;
  if (
    counterexample?.isReachable
    || (outcome.verdict === 'undecided' && outcome.cause !== 'solver')
  ) {
    const message = counterexample
      ? 'The violation is reachable, so no invariant can help.'
      : 'The search needs formulas for all of the code.';
    return { ...result, suggestion: { message, hint: 'Correct the description first.' } };
  }
  const solver = await openProofSolver(options);
  try {
    const suggestion = await suggest(claim.compiled, claim.configurations, {
      solver,
      effort: options.effort,
      onProgress: (note) => onProgress?.(undefined, `suggesting invariants: ${note}`),
    });
    return { ...result, suggestion };
  } catch (error) {
    const message = formatSearchError('invariants', error);
    return { ...result, suggestion: { message, hint: 'The verdict above still applies.' } };
  } finally {
    solver.close();
    endOutsideCalls();
  }
}

export function formatSuggestion({ configurations }: Claim, suggestion: Suggestion): string {
  if (!('source' in suggestion))
    return `\nNo invariants to suggest.\n  ${suggestion.message}\n  ${suggestion.hint}`;
  // Pasted with its key, a table would replace the existing one, and with it the guarantees.
  const entries = suggestion.source.replace(/^(\w+): \{$/gm, 'Add to `$1`:').replace(/^\},$/gm, '');
  return `
With these further invariants the proof succeeds (${configurations.map(({ name }) => name).join('; ')}):

${entries}
The description as it stands is not proved. Keep its invariants, add these, and run prove again.`;
}
