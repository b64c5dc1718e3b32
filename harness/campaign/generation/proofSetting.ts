/**
 * # The option `--proof-steps`
 *
 * Campaigns evaluate the conditions of a system's proof. That gets slower as the history grows, so by default only some
 * behaviours do it, and only in their first steps. The number of steps is part of the configuration, so a failure file
 * replays it. It does not affect which steps a behaviour takes.
 */

import { z } from '../../../impl/zod.ts';
import type { AnyCampaignService } from '../services.ts';
import { type CampaignOptions, withoutSetting } from './settings.ts';

/** The field of a configuration: the proof's conditions are evaluated in this many first steps. */
export const proofSteps = z.int().min(1).optional();

/** Which behaviours evaluate the conditions by default. */
export interface ProofSample {
  /** One in this many, selected by seed. A prime makes that independent of the other selections. */
  readonly every: number;
  readonly steps: number;
}

/** Adds the option to a campaign whose configuration has the field `proofSteps`. */
export function withProofSetting(
  service: AnyCampaignService,
  { every, steps }: ProofSample,
): AnyCampaignService {
  const about = `evaluate the proof's conditions in this many first steps of each behaviour (default: ${steps}, in one of ${every})`;
  const others = (options: CampaignOptions) => withoutSetting(options, 'proofSteps');
  return {
    ...service,
    settings: { ...service.settings, proofSteps: { takes: 'count', about } },
    optionErrors: (options) => service.optionErrors(others(options)),
    shapes(options) {
      // A deliberate mistake is meant to show the invariant that refuses it, whatever the seed.
      const isSampled = service.mistakeIn?.(options) === undefined;
      return service.shapes(others(options)).map(({ config, plan }) => {
        const isChosen = isSampled && (plan.seed >>> 0) % every === every - 1;
        const count = options.settings?.['proofSteps'] ?? (isChosen ? steps : 0);
        return { config: count === 0 ? config : { ...Object(config), proofSteps: count }, plan };
      });
    },
  };
}
