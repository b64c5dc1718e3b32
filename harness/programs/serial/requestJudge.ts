/** # Records what the clients of `requests` see, and ends a behaviour after their last response */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { AddCount } from '../../search/campaign/gaps.ts';
import type { Deployment } from '../deployment.ts';
import type { AnyProgramsDescription } from '../description.ts';
import type { CheckSummary } from '../programChecker.ts';
import type { DeploymentScenario } from '../scenario.ts';
import { SpecChecker } from '../specChecker.ts';
import type { ProgramStep, StepOutput } from '../world/messages.ts';
import type { Interval } from './orders.ts';
import { countRequests } from './requestGaps.ts';
import type { PlannedRequest } from './requestPlan.ts';
import { formatIndex, type Part } from './requests.ts';
import type { Reply } from './send.ts';

/** A request with its outcome. Its interval is in steps. */
export interface Exchange extends Interval {
  readonly planned: PlannedRequest;
  /** Such as `POST /signup`. */
  readonly name: string;
  readonly reply: Reply | undefined;
  /** The step in which the client received the response or gave up, and why it did that. */
  readonly lastStep: number;
  readonly failure?: string;
}

/** A server that does not listen after this time never does, in milliseconds. */
const START_MS = 60_000;
/** A behaviour goes on for at most this long after its last response, in milliseconds. */
const SLICE_MS = 250;

export class RequestJudge extends SpecChecker {
  /** Whether the only serial order that explains the responses has no pauses between its requests. */
  dependsOnPauses = false;
  readonly #description: AnyProgramsDescription;
  readonly #plan: readonly PlannedRequest[];
  readonly #exchanges = new Map<PlannedRequest, Exchange>();
  readonly #deadline: number;

  constructor(
    deployment: Deployment,
    scenario: DeploymentScenario,
    plan: readonly PlannedRequest[],
  ) {
    super(deployment, scenario);
    this.#description = deployment.description;
    this.#plan = plan;
    this.#deadline = plan.reduce((sum, each) => sum + each.wait + each.request.timeoutMs, START_MS);
  }

  get isComplete(): boolean {
    return this.#exchanges.size === this.#plan.length;
  }

  /** Those that have ended, in the order of the plan. */
  exchanges(...parts: readonly Part[]): readonly Exchange[] {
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
    const made = this.calls.get(`${step.program} ${output.call}`);
    if (made === undefined) throw this.#unsendable(planned, output.text ?? '');
    const lastStep = this.steps.length - 1;
    this.#exchanges.set(planned, {
      ...{ planned, name: made.text ?? '', began: made.began, lastStep },
      ...(output.type === 'failure'
        ? { ended: Number.POSITIVE_INFINITY, reply: undefined, failure: output.text }
        : // Only `send` reports the replies of these clients.
          { ended: lastStep, reply: output.value as Reply }),
    });
  }

  #unsendable({ request }: PlannedRequest, why: string): UsageError {
    const setup = this.exchanges('setup').map(
      ({ name, reply, failure }) =>
        `\n  In \`setup\`, ${name} got ${reply?.text ?? `no response (${failure})`}.`,
    );
    return new UsageError(`${formatIndex(request)} cannot be sent: ${why}${setup.join('')}`);
  }
}
