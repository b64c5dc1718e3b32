/** # The verdict of `ironfleet campaign` in a test: an Error unless it is green, and a warning if it has gaps */
import { plural } from '../../impl/commandLine/counts.ts';
import { terminalText } from '../../impl/commandLine/terminalText.ts';
import { emptyTally } from '../search/campaign/batch.ts';
import {
  neverHappened,
  undecidedHistories,
  undecidedLivenessChecks,
  vacuityOf,
} from '../search/campaign/coverage/coverage.ts';
import { gapsIn, missedGoals, transcriptsIn } from '../search/campaign/coverage/gaps.ts';
import type { CampaignOptions } from '../search/campaign/generation/settings.ts';
import { verdictOf } from '../search/campaign/report.ts';
import type { AnyCampaignService } from '../search/campaign/services.ts';

export class TestVerdict {
  readonly tally = emptyTally();
  readonly #campaign: AnyCampaignService;
  readonly #options: CampaignOptions;
  readonly #isStrict: boolean;
  /** The gaps that a warning has named, without their counts and examples. */
  readonly #warned = new Set<string>();

  constructor(campaign: AnyCampaignService, options: CampaignOptions, isStrict: boolean) {
    this.#campaign = campaign;
    this.#options = options;
    this.#isStrict = isStrict;
  }

  get isGreen(): boolean {
    const { tally } = this;
    const { runs: usualRuns, specifiesOnlyPackets } = this.#campaign;
    const strict = this.#isStrict;
    const request = {
      strict,
      requireCoverage: strict,
      usualRuns,
      specifiesOnlyPackets,
      options: this.#options,
    };
    return (
      verdictOf(request, { tally, failure: undefined, never: neverHappened(tally) }) === 'green'
    );
  }

  get #gaps(): readonly string[] {
    const { tally } = this;
    const undecided = {
      'liveness check': undecidedLivenessChecks(tally),
      'linearizability check': undecidedHistories(tally),
    };
    return [
      vacuityOf(tally, this.#campaign.specifiesOnlyPackets) ?? [],
      [...gapsIn(tally.exercised), ...missedGoals(neverHappened(tally))].map(({ text }) => text),
      Object.entries(undecided).flatMap(([noun, count]) =>
        count > 0 ? `${plural(count, noun)} stayed undecided` : [],
      ),
    ].flat();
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
