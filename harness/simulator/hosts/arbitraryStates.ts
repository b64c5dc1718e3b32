/**
 * # Steps from arbitrary states
 *
 * An implementation host must follow its protocol in every state, not only in reachable ones: some bugs stay hidden
 * only because no packet that would expose them can ever be sent. So hosts are put into arbitrary states, given
 * arbitrary packets, and take one step, which is checked at B0, B1 and B2.
 */
import type { Host } from '../../../impl/framework/host.ts';
import type { ReceivedPacket } from '../../../impl/framework/io.ts';
import type { Step } from '../../../protocol/framework/action.ts';
import {
  type HostRefinement,
  HostStepChecker,
  type ObservedIo,
} from '../../../refinement/framework/hostStep.ts';
import { BoundaryViolation, HostViolation } from '../../../refinement/framework/violation.ts';
import { SimulatedIo, takeStep } from './simulatedIo.ts';
import { formatStateChange } from './stateChange.ts';

/** A host in a given state, with the inputs for its next step. */
export interface StepSetup<Impl, State, Message = unknown> {
  readonly host: number;
  readonly impl: Impl;
  readonly state: State;
  /** The packet that wakes the host, or `undefined` if its deadline does. */
  readonly packet: ReceivedPacket | undefined;
  readonly clock: number;
  /** Called with the step once it has passed the checks, so that further steps can build on it. */
  readonly passed?: (step: Step<State, Message>) => void;
}

/** Called before a step is checked. `before` is the host's previous state. */
export type OnStep = (
  host: number,
  action: string,
  io: readonly ObservedIo[],
  before: unknown,
) => void;

/** A sequence of single steps to check, and the refinement that they must satisfy. */
export interface ArbitraryStates<Impl, State, Message> {
  readonly refinement: HostRefinement<Impl, State, Message>;
  readonly situations: Iterable<StepSetup<Impl, State, Message>>;
}

/** Checks steps from arbitrary states and returns their number. Throws the first violation. */
export function checkArbitraryStates<Impl extends Host, State, Message>(
  { refinement, situations }: ArbitraryStates<Impl, State, Message>,
  onStep?: OnStep,
): number {
  const { protocol } = refinement;
  const checker = new HostStepChecker(refinement);
  const io = new SimulatedIo();
  let steps = 0;
  for (const { host, impl, state, packet, clock, passed: onPassed } of situations) {
    const name = protocol.hosts[host] as string;
    try {
      // Each step counts as a separate behaviour.
      const context = { host: name, step: 0, clock };
      const action = takeStep(impl, io, packet, context);
      onStep?.(host, action, io.operations, state);
      const checked = checker.check(
        { host: name, step: 0, action },
        name,
        state,
        io.operations,
        impl,
      );
      onPassed?.(checked.step);
    } catch (error) {
      if (!(error instanceof BoundaryViolation)) throw error;
      const after = error instanceof HostViolation ? error.after : undefined;
      const wokenBy =
        packet === undefined
          ? 'its deadline'
          : `${protocol.describe(checker.read(packet.bytes))} from ${packet.src}`;
      error.details = [
        `    woken by  ${wokenBy}, at ${clock} by its clock`,
        ...formatStateChange(protocol.init(name), state, after),
      ];
      throw error.about('a step from an arbitrary state');
    }
    steps++;
  }
  return steps;
}
