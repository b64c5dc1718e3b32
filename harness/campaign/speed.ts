/**
 * # Measuring the speed of a campaign
 *
 * During the first seconds V8 is still compiling the code, and steps take up to three times as long. The speed of a
 * longer campaign excludes this warm-up.
 */

export const WARM_UP_SECONDS = 10;

export interface CampaignSpeed {
  readonly seconds: number;
  /** The speed after the warm-up, if the campaign was long enough. */
  readonly stepsPerSecond?: number | undefined;
}

export class SpeedMeter {
  readonly #startedAt = performance.now();
  #warmUp: { readonly steps: number; readonly seconds: number } | undefined;

  /**
   * How long the campaign has taken, and its speed since the warm-up, given the number of steps so far. The
   * speed is unknown until the campaign is twice as long as the warm-up. Must be called regularly.
   */
  measure(steps: number): CampaignSpeed {
    const seconds = (performance.now() - this.#startedAt) / 1_000;
    if (seconds < WARM_UP_SECONDS) return { seconds };
    this.#warmUp ??= { steps, seconds };
    const warmSteps = steps - this.#warmUp.steps;
    const warmSeconds = seconds - this.#warmUp.seconds;
    // If no steps were taken, a counterexample was being shrunk.
    if (warmSeconds < WARM_UP_SECONDS || warmSteps === 0) return { seconds };
    return { seconds, stepsPerSecond: warmSteps / warmSeconds };
  }
}
