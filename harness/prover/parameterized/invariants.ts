/** # Invariants as closed formulas about a state and all packets in flight */
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { necessary, sufficient } from '../proof/obligations.ts';
import { and, type Bool, eq, exists, forall, implies, le, not, type Term } from '../smt/terms.ts';
import type { Execution, Failure } from '../symbolic/context.ts';
import { interpret } from '../symbolic/heap.ts';
import { samePrimitive } from '../symbolic/items.ts';
import { strictEquals } from '../symbolic/operators.ts';
import {
  alternativesOf,
  type Item,
  type RecordValue,
  renamed,
  type Value,
} from '../symbolic/values.ts';
import { type ParameterizedSystem, type State, within } from './system.ts';

/** The parts of a description, by the number of packets that their invariants are about. */
export const TABLES = ['invariants', 'packetInvariants', 'pairInvariants'] as const;

export interface Invariant {
  readonly name: string;
  readonly packets: number;
  readonly holds: unknown;
  /** The types of its packets, if it holds trivially of others. */
  readonly types?: readonly string[];
}

export const invariantsOf = (system: CompiledSystem): readonly Invariant[] =>
  TABLES.flatMap((table, packets) =>
    Object.entries(system[table]).map(([name, holds]) => ({ name, holds, packets })),
  );

/** The packets that were in flight before a step, whose only variable is their number, and those that it sends. */
export interface Network {
  readonly old: readonly Item[];
  readonly sent: readonly Item[];
}

export interface Formulas {
  /** Follows if the real predicate returns true. */
  readonly premise: Bool;
  /** Implies that it does. */
  readonly conclusion: Bool;
  readonly failures: readonly Failure[];
}

export const formulasOf = (condition: Execution<Bool>): Formulas => ({
  premise: necessary({ name: '', ...condition }),
  conclusion: sufficient({ name: '', ...condition }),
  failures: condition.failures,
});

export const allOf = (parts: readonly Formulas[]): Formulas => ({
  premise: and(...parts.map(({ premise }) => premise)),
  conclusion: and(...parts.map(({ conclusion }) => conclusion)),
  failures: parts.flatMap(({ failures }) => failures),
});

/** A condition for all values of the variables that satisfy the guard. */
export function forAll(variables: readonly Term[], guard: Bool, holds: () => Formulas): Formulas {
  if (guard === false) return allOf([]);
  const { premise, conclusion, failures } = holds();
  return {
    premise: forall(variables, implies(guard, premise)),
    conclusion: forall(variables, implies(guard, conclusion)),
    failures: failures.map((failure) => ({
      ...failure,
      condition: exists(variables, and(guard, failure.condition)),
    })),
  };
}

export const fieldOf = ({ value }: Pick<Item, 'value'>, name: 'src' | 'dst' | 'msg'): Value =>
  (value as RecordValue).fields[name];

export function typeOfPacket(packet: Item): string | undefined {
  const [message] = alternativesOf(fieldOf(packet, 'msg'));
  return (message?.value as RecordValue | undefined)?.fields['type'] as string | undefined;
}

export const shareChannel = (a: Pick<Item, 'value'>, b: Pick<Item, 'value'>): Bool =>
  and(...(['src', 'dst'] as const).map((end) => samePrimitive(fieldOf(a, end), fieldOf(b, end))));

/** An element of an item of the network. */
interface Packet extends Item {
  /** Its index in `sent`, or -1 if it is old. */
  readonly position: number;
}

/** Whether `pairInvariants` are required of two packets in this order. It may be true too often only for new ones. */
function formPair({ channels }: ParameterizedSystem, first: Packet, second: Packet): Bool {
  if (channels === undefined) return true;
  const areOrdered = channels.isInOrder && shareChannel(first, second);
  const a = first.variables[0] as Term;
  const b = second.variables[0] as Term;
  if (first.position < 0 && second.position < 0) {
    const areDistinct = typeOfPacket(first) !== typeOfPacket(second) || not(eq(a, b));
    return and(areDistinct, implies(areOrdered, le(a, b)));
  }
  if (first.position === second.position)
    return not(
      and(...first.variables.map((each, index) => eq(each, second.variables[index] as Term))),
    );
  const areInterleaved = first.order !== undefined && first.order.group === second.order?.group;
  return first.position < second.position || areInterleaved || not(areOrdered);
}

/** `applies` restricts the packets that it is about. */
export function evaluate(
  system: ParameterizedSystem,
  { holds, packets, types }: Invariant,
  state: State,
  { old, sent }: Network,
  applies: (chosen: readonly Item[]) => Bool = () => true,
): Formulas {
  const sources = [...old, ...sent];
  const choose = (chosen: readonly Packet[]): readonly (readonly Packet[])[] =>
    chosen.length === packets
      ? [chosen]
      : sources.flatMap((source, index) => {
          if (types && typeOfPacket(source) !== types[chosen.length]) return [];
          const position = Math.max(-1, index - old.length);
          return choose([...chosen, { ...renamed(source), position }]);
        });
  return allOf(
    choose([]).map((chosen) => {
      const [first, second] = chosen;
      const variables = chosen.flatMap((each) => each.variables);
      const guard = and(
        ...chosen.map((each) => each.guard),
        !(first && second) || formPair(system, first, second),
        applies(chosen),
      );
      const args = [...chosen.map(({ value }) => value), system.snapshot(state)];
      const run = (): Bool => strictEquals(interpret(holds, ...args), true);
      return forAll(variables, guard, () => formulasOf(within(variables, run)));
    }),
  );
}
