/**
 * # Steps from any state
 *
 * An implementation host must do what its protocol does in every state, not only in those that a
 * behaviour reaches: some bugs are hidden only because no packet that would show them can ever be
 * sent. So hosts are put into arbitrary states, given arbitrary packets, and take one step, which
 * is checked at B0, B1 and B2.
 */
import type { Host, ReceivedPacket } from '../../impl/framework/io.ts';
import type { Step } from '../../protocol/framework/action.ts';
import {
  type HostRefinement,
  HostStepChecker,
  type ObservedIo,
} from '../../refinement/framework/hostStep.ts';
import { BoundaryViolation, HostViolation } from '../../refinement/framework/violation.ts';
import { SimulatedIo, takeStep } from './simulatedIo.ts';
import { tellChange } from './stateChange.ts';

/** A host in some state, on the point of taking a step. */
export interface Situation<Impl, State, Message = unknown> {
  readonly host: number;
  readonly impl: Impl;
  readonly state: State;
  /** What wakes it; its deadline if there is none. */
  readonly packet: ReceivedPacket | undefined;
  readonly clock: number;
  /** Told what the step was, when it has passed, where others are to follow it. */
  readonly passed?: (step: Step<State, Message>) => void;
}

/** Called with a step before it is checked, and with the state that the host was in. */
export type OnStep = (
  host: number,
  action: string,
  io: readonly ObservedIo[],
  before: unknown,
) => void;

/** Some hosts on the point of taking a step, one after the other, and what it must refine. */
export interface ArbitraryStates<Impl, State, Message> {
  readonly refinement: HostRefinement<Impl, State, Message>;
  readonly situations: Iterable<Situation<Impl, State, Message>>;
}

/** Checks steps from arbitrary states, and gives how many; throws the first refusal. */
export function checkArbitraryStates<Impl extends Host, State, Message>(
  { refinement, situations }: ArbitraryStates<Impl, State, Message>,
  onStep?: OnStep,
): number {
  const { protocol } = refinement;
  const checker = new HostStepChecker(refinement);
  const io = new SimulatedIo();
  let steps = 0;
  for (const { host, impl, state, packet, clock, passed } of situations) {
    const name = protocol.hosts[host] as string;
    try {
      // Each step is a behaviour of its own.
      const place = { host: name, step: 0, clock };
      const action = takeStep(impl, io, packet, place);
      onStep?.(host, action, io.done, state);
      const checked = checker.check({ host: name, step: 0, action }, name, state, io.done, impl);
      passed?.(checked.step);
    } catch (error) {
      if (!(error instanceof BoundaryViolation)) throw error;
      const after = error instanceof HostViolation ? error.after : undefined;
      const wokenBy =
        packet === undefined
          ? 'its deadline'
          : `${protocol.describe(checker.read(packet.bytes))} from ${packet.src}`;
      error.story = [
        `    woken by  ${wokenBy}, at ${clock} by its clock`,
        ...tellChange(protocol.init(name), state, after),
      ];
      throw error.about('a step from an arbitrary state');
    }
    steps++;
  }
  return steps;
}
