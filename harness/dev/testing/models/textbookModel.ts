/**
 * # The reference model of a protocol's system
 *
 * The protocol level's distributed system plus the ghost, with every invariant checked for every host and packet in
 * every state. It defines what `harness/explorer/hosts/systemModel.ts` must do, and is too slow for any other use.
 */
import {
  type DistributedEvent,
  type DistributedState,
  DistributedSystem,
} from '../../../../protocol/framework/distributedSystem.ts';
import { PersistenceCheck } from '../../../../protocol/framework/persistenceCheck.ts';
import { stepOf } from '../../../../protocol/framework/steps.ts';
import { invariantCheck } from '../../../../refinement/framework/invariantCheck.ts';
import {
  type GlobalState,
  RESTART,
  type SystemRefinement,
} from '../../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import { fingerprint } from '../../../../spec/framework/support/fingerprint.ts';
import { forAll, type Verdict } from '../../../../spec/framework/verdict.ts';
import type { Model } from '../../../explorer/engine/model.ts';
import {
  atBoundary,
  B3,
  B4,
  checkInvariants,
  checkSpecStep,
} from '../../../explorer/hosts/boundaryChecks.ts';
import type { InitialSystemState } from '../../../explorer/hosts/systemModel.ts';

export interface TextbookState<State, Message, Ghost> {
  readonly system: DistributedState<State, Message>;
  readonly ghost: Ghost;
}

/**
 * An initial state, and a filter `has` that selects the steps to explore. With an instance, the ghost state must be a
 * function of the packets sent, because fingerprints omit it.
 */
export interface TextbookInstance<State, Message, Ghost> {
  readonly beginning: InitialSystemState<State, Message, Ghost>;
  /** The reading of all clocks. */
  readonly now: number;
  readonly has: (
    s: DistributedState<State, Message>,
    event: DistributedEvent<State, Message>,
  ) => boolean;
}

const actionOf = <State, Message>(event: DistributedEvent<State, Message>): string =>
  event.type === 'act' ? event.action.name : RESTART;

/** The step that the host takes, by the definition of its action. */
const systemStepOf = <State, Message>(
  host: number,
  s: DistributedState<State, Message>,
  event: DistributedEvent<State, Message>,
  next: typeof s,
) => {
  const before = s.hosts[host] as State;
  const state = next.hosts[host] as State;
  const common = { host, action: actionOf(event), before };
  if (event.type !== 'act') return { ...common, packet: undefined, step: { state, sends: [] } };
  const { action, packet, choice } = event;
  return { ...common, packet, step: stepOf(action, before, { packet, now: s.time }, choice) };
};

export function textbookModel<State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
  strangers: readonly Packet<Message>[] = [],
  instance?: TextbookInstance<State, Message, Ghost>,
): Model<TextbookState<State, Message, Ghost>, DistributedEvent<State, Message>> {
  const { protocol } = refinement;
  const system = new DistributedSystem(protocol);
  const hostInvariants = invariantCheck(refinement.hostInvariants);
  const packetInvariants = invariantCheck(refinement.packetInvariants);
  const systemInvariants = [refinement.systemInvariants, refinement.sampledInvariants].map(
    invariantCheck,
  );
  const stepInvariants = invariantCheck(refinement.stepInvariants);
  const persistence = new PersistenceCheck(protocol);

  const start = initialStateOf(refinement, system, strangers, instance);

  const hostIndexOf = (event: DistributedEvent<State, Message>): number =>
    protocol.hosts.indexOf('host' in event ? event.host : '');

  const checkPacket = (packet: Packet<Message>, globalState: GlobalState<State, Ghost>): Verdict =>
    atBoundary(B4, refinement.correspondence(packet, globalState.ghost))
    ?? checkInvariants(packetInvariants, packet, globalState);

  const checkInitial = (s: TextbookState<State, Message, Ghost>): Verdict =>
    s === start && instance === undefined
      ? atBoundary(B3, refinement.init(refinement.spec(s.ghost)))
      : undefined;

  return {
    name: protocol.name,
    actionOf,
    fingerprint: ({ system: { hosts, sent }, ghost }) =>
      fingerprint([hosts, new Set(sent.values()), instance ? undefined : ghost]),
    initial: () => [start],
    successors: (s, visit) => {
      for (const event of system.enabled(s.system)) {
        if (instance?.has(s.system, event) === false) continue;
        const next = system.next(s.system, event);
        if (next === undefined) continue;
        const step = systemStepOf(hostIndexOf(event), s.system, event, next);
        const ghost = refinement.act(refinement.copy(s.ghost), step);
        visit(event, { system: next, ghost });
      }
    },
    checkStep: (s, event, t) => {
      const host = hostIndexOf(event);
      const before = s.system.hosts[host] as State;
      const after = t.system.hosts[host] as State;
      const needsCheck = before !== after && event.type === 'act';
      return (
        checkSpecStep(refinement, refinement.spec(s.ghost), refinement.spec(t.ghost))
        ?? (needsCheck ? checkInvariants(stepInvariants, before, after) : undefined)
        ?? (needsCheck
          ? atBoundary(B3, persistence.check(actionOf(event), before, after))
          : undefined)
      );
    },
    checkState: (s) => {
      const { hosts: states, sent } = s.system;
      const globalState = { states, ghost: s.ghost };
      return (
        checkInitial(s)
        ?? forAll(sent.values(), (packet) => checkPacket(packet, globalState))
        ?? forAll(states.entries(), ([host, state]) =>
          checkInvariants(hostInvariants, state, globalState, host),
        )
        ?? forAll(systemInvariants, (invariants) => checkInvariants(invariants, globalState))
      );
    },
  };
}

function initialStateOf<State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
  system: DistributedSystem<State, Message>,
  strangers: readonly Packet<Message>[],
  instance: TextbookInstance<State, Message, Ghost> | undefined,
): TextbookState<State, Message, Ghost> {
  if (instance !== undefined) {
    const { states: hosts, packets, ghost } = instance.beginning;
    const sent = new Map(system.keyed(packets));
    return { system: { time: instance.now, hosts, sent }, ghost };
  }
  return {
    system: strangers.reduce(
      (s, packet) => system.next(s, { type: 'send', packet }) ?? s,
      system.init(),
    ),
    ghost: strangers.reduce((ghost, packet) => refinement.hear(ghost, packet), refinement.begin()),
  };
}
