/**
 * # The record of a failure
 *
 * A failure file says how to see a behaviour again. It is run once more, as the system is today.
 */
import { ZodError } from 'zod';
import { firstIssue } from '../../../impl/commandLine/firstIssue.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { UnreadableError } from '../../../impl/framework/json.ts';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { withDependencies } from '../../evidence/record/dependencies.ts';
import type { BehaviourRecord } from '../../evidence/record/record.ts';
import { isEndless, PATIENCE_AGAIN_MS } from '../../simulation/endless.ts';
import type { Plan } from '../../simulation/plan.ts';
import { isOfClass } from '../../simulation/sameClass.ts';
import type { Behaviours, Outcome } from './behaviour.ts';
import { differenceIn } from './determinism.ts';
import { type Failure, isPlanned } from './failure.ts';
import type { AnyCampaignService } from './services.ts';

/** A behaviour that was run again: its record, and how it ends. */
export interface Rerun {
  readonly record: BehaviourRecord;
  readonly refusal: BoundaryViolation | undefined;
  /** How its runs differ, if it was refused for that. */
  readonly differs?: Failure['refusal'] | undefined;
  /** The role of each participant, by name. */
  readonly roles: ReadonlyMap<string, string>;
}

/** How a failure's behaviour is run again. */
export interface RerunOptions {
  /** As it was found; otherwise the shrunk one, if there is one. */
  readonly full?: boolean | undefined;
  /** Whether the steps of the record are to say what they depended on, which takes time. */
  readonly why?: boolean | undefined;
}

/** Runs a failure's behaviour again. Throws a UsageError if the file does not fit the service. */
export function rerun(
  service: AnyCampaignService,
  failure: Failure,
  { full: isWanted = false, why = false }: RerunOptions = {},
): Rerun {
  const { plan, schedule, config, foundIn = config, refusal } = failure;
  // A behaviour that the explorer found is whole: no plan leads to it.
  const full = isWanted && isPlanned(failure);
  const used = full ? foundIn : config;
  const behaviours = behavioursOf(service, used);
  const isChance = refusal.boundary === 'determinism';
  const patience = isEndless(refusal.clause) ? PATIENCE_AGAIN_MS : undefined;
  const outcome =
    schedule === undefined || full || isChance
      ? behaviours.run(plan, { record: true, patience })
      : readable(() => behaviours.replay(schedule, { record: true, patience, asWritten: true }));
  const again = complete(service, used, outcome);
  const differs = isChance ? differenceIn(behaviours, plan) : undefined;
  if (differs === undefined) {
    const { protocol, refinement } = behaviours;
    if (!why || protocol === undefined) return again;
    return { ...again, record: withDependencies(again.record, protocol, refinement) };
  }
  const { boundary, clause, message } = differs;
  const record = { ...again.record, refusal: { boundary, refusal: { failed: clause }, message } };
  return { ...again, record, differs };
}

/** The record of the behaviour that a plan leads to, refused or not. */
export function recordOfPlan(
  service: AnyCampaignService,
  config: unknown,
  plan: Plan,
): BehaviourRecord {
  const outcome = behavioursOf(service, config).run(plan, { record: true });
  return complete(service, config, outcome).record;
}

function complete(
  { name: system }: AnyCampaignService,
  config: unknown,
  { record, refusal, roles = new Map() }: Outcome,
): Rerun {
  if (record === undefined) throw new Error(`no record was made of a behaviour of ${system}`);
  return { record: { ...record, system, config }, refusal, roles };
}

/** A schedule may have messages that cannot be read. */
function readable<T>(replay: () => T): T {
  try {
    return replay();
  } catch (error) {
    if (!isOfClass(error, UnreadableError)) throw error;
    throw new UsageError(`in the failure file's schedule, ${error.message}`);
  }
}

function behavioursOf(service: AnyCampaignService, config: unknown): Behaviours {
  try {
    return service.behaviours(config);
  } catch (error) {
    if (!(error instanceof ZodError)) throw error;
    const issue = firstIssue(error);
    throw new UsageError(`the failure file has no configuration of ${service.name}: ${issue}`);
  }
}
