/** # The entry point of a patched build that measures how soon a mutant is killed */
import { search } from '../../search/campaign/search.ts';
import { campaignAt } from '../../system/system.ts';
import { systemNamed } from '../mutants/list.ts';
import type { Mutant } from '../mutants/mutant.ts';
import { withChange } from '../mutants/testDrivers.ts';

export interface SearchTrialOptions {
  readonly seed: number;
  /** How many behaviours to run at most. */
  readonly runs: number;
  readonly guided: boolean;
}

export interface SearchTrialResult {
  readonly isKilled: boolean;
  readonly runs: number;
  readonly steps: number;
}

export async function tryMutant(
  { service: name, level, options = {}, change }: Mutant,
  { guided, ...trial }: SearchTrialOptions,
): Promise<SearchTrialResult> {
  const { system } = await systemNamed(name);
  const request = { options: [options].flat()[0] ?? {}, ...trial, ...(guided && { again: [] }) };
  let runs = 0;
  let steps = 0;
  for (const { outcome, failed } of search(
    withChange(campaignAt(system, level), change),
    request,
  )) {
    runs++;
    steps += outcome.seen.steps;
    if (failed) return { isKilled: true, runs, steps };
  }
  return { isKilled: false, runs, steps };
}
