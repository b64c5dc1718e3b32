/**
 * # One run of a behaviour: its schedule, its digest, its record and its outcome
 *
 * The events come from a random plan (`simulate`), a recorded schedule (`replay`) or a callback (`drive`). Each of
 * these methods returns a violation in its outcome, instead of throwing it.
 */

import { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import {
  BoundaryViolation,
  type StepLocation,
  UndecidedStep,
} from '../../../refinement/framework/violation.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { Hasher } from '../../../spec/framework/support/fingerprint.ts';
import { BehaviourRecorder } from '../../record/behaviourRecorder.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { transcriptOf } from '../../record/transcript.ts';
import { emptyFaultCounts, type FaultCounts, NO_FAULTS } from '../../simulator/faults/faults.ts';
import {
  errorAsViolation,
  judgeAfterLeaps,
  type LeapVerdict,
} from '../../simulator/faults/overflows.ts';
import type { HealPlan, Plan } from '../../simulator/faults/plan.ts';
import type { StateCoverage } from '../../simulator/goals/stateCoverage.ts';
import type { LivenessResult } from '../../simulator/liveness.ts';
import { Random } from '../../simulator/random.ts';
import { Simulation } from '../../simulator/simulation.ts';
import {
  NonTerminationError,
  nonTerminationViolation,
  TimedAttempts,
} from '../../simulator/supervision/stepTimeout.ts';
import type { SimWorld, StepReport } from '../../simulator/world.ts';
import type { SimPacket, WorldEvent } from '../../simulator/worldEvent.ts';
import type { CampaignOptions } from '../generation/settings.ts';
import {
  type BehaviourEnd,
  type BehaviourOutcome,
  endOf,
  violatedFromArbitraryState,
} from './outcome.ts';
import {
  type BehaviourStart,
  replaySchedule,
  replayStart,
  type Schedule,
  type ScheduledEvent,
  toScheduledEvent,
} from './schedule.ts';
import { linkOf } from './shrinkEvents.ts';

/** Options for one run, including which outputs to produce besides the verdict. */
export interface BehaviourRunOptions {
  /** The options of the campaign that the behaviour is part of. */
  readonly campaign?: CampaignOptions;
  /** Events that precede those of a plan. */
  readonly start?: BehaviourStart;
  readonly digest?: boolean;
  /** The same run has passed before, and only its digest is needed. */
  readonly isRepeat?: boolean;
  readonly schedule?: boolean;
  readonly record?: boolean;
  readonly transcript?: boolean;
  /**
   * Replays a schedule literally, even if it is not a possible behaviour. In failure files of earlier releases, clocks
   * can go backwards without a restart.
   */
  readonly asWritten?: boolean;
  /**
   * Replays a schedule leniently. For each event it has a payload from `received`, and the event receives the packet
   * that is most like it. Hosts wait for timers that are not yet due.
   */
  readonly wanted?: readonly unknown[] | undefined;
  /**
   * The violation of an earlier run. B1 searches only briefly before it reports the same clause at the same step of a
   * plan, or at the last event of a schedule. Unless the behaviour is the same, that verdict must be confirmed.
   */
  readonly presumed?: { readonly clause: string; readonly place?: StepLocation } | undefined;
  /** Runs an implementation without disks, which is faster. Its hosts cannot restart then. */
  readonly withoutDisks?: boolean;
  /** Records which states are reached, and may cut the behaviour short. */
  readonly coverage?: StateCoverage | undefined;
  /** Aborts the run, which then throws `Stopped` instead of returning an outcome. */
  readonly signal?: Pick<AbortSignal, 'aborted'> | undefined;
  /**
   * The step timeout in milliseconds. A step that exceeds it is reported as non-terminating; without a timeout it
   * hangs. A behaviour that is merely long, or runs on a busy machine, is retried with more time.
   */
  readonly stepTimeoutMs?: number | undefined;
}

/** Drives a world event by event. It may end with `heal`, which checks liveness as at the end of a random behaviour. */
export type Driver = <Payload, P extends SimPacket<Payload>>(
  world: SimWorld<Payload, P>,
  heal: (seed: number, clocks: readonly number[]) => void,
) => void;

export class BehaviourRun<Payload, P extends SimPacket<Payload>> {
  readonly #world: SimWorld<Payload, P>;
  readonly #options: BehaviourRunOptions;
  readonly #digest: Digest | undefined;
  readonly #events: ScheduledEvent[] | undefined;
  /** For each event of a replayed schedule, the links on which it sent packets. */
  #sent: string[][] | undefined;
  #received: unknown[] | undefined;
  /** The action of the latest step before each event of a replayed schedule. */
  #actionsBefore: string[] | undefined;
  readonly #recorder: BehaviourRecorder<Payload, P> | undefined;
  readonly #stepsBefore: number[] = [];
  #anyStateSteps = 0;
  /** The events until the network healed, and the parameters that determine the rest. */
  #scheduleAtHeal: Schedule | undefined;
  /** The latest event and its wall-clock time. */
  #latestEvent: WorldEvent<P> | undefined;
  #verdict: LeapVerdict = {};
  #undecidedAction: string | undefined;
  #latestEventAt = 0;
  #eventCount = 0;
  readonly #attempts: TimedAttempts | undefined;

  constructor(world: SimWorld<Payload, P>, options: BehaviourRunOptions, attempts?: TimedAttempts) {
    this.#attempts = attempts;
    this.#world = world;
    this.#options = options;
    this.#digest = options.digest ? new Digest() : undefined;
    this.#events = options.schedule ? [] : undefined;
    this.#recorder =
      options.record || options.transcript ? new BehaviourRecorder(world) : undefined;
    this.#listen(options);
  }

  simulate(plan: Plan): BehaviourOutcome {
    const { signal, coverage, start, presumed } = this.#options;
    this.#world.coverage = coverage;
    if (presumed?.place)
      this.#world.monitor.presumed = { step: presumed.place.step, clause: presumed.clause };
    const hasStalled = coverage && ((steps: number) => coverage.hasStalled(steps));
    const simulation = new Simulation(this.#world, plan, signal, hasStalled);
    simulation.onHeal = (fairness) => this.#recordHeal(fairness);
    simulation.onResume = (now) => this.#recorder?.onFaultsResumed(now);
    let hasStarted = false;
    const violation = this.#catchViolation(() => {
      this.#checkArbitraryStates(plan);
      hasStarted = true;
      if (start) simulation.continueFrom(start.clocks, replayStart(this.#world, start));
      try {
        simulation.run();
      } catch (error) {
        throw plan.counting ? errorAsViolation(error, this.#world) : error;
      }
    });
    const { faults, livenessResult, endedAfter, counted } = simulation;
    const end =
      violation && !hasStarted
        ? violatedFromArbitraryState(violation)
        : endOf(violation, livenessResult, endedAfter);
    const ruledOut = simulation.traffic.ruledOut().filter((fault) => faults[fault] === 0);
    const { limit } = this.#verdict;
    const hasSkippedBound = () => Boolean(limit && counted?.phase.hasSkippedBound?.(limit));
    return {
      ...this.#outcome(end, faults),
      ruledOut,
      ...(counted && { counters: counted.counters }),
      ...(this.#world.raises.length > 0 && { leaps: { ...this.#verdict, hasSkippedBound } }),
    };
  }

  replay(schedule: Schedule): BehaviourOutcome {
    this.#sent = this.#events && [];
    this.#received = this.#events && [];
    this.#actionsBefore = this.#events && [];
    let liveness: LivenessResult | undefined;
    const violation = this.#catchViolation(() => {
      const onHeal = (fairness: HealPlan) => this.#recordHeal(fairness);
      const onSent = ({ src, dst }: P) => this.#sent?.at(-1)?.push(linkOf(src, dst));
      const { signal, asWritten, wanted, presumed } = this.#options;
      liveness = replaySchedule(this.#world, schedule, {
        onHeal,
        onSent,
        signal,
        asWritten,
        wanted,
        presumed: presumed?.clause,
      });
    });
    return this.#outcome(endOf(violation, liveness), emptyFaultCounts());
  }

  drive(driver: Driver): BehaviourOutcome {
    let liveness: LivenessResult | undefined;
    const heal = (seed: number, clocks: readonly number[]): void => {
      const plan = { seed, steps: 0, faults: NO_FAULTS };
      const simulation = new Simulation(this.#world, plan, this.#options.signal);
      simulation.onHeal = (fairness) => this.#recordHeal(fairness);
      simulation.continueFrom(clocks, []);
      simulation.run();
      liveness = simulation.livenessResult;
    };
    const violation = this.#catchViolation(() => driver(this.#world, heal));
    return this.#outcome(endOf(violation, liveness), emptyFaultCounts());
  }

  /** Returns the violation that `run` throws, if it counts. Throws `AttemptTimeoutError` if the run needs more time. */
  #catchViolation(run: () => void): BoundaryViolation | undefined {
    const violation = this.#runWithTimeout(run);
    if (violation instanceof UndecidedStep) {
      // No search covers the distance of a leap. What is suspected then may lead to a limit, but never counts itself.
      const verdict = judgeAfterLeaps(violation.suspected, this.#world);
      if (verdict.violation === undefined) this.#verdict = verdict;
      else this.#undecidedAction = violation.place.action;
      return undefined;
    }
    this.#verdict = judgeAfterLeaps(violation, this.#world);
    return this.#verdict.violation;
  }

  #runWithTimeout(run: () => void): BoundaryViolation | undefined {
    const { stepTimeoutMs } = this.#options;
    if (stepTimeoutMs === undefined) return catchViolation(run);
    const attempts = this.#attempts ?? new TimedAttempts(stepTimeoutMs);
    const progress = () => ({ steps: this.#eventCount, at: this.#latestEventAt });
    try {
      return catchViolation(() => attempts.run(run, progress));
    } catch (error) {
      if (!(error instanceof NonTerminationError)) throw error;
    }
    const world = this.#world;
    return nonTerminationViolation(world.level, world.stuck?.() ?? this.#latestLocation());
  }

  #latestLocation(): StepLocation {
    const { names, seen } = this.#world;
    const event = this.#latestEvent;
    const host = event && 'host' in event ? (names[event.host] ?? '') : '';
    return { host, step: seen.steps, action: 'does not return' };
  }

  #recordHeal(fairness: HealPlan): void {
    this.#recorder?.onNetworkHealed(fairness);
    const { clocks, time } = this.#world;
    this.#scheduleAtHeal = this.#events && {
      events: [...this.#events],
      thenFair: fairness,
      ...(clocks && { healsAt: time }),
    };
  }

  /** Checks single steps from arbitrary states before the behaviour starts. They do not count as its steps. */
  #checkArbitraryStates({ seed }: Plan): void {
    const recorder = this.#recorder;
    // The record keeps only the latest of these steps, and none if they all pass.
    const recordStep = (step: StepReport<Payload>): void => {
      recorder?.clear();
      recorder?.told(step);
    };
    this.#anyStateSteps = this.#world.warmUp(new Random(seed), recorder && recordStep);
    recorder?.clear();
  }

  #outcome(end: BehaviourEnd, faults: FaultCounts): BehaviourOutcome {
    const { violation, liveness } = end;
    const world = this.#world;
    const requests = world.requests();
    const { premises } = world;
    // A run that failed or was cut short may lack a liveness check. In any other, that means a missing checker (NaN).
    const undecidedAction = this.#undecidedAction;
    const isLivenessAccountedFor =
      end.end !== 'completed' || (liveness ?? undecidedAction) !== undefined;
    const checked = {
      ...world.monitor.checked,
      B6: requests,
      B7: world.historyStats?.calls,
      liveness: isLivenessAccountedFor ? Number(liveness === 'kept') : undefined,
    };
    // The history checker does not know the hosts' step count.
    if (violation instanceof HistoryViolation) {
      violation.place = { ...violation.place, step: world.seen.steps };
    }
    const record = this.#recorder?.finish(violation);
    return {
      ...end,
      seen: world.seen,
      ...(undecidedAction !== undefined && { undecidedAction }),
      anyStateSteps: this.#anyStateSteps,
      faults,
      sometimes: world.sometimes(),
      ...(premises && { exercised: { expected: premises } }),
      ...world.waived.summary(),
      work: world.usefulWork,
      checked: Object.fromEntries(
        world.boundaries.map((each) => [each, checked[each] ?? Number.NaN]),
      ),
      requests: requests || 0,
      historyStats: world.historyStats,
      disabled: world.disabled(),
      clauses: world.clauses(),
      digest: this.#digest?.value ?? '',
      // Events after healing are determined by those before, so they are omitted.
      schedule:
        violation?.boundary === 'liveness'
          ? this.#scheduleAtHeal
          : this.#events && { events: this.#events },
      ...(this.#sent && { sent: this.#sent }),
      ...(this.#received && { received: this.#received }),
      ...(this.#actionsBefore && { actions: [...this.#actionsBefore, world.lastAction].slice(1) }),
      ...(this.#events && record && { stepsBefore: this.#stepsBefore }),
      transcript: this.#options.transcript && record ? transcriptOf(record) : [],
      ...(record && { record, roles: this.#roles(record) }),
    };
  }

  /** The role of each participant, by name. */
  #roles({ participants }: BehaviourRecord): ReadonlyMap<string, string> {
    const { roles, names, strangers } = this.#world;
    const known = new Map([
      ...names.map((name) => [name, 'server'] as const),
      ...strangers.map((name) => [name, 'stranger that forges messages'] as const),
      ...roles,
    ]);
    const others = participants.filter(({ name }) => !known.has(name));
    return new Map([...known, ...others.map(({ name }) => [name, 'client'] as const)]);
  }

  /** Installs a listener only if an option needs it, because listening slows the run. */
  #listen(options: BehaviourRunOptions): void {
    const digest = this.#digest;
    const recorder = this.#recorder;
    const isTimed = options.stepTimeoutMs !== undefined;
    if (!options.schedule && recorder === undefined && digest === undefined && !isTimed) return;
    const world = this.#world;
    world.listener = {
      event: (event) => {
        if (isTimed) {
          this.#latestEvent = event;
          this.#eventCount++;
          this.#latestEventAt = performance.now();
        }
        this.#events?.push(toScheduledEvent(event, world));
        if (recorder !== undefined) this.#stepsBefore.push(recorder.count);
        this.#sent?.push([]);
        this.#actionsBefore?.push(world.lastAction);
        this.#received?.push(event.type === 'step' ? event.packet?.msg : undefined);
        if (event.type === 'send') digest?.packet(event.packet);
        recorder?.event(event);
      },
      // `told` precedes the check of a step, and `passed` follows its success. `passes` advances virtual time.
      told: (step) => {
        digest?.step(step);
        recorder?.told(step);
      },
      passed: (choices) => recorder?.passed(choices),
      sent: (packets) => recorder?.sent(packets),
      fault: (fault) => recorder?.fault(fault),
      passes: (time) => recorder?.passes(time),
    };
  }
}

/**
 * A hash of a behaviour. Barring collisions, two behaviours have the same digest only if their steps and packets are
 * identical and in the same order. Used to check that a seed always produces the same behaviour.
 */
export class Digest {
  readonly #hasher = new Hasher();

  get value(): string {
    const toHex = (word: number): string => word.toString(16).padStart(8, '0');
    const { hi, lo } = this.#hasher.digest();
    return toHex(hi) + toHex(lo);
  }

  step({ host, action, packet, now, choice, step: { sends } }: StepReport<unknown>): void {
    this.#hasher.word(host).add(action).add(now).add(choice);
    if (packet !== undefined) this.packet(packet);
    this.#hasher.word(sends.length);
    for (const sent of sends) this.packet(sent);
  }

  packet({ src, dst, msg }: Packet<unknown>): void {
    this.#hasher.add(src).add(dst).add(msg);
  }
}

// Helpers that turn a thrown violation into a return value.

/** Returns the violation that `run` throws, if any. Rethrows other errors. */
export const catchViolation = (run: () => void): BoundaryViolation | undefined =>
  resultOrViolation(() => {
    run();
    return undefined;
  });

/** Returns the result of `run`, or the violation that it throws. Rethrows other errors. */
export function resultOrViolation<Result>(run: () => Result): Result | BoundaryViolation {
  try {
    return run();
  } catch (error) {
    if (error instanceof BoundaryViolation) return error;
    throw error;
  }
}
