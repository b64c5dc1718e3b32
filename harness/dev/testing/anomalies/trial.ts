/** # One campaign for an anomaly */
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runBatch } from '../../../campaign/batch.ts';
import type { CampaignFailure } from '../../../campaign/behaviour/failure.ts';
import { formatGaps, gapsIn } from '../../../campaign/coverage/gaps.ts';
import { campaignAt } from '../../../models/system.ts';
import { run } from '../../../programs/behaviour.ts';
import { Deployment } from '../../../programs/deployment.ts';
import type { AnyProgramsDescription } from '../../../programs/description.ts';
import type { ANOMALIES } from './systems.ts';

type AnomalySystem = (typeof ANOMALIES)[number]['broken'];

const MODULE = fileURLToPath(new URL(`systems${extname(import.meta.url)}`, import.meta.url));

export interface AnomalyTrialResult {
  readonly behaviours: number;
  /** The shrunk counterexample, if any. */
  readonly failure: CampaignFailure | undefined;
  /** The coverage gaps that fail the campaign even without a counterexample. */
  readonly fatalGaps: string;
}

export function runTrial(system: AnomalySystem, seed: number, runs: number): AnomalyTrialResult {
  const { tally, failure } = runBatch(campaignAt(system), { options: {}, seed, runs });
  const fatalGaps = formatGaps(gapsIn(tally.exercised).filter(({ isFatal }) => isFatal));
  return { behaviours: tally.behaviours, failure, fatalGaps };
}

/** Returns the number of statements that the database receives in a counterexample. */
export function countStatements(
  { description }: AnomalySystem,
  { config, plan }: CampaignFailure,
): number {
  // The types of a description matter only to its own functions.
  const deployment = new Deployment(description as AnyProgramsDescription, MODULE);
  const { checker } = run(deployment, deployment.schema.parse(config), plan.seed, undefined);
  return checker.steps
    .flatMap(({ output }) => output)
    .filter((each) => each.type === 'wire' && each.event.type === 'statement').length;
}
