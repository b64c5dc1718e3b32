/** # One campaign for an anomaly */
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../programs/behaviour.ts';
import { Deployment } from '../../programs/deployment.ts';
import type { AnyPrograms } from '../../programs/description.ts';
import { runBatch } from '../../search/campaign/batch.ts';
import type { CampaignFailure } from '../../search/campaign/failure.ts';
import { formatGaps, gapsIn } from '../../search/campaign/gaps.ts';
import { campaignAt } from '../../system/system.ts';
import type { ANOMALIES } from './systems.ts';

type Described = (typeof ANOMALIES)[number]['broken'];

const MODULE = fileURLToPath(new URL(`systems${extname(import.meta.url)}`, import.meta.url));

export interface Trial {
  readonly behaviours: number;
  /** Shrunk. */
  readonly failure: CampaignFailure | undefined;
  /** What keeps the campaign from being green, if there is no failure. */
  readonly fatalGaps: string;
}

/** `onFound` is called before shrinking begins. */
export function trial(system: Described, seed: number, runs: number, onFound?: () => void): Trial {
  let isFound = false;
  const onShrink = (): void => {
    if (!isFound) onFound?.();
    isFound = true;
  };
  const { tally, failure } = runBatch(campaignAt(system), { options: {}, seed, runs, onShrink });
  const fatalGaps = formatGaps(gapsIn(tally.exercised).filter(({ isFatal }) => isFatal));
  return { behaviours: tally.behaviours, failure, fatalGaps };
}

/** How many statements the database receives in the behaviour of a failure. */
export function statementsIn(
  { description }: Described,
  { config, plan }: CampaignFailure,
): number {
  // The types of a description matter only to its own functions.
  const deployment = new Deployment(description as AnyPrograms, MODULE);
  const { judge } = run(deployment, deployment.schema.parse(config), plan.seed, undefined);
  return judge.steps
    .flatMap(({ output }) => output)
    .filter((each) => each.type === 'wire' && each.event.type === 'statement').length;
}
