/**
 * # The interface between a service and the trace checker
 *
 * A service defines how to parse its servers' records, and what they must refine. The rest of this folder is generic.
 */

import { firstIssue } from '../../impl/support/firstIssue.ts';
import type { TracedMembers } from '../../impl/trace/traceFormat.ts';
import type { Schema, z } from '../../impl/zod.ts';
import type { ClientSpec } from '../../refinement/framework/clientCalls.ts';
import type { ObservedStep } from '../../refinement/framework/hostStep.ts';
import { Monitor, type MonitorStats, type Refinement } from '../../refinement/framework/monitor.ts';
import {
  type BoundaryViolation,
  type StepLocation,
  UndecidedStep,
} from '../../refinement/framework/violation.ts';
import { show } from '../../spec/framework/difference.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { sharingLists } from '../../spec/framework/sharedList.ts';
import type { AnyMessage } from '../../spec/framework/support/messages.ts';
import type { BehaviourRecord } from '../record/record.ts';
import { isOfClass } from '../simulator/isOfClass.ts';
import type { AnyProtocolChange, ProtocolChange } from '../simulator/mutation/protocolChanges.ts';
import { followRestart, type ReceivedBytes } from './followRestart.ts';
import { ReplyCheck } from './replies/replyCheck.ts';
import { TraceRecorder } from './traceRecorder.ts';

/** A recorded state or parameter does not match its schema. */
export class ShapeError extends Error {
  override readonly name = 'ShapeError';
}

/**
 * Checks one recorded behaviour. Every method throws a BoundaryViolation if the higher levels do not allow the event,
 * and a {@link ShapeError} on a malformed state.
 */
export interface TraceChecker {
  readonly seen: MonitorStats;
  start(host: number, state: unknown): void;
  stranger(src: EndPoint, dst: EndPoint, bytes: Uint8Array): void;
  step(observed: ObservedStep, state: unknown): void;
  /** The host restarted with this state, after receiving these packets in unrecorded steps. */
  restart(host: number, received: readonly ReceivedBytes[], state: unknown): void;
  /** Called after the last step. */
  end(): void;
  /** The check of the replies to clients, if they have a sequential specification. */
  readonly replies?: ReplyCheck | undefined;
  /** Set once B1 has given up its search in a step. No later event is checked then. */
  readonly undecided?: StepLocation | undefined;
  /** Returns the behaviour record, including the violation if any; `undefined` if recording is off. */
  record?(violation: BoundaryViolation | undefined): BehaviourRecord | undefined;
}

/** Traces have wide windows and many steps, so expensive checks over an entire window run only at this interval. */
const SAMPLE_EVERY = 4_096;

/** The interval, in steps, at which data that no later step can refer to is discarded. */
const FORGET_EVERY = 65_536;

export interface TracedService {
  /** How hosts are identified: by friendly name, or by end point if the service's messages refer to hosts. */
  readonly calledBy: 'name' | 'endPoint';
  /** What no trace can decide, each as a noun phrase. */
  readonly notChecked?: readonly string[];
  /** The schemas of the recorded state and parameters. */
  readonly schemas?: Readonly<Record<'state' | 'parameters', Schema>>;
  /** `hosts` are identified as in `calledBy`. If membership can change, they include all past members. */
  checker(
    hosts: readonly EndPoint[],
    parameters: unknown,
    isRecorded?: boolean,
    members?: TracedMembers,
  ): TraceChecker;
  /** Returns the violation to report instead, if the user's code rather than the protocol caused this error. */
  blame?(error: unknown, step: number): BoundaryViolation | undefined;
  /** Returns a copy that checks traces against a changed protocol. */
  changed?(change: AnyProtocolChange): TracedService;
}

/** Defines a service whose servers record states and parameters with these schemas. */
export const tracedService = <Impl, Parameters, State, Message, Ghost, Spec>(
  schemas: { readonly state: z.ZodType<Impl>; readonly parameters: z.ZodType<Parameters> },
  createRefinement: (
    hosts: readonly EndPoint[],
    parameters: Parameters,
    members?: TracedMembers,
  ) => Refinement<Impl, State, Message, Ghost, Spec> & {
    readonly clients?: ClientSpec | undefined;
  },
  calledBy: TracedService['calledBy'] = 'name',
  showSpec: (spec: Spec) => string = show,
): TracedService => ({
  calledBy,
  schemas,
  changed(change) {
    const createChanged: typeof createRefinement = (...args) => {
      const refinement = createRefinement(...args);
      return {
        ...refinement,
        protocol: (change as ProtocolChange<State, Message>)(refinement.protocol),
      };
    };
    return tracedService(schemas, createChanged, calledBy, showSpec);
  },
  checker(hosts, parameters, isRecorded = false, members) {
    const parsedParameters = validate('parameters', schemas.parameters, parameters);
    const refinement = createRefinement(hosts, parsedParameters, members);
    const { clients, read, protocol, tolerance } = refinement;
    const replies = clients && new ReplyCheck(clients, (bytes) => read(bytes) as AnyMessage);
    const act: typeof refinement.act = (ghost, systemStep) => {
      const { host, action, before, packet, step } = systemStep;
      if (packet && tolerance?.hasEffect(before, step.state)) replies?.handled(packet);
      const place = { host: protocol.hosts[host] as string, step: monitor.seen.steps, action };
      for (const sent of step.sends) replies?.sent(sent, place);
      return refinement.act(ghost, systemStep);
    };
    const monitor: Monitor<Impl, State, Message, Ghost, Spec> = new Monitor(
      replies ? { ...refinement, act } : refinement,
      SAMPLE_EVERY,
    );
    const stateOf = (state: unknown): Impl => validate('state', schemas.state, state);
    const recorder = isRecorded ? new TraceRecorder(refinement, monitor, showSpec) : undefined;
    let undecided: StepLocation | undefined;
    return {
      seen: monitor.seen,
      replies,
      get undecided() {
        return undecided;
      },
      start: (host, state) => monitor.observeStart(host, stateOf(state)),
      stranger: (src, dst, bytes) => {
        replies?.received(src, bytes);
        const check = (): void => monitor.observeStranger(src, dst, bytes);
        if (recorder === undefined) check();
        else recorder.stranger(src, dst, bytes, check);
      },
      step: (observed, state) => {
        const check = (): void => {
          sharingLists(() => monitor.observe(observed, stateOf(state)));
          replies?.check();
        };
        try {
          if (recorder === undefined) check();
          else recorder.step(observed, check);
        } catch (error) {
          if (!isOfClass(error, UndecidedStep)) throw error;
          undecided = error.place;
        }
        if (monitor.seen.steps % FORGET_EVERY === 0) monitor.forget();
      },
      restart: (host, received, state) => {
        if (refinement.protocol.restart === undefined) {
          throw new ShapeError('servers with these parameters cannot restart');
        }
        sharingLists(() =>
          followRestart(monitor, refinement, host, received, stateOf(state), recorder),
        );
      },
      end() {
        replies?.check(true);
        monitor.checkAll();
      },
      record: (violation) => recorder?.finish(refinement.protocol.name, violation),
    };
  },
});

function validate<Parsed>(label: string, schema: z.ZodType<Parsed>, content: unknown): Parsed {
  const parsed = schema.safeParse(content);
  if (parsed.success) return parsed.data;
  const issue = firstIssue(parsed.error);
  throw new ShapeError(`${label} does not match the schema of this service: ${issue}`);
}
