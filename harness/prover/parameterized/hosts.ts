/**
 * # An unbounded list of hosts
 *
 * One role is *flexible*: it has an unknown number of hosts. Without roles, that is all of them. Each host has an *id*,
 * which is the code of its name: see `../smt/erasure.ts`. The flexible role has the ids from 0 on, and the others negative ones.
 */
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import type { CompiledSystem, HostProgram } from '../../models/compile/compiledSystem.ts';
import { fixedHostCount, flexibleRole } from '../../models/compile/roles.ts';
import { codeOf, stringAt } from '../smt/erasure.ts';
import type { Universe } from '../smt/grounder.ts';
import {
  add,
  and,
  apply,
  type Bool,
  eq,
  type Int,
  isBelow,
  ite,
  le,
  lt,
  not,
  or,
  subtract,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { mode } from '../symbolic/context.ts';
import { split, unexpected } from '../symbolic/control.ts';
import { lift } from '../symbolic/heap.ts';
import { hostHooks, type StringType } from '../symbolic/hooks.ts';
import { elementAt, type Items, tabulate } from '../symbolic/items.ts';
import { equalLists } from '../symbolic/listEquality.ts';
import { indexedForms, sizes } from '../symbolic/unboundedHosts.ts';
import {
  alternativesOf,
  Collection,
  isPrimitive,
  isString,
  itemOf,
  NO_VALUE,
  RecordValue,
  type Value,
} from '../symbolic/values.ts';

export type Settings = Readonly<Record<string, SettingValue>>;

/** The numbers of hosts that a proof covers, counting all roles. */
export type Extent = { readonly least: number } | { readonly exactly: number };

/**
 * Up to this fixed number, lists of hosts and collections of names have an item for each host, as in `../proof`. That allows
 * sums and other loops.
 */
const MAX_UNROLLED_HOSTS = 7;

export interface Role {
  readonly index: number;
  /** `undefined` in a system without roles. */
  readonly name: string | undefined;
  readonly program: HostProgram;
  /** Whether one item stands for all of its hosts. */
  readonly isQuantified: boolean;
  readonly firstId: number;
  readonly count: Int;
  /** The index of its first host in `hosts`. */
  readonly start: Int;
}

/** The input that holds the number of hosts in the flexible role. */
export const FLEXIBLE_COUNT = 'hosts';

export class Hosts {
  readonly roles: readonly Role[];
  readonly total: Int;
  /** What is known of the numbers and names of hosts. */
  readonly axiom: Bool;
  readonly universe: Universe;
  /** `hosts`, `settings` and `roles`, as all functions of a description get them. */
  readonly configuration: RecordValue;
  readonly #fixed: number;

  constructor(system: CompiledSystem, settings: Settings, extent: Extent) {
    const fixed = fixedHostCount(system);
    const least = ('least' in extent ? extent.least : extent.exactly) - fixed;
    const read = (inputs: ReadonlyMap<string, unknown>) => inputs.get(FLEXIBLE_COUNT);
    const count: Unknown = { name: 'hosts', sort: 'number', isNatural: true, least, read };
    const flexible = 'least' in extent ? apply(count) : least;
    sizes.add(count);
    this.#fixed = fixed;
    this.roles = rolesOf(
      system,
      flexible,
      'exactly' in extent && extent.exactly <= MAX_UNROLLED_HOSTS,
    );
    this.total = add(flexible, fixed);
    // No name is empty.
    this.axiom = and(le(0, subtract(flexible, least)), not(this.has(codeOf(''))));
    const known = fixed + (typeof flexible === 'number' ? flexible : 0);
    this.universe = {
      size: this.total,
      bound: flexible,
      constants: Array.from({ length: known }, (_, index) => index - fixed),
      has: (id) => this.has(id as Int),
    };
    const byRole = this.roles.map((role) => [role.name, this.#namesOf([role], role.start)]);
    this.configuration = new RecordValue({
      hosts: this.#namesOf(this.roles, 0),
      settings: lift(settings),
      ...(system.roles && {
        roles: new RecordValue(Object.fromEntries(byRole), { isOrdered: true }),
      }),
    });
  }

  /** Makes the interpreter treat the hosts as unbounded, until `resetInterpreter`. */
  activate(): this {
    const namesOf = (type: StringType): readonly Term[] | undefined => {
      if (type.words?.length !== 0) return undefined;
      if (this.roles.some(({ isQuantified }) => isQuantified)) return undefined;
      return this.roles
        .filter(({ index }) => type.roles?.includes(index))
        .flatMap((role) => listOf(role, stringAt).map(({ value }) => value as Term));
    };
    mode.hasUnboundedHosts = true;
    hostHooks.current = { isHost: this.isHost, namesOf, equalLists };
    return this;
  }

  has(id: Int): Bool {
    return isBelow(add(id, this.#fixed), this.total);
  }

  readonly isHost = (name: Value): Bool => isNameOf(name, this.roles);

  /** The index of a host in `hosts`. */
  positionOf(id: Int, roles = this.roles): Int {
    return roles.reduceRight<Int>(
      (rest, role) => ite(isInRole(id, role), add(role.start, subtract(id, role.firstId)), rest),
      -1,
    );
  }

  /** The fields of a handler's argument that say who the hosts are. */
  contextOf(me: Int, role: Role): RecordValue {
    const others = new Collection(
      'array',
      this.roles
        .flatMap((each) => listOf(each, (id) => id))
        .map((item) => {
          const id = item.value as Int;
          const value = stringAt(id);
          const guard = and(item.guard, not(eq(id, me)));
          return { ...item, value, guard, count: undefined, sortKey: item.variables };
        }),
    );
    const names = (this.configuration.fields['hosts'] as Collection).items;
    const own = add(role.start, subtract(me, role.firstId));
    const otherAt = (index: Int): Value =>
      elementAt(names, ite(lt(index, own), index, add(index, 1)), NO_VALUE);
    indexedForms.set(others.items, tabulate(names, subtract(this.total, 1), otherAt));
    const isLast = eq(add(me, 1), add(role.firstId, role.count));
    const following = (this.roles[role.index + 1] ?? this.roles[0]) as Role;
    const next = stringAt(ite<Int>(isLast, following.firstId, add(me, 1)));
    return new RecordValue({ me: stringAt(me), others, next, ...this.configuration.fields });
  }

  #namesOf(roles: readonly Role[], start: Int): Collection {
    const list = new Collection(
      'array',
      roles.flatMap((role) => listOf(role, stringAt)),
    );
    list.indexOf = (wanted) =>
      split(wanted, (name) => {
        if (!isString(name)) return isPrimitive(name) ? -1 : unexpected(name, 'the name of a host');
        const index = subtract(this.positionOf(codeOf(name), roles), start);
        return start === 0 ? index : ite<Int>(isNameOf(name, roles), index, -1);
      });
    return list;
  }
}

function rolesOf(system: CompiledSystem, flexibleCount: Int, isUnrolled: boolean): readonly Role[] {
  const { counts, roles } = system;
  const flexible = counts && flexibleRole(counts);
  let start: Int = 0;
  let nextId = -fixedHostCount(system);
  return (counts ? Object.keys(counts) : [undefined]).map((name, index) => {
    const isFlexible = name === flexible;
    const count = isFlexible ? flexibleCount : Number(counts?.[name as string]);
    const program = (name === undefined ? system : roles?.[name]) as HostProgram;
    const role = {
      index,
      name,
      program,
      isQuantified: isFlexible && !isUnrolled,
      firstId: isFlexible ? 0 : nextId,
      count,
      start,
    };
    start = add(start, count);
    if (!isFlexible) nextId += count as number;
    return role;
  });
}

export const isInRole = (id: Int, { firstId, count }: Role): Bool =>
  count === 1 ? eq(id, firstId) : isBelow(subtract(id, firstId), count);

export const isNameOf = (name: Value, roles: readonly Role[]): Bool =>
  or(
    ...alternativesOf(name).map(
      ({ guard, value }) =>
        isString(value) && and(guard, or(...roles.map((role) => isInRole(codeOf(value), role)))),
    ),
  );

/** An element for each host of a role. */
export function listOf(role: Role, elementOf: (id: Int) => Value): Items {
  const { isQuantified, firstId, count } = role;
  if (!isQuantified)
    return Array.from({ length: count as number }, (_, index) =>
      itemOf(elementOf(firstId + index)),
    );
  const id: Term = variable('number');
  return [{ variables: [id], guard: isBelow(id, count), count, value: elementOf(id) }];
}
