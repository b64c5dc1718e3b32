/** # Widens the guessed types until every step keeps them */
import { anyFailure, type Goal, WELL_TYPED } from '../proof/obligations.ts';
import type { SystemTypes } from '../proof/samples.ts';
import { and, type Bool, not } from '../smt/terms.ts';
import { reject } from '../symbolic/context.ts';
import { all, type Items } from '../symbolic/items.ts';
import type { Type } from '../symbolic/types.ts';
import { itemOf, kindOf, RecordValue } from '../symbolic/values.ts';
import { groupOf, NEVER } from '../symbolic/valueTypes.ts';
import { listOf } from './hosts.ts';
import { typeOfPacket } from './invariants.ts';
import type { Obligation } from './obligations.ts';
import { type Prover, SHALLOW } from './prover.ts';
import { isTyped, showType, widened } from './types.ts';

const MAX_WIDENINGS = 20;

/** A part of the types, with the values that a step puts there. */
interface Slot {
  readonly type: Type;
  readonly values: Items;
  replace(type: Type): SystemTypes;
}

/** The fields of a record are widened one by one. */
function split(slot: Slot): readonly Slot[] {
  const { type, values, replace } = slot;
  const fits = values.every(
    ({ value }) => value instanceof RecordValue && kindOf(value) === groupOf(type),
  );
  if (type.kind !== 'record' || type.isOrdered || !fits) return [slot];
  return type.fields.flatMap(([name, field], index) =>
    split({
      type: field,
      values: values.map((item) => ({ ...item, value: (item.value as RecordValue).fields[name] })),
      replace: (wider) => replace({ ...type, fields: type.fields.with(index, [name, wider]) }),
    }),
  );
}

function slotsOf({ hypothesis, transition, step }: Obligation): readonly Slot[] {
  const { types, hosts } = hypothesis.system;
  const { after, sends } = step;
  const slots: readonly Slot[] = [
    ...(transition ? [transition.role] : hosts.roles).map((role) => ({
      type: types.hosts[role.index] as Type,
      values: listOf(role, (id) => after.stateOf(role, id)),
      replace: (type: Type) => ({ ...types, hosts: types.hosts.with(role.index, type) }),
    })),
    { type: types.ghost, values: [itemOf(after.ghost)], replace: (ghost) => ({ ...types, ghost }) },
    { type: types.view, values: [itemOf(after.view)], replace: (view) => ({ ...types, view }) },
    ...sends.flatMap((item) => {
      const name = typeOfPacket(item);
      // A packet without a type comes from code that has failed.
      if (name === undefined) return [];
      const replace = (type: Type) => ({
        ...types,
        packets: new Map(types.packets).set(name, type),
      });
      return { type: types.packets.get(name) ?? NEVER, values: [item], replace };
    }),
  ];
  return slots.flatMap(split);
}

function goalOf(obligation: Obligation, slots: readonly Slot[]): Goal {
  const { roles } = obligation.hypothesis.system.hosts;
  const holds = ({ type, values }: Slot): Bool =>
    all(values, ({ value }) => isTyped(value, type, roles));
  const goal = obligation.goal(WELL_TYPED, { conclusion: and(...slots.map(holds)), failures: [] });
  return { ...goal, premise: and(goal.premise, not(anyFailure(obligation.step.failures))) };
}

/** Returns wider types if a step may not keep the present ones. */
async function findWiderTypes(prover: Prover): Promise<SystemTypes | undefined> {
  const { obligations, system } = prover.hypothesis;
  const { roles } = system.hosts;
  for (const obligation of obligations) {
    const keeps = (slots: readonly Slot[]) =>
      prover.prove({ obligation, goal: goalOf(obligation, slots) }, [], [SHALLOW]);
    const slots = slotsOf(obligation);
    if (await keeps(slots)) continue;
    for (const slot of slots) {
      if (await keeps([slot])) continue;
      const wider = widened(slot.type, slot.values[0]?.value, roles);
      if (showType(wider, roles) !== showType(slot.type, roles)) return slot.replace(wider);
      reject(
        `the type that ${obligation.label} gives to a value`,
        'Keep to one type for each field.',
      );
    }
  }
  return undefined;
}

/** Returns a prover whose types are inductive, relative to the invariants. */
export async function establishTypes(
  guessed: SystemTypes,
  proverOf: (types: SystemTypes) => Prover,
): Promise<Prover> {
  let types = guessed;
  for (let round = 0; round < MAX_WIDENINGS; round++) {
    const prover = proverOf(types);
    const wider = await findWiderTypes(prover);
    if (wider === undefined) return prover;
    types = wider;
  }
  return reject(
    'a state whose structure keeps growing',
    'Use an array or a Map instead of nested objects.',
  );
}
