/**
 * # Rerunning a failure
 *
 * Reruns the behaviour in a failure file against the current code, and records it.
 */

import { UnreadableError } from '../../../impl/framework/json.ts';
import { firstIssue } from '../../../impl/support/firstIssue.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { z } from '../../../impl/zod.ts';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { withDependencies } from '../../record/dependencies.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import type { Plan } from '../../simulator/faults/plan.ts';
import { isOfClass } from '../../simulator/isOfClass.ts';
import {
  isTerminationClause,
  RERUN_STEP_TIMEOUT_MS,
} from '../../simulator/supervision/stepTimeout.ts';
import type { Behaviours } from '../behaviour/behaviour.ts';
import { findNondeterminism } from '../behaviour/determinism.ts';
import { type CampaignFailure, isPlanned } from '../behaviour/failure.ts';
import type { BehaviourOutcome } from '../behaviour/outcome.ts';
import type { AnyCampaignService } from '../services.ts';

/** The record and verdict of a behaviour that was rerun. */
export interface Rerun {
  readonly record: BehaviourRecord;
  readonly violation: BoundaryViolation | undefined;
  /** For a determinism violation, how the runs differ. */
  readonly differs?: CampaignFailure['refusal'] | undefined;
  /** The role of each participant, by name. */
  readonly roles: ReadonlyMap<string, string>;
}

export interface RerunOptions {
  /** Runs the original behaviour instead of the shrunk one. */
  readonly full?: boolean | undefined;
  /** Adds each step's dependencies to the record, which is slow. */
  readonly why?: boolean | undefined;
}

/** Reruns a failure's behaviour. Throws a UsageError if the file does not match the service. */
export function rerun(
  service: AnyCampaignService,
  failure: CampaignFailure,
  { full: wantsFull = false, why = false }: RerunOptions = {},
): Rerun {
  const { plan, config, foundIn = config, refusal: violation } = failure;
  const schedule = scheduleOf(failure);
  // A counterexample from the explorer is already complete, and has no plan.
  const full = wantsFull && isPlanned(failure);
  const runConfig = full ? foundIn : config;
  const behaviours = behavioursOf(service, runConfig);
  const isNondeterministic = violation.boundary === 'determinism';
  const stepTimeoutMs = isTerminationClause(violation.clause) ? RERUN_STEP_TIMEOUT_MS : undefined;
  const outcome =
    schedule === undefined || full || isNondeterministic
      ? behaviours.run(plan, { record: true, stepTimeoutMs })
      : rejectUnreadable(() =>
          behaviours.replay(schedule, { record: true, stepTimeoutMs, asWritten: true }),
        );
  const result = toRerun(service, runConfig, outcome);
  const differs = isNondeterministic ? findNondeterminism(behaviours, plan) : undefined;
  if (differs === undefined) {
    const { protocol, refinement } = behaviours;
    if (!why || protocol === undefined) return result;
    return { ...result, record: withDependencies(result.record, protocol, refinement) };
  }
  const { boundary, clause, message } = differs;
  const record = { ...result.record, violation: { boundary, reason: { failed: clause }, message } };
  return { ...result, record, differs };
}

/** Version 1 had no retry in its liveness check. One could unblock the hosts, and so hide the saved violation. */
function scheduleOf({ version, schedule }: CampaignFailure): CampaignFailure['schedule'] {
  if (version !== 1 || schedule?.thenFair === undefined) return schedule;
  const thenFair = { ...schedule.thenFair, isWithoutRetry: true };
  return { ...schedule, thenFair };
}

/** Runs a plan and returns the record, whether or not there is a violation. */
export function recordOfPlan(
  service: AnyCampaignService,
  config: unknown,
  plan: Plan,
): BehaviourRecord {
  const outcome = behavioursOf(service, config).run(plan, { record: true });
  return toRerun(service, config, outcome).record;
}

function toRerun(
  { name: system }: AnyCampaignService,
  config: unknown,
  { record, violation, roles = new Map() }: BehaviourOutcome,
): Rerun {
  if (record === undefined) throw new Error(`no record was made of a behaviour of ${system}`);
  return { record: { ...record, system, config }, violation, roles };
}

/** Reports an unreadable message in the schedule as a UsageError. */
function rejectUnreadable<T>(replay: () => T): T {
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
    if (!(error instanceof z.ZodError)) throw error;
    const issue = firstIssue(error);
    throw new UsageError(`the failure file has no configuration of ${service.name}: ${issue}`);
  }
}
