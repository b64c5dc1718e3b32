/**
 * # Which invariants a scene breaks
 *
 * A scene is a system at one moment: the packets that were sent, and the states of its hosts. All of
 * it is made up, so that it can be wrong in one point and in no other.
 */
import { expect } from 'vitest';
import type { NamedInvariants } from '../../refinement/framework/invariantCheck.ts';
import type { SystemRefinement, SystemStep } from '../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { clausesOf, untried } from './clauses.ts';

interface Moment<State, Message> {
  readonly packets: readonly Packet<Message>[];
  readonly states: readonly State[];
}

type Tables<State, Message, Ghost> = Pick<
  SystemRefinement<State, Message, Ghost, unknown>,
  'packetInvariants' | 'hostInvariants' | 'systemInvariants'
>;

/** Every invariant of a table that does not hold, such as `S4: every key is in exactly one place`. */
export const broken = <Subject extends readonly unknown[]>(
  laws: NamedInvariants<Subject>,
  ...subject: Subject
): readonly string[] =>
  Object.entries(laws).flatMap(([number, holds]) => {
    const refusal = holds(...subject);
    return refusal === undefined ? [] : [`${number}: ${refusal.failed}`];
  });

/** Every invariant that a scene breaks, evaluated for everything. */
export function brokenAt<State, Message, Ghost>(
  laws: Tables<State, Message, Ghost>,
  { packets, states }: Moment<State, Message>,
  ghost: Ghost,
): readonly string[] {
  const whole = { states, ghost };
  return [
    ...states.flatMap((state, place) => broken(laws.hostInvariants, state, whole, place)),
    ...broken(laws.systemInvariants, whole),
    ...packets.flatMap((packet) => broken(laws.packetInvariants, packet, whole)),
  ];
}

/**
 * Every invariant that a scene breaks, evaluated as after one step of each host that leads there from
 * an earlier one. The ghost state is that of the earlier scene, and hears what others have sent since.
 */
export function brokenAfterSteps<
  State extends { readonly constants: { readonly me: EndPoint } },
  Message,
  Ghost extends { act(act: SystemStep<State, Message>): void },
>(
  laws: Tables<State, Message, Ghost>,
  earlier: Moment<State, Message>,
  { packets, states }: Moment<State, Message>,
  ghost: Ghost,
  hear: (packet: Packet<Message>) => void,
): readonly string[] {
  const fresh = packets.filter((packet) => !earlier.packets.includes(packet));
  const names = states.map(({ constants }) => constants.me);
  for (const packet of fresh) if (!names.includes(packet.src)) hear(packet);
  const whole = { states: [...earlier.states], ghost };
  return states.flatMap((state, host) => {
    const before = whole.states[host] as State;
    const sends = fresh.filter(({ src }) => src === names[host]);
    if (state === before && sends.length === 0) return [];
    ghost.act({ host, action: 'act', before, packet: undefined, step: { state, sends } });
    whole.states[host] = state;
    return [
      ...broken(laws.hostInvariants, state, whole, host),
      ...broken(laws.systemInvariants, whole),
      ...sends.flatMap((packet) => broken(laws.packetInvariants, packet, whole)),
    ];
  });
}

/** Expects that the invariants with these numbers are broken and no others, the first of them by this clause. */
export function expectBroken(found: readonly string[], numbers: string, clause: string): void {
  const expected = numbers.split(' ');
  expect(found).toContain(`${expected[0]}: ${clause}`);
  expect(new Set(found.map((each) => each.replace(/:.*/, '')))).toEqual(new Set(expected));
}

/** Expects a row for each place in a module where a clause is written. A row begins with the clause. */
export function expectAllTried(
  module: URL,
  ...rows: readonly (readonly [clause: string, ...unknown[]])[]
): void {
  const seen = rows.map(([clause]) => clause);
  expect(untried(clausesOf(module), seen)).toEqual([]);
}
