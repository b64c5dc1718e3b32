/**
 * # The outcome of one behaviour
 *
 * A behaviour ends in one of four ways, which `end` tells apart. Every case also has the behaviour's counts, and the
 * outputs that the caller requested.
 */
import type { MonitorStats } from '../../../refinement/framework/monitor.ts';
import type { Boundary, BoundaryViolation } from '../../../refinement/framework/violation.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import type { TranscriptStep } from '../../record/transcript.ts';
import type { HistoryCheckStats } from '../../simulator/clients/historyRecorder.ts';
import type { Counter } from '../../simulator/faults/counters.ts';
import { emptyFaultCounts, type FaultCounts } from '../../simulator/faults/faults.ts';
import type { LeapVerdict } from '../../simulator/faults/overflows.ts';
import type { LivenessResult } from '../../simulator/liveness.ts';
import type { Occasions, Waiver } from '../../simulator/waivers.ts';
import type { AimCounts } from '../coverage/coverage.ts';
import type { ExerciseCounts } from '../coverage/gaps.ts';
import type { Schedule } from './schedule.ts';
import type { SentLinks } from './shrinkEvents.ts';

export type BehaviourOutcome = BehaviourEnd & BehaviourCounts & BehaviourOutputs;

export type BehaviourEnd = Completed | CutShort | Violated | ViolatedFromArbitraryState;

/** The behaviour ran to its end, and no check failed. */
interface Completed {
  readonly end: 'completed';
  readonly violation: undefined;
  /** The result of the liveness check, if there was one. */
  readonly liveness: LivenessResult | undefined;
  readonly endedAfter: undefined;
}

/** The behaviour reached no more rare states, so it was stopped before its liveness check. No check failed. */
interface CutShort {
  readonly end: 'cutShort';
  readonly violation: undefined;
  readonly liveness: undefined;
  /** A plan with this many steps reproduces it. */
  readonly endedAfter: number;
}

/** A check of the behaviour failed. */
interface Violated {
  readonly end: 'violated';
  readonly violation: BoundaryViolation;
  /** The result of a liveness check that ended before the violation. */
  readonly liveness: LivenessResult | undefined;
  /** Set if the behaviour was cut short, and its final checks then failed. */
  readonly endedAfter: number | undefined;
}

/** A single step from an arbitrary state failed a check, before the behaviour began. There are no events to shrink. */
interface ViolatedFromArbitraryState {
  readonly end: 'violatedFromArbitraryState';
  readonly violation: BoundaryViolation;
  readonly liveness: undefined;
  readonly endedAfter: undefined;
}

/** What the behaviour did and checked. A campaign sums these in its tally. */
export interface BehaviourCounts {
  readonly seen: MonitorStats;
  /** The host's action at which the behaviour ended, because B1 could neither explain nor refuse it. */
  readonly undecidedAction?: string;
  /** Single steps from arbitrary states that were checked as well. */
  readonly anyStateSteps: number;
  readonly faults: FaultCounts;
  /** Faults that could not occur, because they need packets that were never sent. */
  readonly ruledOut?: readonly string[];
  /** The counters of the counting phase, if there was one. */
  readonly counters?: readonly Counter[];
  /** Set if a counter was raised. It keeps the hosts alive, so that their memory can be measured. */
  readonly leaps?: LeapVerdict & { hasSkippedBound(): boolean };
  /** Whether each coverage goal was met. */
  readonly sometimes: Readonly<Record<string, boolean>>;
  /** The checks that were skipped. */
  readonly waived?: readonly Waiver[] | undefined;
  /** How often the checks that have waivers were applied and waived. */
  readonly occasions?: readonly Occasions[] | undefined;
  /** The useful work that was done, if the system counts it. */
  readonly work?: Readonly<Record<string, number>> | undefined;
  /** The number of checks at each required boundary, or NaN if it has no checker. Absent if unknown. */
  readonly checked?: Readonly<Partial<Record<Boundary, number>>>;
  /** Coverage counts of described programs, if the behaviour is part of a campaign. */
  readonly exercised?: ExerciseCounts | undefined;
  readonly aimed?: AimCounts | undefined;
  /** The number of requests checked against the application that the hosts run (B6). */
  readonly requests: number;
  /** The result of checking the client history, or `undefined` if there were no clients. */
  readonly historyStats: HistoryCheckStats | undefined;
  /** How often each action was tried and found disabled. */
  readonly disabled: Readonly<Record<string, number>>;
  /** How often each guard clause disabled its action. */
  readonly clauses: Readonly<Record<string, number>>;
}

/** What a run produces only on request. Otherwise these fields are empty or absent. */
interface BehaviourOutputs {
  /** Equal for equal behaviours. */
  readonly digest: string;
  /** The events that actually occurred. */
  readonly schedule: Schedule | undefined;
  /** For each event of a replayed schedule, the links on which it sent packets. */
  readonly sent?: readonly SentLinks[];
  /** For each event of a replayed schedule, the payload of the packet that it received, if any. */
  readonly received?: readonly unknown[];
  /** For each event of a replayed schedule, the action of the latest step after it. */
  readonly actions?: readonly string[];
  /** The complete behaviour. */
  readonly record?: BehaviourRecord;
  /** For each event of the schedule, the number of the record's steps before it. */
  readonly stepsBefore?: readonly number[];
  /** The role of each participant of the record, by name. */
  readonly roles?: ReadonlyMap<string, string>;
  /** The steps in human-readable form, one per line. */
  readonly transcript: readonly TranscriptStep[];
  /** Plain data for the systematic search that planned the behaviour. */
  readonly feedback?: unknown;
}

/** Returns the case of a behaviour that has begun. */
export function endOf(
  violation: BoundaryViolation | undefined,
  liveness?: LivenessResult,
  endedAfter?: number,
): BehaviourEnd {
  if (violation !== undefined) return { end: 'violated', violation, liveness, endedAfter };
  if (endedAfter !== undefined)
    return { end: 'cutShort', violation, liveness: undefined, endedAfter };
  return { end: 'completed', violation, liveness, endedAfter };
}

export const violatedFromArbitraryState = (violation: BoundaryViolation): BehaviourEnd => ({
  end: 'violatedFromArbitraryState',
  violation,
  liveness: undefined,
  endedAfter: undefined,
});

/** The outcome of a behaviour without steps. */
export const emptyOutcome = (end: BehaviourEnd): BehaviourOutcome => ({
  ...end,
  seen: { steps: 0, specSteps: 0, messages: 0, packets: 0, actions: {} },
  anyStateSteps: 0,
  faults: emptyFaultCounts(),
  sometimes: {},
  requests: 0,
  historyStats: undefined,
  disabled: {},
  clauses: {},
  digest: '',
  schedule: undefined,
  transcript: [],
});
