/**
 * # The world that finds out which line each step resumes
 *
 * It takes the same steps as a plain world, and is used only for the record of a behaviour. It also reports the silent
 * steps: those that resume the user's code and show nothing else.
 */
import { relative } from 'node:path';
import { CallSites } from './callSites.ts';
import { Breakpoint } from './inspector.ts';
import type { Step, TraceOrder, WorldOrder } from './messages.ts';
import { type Resumption, Resumptions, type StepRef } from './resumption.ts';
import { outside } from './seams.ts';
import { originalOf } from './sourceMaps.ts';
import { World } from './world.ts';

/** Later silent steps are left out. */
const MAX_SILENT = 50_000;

/** Not a field, since the constructor of a world already schedules events. */
let resumptions: Resumptions | undefined;

export class TracedWorld extends World {
  readonly #trace: TraceOrder;
  readonly #report: (step: Step) => void;
  readonly #breakpoint: Breakpoint | undefined;
  readonly #callSites: CallSites | undefined;
  readonly #faults = new Set<number | undefined>();
  #reported = 0;

  constructor(order: WorldOrder, trace: TraceOrder, report: (step: Step) => void) {
    resumptions = trace.inspect ? undefined : new Resumptions();
    super(order, () => {});
    const hasDatabase = order.machines.some(({ database }) => database !== undefined);
    this.#callSites = hasDatabase && !trace.inspect ? new CallSites(this) : undefined;
    const { unsent } = this;
    const [add, remove] = [unsent.add.bind(unsent), unsent.delete.bind(unsent)];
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

  override schedule(...[program, delay, action, run]: Parameters<World['schedule']>) {
    const current = resumptions;
    if (current === undefined) return super.schedule(program, delay, action, run);
    current.sample();
    const cause = current.step;
    return super.schedule(program, delay, action, () => {
      current.step = { index: cause.index };
      run();
    });
  }

  override next(until: number): ReturnType<World['next']> {
    const next = this.steps < this.#trace.steps ? super.next(until) : undefined;
    resumptions?.take();
    if (next !== undefined) outside(() => this.#breakpoint?.beforeEvent(this.events));
    return next;
  }

  override tell(...args: Parameters<World['tell']>): void {
    resumptions?.sample();
    super.tell(...args);
  }

  override stepOn(...[machine, action, happen, fault]: Parameters<World['stepOn']>): void {
    if (resumptions) resumptions.step = { index: fault ? undefined : resumptions.step.index };
    super.stepOn(machine, action, happen, fault);
  }

  override endStep(...args: Parameters<World['endStep']>): Step | undefined {
    const { step } = this;
    const shown = super.endStep(...args);
    const resumed = resumptions?.take();
    const sites = this.#callSites?.take();
    const isKept = shown !== undefined || (resumed && this.#reported < this.steps + MAX_SILENT);
    if (step === undefined || !isKept) return shown;
    const ref: StepRef = resumptions?.step ?? { index: undefined };
    // The sender of a packet explains more than the step that began to wait for it.
    const since = step.received === undefined ? resumed?.since?.index : undefined;
    // The event of a job may have been scheduled by an unrelated job that made room in the thread pool.
    const scheduler = since === undefined || this.#faults.has(ref.index) ? ref.index : undefined;
    const causes = [since, scheduler].filter((index) => index !== undefined);
    const source = resumed && outside(() => this.#sourceOf(resumed));
    ref.index = this.#reported++;
    if (step.fault) this.#faults.add(ref.index);
    this.#report({ ...step, trace: { isSilent: shown === undefined, causes, source, ...sites } });
    return shown;
  }

  #sourceOf({ position, functionLine }: Resumption) {
    const { file, line } = originalOf(position);
    return {
      text: `${relative(this.order.folder, file)}:${line + 1}`,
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
