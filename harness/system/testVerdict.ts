/** # The verdict of `ironfleet campaign` in a test: an Error unless it is green, and a warning if it has gaps */
import { plural } from '../../impl/commandLine/counts.ts';
import { terminalText } from '../../impl/commandLine/terminalText.ts';
import { emptyTally } from '../search/campaign/batch.ts';
import { neverHappened } from '../search/campaign/coverage/coverage.ts';
import { missedGoals, transcriptsIn } from '../search/campaign/coverage/gaps.ts';
import type { CampaignOptions } from '../search/campaign/generation/settings.ts';
import type { AnyCampaignService } from '../search/campaign/services.ts';
import { assess } from '../search/campaign/verdict.ts';

export class TestVerdict {
  readonly tally = emptyTally();
  readonly #campaign: AnyCampaignService;
  readonly #options: CampaignOptions;
  readonly #isStrict: boolean;
  /** The gaps that a warning has named, without their counts and examples. */
  readonly #warned = new Set<string>();

  constructor(campaign: AnyCampaignService, options: CampaignOptions, strict: boolean | undefined) {
    this.#campaign = campaign;
    this.#options = options;
    this.#isStrict = strict ?? campaign.strict ?? true;
  }

  get #assessment() {
    const { tally } = this;
    const { runs: usualRuns, specifiesOnlyPackets } = this.#campaign;
    const options = this.#options;
    const namedGoals = this.#campaign.namedGoals?.(options);
    const request = {
      strict: this.#isStrict,
      usualRuns,
      specifiesOnlyPackets,
      options,
      namedGoals,
    };
    return assess(request, { tally, failure: undefined, never: neverHappened(tally) });
  }

  get isGreen(): boolean {
    return this.#assessment.verdict === 'green';
  }

  get #gaps(): readonly string[] {
    const { unchecked, optionalGoals } = this.#assessment;
    return [...unchecked, ...missedGoals(optionalGoals)].map(({ text }) => text);
  }

  get message(): string {
    const { behaviours, exercised } = this.tally;
    const start = `${this.#campaign.name}: no violation was found in ${plural(behaviours, 'behaviour')}`;
    const text = `${start}, but ${terminalText(this.#gaps.join('; '))}.`;
    return [text, ...transcriptsIn(exercised).values()].join('\n\n');
  }

  /** Does nothing unless there is a new gap. */
  warn(): void {
    const { size } = this.#warned;
    for (const gap of this.#gaps) this.#warned.add(gap.replace(/\d+ \w+| \(.*/gs, ''));
    if (this.#warned.size > size) process.emitWarning(this.message, 'IronfleetWarning');
  }
}
