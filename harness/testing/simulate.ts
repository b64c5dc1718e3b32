/**
 * # Behaviours of a protocol, for tests
 *
 * The hosts and clients of a campaign under every kind of fault, for as many steps as a test wants.
 * The same seed gives the same behaviour.
 */
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { FaultPlan } from '../simulation/faults.ts';
import { ProtocolWorld } from '../simulation/protocolWorld.ts';
import type { SimulatedProtocol } from '../simulation/service.ts';
import { Simulation } from '../simulation/simulation.ts';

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

export interface Observer<State, Message> {
  /** A host takes a step, or starts again. */
  act?(act: SystemStep<State, Message>): void;
  /** A client or a stranger sends a packet. */
  hear?(packet: Packet<Message>): void;
  /** The monitor has accepted what happened. */
  passed?(): void;
}

/** Throws the first refusal; gives the hosts as they are at the end. */
export function simulate<State, Message, Ghost, Spec>(
  service: SimulatedProtocol<State, Message, Ghost, Spec>,
  seed: number,
  steps: number,
  observer: Observer<State, Message> = {},
): ProtocolWorld<State, Message, Ghost, Spec> {
  const { expect: _, ...unpromising } = service;
  const world = new ProtocolWorld(unpromising);
  world.listener = {
    event: (event) => {
      if (event.type === 'send') observer.hear?.(event.parcel);
    },
    told: (act) => observer.act?.(act as SystemStep<State, Message>),
    passed: () => observer.passed?.(),
  };
  new Simulation(world, { seed, steps, faults: FAULTS }).run();
  return world;
}
