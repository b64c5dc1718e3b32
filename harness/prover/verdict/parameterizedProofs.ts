/** # When a claim gets a proof for any number of hosts, and one with inferred invariants */

import {
  type ParameterizedOptions,
  type ParameterizedOutcome,
  proveParameterized,
} from '../parameterized/induction.ts';
import type { Undecided } from '../proof/outcome.ts';
import { formatSearchError } from '../proof/searchError.ts';
import type { CapturedData } from '../symbolic/captures.ts';
import type { Claim, Configuration } from './claim.ts';
import type { TaskContext } from './proveInTurn.ts';

type Success = Exclude<ParameterizedOutcome, Undecided>;

export class ParameterizedProofs {
  /** Why there is no proof for any number of hosts, after the last attempt at one. */
  failure: Undecided | undefined;
  readonly #claim: Claim;
  readonly #captured: CapturedData | undefined;
  /** By the settings. One proof covers all numbers of hosts. */
  readonly #proofs = new Map<string, Success>();
  /** True once a thorough attempt has failed, so that the verdict will be about fixed numbers. */
  #hasGivenUp = false;

  constructor(claim: Claim, captured: CapturedData | undefined) {
    this.#claim = claim;
    this.#captured = captured;
  }

  /** The attempt before the proof for a fixed number. Unless the user requires more, it is brief. */
  async first(configuration: Configuration, context: TaskContext): Promise<Success | undefined> {
    const { extent, inference, only } = this.#claim;
    const known = this.#proofs.get(JSON.stringify(configuration.settings));
    if (known || only || extent === 'fixed' || this.failure) return known;
    return this.#anyNumber(configuration, context, extent === 'any' || inference === 'small');
  }

  /** The attempts after the proof for a fixed number has failed, and no search has reached a violation. */
  async afterFailure(
    configuration: Configuration,
    context: TaskContext,
  ): Promise<Success | undefined> {
    const { extent, only } = this.#claim;
    if (only || extent === 'any') return undefined;
    const mayHelp =
      extent !== 'fixed' && !this.#hasGivenUp && (this.failure?.cause ?? 'solver') === 'solver';
    const general = mayHelp ? await this.#anyNumber(configuration, context, true) : undefined;
    if (general) return general;
    const outcome = await this.#prove(configuration, context, {
      hosts: configuration.hosts,
      isThorough: true,
    });
    return outcome.verdict === 'proved' ? outcome : undefined;
  }

  async #anyNumber(configuration: Configuration, context: TaskContext, isThorough: boolean) {
    const outcome = await this.#prove(configuration, context, { isThorough });
    if (outcome.verdict === 'proved') {
      this.#proofs.set(JSON.stringify(configuration.settings), outcome);
      return outcome;
    }
    this.failure = outcome;
    this.#hasGivenUp ||= isThorough;
    return undefined;
  }

  #prove(
    { settings }: Configuration,
    { solver, effort, onProgress }: TaskContext,
    { hosts, isThorough }: Pick<ParameterizedOptions, 'hosts'> & { readonly isThorough: boolean },
  ): Promise<ParameterizedOutcome> {
    const { compiled, inference } = this.#claim;
    const report = (note: string): void =>
      onProgress(undefined, hosts ? note : `any number of hosts: ${note}`);
    report('reading the code');
    return proveParameterized(compiled, settings, {
      solver,
      effort,
      hosts,
      captured: this.#captured,
      isBrief: !isThorough,
      inference: isThorough ? inference : undefined,
      onProgress: report,
    }).catch((error) => ({
      // The proof for a fixed number does not depend on this one.
      verdict: 'undecided',
      cause: 'mismatch',
      message: formatSearchError('a proof', error),
      hint: 'This is a bug in the prover.',
    }));
  }
}
