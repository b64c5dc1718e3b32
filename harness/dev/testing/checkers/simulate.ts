/**
 * # Behaviours of a protocol, for tests
 *
 * Runs a campaign's hosts and clients under every kind of fault, for a given number of steps. The same seed produces
 * the same behaviour.
 */
import type { SystemStep } from '../../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { FaultPlan } from '../../../simulator/faults/faults.ts';
import { ProtocolWorld } from '../../../simulator/protocolWorld.ts';
import type { SimulatedProtocol } from '../../../simulator/service.ts';
import { Simulation } from '../../../simulator/simulation.ts';

const FAULTS: FaultPlan = {
  loss: 0.1,
  duplication: 0.1,
  latency: 20,
  straggling: 0.05,
  partition: 0.03,
  pause: 0.02,
  skew: 10,
  drift: 0.05,
  jump: 0.02,
  stranger: 0.1,
  restart: 0.03,
};

export interface SimulationObserver<State, Message> {
  /** Called when a host takes a step or restarts. */
  act?(act: SystemStep<State, Message>): void;
  /** Called when a client or a stranger sends a packet. */
  onExternalPacket?(packet: Packet<Message>): void;
  /** Called after the monitor has accepted the event. */
  passed?(): void;
}

/** Returns the world in its final state. Throws the first violation. */
export function simulate<State, Message, Ghost, Spec>(
  service: SimulatedProtocol<State, Message, Ghost, Spec>,
  seed: number,
  steps: number,
  observer: SimulationObserver<State, Message> = {},
): ProtocolWorld<State, Message, Ghost, Spec> {
  const { expect: _, ...withoutLiveness } = service;
  const world = new ProtocolWorld(withoutLiveness);
  world.listener = {
    event: (event) => {
      if (event.type === 'send') observer.onExternalPacket?.(event.packet);
    },
    told: (act) => observer.act?.(act as SystemStep<State, Message>),
    passed: () => observer.passed?.(),
  };
  new Simulation(world, { seed, steps, faults: FAULTS }).run();
  return world;
}
