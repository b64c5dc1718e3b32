/**
 * # Hosts and their roles
 *
 * A description with roles is converted to one with a single program, which dispatches on the host's role. The role
 * follows from the host's index in the configuration, so real servers have roles too, although they are named by their
 * keys.
 */

import { HandlerError } from '../../../protocol/framework/described/handlerArguments.ts';
import {
  type Configuration,
  durableFields,
  type HostNames,
  type RoleNames,
  type SettingValue,
} from '../../../protocol/framework/described/handlers.ts';
import { entryOf } from '../../../protocol/framework/described/names.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { namesOf } from '../../simulator/names.ts';
import type { RoleCounts } from '../describe/description.ts';
import type { CompiledSystem, HostProgram } from './compiledSystem.ts';

type Hosts = Pick<CompiledSystem, 'counts'>;
type Roles = NonNullable<CompiledSystem['roles']>;

/** A configuration of any system. */
export type AnyConfiguration = Configuration<Record<string, never>> & Partial<RoleNames>;

/** Returns the role that grows or shrinks with the number of hosts: the one with several counts, or else the last. */
export function flexibleRole(counts: RoleCounts): string {
  const roles = Object.keys(counts);
  return roles.find((role) => Array.isArray(counts[role])) ?? (roles.at(-1) as string);
}

/** Returns the number of hosts outside the flexible role, or 0 if there are no roles. */
export function fixedHostCount({ counts = {} }: Hosts): number {
  const { [flexibleRole(counts)]: _, ...others } = counts;
  return Object.values(others).reduce<number>((sum, count) => sum + Number(count), 0);
}

/** Throws a RangeError if a role would have no host. */
function countsFor(counts: RoleCounts, hosts: number): readonly (readonly [string, number])[] {
  const flexible = flexibleRole(counts);
  const rest = hosts - fixedHostCount({ counts });
  if (rest < 1) throw new RangeError(`${hosts} hosts leave none for the role ${flexible}`);
  return Object.keys(counts).map((role) => [role, role === flexible ? rest : Number(counts[role])]);
}

/** Returns the host names of a simulated system of this size. */
export function hostNames({ counts }: Hosts, hosts: number): readonly string[] {
  if (counts === undefined) return namesOf(hosts);
  return countsFor(counts, hosts).flatMap(([role, count]) =>
    count === 1 && counts[role] === 1
      ? [role]
      : Array.from({ length: count }, (_, index) => `${role}${index + 1}`),
  );
}

/** The result is frozen, because all functions of the description share it. */
export function configurationOf(
  system: Hosts,
  namesOrSize: readonly string[] | number,
  settings: Readonly<Record<string, SettingValue>>,
): AnyConfiguration {
  const { counts } = system;
  const hosts = typeof namesOrSize === 'number' ? hostNames(system, namesOrSize) : namesOrSize;
  const configuration = {
    hosts: hosts.slice() as readonly string[] as HostNames,
    settings: { ...settings } as never,
  };
  if (counts === undefined) return deepFreeze(configuration);
  const unassigned = [...hosts];
  const roles = countsFor(counts, hosts.length).map(([role, count]) => [
    role,
    unassigned.splice(0, count),
  ]);
  return deepFreeze({ ...configuration, roles: Object.fromEntries(roles) });
}

/** The program that a host runs. */
export function programOf(
  system: HostProgram & Pick<CompiledSystem, 'roles'>,
  context: Partial<RoleNames> & { readonly me: string },
): HostProgram {
  for (const role in system.roles) {
    if (context.roles?.[role]?.includes(context.me)) return system.roles[role] as HostProgram;
  }
  return system;
}

/** The program of each role, or else the one that all hosts run. */
export const programsOf = (system: CompiledSystem): readonly HostProgram[] =>
  Object.values(system.roles ?? { system });

/** Returns a single program that dispatches to the roles. */
export function mergeRoles(
  roles: Roles,
  counts: RoleCounts,
): HostProgram & Required<Pick<CompiledSystem, 'roles' | 'counts' | 'sizes'>> {
  const sizes = [counts[flexibleRole(counts)]].flat();
  const programs = Object.values(roles);
  const programFor = (context: { readonly me: string }): HostProgram => programOf(merged, context);
  const mergeHandlers = <Part extends 'actions' | 'timers' | 'on'>(
    part: Part,
    handlerOf: (name: string) => HostProgram[Part][string],
  ): HostProgram[Part] => {
    const names = programs.flatMap((program) => Object.keys(program[part]));
    return Object.fromEntries(names.map((name) => [name, handlerOf(name)])) as HostProgram[Part];
  };
  const merged: ReturnType<typeof mergeRoles> = {
    roles,
    counts,
    sizes: sizes.map((size) => fixedHostCount({ counts }) + Number(size)) as [number],
    initial: (start) => programFor(start).initial(start),
    actions: mergeHandlers('actions', (name) => {
      const dispatch = (turn: never): undefined => {
        const action = entryOf(programFor(turn).actions, name);
        return typeof action === 'object' ? action.do(turn) : action?.(turn);
      };
      const first = programs.map(({ actions }) => entryOf(actions, name)).find(Boolean);
      return (typeof first === 'object' ? { after: first.after, do: dispatch } : dispatch) as never;
    }),
    timers: mergeHandlers('timers', (name) => (turn) => {
      const handler = entryOf(programFor(turn).timers, name);
      if (handler !== undefined) return handler(turn);
      throw new HandlerError(
        `the role of ${turn.me} sets the timer \`${name}\`, and has no handler for it`,
      );
    }),
    on: mergeHandlers(
      'on',
      (type) => (delivery) => entryOf(programFor(delivery).on, type)?.(delivery),
    ),
    collects: [...new Set(programs.flatMap(({ collects }) => collects))],
    ...(programs.some(({ durable }) => durable) && {
      durable: (context) => durableFields(programFor(context), context),
    }),
  };
  return merged;
}
