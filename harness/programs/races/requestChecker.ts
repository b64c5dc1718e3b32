/**
 * # Records the outcome of `requests`, and ends a behaviour when it is complete
 *
 * The outcome has the responses, the databases' contents and the calls to other programs. `serialCheck.ts` judges it.
 * The only check added here is that a *burst*, many equal requests at once, makes progress.
 */
import { UsageError } from '../../../impl/support/usageError.ts';
import { type AddCount, errorKey, type FunctionCounts } from '../../campaign/coverage/gaps.ts';
import { accessOf } from '../../record/accesses.ts';
import { TOO_LARGE_REASON } from '../databases/wire/contents.ts';
import type { ResolvedDescription } from '../description.ts';
import type { ClientCall } from '../history.ts';
import type { CheckSummary } from '../programChecker.ts';
import type { HttpRequest } from '../programDescription.ts';
import type { DeploymentScenario } from '../scenario.ts';
import { SpecChecker } from '../specChecker.ts';
import type { GateReport, ProgramStep, RecordedTimer, StepOutput } from '../worldMessages.ts';
import { minStallMs, stallViolation } from './burst.ts';
import { serverOf } from './checkRequests.ts';
import { type Effects, effectsOf, type ReceivedCall } from './effects.ts';
import { messageEffectsOf } from './messageEffects.ts';
import { type Outcome, routeOf } from './outcomes.ts';
import { countTimers } from './pendingTimers.ts';
import { countRequests, isAsIntended, problemOf } from './requestGaps.ts';
import {
  type HttpExchange,
  isRequest,
  type PlannedCall,
  type PlannedRequest,
} from './requestPlan.ts';
import { formatIndex, type HttpReply, type RequestsPart } from './requests.ts';
import { type SetupState, setupStateOf, withStableKeys } from './setupState.ts';
import { NEVER_LISTENED, Transcript } from './transcript.ts';

/** A server that is not listening after this time is assumed never to start. */
const STARTUP_TIMEOUT_MS = 60_000;
/** While the outcome is incomplete, the behaviour is extended by this much virtual time at once. */
const SLICE_MS = 250;

const MAX_TRANSCRIPT_LINES = 30;

export class RequestChecker extends SpecChecker {
  /** Known once the contents of the databases have been read, which is in the step `contentsStep`. */
  effects: Effects | undefined;
  contentsStep = 0;
  timers: readonly RecordedTimer[] = [];
  readonly #uncompared = new Set<string>();
  readonly #deployment: ResolvedDescription;
  readonly #scenario: DeploymentScenario;
  readonly #plan: readonly PlannedCall[];
  readonly #receivedCalls: ReceivedCall[] = [];
  readonly #exchanges = new Map<PlannedRequest, HttpExchange>();
  readonly #deadline: number;
  #setup: SetupState = [];
  /** During a burst: the latest time at which one of its requests was sent or ended. */
  #progressAt: number | undefined;

  constructor(
    deployment: ResolvedDescription,
    scenario: DeploymentScenario,
    plan: readonly PlannedCall[],
  ) {
    super(deployment, scenario);
    this.#deployment = deployment;
    this.#scenario = scenario;
    this.#plan = plan;
    this.#deadline = plan.reduce(
      (sum, each) => sum + each.wait + (isRequest(each) ? each.request.timeoutMs : 0),
      STARTUP_TIMEOUT_MS,
    );
  }

  get isComplete(): boolean {
    return (
      this.effects !== undefined && this.#exchanges.size === this.#plan.filter(isRequest).length
    );
  }

  addUncompared(name: string, reason: string): void {
    this.#uncompared.add(errorKey(reason, name));
  }

  addUncomparedOf(other: RequestChecker): void {
    for (const key of other.#uncompared) this.#uncompared.add(key);
  }

  /** True if a request of `concurrent` has succeeded, or has failed as it is meant to. */
  get hasSuccess(): boolean {
    const { requests } = this.#deployment.description;
    return this.exchanges('concurrent').some((each) => isAsIntended(each, requests));
  }

  /** Returns the completed exchanges of these parts, in plan order. */
  exchanges(...parts: readonly RequestsPart[]): readonly HttpExchange[] {
    return this.#plan
      .filter(isRequest)
      .filter(({ request }) => parts.includes(request.part))
      .flatMap((planned) => this.#exchanges.get(planned) ?? []);
  }

  outcomeWith(replies: Outcome['replies']): Outcome {
    const timeOf = (step: number): number => this.steps.at(step)?.time ?? 0;
    const starts = this.exchanges('concurrent').map(({ startStep }) => startStep);
    return {
      replies,
      effects: this.effects,
      setup: this.#setup,
      spanMs: timeOf(this.contentsStep) - timeOf(Math.min(this.contentsStep, ...starts)),
      endTime: timeOf(-1) + (this.#scenario.clockOffset ?? 0),
    };
  }

  /** For a serial run: true if a timer of a request, a write or a call follows a response and precedes the next request. */
  hasLateWork(gate: GateReport | undefined): boolean {
    const exchanges = this.exchanges('concurrent');
    const pauses = exchanges.flatMap(({ lastStep }, index) =>
      this.steps.slice(lastStep, exchanges[index + 1]?.startStep ?? this.contentsStep),
    );
    return gate?.hasLateTimer || this.#writesAndCallsIn(pauses).length > 0;
  }

  get requestWork(): readonly string[] {
    return this.exchanges('concurrent').map(({ startStep, lastStep, reply }) => {
      const work = this.#writesAndCallsIn(this.steps.slice(startStep, lastStep));
      return `${reply?.status} ${work.length}`;
    });
  }

  #writesAndCallsIn(steps: readonly ProgramStep[]): readonly StepOutput[] {
    return steps.flatMap(({ program, output }) =>
      output.filter((each) =>
        each.type === 'wire' && each.event.type === 'statement'
          ? accessOf(each.event.text, this.#kindOf(program) === 'redis').writes
          : each.type === 'request',
      ),
    );
  }

  get hasSent(): boolean {
    return this.calls.size > 0;
  }

  /** The latest request, if it has neither a response nor a failure. */
  get unansweredCall(): ClientCall | undefined {
    return this.calls.size > this.#exchanges.size ? [...this.calls.values()].at(-1) : undefined;
  }

  readonly #kindOf = (name: string) => this.#deployment.programs[name]?.database?.kind;

  transcript(maxLines = MAX_TRANSCRIPT_LINES): Transcript {
    return new Transcript(this.steps, this.#kindOf, maxLines);
  }

  /** Returns the exchange's log, or that of the start. Undefined unless one request ran alone in its default order. */
  transcriptOf(exchange: HttpExchange | undefined): string | undefined {
    const { calls, order } = this.#scenario;
    const isAlone = calls.length === 1 && order?.switches.length === 0;
    if (!isAlone) return undefined;
    const transcript = this.transcript();
    return exchange
      ? transcript.format(exchange)
      : `${transcript.formatStart()}\n${NEVER_LISTENED}`;
  }

  override advanceTo(time: number): number | undefined {
    const isPending = this.exchanges('concurrent').length < this.#scenario.calls.length;
    if (isPending) this.#checkProgress(time, this.#deployment.within);
    const next = super.advanceTo(time);
    const isWaiting = !this.isComplete && time < this.#deadline;
    return next ?? (isWaiting ? time + SLICE_MS : undefined);
  }

  /** Throws if no request of a burst has ended for `maxMs`. `status` is that of the response that comes now. */
  #checkProgress(time: number, maxMs: number, status?: number): void {
    const durationMs = time - (this.#progressAt ?? time);
    if (durationMs < maxMs) return;
    const count = this.#scenario.calls.length;
    const pending = count - this.exchanges('concurrent').length;
    const name = [...this.calls.values()].at(-1)?.text ?? '';
    throw stallViolation({ name, count, pending, durationMs, status }, this.steps, time);
  }

  override summary(): CheckSummary {
    const calls = this.exchanges('concurrent', 'after').length;
    return { ...super.summary(), historyStats: { calls, undecided: 0 } };
  }

  override countExercised(count: AddCount, functions: FunctionCounts): void {
    super.countExercised(count, functions);
    const { description } = this.#deployment;
    countRequests(description, this, count);
    if (description.requests) countTimers(this.timers, description.requests, functions, count);
    if (this.hasSent && !this.isComplete)
      count('expected', 'a behaviour ended before its outcome was read', 0);
    for (const { name, reply } of this.exchanges('concurrent'))
      if (reply?.isTooLarge) this.addUncompared(`${routeOf(name)}.body`, TOO_LARGE_REASON);
    for (const key of this.#uncompared) count('uncompared', key, 1);
  }

  protected override onOutput(step: ProgramStep, output: StepOutput): void {
    super.onOutput(step, output);
    if (output.type === 'request') this.#onRequest(step.program, output.request);
    if (output.type === 'contents') {
      const messages = messageEffectsOf(output.recorded, this.steps, this.#kindOf);
      const servers = withStableKeys(output.servers, output.afterSetup);
      this.effects = effectsOf(servers, this.#receivedCalls, messages);
      const bodies = this.exchanges('setup').map(({ reply }) => reply?.content);
      this.#setup = setupStateOf(output.afterSetup, bodies);
      this.contentsStep = this.steps.length - 1;
      this.timers = output.recorded?.timers ?? [];
      for (const { name, reason } of this.effects.omitted) this.addUncompared(name, reason);
    }
    // The rest handles a client's request: its start (`call`), and then its `reply` or `failure`.
    if (!('call' in output)) return;
    const planned = this.#plan.filter(({ client }) => client === step.program)[output.call];
    if (planned === undefined || !isRequest(planned)) return;
    const { burst } = this.#scenario;
    const isConcurrent = planned.call !== undefined;
    if (burst && isConcurrent) {
      const status = output.type === 'reply' ? Number(Object(output.value).status) : 0;
      // A server error after a long silence suggests a deadlock that a timeout has broken.
      if (status >= 500) this.#checkProgress(step.time, minStallMs(burst.aloneMs), status);
      this.#progressAt = step.time;
    }
    if (output.type === 'call') return;
    const call = this.calls.get(`${step.program} ${output.call}`);
    if (call === undefined) throw this.#unsendableError(planned, output.text ?? '');
    const lastStep = this.steps.length - 1;
    this.#exchanges.set(planned, {
      planned,
      name: call.text ?? '',
      startStep: call.startStep,
      lastStep,
      ...(output.type === 'failure'
        ? { endStep: Number.POSITIVE_INFINITY, reply: undefined, failure: output.text }
        : // Only `send` reports the replies of these clients.
          { endStep: lastStep, reply: output.value as HttpReply, body: output.body }),
    });
  }

  #onRequest(name: string, request: HttpRequest): void {
    const { requests } = this.#deployment.description;
    const copy = this.#deployment.copies(this.#scenario.counts).find((each) => each.name === name);
    if (copy && requests && copy.group !== serverOf(requests))
      this.#receivedCalls.push({ ...request, program: copy.group });
  }

  #unsendableError({ request }: PlannedRequest, reason: string): UsageError {
    const transcript = this.transcript();
    const setup = this.exchanges('setup');
    const failed = setup.find(problemOf);
    const lines = [
      `${formatIndex(request)} cannot be sent: ${reason}`,
      ...(failed ? [`Before that, ${formatIndex(failed.planned.request)} did not succeed.`] : []),
      ...setup.map((each) => transcript.format(each)),
    ];
    return new UsageError(lines.join('\n').replaceAll('\n', '\n  '));
  }
}
