/** # Records the responses to `requests`, and ends a behaviour after the last one */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { AddCount } from '../../search/campaign/coverage/gaps.ts';
import type { AnyProgramsDescription, ResolvedDescription } from '../description.ts';
import type { CheckSummary } from '../programChecker.ts';
import type { DeploymentScenario } from '../scenario.ts';
import { SpecChecker } from '../specChecker.ts';
import type { ProgramStep, StepOutput } from '../worldMessages.ts';
import { countRequests } from './requestGaps.ts';
import type { HttpExchange, PlannedRequest } from './requestPlan.ts';
import { formatIndex, type HttpReply, type RequestsPart } from './requests.ts';

/** A server that is not listening after this time is assumed never to start. */
const STARTUP_TIMEOUT_MS = 60_000;
/** Maximum time for which a behaviour continues after its last response. */
const SLICE_MS = 250;

export class RequestChecker extends SpecChecker {
  /** Whether the only serial order that explains the responses has no pauses between its requests. */
  dependsOnPauses = false;
  readonly #description: AnyProgramsDescription;
  readonly #plan: readonly PlannedRequest[];
  readonly #exchanges = new Map<PlannedRequest, HttpExchange>();
  readonly #deadline: number;

  constructor(
    deployment: ResolvedDescription,
    scenario: DeploymentScenario,
    plan: readonly PlannedRequest[],
  ) {
    super(deployment, scenario);
    this.#description = deployment.description;
    this.#plan = plan;
    this.#deadline = plan.reduce(
      (sum, each) => sum + each.wait + each.request.timeoutMs,
      STARTUP_TIMEOUT_MS,
    );
  }

  get isComplete(): boolean {
    return this.#exchanges.size === this.#plan.length;
  }

  /** Returns the completed exchanges of these parts, in plan order. */
  exchanges(...parts: readonly RequestsPart[]): readonly HttpExchange[] {
    return this.#plan
      .filter(({ request }) => parts.includes(request.part))
      .flatMap((planned) => this.#exchanges.get(planned) ?? []);
  }

  override advanceTo(time: number): number | undefined {
    const next = super.advanceTo(time);
    const isWaiting = !this.isComplete && time < this.#deadline;
    return next ?? (isWaiting ? time + SLICE_MS : undefined);
  }

  override summary(): CheckSummary {
    const calls = this.exchanges('concurrent', 'after').length;
    return { ...super.summary(), testimony: { calls, undecided: 0 } };
  }

  override countExercised(count: AddCount): void {
    super.countExercised(count);
    countRequests(this.#description, this, count);
  }

  protected override onOutput(step: ProgramStep, output: StepOutput): void {
    super.onOutput(step, output);
    if (output.type !== 'reply' && output.type !== 'failure') return;
    const planned = this.#plan.filter(({ client }) => client === step.program)[output.call];
    if (planned === undefined) return;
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
          { endStep: lastStep, reply: output.value as HttpReply }),
    });
  }

  #unsendableError({ request }: PlannedRequest, reason: string): UsageError {
    const setup = this.exchanges('setup').map(
      ({ name, reply, failure }) =>
        `\n  In \`setup\`, ${name} got ${reply?.text ?? `no response (${failure})`}.`,
    );
    return new UsageError(`${formatIndex(request)} cannot be sent: ${reason}${setup.join('')}`);
  }
}
