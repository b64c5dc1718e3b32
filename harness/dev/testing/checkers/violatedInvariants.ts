/**
 * # Finding the invariants that a scene violates
 *
 * A scene is one global state: the packets sent and the states of all hosts. Tests build it by hand, so that it can be
 * wrong in exactly one respect.
 */
import { expect } from 'vitest';
import type { NamedInvariants } from '../../../../refinement/framework/invariantCheck.ts';
import type {
  SystemRefinement,
  SystemStep,
} from '../../../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { clausesOf, untestedClauses } from './clauses.ts';

interface Scene<State, Message> {
  readonly packets: readonly Packet<Message>[];
  readonly states: readonly State[];
}

type InvariantTables<State, Message, Ghost> = Pick<
  SystemRefinement<State, Message, Ghost, unknown>,
  'packetInvariants' | 'hostInvariants' | 'systemInvariants'
>;

/** Returns the violated invariants of a table, each as `<number>: <failed clause>`. */
export const violatedInvariants = <Subject extends readonly unknown[]>(
  invariants: NamedInvariants<Subject>,
  ...subject: Subject
): readonly string[] =>
  Object.entries(invariants).flatMap(([number, holds]) => {
    const violation = holds(...subject);
    return violation === undefined ? [] : [`${number}: ${violation.failed}`];
  });

/** Returns the invariants that a scene violates, checking every host, every packet and the system. */
export function violationsInScene<State, Message, Ghost>(
  invariants: InvariantTables<State, Message, Ghost>,
  { packets, states }: Scene<State, Message>,
  ghost: Ghost,
): readonly string[] {
  const globalState = { states, ghost };
  return [
    ...states.flatMap((state, index) =>
      violatedInvariants(invariants.hostInvariants, state, globalState, index),
    ),
    ...violatedInvariants(invariants.systemInvariants, globalState),
    ...packets.flatMap((packet) =>
      violatedInvariants(invariants.packetInvariants, packet, globalState),
    ),
  ];
}

/**
 * Returns the invariants that are violated when each host takes one step from `earlier` to the given scene. `ghost` is
 * the ghost state of `earlier`. `onExternalPacket` must add to it the packets that non-hosts have sent since.
 */
export function violationsAfterSteps<
  State extends { readonly constants: { readonly me: EndPoint } },
  Message,
  Ghost extends { onStep(step: SystemStep<State, Message>): void },
>(
  invariants: InvariantTables<State, Message, Ghost>,
  earlier: Scene<State, Message>,
  { packets, states }: Scene<State, Message>,
  ghost: Ghost,
  onExternalPacket: (packet: Packet<Message>) => void,
): readonly string[] {
  const newPackets = packets.filter((packet) => !earlier.packets.includes(packet));
  const names = states.map(({ constants }) => constants.me);
  for (const packet of newPackets) if (!names.includes(packet.src)) onExternalPacket(packet);
  const globalState = { states: [...earlier.states], ghost };
  return states.flatMap((state, host) => {
    const before = globalState.states[host] as State;
    const sends = newPackets.filter(({ src }) => src === names[host]);
    if (state === before && sends.length === 0) return [];
    ghost.onStep({ host, action: 'act', before, packet: undefined, step: { state, sends } });
    globalState.states[host] = state;
    return [
      ...violatedInvariants(invariants.hostInvariants, state, globalState, host),
      ...violatedInvariants(invariants.systemInvariants, globalState),
      ...sends.flatMap((packet) =>
        violatedInvariants(invariants.packetInvariants, packet, globalState),
      ),
    ];
  });
}

/** Expects exactly the invariants in `numbers` (space-separated) to be violated, the first at `clause`. */
export function expectViolated(
  violations: readonly string[],
  numbers: string,
  clause: string,
): void {
  const expected = numbers.split(' ');
  expect(violations).toContain(`${expected[0]}: ${clause}`);
  expect(new Set(violations.map((each) => each.replace(/:.*/, '')))).toEqual(new Set(expected));
}

/** Expects a test row for each occurrence of a clause in `module`. A row's first element is the clause. */
export function expectAllClausesTested(
  module: URL,
  ...rows: readonly (readonly [clause: string, ...unknown[]])[]
): void {
  const tested = rows.map(([clause]) => clause);
  expect(untestedClauses(clausesOf(module), tested)).toEqual([]);
}
