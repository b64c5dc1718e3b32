/**
 * # The checks of a coordination campaign
 *
 * Every call and every program ends soon after the last fault. The calls have the properties of `properties.ts`, and
 * their requests are linearizable. Some behaviours begin by comparing the state machine with its specification.
 */
import { LEADER_LINE } from '../../../impl/main/rsl/server.ts';
import {
  type BoundaryViolation,
  LivenessViolation,
  RuntimeViolation,
} from '../../../refinement/framework/violation.ts';
import { StoreCalls } from '../../../refinement/rsl/histories/store.ts';
import { formatMoment } from '../../programs/causes.ts';
import type { EncodedHistory } from '../../programs/history.ts';
import { type CheckSummary, ProgramChecker } from '../../programs/programChecker.ts';
import type { ProgramStep, StepOutput } from '../../programs/worldMessages.ts';
import type { HistoryCheckStats } from '../../simulation/clients/historyRecorder.ts';
import { Random } from '../../simulation/random.ts';
import { checkApplication } from '../apps/guidedTrials.ts';
import { SERVER_ROLES } from '../servers/serverChecker.ts';
import { clockRates } from '../servers/timeScenario.ts';
import { ADMIN, CLIENTS, type LibraryCall } from './deployment.ts';
import { GOALS, UNMET_GOALS } from './goals.ts';
import { type Counterexample, overdue, RESILIENCE, SAFETY, TIMELINESS } from './properties.ts';
import type { CoordinationScenario } from './scenario.ts';
import { type ObservedCall, Timeline } from './timeline.ts';

/** The time for recovery after the last fault. It covers the back-off of elections and connections. */
const RECOVERY_MS = 30_000;
/** Many times the steps of the longest correct behaviour. */
const MAX_STEPS = 50_000;

export class CoordinationChecker extends ProgramChecker {
  protected override readonly roles = SERVER_ROLES;
  readonly #timeline: Timeline;
  /** Keyed like `calls`. */
  readonly #pending = new Map<string, ObservedCall>();
  readonly #running = new Set<string>();
  #printed = '';
  #isOver = false;
  #historyStats: HistoryCheckStats | undefined;

  constructor(scenario: CoordinationScenario) {
    super();
    this.#timeline = new Timeline(scenario);
  }

  override checkStep(step: ProgramStep): void {
    const { fault, time, program, action } = step;
    this.#timeline.now = time;
    const { packets } = this.#timeline;
    packets.set(program, (packets.get(program) ?? 0) + step.sent.length);
    if (fault) this.#timeline.faults.push(fault);
    if (action === 'start' && CLIENTS.includes(program)) this.#running.add(program);
    super.checkStep(step);
    const { applicationSeed } = this.#timeline.scenario;
    if (this.steps.length === 1 && applicationSeed !== undefined)
      checkApplication('store', new Random(applicationSeed));
    if (this.steps.length > MAX_STEPS)
      throw this.runtimeViolation('programs do not exchange messages in a busy loop', []);
  }

  protected onOutput({ program, time }: ProgramStep, output: StepOutput): void {
    if (output.type === 'line') {
      this.#printed += `${output.text}\n`;
      // The hand-over at the end, when the servers are stopped, does not count.
      if (output.text === LEADER_LINE && this.#running.size > 0)
        this.#timeline.elections.push(time);
    }
    if (output.type === 'exit') {
      if (output.code !== 0 && output.signal !== 'SIGTERM')
        throw this.runtimeViolation('after SIGTERM a server ends with exit code 0', output.detail);
      this.#running.delete(program);
      this.#isOver ||= program === ADMIN;
    }
    if (!('call' in output)) return;
    const name = `${program} ${output.call}`;
    const step = this.steps.length - 1;
    if (output.type === 'call') {
      const request = output.value as LibraryCall;
      if (request.op === 'message') return;
      this.calls.delete(name);
      const times = { start: time, end: Number.POSITIVE_INFINITY, steps: [step] };
      const call = {
        ...request,
        ...times,
        client: program,
        text: output.text ?? '',
        isAnswered: false,
      };
      this.#timeline.calls.push(call);
      this.#pending.set(name, call);
      return;
    }
    if (output.type === 'failure' && output.hadNoEffect) this.calls.delete(name);
    const call = this.#pending.get(name);
    if (call === undefined) return;
    this.#pending.delete(name);
    call.steps.push(step);
    Object.assign(
      call,
      { end: time, text: output.text },
      'value' in output && { isAnswered: true, reply: output.value },
    );
  }

  advanceTo(time: number): number | undefined {
    if (this.#isOver) return undefined;
    if (time < this.#timeline.scenario.healsAt + RECOVERY_MS) return Number.POSITIVE_INFINITY;
    this.#checkProperties();
    const stuck = [...this.#pending.values()].filter(
      ({ client }) => client === ADMIN || this.#running.has(client),
    );
    // The oldest call is the offending one, since the others may be waiting for it.
    if (stuck[0]) {
      const counterexample = overdue(stuck[0], time, stuck.toReversed());
      throw this.#violation(
        LivenessViolation,
        'every call ends once the network works',
        counterexample,
      );
    }
    const [host = ADMIN] = this.#running;
    const failed = 'a program ends when it has closed its client';
    throw new LivenessViolation({ host, step: this.steps.length, action: 'wait' }, { failed });
  }

  finish(): void {
    this.#checkProperties();
    // Shrinking ends behaviours early.
    if (this.#isOver) this.#historyStats = this.checkHistory(this.#history());
  }

  #history(): EncodedHistory {
    const { fastest } = clockRates(this.#timeline.faults);
    const { changedValueBytes } = this.#timeline.scenario.coordination.limits;
    return {
      newModel: () => new StoreCalls(1 / fastest, changedValueBytes),
      calls: [...this.calls.values()].map((original) => ({
        original,
        request: (original.request as LibraryCall).value ?? '',
        reply: original.reply as string | undefined,
      })),
    };
  }

  #checkProperties(): void {
    for (const [clause, counterexamples] of Object.entries(SAFETY))
      for (const calls of counterexamples(this.#timeline))
        throw this.#violation(RuntimeViolation, clause, calls);
    for (const [clause, counterexamples] of Object.entries(TIMELINESS))
      for (const calls of counterexamples(this.#timeline))
        throw this.#violation(LivenessViolation, `${clause} while nothing is wrong`, calls);
    for (const [clause, counterexamples] of Object.entries(RESILIENCE))
      for (const calls of counterexamples(this.#timeline))
        throw this.#violation(LivenessViolation, clause, calls);
  }

  #violation(
    Violation: typeof RuntimeViolation | typeof LivenessViolation,
    failed: string,
    counterexample: Counterexample,
  ): BoundaryViolation {
    const calls = 'due' in counterexample ? counterexample.calls : counterexample;
    this.causes = calls.flatMap(({ steps }) => steps);
    const violation = new Violation(this.locationOf(this.causes.at(-1) ?? 0), { failed });
    const moment = (step?: number) =>
      step === undefined ? 'the end' : formatMoment(this.steps, step);
    violation.story = calls.map(
      ({ client, text, steps: [start, end] }) =>
        `    ${client}, from ${moment(start)} to ${moment(end)}: ${text}`,
    );
    const last = calls.at(-1) as ObservedCall;
    if ('due' in counterexample) {
      const { client, due } = counterexample;
      this.addContact(violation, { client, from: last.start, until: due });
    } else if (last.op === 'isHeld') {
      // The history records the same check as a request.
      const check = [...this.calls.values()].find(
        ({ startStep, text }) =>
          startStep === last.steps[0] && text?.startsWith(`message isHeld of lock "${last.key}"`),
      );
      this.addDiagnosis(violation, this.#history(), check);
    }
    return violation;
  }

  summary(): CheckSummary {
    const goals = Object.entries(GOALS).map(([name, { isMet }]) => [
      name,
      isMet(this.#timeline, this.#printed),
    ]);
    return {
      checked: {},
      sometimes: { ...UNMET_GOALS, ...Object.fromEntries(goals) },
      promise: 'kept',
      testimony: this.#historyStats,
    };
  }
}
