/** # Templates: what an invariant may be about, such as any two hosts, or a packet with its sender and receiver */
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import type { AnyDescription } from '../../system/description.ts';
import type { AnyConfiguration } from '../../system/roles.ts';
import type { SystemTypes } from '../proof/samples.ts';
import { constant, type Type } from '../symbolic/types.ts';
import {
  type Atom,
  alternatives,
  fieldTypes,
  Grammar,
  groupOf,
  isNumber,
  member,
  type Operand,
  quote,
} from './atoms.ts';

export interface Variable {
  readonly name: string;
  /** The list over which it ranges. */
  readonly list?: string;
  /** Otherwise, the statements that declare it. */
  readonly declaration?: readonly string[];
  /** What the name of an invariant calls it. */
  readonly noun?: string;
  readonly roots: readonly Operand[];
}

export interface Template {
  /** The type of the message, for a packet invariant. */
  readonly type?: string;
  /** Conditions under which the invariant says nothing. */
  readonly exemptions: readonly string[];
  readonly variables: readonly Variable[];
  readonly atoms: readonly Atom[];
}

export interface TypedConfiguration {
  readonly configuration: AnyConfiguration;
  readonly types: SystemTypes;
}

/** The hosts of a role, or all hosts. */
interface Group {
  readonly list: string;
  readonly noun: string;
  readonly isSingle: boolean;
  readonly names: readonly string[];
  readonly states: readonly Type[];
}

/** What the packets of random behaviours show about a system without roles. */
export interface Topology {
  /** Messages of some type go only to the next host. */
  readonly isRing: boolean;
  /** Messages of some type go only to the first host, or come only from it. */
  readonly hasLeader: boolean;
}

function groupsOf(
  { counts }: AnyDescription,
  typed: readonly TypedConfiguration[],
): readonly Group[] {
  return Object.keys(counts ?? { host: 0 }).map((role) => {
    const members = typed.flatMap(({ configuration: { hosts, roles }, types }) =>
      (roles?.[role] ?? hosts).map((name) => ({
        name,
        state: types.hosts[hosts.indexOf(name)] as Type,
      })),
    );
    return {
      list: counts ? member('roles', role) : 'hosts',
      noun: role,
      isSingle: counts?.[role] === 1 && members.length === typed.length,
      names: [...new Set(members.map(({ name }) => name))],
      states: members.map(({ state }) => state),
    };
  });
}

const listsOf = (groups: readonly Group[]) =>
  new Map(groups.map(({ list, names }) => [list, names]));

const nameOf = (host: string, { names }: Group, cost: number): Operand => ({
  text: `${host}.name`,
  types: names.map(constant),
  cost,
});
const stateOf = (host: string, { states }: Group, cost: number): Operand => ({
  text: `${host}.state`,
  types: states,
  cost,
});
const rootsOf = (host: string, group: Group, cost: number) => [
  nameOf(host, group, cost),
  stateOf(host, group, cost),
];

const every = (name: string, group: Group, cost: number): Variable => ({
  name,
  list: group.list,
  noun: `${name === 'host' ? 'each' : 'any other'} ${group.noun}`,
  roots: rootsOf(name, group, cost),
});

const successor = (name: string, index: string, roots: readonly Operand[]): Variable => ({
  name,
  declaration: [`const ${name} = hosts[${index} + 1] ?? hosts[0];`],
  noun: 'the next',
  roots,
});

function maxima(grammar: Grammar, group: Group): readonly Variable[] {
  const numbers = grammar.partsOf({ text: 'state', types: group.states, cost: 1 }).filter(isNumber);
  return numbers.map((operand) => {
    const path = `${group.list === 'hosts' ? '' : `.${group.noun}`}${operand.text.slice('state'.length)}`;
    const name = `max${path.replace(/\W+(\w?)/g, (_, letter) => letter.toUpperCase())}`;
    return {
      name,
      declaration: [
        `const ${name} = Math.max(...${group.list}.map(({ state }) => ${operand.text}));`,
      ],
      roots: [{ ...operand, text: name }],
    };
  });
}

/** The ghost state, and the settings that vary. */
function sharedRoots(typed: readonly TypedConfiguration[]): readonly Operand[] {
  const settings = Object.keys(typed[0]?.configuration.settings ?? {}).flatMap((field) => {
    const values = new Set(
      typed.map(({ configuration }) => configuration.settings[field] as SettingValue),
    );
    return values.size > 1
      ? { text: member('settings', field), types: [...values].map(constant), cost: 0, field }
      : [];
  });
  const ghost = alternatives(typed.map(({ types }) => types.ghost));
  const hasGhost = ghost.some((type) => type.kind !== 'constant' || type.value !== undefined);
  return [
    ...settings,
    ...(hasGhost ? [{ text: 'ghost', types: ghost, cost: 0, field: 'ghost' }] : []),
  ];
}

/** The sender and the receiver of the packets, where they belong to one of the groups. */
function endsOf(
  packets: readonly Type[],
  groups: readonly Group[],
  isRing: boolean,
): readonly Variable[] {
  return Object.entries({ src: 'sender', dst: 'receiver' }).flatMap(
    ([end, name]): readonly Variable[] => {
      const group = groups.find(
        ({ list }) => list === groupOf(fieldTypes(packets, end), listsOf(groups)),
      );
      if (group === undefined) return [];
      const isEnd = `({ name }) => name === ${end}`;
      const after = end === 'src' ? 'afterSrc' : 'afterDst';
      const declaration = [
        `const ${name} = ${group.list}.find(${isEnd});`,
        `if (${name} === undefined) return false;`,
      ];
      return [
        { name, declaration, roots: [stateOf(name, group, 0.5)] },
        ...(isRing ? [group] : []).map(() =>
          successor(after, `hosts.findIndex(${isEnd})`, [nameOf(after, group, 0)]),
        ),
      ];
    },
  );
}

export function templatesOf(
  system: AnyDescription,
  typed: readonly TypedConfiguration[],
  { isRing, hasLeader }: Topology,
): readonly Template[] {
  const groups = groupsOf(system, typed);
  const lists = listsOf(groups);
  const grammar = new Grammar(groups.flatMap(({ names }) => names));
  const crowds = groups.filter(({ isSingle }) => !isSingle);
  const rings = isRing ? groups : [];
  const shared = [
    ...groups.flatMap((group) =>
      group.isSingle || hasLeader
        ? rootsOf(`${group.list}[0]`, group, 0)
        : system.counts
          ? []
          : nameOf('hosts[0]', group, 4),
    ),
    ...sharedRoots(typed),
  ];
  const highest = new Map(
    crowds.flatMap((group) => maxima(grammar, group)).map((each) => [each.name, each]),
  );
  const template = (own: readonly Variable[], roots: readonly Operand[] = []): Template => ({
    exemptions: [],
    variables: [...highest.values(), ...own],
    atoms: grammar.atomsOf(
      [...roots, ...[...own, ...highest.values()].flatMap((each) => each.roots), ...shared],
      lists,
    ),
  });
  const ofHosts = crowds.flatMap((group, index) =>
    crowds
      .slice(index)
      .map((other) =>
        template([
          every('host', group, 0),
          ...rings.map(() => successor('next', 'index', rootsOf('next', group, 1))),
          every('other', other, 1),
        ]),
      ),
  );
  const ofPackets = Object.keys(system.messages).flatMap((type) => {
    const packets = typed.flatMap(({ types }) => types.packets.get(type) ?? []);
    if (packets.length === 0) return [];
    const ends = endsOf(packets, crowds, isRing);
    const roots = ['msg', 'src', 'dst'].map((text) => ({
      text,
      types: fieldTypes(packets, text),
      cost: 0,
    }));
    const exemptions = [
      `msg.type !== ${quote(type)}`,
      ...(system.strangers ? ['hosts.every(({ name }) => name !== src)'] : []),
    ];
    const bystanders = crowds.length > 0 ? crowds.map((group) => [every('host', group, 3)]) : [[]];
    return bystanders.map((host) => ({ ...template([...ends, ...host], roots), type, exemptions }));
  });
  return [...(crowds.length > 0 ? ofHosts : [template([])]), ...ofPackets];
}
