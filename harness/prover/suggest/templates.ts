/** # Templates: what an invariant may be about, such as any two hosts, or a packet with its sender and receiver */

import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import type { AnyConfiguration } from '../../models/compile/roles.ts';
import type { SystemTypes } from '../proof/samples.ts';
import { constant, type Type } from '../symbolic/types.ts';
import {
  type Atom,
  alternatives,
  elementsOf,
  fieldTypes,
  Grammar,
  groupOf,
  isNumber,
  keysOf,
  kindOf,
  member,
  type Operand,
  POSITION,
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
  /** True if its list may be empty, so that it matters even to a clause that does not mention it. */
  readonly isMember?: boolean;
  readonly roots: readonly Operand[];
}

export interface Template {
  /** The types of the messages: one for a packet invariant, and two for a pair invariant. */
  readonly types: readonly string[];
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

/** What is known of a system's network. Rings and leaders show in the packets of a system without roles. */
export interface Topology {
  /** Messages of some type go only to the next host. */
  readonly isRing: boolean;
  /** Messages of some type go only to the first host, or come only from it. */
  readonly hasLeader: boolean;
  /** Whether pair invariants are possible, and whether the order of the two packets may matter. */
  readonly pairs: 'none' | 'unordered' | 'ordered';
}

function groupsOf(
  { counts }: CompiledSystem,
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

/** For each collection in the roots, a variable that ranges over its keys or elements. */
const membersOf = (grammar: Grammar, roots: readonly Operand[]): readonly Variable[] =>
  roots
    .flatMap((root) => grammar.collectionsOf(root))
    .flatMap(({ text, types, field = '' }) => {
      const kind = kindOf(types);
      const name = kind === 'map' ? 'key' : 'element';
      const member = {
        text: name,
        types: kind === 'array' ? elementsOf(types) : keysOf(types),
        cost: 1,
        field,
      };
      if (member.types.length === 0) return [];
      const position: Operand = { text: POSITION, types: [{ kind: 'natural' }], cost: 1 };
      return {
        name,
        list: kind === 'array' ? text : `[...${text}${kind === 'map' ? '.keys()' : ''}]`,
        noun: `each ${name} of \`${field}\``,
        isMember: true,
        roots: kind === 'array' ? [member, position] : [member],
      };
    });

/** The types of the packets that hosts send, by the type of their message. */
const packetsOf = (system: CompiledSystem, typed: readonly TypedConfiguration[]) =>
  Object.keys(system.messages)
    .map((type) => ({ type, packets: typed.flatMap(({ types }) => types.packets.get(type) ?? []) }))
    .filter(({ packets }) => packets.length > 0);

const packetRoots = (packets: readonly Type[], prefix = ''): readonly Operand[] =>
  ['msg', 'src', 'dst'].map((name) => ({
    text: prefix + name,
    types: fieldTypes(packets, name),
    cost: 0,
  }));

const forMessage = (
  template: Template,
  { strangers, clients }: CompiledSystem,
  type: string,
): Template => ({
  ...template,
  types: [type],
  exemptions: [
    `msg.type !== ${quote(type)}`,
    ...(strangers || clients ? ['hosts.every(({ name }) => name !== src)'] : []),
  ],
});

/** The hosts that any invariant may name: the only one of a role, or the first. */
const fixedHosts = (
  { counts }: CompiledSystem,
  groups: readonly Group[],
  hasLeader: boolean,
): readonly Operand[] =>
  groups.flatMap((group) => {
    if (group.isSingle || hasLeader) return rootsOf(`${group.list}[0]`, group, 0);
    return counts ? [] : nameOf('hosts[0]', group, 4);
  });

/** These read no state, so only the packets that a step sends can violate them. */
function pairTemplates(
  sent: ReturnType<typeof packetsOf>,
  grammar: Grammar,
  isOrdered: boolean,
): readonly Template[] {
  return sent.flatMap((first, index) =>
    sent.slice(isOrdered ? 0 : index).map((second) => ({
      types: [first.type, second.type],
      exemptions: [
        `first.msg.type !== ${quote(first.type)} || second.msg.type !== ${quote(second.type)}`,
      ],
      variables: [],
      atoms: grammar.atomsOf(
        [...packetRoots(first.packets, 'first.'), ...packetRoots(second.packets, 'second.')],
        new Map(),
      ),
    })),
  );
}

export function templatesOf(
  system: CompiledSystem,
  typed: readonly TypedConfiguration[],
  { isRing, hasLeader, pairs }: Topology,
): readonly Template[] {
  const groups = groupsOf(system, typed);
  const lists = listsOf(groups);
  const grammar = new Grammar(groups.flatMap(({ names }) => names));
  const crowds = groups.filter(({ isSingle }) => !isSingle);
  const voters = new Map(crowds.map(({ list, states }) => [list, states]));
  const rings = isRing ? groups : [];
  const shared = [...fixedHosts(system, groups, hasLeader), ...sharedRoots(typed)];
  const highest = new Map(
    crowds.flatMap((group) => maxima(grammar, group)).map((each) => [each.name, each]),
  );
  const template = (own: readonly Variable[], roots: readonly Operand[] = []): Template => ({
    types: [],
    exemptions: [],
    variables: [...highest.values(), ...own],
    atoms: grammar.atomsOf(
      [...roots, ...[...own, ...highest.values()].flatMap((each) => each.roots), ...shared],
      lists,
      voters,
    ),
  });
  const anyHost = (cost: number) =>
    crowds.length > 0 ? crowds.map((group) => [every('host', group, cost)]) : [[]];
  const ofHosts = crowds.flatMap((group, index) => {
    const host = every('host', group, 0);
    const next = rings.map(() => successor('next', 'index', rootsOf('next', group, 1)));
    return [
      ...crowds.slice(index).map((other) => template([host, ...next, every('other', other, 1)])),
      ...membersOf(grammar, host.roots).flatMap((member) =>
        crowds.map((other) => template([host, member, every('other', other, 1)])),
      ),
    ];
  });
  const ofShared = membersOf(grammar, shared).flatMap((member) =>
    anyHost(1).map((host) => template([member, ...host])),
  );
  const sent = packetsOf(system, typed);
  const ofPackets = sent.flatMap(({ type, packets }) => {
    const ends = endsOf(packets, crowds, isRing);
    const roots = packetRoots(packets);
    return [[], ...membersOf(grammar, roots).map((member) => [member])]
      .flatMap((member) => anyHost(3).map((host) => template([...ends, ...member, ...host], roots)))
      .map((each) => forMessage(each, system, type));
  });
  return [
    ...(crowds.length > 0 ? ofHosts : [template([])]),
    ...ofShared,
    ...ofPackets,
    ...(pairs === 'none' ? [] : pairTemplates(sent, grammar, pairs === 'ordered')),
  ];
}
