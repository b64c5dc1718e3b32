/**
 * # The checks of `campaign store`
 *
 * `ServerChecker` checks that the requests of key clients and lock clients are linearizable. After a run, this subclass
 * also checks:
 *
 * - *lock clients*, which use locks, watches and caches, against `locks/properties.ts`. During the run, `checkStep` and
 *   `onOutput` record their calls, the faults and the elections in `timeline`;
 * - *session clients*, which use Redis commands, transactions and users, against the model in `sessions/`;
 * - *ticks*, the requests with which the leader advances the store's time: none may come early.
 */

import { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import {
  type BoundaryViolation,
  LivenessViolation,
  RuntimeViolation,
} from '../../../refinement/framework/violation.ts';
import { formatStepTime } from '../../programs/causes.ts';
import type { ProgramStep, SavedFiles, StepOutput } from '../../programs/worldMessages.ts';
import type { AnyProtocolChange } from '../../simulator/mutation/protocolChanges.ts';
import { CLIENTS, DEPLOYMENTS } from './deployments.ts';
import { eventIn } from './events.ts';
import type { FileCheckers } from './evidence.ts';
import type { LibraryCall } from './locks/calls.ts';
import { type Counterexample, RESILIENCE, SAFETY, TIMELINESS } from './locks/properties.ts';
import { type ObservedCall, Timeline } from './locks/timeline.ts';
import type { ServerScenario } from './scenario.ts';
import { ServerChecker } from './serverChecker.ts';
import { checkSessions } from './sessions/check.ts';
import { SessionFault, StreamFault, sessionHistoryOf } from './sessions/history.ts';
import { projected } from './sessions/projection.ts';
import { findEarlyTick } from './tickCheck.ts';
import { clockRates } from './timeScenario.ts';

export class StoreChecker extends ServerChecker {
  protected readonly timeline: Timeline;
  /** By client and call number. */
  readonly #pendingLockCalls = new Map<string, ObservedCall>();
  readonly #finishedTasks = new Set<string>();
  readonly #countsDeadlines: boolean;

  /**
   * `hasDeadlines` is true if the servers are fast enough for the deadlines of the lock clients. It is `undefined` in a
   * campaign that does not have that check.
   */
  constructor(
    scenario: ServerScenario,
    checkers: FileCheckers,
    change?: AnyProtocolChange,
    hasDeadlines?: boolean,
  ) {
    super(DEPLOYMENTS.store, scenario, checkers, change);
    this.timeline = new Timeline(scenario, hasDeadlines === true);
    this.#countsDeadlines = hasDeadlines !== undefined;
  }

  override checkStep(step: ProgramStep): void {
    const { fault, time, program, sent } = step;
    const { packets, faults } = this.timeline;
    this.timeline.now = time;
    packets.set(program, (packets.get(program) ?? 0) + sent.length);
    if (fault) faults.push(fault);
    super.checkStep(step);
  }

  protected override onOutput(step: ProgramStep, output: StepOutput): void {
    super.onOutput(step, output);
    const { program, time } = step;
    if (eventIn(output)?.type === 'leads') this.timeline.elections.push(time);
    if (output.type === 'observed') this.timeline.log.add(Object(output.value));
    if (output.type === 'reply') this.#evaluateAfterTaskGoals(`${program} ${output.text}`);
    if (!('call' in output) || CLIENTS[program] !== 'locks') return;
    const name = `${program} ${output.call}`;
    const index = this.steps.length - 1;
    if (output.type === 'call') {
      const request = output.value as LibraryCall;
      // A `message` is one request within a library call. It belongs to the history that must be linearizable.
      if (request.op === 'message') return;
      const times = { start: time, end: Number.POSITIVE_INFINITY, steps: [index] };
      const call = {
        ...request,
        ...times,
        client: program,
        text: output.text ?? '',
        isAnswered: false,
      };
      this.timeline.calls.push(call);
      this.#pendingLockCalls.set(name, call);
      return;
    }
    const call = this.#pendingLockCalls.get(name);
    if (call === undefined) return;
    this.#pendingLockCalls.delete(name);
    call.steps.push(index);
    Object.assign(
      call,
      { end: time, text: output.text },
      'value' in output && { isAnswered: true, reply: output.value },
    );
  }

  /** Evaluates coverage goals such as "a lock is acquired after a restore", for each task that has finished. */
  #evaluateAfterTaskGoals(reply: string): void {
    const task = /^operator (restore|replace|upgrade) /.exec(reply)?.[1];
    if (task) this.#finishedTasks.add(task);
    for (const done of this.#finishedTasks) this.goals.evaluate(`after ${done}: ${reply}`);
  }

  override finish(filesOf: (machine: string) => SavedFiles): void {
    this.#checkLockProperties();
    super.finish(filesOf);
    this.#checkTicks();
  }

  #checkTicks(): void {
    const { faults } = this.timeline;
    const early = findEarlyTick(this.steps, clockRates(faults).fastest);
    if (!early) return;
    const [previous = 0, step = 0] = early.steps;
    const failed = "the store's time runs no faster than the servers' clocks";
    const violation = new RuntimeViolation(this.locationOf(step), { failed });
    violation.withDetails(early.lines.map((line) => `    ${line}`));
    this.causes = early.steps;
    this.addEvents(violation, early.server, previous, step);
    throw violation;
  }

  protected override checkHistories(): void {
    super.checkHistories();
    if (this.timeline.scenario.calls.some(({ op }) => op === 'session')) this.#checkSessions();
  }

  #checkLockProperties(): void {
    const { timeline } = this;
    if (this.#countsDeadlines)
      for (const { client, start } of timeline.calls)
        this.waivesIf('lockDeadlines', !timeline.isCalm(client, start));
    for (const [clause, counterexamples] of Object.entries(SAFETY))
      for (const first of counterexamples(this.timeline))
        throw this.#lockViolation(RuntimeViolation, clause, first);
    for (const [clause, counterexamples] of Object.entries(TIMELINESS))
      for (const first of counterexamples(this.timeline))
        throw this.#lockViolation(LivenessViolation, `${clause} while nothing is wrong`, first);
    for (const [clause, counterexamples] of Object.entries(RESILIENCE))
      for (const first of counterexamples(this.timeline))
        throw this.#lockViolation(LivenessViolation, clause, first);
  }

  /** A counterexample lists the calls that violate a property. If it has `due`, a client has missed that deadline. */
  #lockViolation(
    Violation: typeof RuntimeViolation | typeof LivenessViolation,
    failed: string,
    counterexample: Counterexample,
  ): BoundaryViolation {
    const lockCalls = 'due' in counterexample ? counterexample.calls : counterexample;
    this.causes = lockCalls.flatMap(({ steps }) => steps);
    const violation = new Violation(this.locationOf(this.causes.at(-1) ?? 0), { failed });
    const timestamp = (step?: number) =>
      step === undefined ? 'the end' : formatStepTime(this.steps, step);
    violation.details = lockCalls.map(
      ({ client, text, steps: [start, end] }) =>
        `    ${client}, from ${timestamp(start)} to ${timestamp(end)}: ${text}`,
    );
    const last = lockCalls.at(-1) as ObservedCall;
    if ('due' in counterexample) {
      const { client, due } = counterexample;
      this.addContact(violation, { client, from: last.start, until: due });
    } else if (last.op === 'isHeld') {
      // `isHeld` is also recorded as a request, so the history of requests can explain the violation.
      const request = [...this.calls.values()].find(
        ({ startStep, text }) =>
          startStep === last.steps[0] && text?.startsWith(`message isHeld of lock "${last.key}"`),
      );
      const history = this.histories().findLast(({ calls }) =>
        calls.some(({ original }) => original === request),
      );
      if (history) this.addDiagnosis(violation, history, request);
    }
    return violation;
  }

  #checkSessions(): void {
    const { limits = {}, sessions } = this.timeline.scenario.setup;
    const login = sessions?.login ?? 'none';
    const history = { login, limits, ...sessionHistoryOf(this.steps, [...this.calls.values()]) };
    this.waivesIf('foreignKeys', projected(history).isPartial === true);
    for (const { request, startStep } of history.calls)
      if (request.op === 'redis') this.waivesIf('disconnection', startStep >= history.calmUntil);
    try {
      const isDecided = checkSessions(history, (goal) => this.goals.evaluate(`judge ${goal}`));
      this.addStats({ calls: history.calls.length, undecided: Number(!isDecided) });
    } catch (error) {
      if (!(error instanceof SessionFault)) throw error;
      this.causes = error.steps;
      const violation = new HistoryViolation(
        this.locationOf(error.steps[0] ?? 0),
        { failed: error.message },
        error.detail.map((line) => `    ${line}`),
      );
      const [until = 0, from = until] = error.steps.map((step) => this.steps[step]?.time);
      if (error instanceof StreamFault)
        this.addContact(violation, { client: violation.place.host, from, until });
      throw violation;
    }
  }
}
