/** # Steps and checks by the real code, without the interpreter */

import { formatThrown } from '../../../protocol/framework/described/handlerRunner.ts';
import type { Collected } from '../../../protocol/framework/described/handlers.ts';
import { choicesOf, guardOf, type StepInput, stepOf } from '../../../protocol/framework/steps.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { GENERAL_INVARIANTS } from '../../../refinement/framework/viewRefinement.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { Verdict, Violation } from '../../../spec/framework/verdict.ts';
import { newPackets } from '../../induction/systemState.ts';
import {
  NonTerminationError,
  STEP_TIMEOUT_MS,
  withinProcessorTime,
} from '../../simulator/supervision/stepTimeout.ts';
import {
  type AnyPacket,
  CORRESPONDS,
  type ConcreteState,
  type ConcreteStep,
  type Embedded,
  FORGE,
  NO_EXCEPTION,
  REFINES,
  type Subject,
  type Transition,
} from '../systems/subject.ts';

export interface Violated {
  readonly condition: string;
  readonly violation: Violation;
}

/** A state, and what a host is about to do in it. */
export interface Situation extends StepInput<AnyMessage> {
  readonly state: ConcreteState;
  readonly transition: Transition;
}

export interface RealStep extends ConcreteStep {
  /** The indices that the handler chose, and the messages of its quorums. */
  readonly picks: readonly number[];
  readonly used: readonly Collected<AnyMessage>[];
  readonly hasThrown: boolean;
  /** Checks the step, and the state after it. */
  violations(): readonly Violated[];
}

const check = <Args extends readonly unknown[]>(
  table: Readonly<Record<string, (...args: Args) => Verdict>> = {},
  ...args: Args
): readonly Violated[] =>
  Object.entries(table).flatMap(([name, holds]) => {
    const violation = holds(...args);
    return violation
      ? [{ condition: GENERAL_INVARIANTS.includes(name) ? NO_EXCEPTION : name, violation }]
      : [];
  });

const isSameChannel = (a: AnyPacket, b: AnyPacket): boolean => a.src === b.src && a.dst === b.dst;

export const stateViolations = (global: Embedded): readonly Violated[] => [
  ...global.states.flatMap((host, index) =>
    check(global.refinement.hostInvariants, host, global, index),
  ),
  ...check(global.refinement.systemInvariants, global),
];

/** The packets that form a pair with the one at index `i` as its first. */
export const partnersOf = (
  { channels }: Subject,
  packets: readonly AnyPacket[],
  i: number,
): readonly AnyPacket[] =>
  packets.filter(
    (second, j) =>
      channels === undefined
      || (channels.isInOrder && isSameChannel(packets[i] as AnyPacket, second) ? i < j : i !== j),
  );

export function packetViolations(
  subject: Subject,
  global: Embedded,
  packets: readonly AnyPacket[],
): readonly Violated[] {
  const { packetInvariants, pairInvariants } = global.refinement;
  return packets.flatMap((first, index) => [
    ...check(packetInvariants, first, global),
    ...partnersOf(subject, packets, index).flatMap((second) =>
      check(pairInvariants, first, second, global),
    ),
  ]);
}

export const initialViolations = (global: Embedded): readonly Violated[] => [
  ...stateViolations(global),
  ...check({ [REFINES]: global.refinement.init }, global.refinement.spec(global.ghost)),
];

/** The packets that may still arrive once the situation's packet has. */
export function remainingPackets(
  { channels, collects }: Subject,
  { state: { packets }, packet }: Situation,
): readonly AnyPacket[] {
  if (channels === undefined || packet === undefined) return packets;
  const position = packets.indexOf(packet);
  const isOvertaken = (other: AnyPacket): boolean =>
    channels.isInOrder && isSameChannel(other, packet) && !collects.includes(other.msg.type);
  return packets.filter(
    (other, index) => index > position || (index < position && !isOvertaken(other)),
  );
}

/** The steps of the host alone, each computed on demand. */
function hostSteps({ concrete }: Subject, global: Embedded, situation: Situation) {
  const { host, action: name } = situation.transition;
  const before = global.states[host];
  const action = global.refinement.protocol.actions.find((each) => each.name === name);
  if (action === undefined) {
    return (name === RESTART ? concrete.restarts(global, host) : [{ state: before }]).map(
      (next) => () => ({ choice: [], ...next, sends: [], chose: [], used: [] }),
    );
  }
  return [...choicesOf(action, before, situation)]
    .filter((choice) => guardOf(action, before, situation, choice) === undefined)
    .map((choice) => () => ({
      chose: [],
      used: [],
      choice: choice ?? [],
      ...stepOf(action, before, situation, choice),
    }));
}

/** All steps in a situation, or those that `select` returns. */
export function realSteps(
  subject: Subject,
  situation: Situation,
  select = <T>(all: readonly T[]): readonly T[] => all,
  global = subject.concrete.embed(situation.state),
): readonly RealStep[] {
  const {
    state,
    transition: { host, action },
    packet,
    now,
  } = situation;
  const { refinement, states, ghost } = global;
  const complete = (compute: ReturnType<typeof hostSteps>[number]): RealStep => {
    const step = compute();
    const { sends, chose } = step;
    const next = {
      refinement,
      states: states.with(host, step.state),
      ghost: refinement.act(ghost, { host, action, before: states[host], packet, now, step }),
    };
    const remaining = remainingPackets(subject, situation);
    const packets = [...remaining, ...(subject.channels ? sends : newPackets(remaining, sends))];
    const forged = action === FORGE ? [packet as AnyPacket] : [];
    const before = refinement.spec(ghost);
    const after = refinement.spec(next.ghost);
    return {
      host,
      action,
      packet,
      chose,
      sends,
      after: { ...subject.concrete.project(next), packets },
      picks: step.choice as RealStep['picks'],
      used: step.used as RealStep['used'],
      hasThrown: (step.state.error ?? next.ghost.error) !== undefined,
      violations: () => [
        ...stateViolations(next),
        ...(before === after ? [] : check({ [REFINES]: refinement.next }, before, after)),
        ...(action === RESTART ? [] : check(refinement.stepInvariants, states[host], step.state)),
        ...[...sends, ...forged].flatMap((sent) =>
          check({ [CORRESPONDS]: refinement.correspondence }, sent, next.ghost),
        ),
        ...forged.flatMap((sent) => check(refinement.packetInvariants, sent, next)),
        ...packetViolations(subject, next, packets),
      ],
    };
  };
  try {
    return select<Parameters<typeof complete>[0]>(hostSteps(subject, global, situation)).map(
      complete,
    );
  } catch (thrown) {
    const violations = () => [
      { condition: NO_EXCEPTION, violation: { failed: formatThrown(thrown) } },
    ];
    return [
      {
        host,
        action,
        packet,
        chose: [],
        sends: [],
        after: state,
        picks: [],
        used: [],
        hasThrown: true,
        violations,
      },
    ];
  }
}

/** Returns `undefined` if the real code does not return. On a busy machine it may be run several times. */
export function unlessHanging<Result>(
  run: () => Result,
  maxMs = STEP_TIMEOUT_MS,
): Result | undefined {
  try {
    return withinProcessorTime(maxMs, run);
  } catch (error) {
    if (!(error instanceof NonTerminationError)) throw error;
    return undefined;
  }
}
