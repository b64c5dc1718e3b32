/**
 * # What checking traces needs to know of a service
 *
 * How to read what its servers record, and what that must refine. Everything in this folder is
 * generic in it.
 */
import type { z } from 'zod';
import { firstIssue } from '../../../impl/commandLine/firstIssue.ts';
import type { TracedMembers } from '../../../impl/trace/traceFormat.ts';
import type { ObservedStep } from '../../../refinement/framework/hostStep.ts';
import {
  Monitor,
  type MonitorStats,
  type Refinement,
} from '../../../refinement/framework/monitor.ts';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { BehaviourRecord } from '../record/record.ts';
import { followRestart, type ReceivedBytes } from './restart.ts';
import { TraceRecorder } from './traceRecorder.ts';

/** Whatever is wrong with the shape of a recorded state or parameter. */
export class ShapeError extends Error {
  override readonly name = 'ShapeError';
}

/**
 * Follows one recorded behaviour. Every method throws a BoundaryRefusal at what the levels above do
 * not allow, and a {@link ShapeError} at a state that is none.
 */
export interface TraceChecker {
  readonly seen: MonitorStats;
  start(host: number, state: unknown): void;
  stranger(src: EndPoint, dst: EndPoint, bytes: Uint8Array): void;
  step(observed: ObservedStep, state: unknown): void;
  /**
   * The host started again with this state. Before, it had received these packets in steps that were
   * not recorded.
   */
  restart(host: number, received: readonly ReceivedBytes[], state: unknown): void;
  /** Nothing follows. */
  end(): void;
  /** The record of all this, if one is made; what was refused, if anything was. */
  record?(refusal: BoundaryViolation | undefined): BehaviourRecord | undefined;
}

/**
 * In a trace windows are wide and steps many, and what takes long to ask of a whole window is asked
 * less often.
 */
const SAMPLE_EVERY = 4_096;

/** How many steps pass before what no later one can refer to is forgotten again. */
const FORGET_EVERY = 65_536;

export interface TracedService {
  /**
   * What hosts are called: by their friendly names, unless messages speak of them, which call them
   * by their end points.
   */
  readonly calledBy: 'name' | 'endPoint';
  /** Hosts are given by what they are called; if `members` may change, all that there ever were. */
  checker(
    hosts: readonly EndPoint[],
    parameters: unknown,
    isRecorded?: boolean,
    members?: TracedMembers,
  ): TraceChecker;
}

/** A service whose servers record states and parameters in these shapes. */
export const tracedService = <Impl, Parameters, State, Message, Ghost, Spec>(
  shapes: { readonly state: z.ZodType<Impl>; readonly parameters: z.ZodType<Parameters> },
  refinement: (
    hosts: readonly EndPoint[],
    parameters: Parameters,
    members?: TracedMembers,
  ) => Refinement<Impl, State, Message, Ghost, Spec>,
  calledBy: TracedService['calledBy'] = 'name',
  showSpec: (spec: Spec) => string = show,
): TracedService => ({
  calledBy,
  checker(hosts, parameters, isRecorded = false, members) {
    const given = shaped('parameters', shapes.parameters, parameters);
    const refined = refinement(hosts, given, members);
    const monitor = new Monitor(refined, SAMPLE_EVERY);
    const stateOf = (state: unknown): Impl => shaped('state', shapes.state, state);
    const recorder = isRecorded ? new TraceRecorder(refined, monitor, showSpec) : undefined;
    return {
      seen: monitor.seen,
      start: (host, state) => monitor.observeStart(host, stateOf(state)),
      stranger: (src, dst, bytes) => {
        const take = (): void => monitor.observeStranger(src, dst, bytes);
        if (recorder === undefined) take();
        else recorder.stranger(src, dst, bytes, take);
      },
      step: (observed, state) => {
        const take = (): unknown => monitor.observe(observed, stateOf(state));
        if (recorder === undefined) take();
        else recorder.step(observed, take);
        if (monitor.seen.steps % FORGET_EVERY === 0) monitor.forget();
      },
      restart: (host, received, state) => {
        if (refined.protocol.restart === undefined) {
          throw new ShapeError('servers with these parameters do not start again');
        }
        followRestart(monitor, refined, host, received, stateOf(state), recorder);
      },
      end: () => monitor.checkAll(),
      record: (refusal) => recorder?.finish(refined.protocol.name, refusal),
    };
  },
});

function shaped<Shape>(what: string, shape: z.ZodType<Shape>, content: unknown): Shape {
  const parsed = shape.safeParse(content);
  if (parsed.success) return parsed.data;
  const issue = firstIssue(parsed.error);
  throw new ShapeError(`${what} is not as this service records it: ${issue}`);
}
