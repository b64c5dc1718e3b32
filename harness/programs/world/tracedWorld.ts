/**
 * # A world that records which source line each step resumes
 *
 * It takes the same steps as an untraced world, and is used only to record a behaviour. It also reports silent steps,
 * which resume user code but have no visible effect. On each effect, `resumptions.sample()` searches the stack
 * for the user's callback. `endStep` reports that line, and the earlier steps that caused this one.
 */

import { relative } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';
import type { ProgramStep, TraceConfig, WorldConfig } from '../worldMessages.ts';
import { asSimulator } from './core/caller.ts';
import { originalPositionOf } from './loading/sourceMaps.ts';
import { CallSites } from './tracing/callSites.ts';
import { Breakpoint } from './tracing/inspector.ts';
import { type Resumption, ResumptionTracker, type StepRef } from './tracing/resumption.ts';
import { ScenarioWorld } from './world.ts';

/** Silent steps beyond this limit are omitted. */
const MAX_SILENT_STEPS = 50_000;

/** Not a field, since the constructor of a world already schedules events. */
let resumptions: ResumptionTracker | undefined;

export class TracedWorld extends ScenarioWorld {
  readonly #trace: TraceConfig;
  readonly #report: (step: ProgramStep) => void;
  readonly #breakpoint: Breakpoint | undefined;
  readonly #callSites: CallSites | undefined;
  readonly #faultSteps = new Set<number | undefined>();
  #reportedCount = 0;

  constructor(config: WorldConfig, trace: TraceConfig, report: (step: ProgramStep) => void) {
    resumptions = trace.inspect ? undefined : new ResumptionTracker();
    super(config, () => {});
    const hasDatabase = config.machines.some(({ database }) => database !== undefined);
    this.#callSites = hasDatabase && !trace.inspect ? new CallSites(this) : undefined;
    const { unsent } = this;
    const add = unsent.add.bind(unsent);
    const remove = unsent.delete.bind(unsent);
    // A write to a socket may have no other effect.
    unsent.add = (socket) => {
      resumptions?.sample();
      this.#callSites?.onWrite(socket);
      return add(socket);
    };
    unsent.delete = (socket) => {
      this.#callSites?.onFlush(socket);
      return remove(socket);
    };
    this.#trace = trace;
    this.#report = report;
    this.#breakpoint = trace.inspect && new Breakpoint(trace.inspect, report);
  }

  override schedule(...[program, delay, action, run]: Parameters<ScenarioWorld['schedule']>) {
    const current = resumptions;
    if (current === undefined) return super.schedule(program, delay, action, run);
    current.sample();
    const cause = current.step;
    return super.schedule(program, delay, action, () => {
      current.step = { index: cause.index };
      run();
    });
  }

  override next(until: number): ReturnType<ScenarioWorld['next']> {
    const next = this.steps < this.#trace.steps ? super.next(until) : undefined;
    resumptions?.take();
    if (next !== undefined) asSimulator(() => this.#breakpoint?.beforeEvent(this.events));
    return next;
  }

  override addOutput(...args: Parameters<ScenarioWorld['addOutput']>): void {
    resumptions?.sample();
    super.addOutput(...args);
  }

  override runExternalStep(
    ...[machine, action, effect, fault]: Parameters<ScenarioWorld['runExternalStep']>
  ): void {
    if (resumptions) resumptions.step = { index: fault ? undefined : resumptions.step.index };
    super.runExternalStep(machine, action, effect, fault);
  }

  override endStep(...args: Parameters<ScenarioWorld['endStep']>): ProgramStep | undefined {
    const { step } = this;
    const visibleStep = super.endStep(...args);
    const resumption = resumptions?.take();
    const sites = this.#callSites?.take();
    const shouldReport =
      visibleStep !== undefined
      || (resumption && this.#reportedCount < this.steps + MAX_SILENT_STEPS);
    if (step === undefined || !shouldReport) return visibleStep;
    // Until this step gets its own index below, `ref` has that of the step that scheduled it.
    const ref: StepRef = resumptions?.step ?? { index: undefined };
    // For a received packet, the sender is a more useful cause than the step that started waiting.
    const waitingStep = step.received === undefined ? resumption?.since?.index : undefined;
    // A job's event may have been scheduled by an unrelated job that freed a thread in the pool.
    const isSchedulerRelevant = waitingStep === undefined || this.#faultSteps.has(ref.index);
    const schedulingStep = isSchedulerRelevant ? ref.index : undefined;
    const causes = [waitingStep, schedulingStep].filter((index) => index !== undefined);
    const source = resumption && asSimulator(() => this.#sourceOf(resumption));
    ref.index = this.#reportedCount++;
    if (step.fault) this.#faultSteps.add(ref.index);
    this.#report({
      ...step,
      trace: { isSilent: visibleStep === undefined, causes, source, ...sites },
    });
    return visibleStep;
  }

  #sourceOf({ position, functionLine }: Resumption) {
    const { file, line } = originalPositionOf(position);
    return {
      text: `${withSlashes(relative(this.config.folder, file))}:${line + 1}`,
      stop: { event: this.events, file: position.file, line: functionLine },
    };
  }

  override end(): void {
    this.#breakpoint?.close();
    this.#callSites?.stop();
    resumptions?.stop();
    resumptions = undefined;
    super.end();
  }
}
