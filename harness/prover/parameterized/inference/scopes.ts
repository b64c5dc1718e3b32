/**
 * # What candidate invariants are about
 *
 * A *scope* is a list of variables, such as a packet and its sender. A candidate is a clause of facts about them, which
 * must hold for all their values.
 */

import type { Type } from '../../symbolic/types.ts';
import { partsOf } from '../../symbolic/valueTypes.ts';
import type { Role } from '../hosts.ts';
import type { ParameterizedSystem } from '../system.ts';
import { isNameType } from '../types.ts';
import {
  type Atom,
  atomsOf,
  comparison,
  lookupsOf,
  type Operand,
  operandsOf,
  truth,
} from './atoms.ts';

export interface HostVariable {
  readonly kind: 'host';
  readonly name: string;
  readonly role: Role;
  /** The expression of its name, if it is the sender or the receiver of the packet. */
  readonly end?: 'src' | 'dst';
  /** True if facts are only about its name and its index. */
  readonly isStateless?: boolean;
}

/** An entry of a collection. It is called `name`, and its key or index `${name}Key`. */
export interface EntryVariable {
  readonly kind: 'entry';
  readonly name: string;
  readonly collection: Operand;
}

export type Variable = HostVariable | EntryVariable;

export interface Scope {
  /** The types of its packets. */
  readonly types: readonly string[];
  readonly variables: readonly Variable[];
  readonly atoms: readonly Atom[];
}

/** The source of the fields of the first and second packet. */
export const PACKETS = [
  { src: 'src', dst: 'dst', msg: 'msg' },
  { src: 'otherSrc', dst: 'otherDst', msg: 'otherMsg' },
] as const;

/** What the code does with the list of hosts, and with numbers. */
export interface Topology {
  readonly isRing: boolean;
  readonly singlesOutFirst: boolean;
  readonly usesIndices: boolean;
  /** The numbers other than 0 with which it compares fields. */
  readonly numbers: readonly number[];
}

/** Scopes with more facts are left out. */
const MAX_ATOMS = 400;
const NATURAL: Type = { kind: 'natural' };

const asKeys = (operands: readonly Operand[]): readonly Operand[] =>
  operands.map((each) => ({ ...each, isKey: true }));

export const listSource = ({ name }: Role): string =>
  name === undefined
    ? 'hosts'
    : /^\w+$/.test(name)
      ? `roles.${name}`
      : `roles[${JSON.stringify(name)}]`;

class Scopes {
  readonly #system: ParameterizedSystem;
  readonly #topology: Topology;

  constructor(system: ParameterizedSystem, topology: Topology) {
    this.#system = system;
    this.#topology = topology;
  }

  get all(): readonly Scope[] {
    const types = [...this.#system.network.keys()];
    const { channels, compiled } = this.#system;
    const hasPairs = channels === undefined || compiled.collects.length === 0;
    const pairs = types.flatMap((first, index) =>
      (channels?.isInOrder ? types : types.slice(index)).map((second) =>
        this.#scope([first, second], []),
      ),
    );
    return [
      ...this.#ofHosts().map((variables) => this.#scope([], variables)),
      ...types.flatMap((type) =>
        this.#ofPacket(type).map((variables) => this.#scope([type], variables)),
      ),
      ...(hasPairs ? pairs : []),
    ].filter(({ atoms }) => atoms.length <= MAX_ATOMS);
  }

  #hosts(name: string, traits?: Partial<HostVariable>): readonly HostVariable[] {
    return this.#system.hosts.roles.map((role) => ({ kind: 'host', name, role, ...traits }));
  }

  /** Collections that are keyed by hosts need none, because there are variables for hosts. */
  #entries(name: string, operands: readonly Operand[]): readonly EntryVariable[] {
    return operands
      .filter(
        ({ type }) =>
          'element' in type
          && type.kind !== 'log'
          && !type.isDistinct
          && !(type.key && partsOf(type.key).some(isNameType)),
      )
      .map((collection) => ({ kind: 'entry', name, collection }));
  }

  #ofHosts(): readonly (readonly Variable[])[] {
    const ghost = this.#entries('entry', this.#globals());
    return [
      [],
      ...ghost.map((entry) => [entry]),
      ...this.#hosts('host').flatMap((host) => {
        const entries = [...this.#entries('entry', this.#operandsOf(host)), ...ghost];
        const others = this.#hosts('other').filter(
          ({ role }) => role !== host.role || role.count !== 1,
        );
        const later = others.filter(({ role }) => role.index >= host.role.index);
        const relates = this.#operandsOf(host).some(
          ({ fields, type }) => fields.length > 0 && mentionsNames(type),
        );
        const thirds = this.#hosts('third', { isStateless: !this.#topology.isRing });
        return [
          [host],
          ...later.map((other) => [host, other]),
          ...(relates || this.#topology.isRing ? later : []).flatMap((other) =>
            thirds.map((third) => [host, other, third]),
          ),
          ...entries.flatMap((entry) => [
            [host, entry],
            ...others.flatMap((other) => [
              [host, entry, other],
              ...this.#entries('otherEntry', this.#operandsOf(other)).map((second) => [
                host,
                entry,
                other,
                second,
              ]),
            ]),
          ]),
        ];
      }),
    ];
  }

  #ofPacket(type: string): readonly (readonly Variable[])[] {
    const operands = this.#packetOperands(type, 0);
    const ends = (name: string, end: 'src' | 'dst') => {
      const names = operands.find(({ text }) => text === end)?.type;
      return this.#hosts(name, { end }).filter(
        ({ role }) => !(names && isNameType(names)) || names.roles.includes(role.index),
      );
    };
    const [senders, receivers, hosts] = [
      ends('sender', 'src'),
      ends('receiver', 'dst'),
      this.#hosts('host'),
    ];
    const withHosts = (firsts: readonly Variable[], seconds: readonly Variable[]) =>
      firsts.flatMap((first) => seconds.map((second) => [first, second]));
    const entries = this.#entries('entry', operands);
    const onRing = withHosts(hosts, this.#hosts('other')).flatMap((two) =>
      receivers.map((receiver) => [{ ...receiver, isStateless: true }, ...two]),
    );
    return [
      [],
      ...[...senders, ...receivers, ...hosts, ...entries].map((each) => [each]),
      ...withHosts(senders, receivers),
      ...withHosts([...senders, ...receivers], hosts),
      ...withHosts(entries, hosts),
      ...hosts.flatMap((host) => withHosts([host], this.#entries('entry', this.#operandsOf(host)))),
      ...(this.#topology.isRing ? onRing : []),
    ];
  }

  #packetOperands(type: string, index: number): readonly Operand[] {
    const names = PACKETS[index] as (typeof PACKETS)[number];
    const [packet] = partsOf(this.#system.types.packets.get(type) as Type);
    const fields = packet?.kind === 'record' ? packet.fields : [];
    return asKeys(fields.flatMap(([name, field]) => operandsOf(names[name as 'msg'], field)));
  }

  #operandsOf(variable: Variable): readonly Operand[] {
    const { name } = variable;
    if (variable.kind === 'entry') {
      const { type, fields } = variable.collection;
      if (!('element' in type)) return [];
      const key =
        type.kind === 'set' || type.distinctBy?.length
          ? []
          : operandsOf(`${name}Key`, type.key ?? NATURAL, fields);
      return asKeys([...key, ...operandsOf(name, type.element, fields)]);
    }
    const { role, end, isStateless } = variable;
    const own = { kind: 'string', roles: [role.index], words: [] } as Type;
    const hasIndex = this.#topology.usesIndices && role.name === undefined;
    return [
      ...asKeys(end ? [] : operandsOf(`${name}.name`, own)),
      ...asKeys(hasIndex ? operandsOf(`${name}Index`, NATURAL) : []),
      ...(isStateless
        ? []
        : operandsOf(`${name}.state`, this.#system.types.hosts[role.index] as Type)),
    ];
  }

  #globals(): readonly Operand[] {
    return operandsOf('ghost', this.#system.types.ghost, ['ghost']);
  }

  /** The first host often has a task of its own. */
  #ofFirstHost(hasState: boolean): readonly Operand[] {
    const [role] = this.#system.hosts.roles as [Role];
    if (!this.#topology.singlesOutFirst || role.name !== undefined) return [];
    const first = this.#operandsOf({
      kind: 'host',
      name: 'hosts[0]',
      role,
      isStateless: !hasState,
    });
    return first.filter(({ text }) => !text.endsWith('Index'));
  }

  #scope(types: readonly string[], variables: readonly Variable[]): Scope {
    const { roles } = this.#system.hosts;
    const hosts = variables.filter((each) => each.kind === 'host');
    const direct = [
      ...types.flatMap((type, index) => this.#packetOperands(type, index)),
      ...variables.flatMap((each) => this.#operandsOf(each)),
      ...(types.length < 2 ? [...this.#ofFirstHost(hosts.length < 2), ...this.#globals()] : []),
    ];
    const operands = [...direct, ...lookupsOf(direct)];
    const totalOf = ([only, other]: readonly number[]): string =>
      `${other === undefined ? listSource(roles[only as number] as Role) : 'hosts'}.length`;
    return {
      types,
      variables,
      atoms: [
        ...atomsOf(operands, totalOf),
        ...this.#ofPlaces(hosts, operands),
        ...this.#ofNumbers(operands),
      ],
    };
  }

  #ofNumbers(operands: readonly Operand[]): readonly Atom[] {
    return operands
      .filter(({ sort, fields }) => sort === 'number' && fields.length > 0)
      .flatMap((operand) =>
        this.#topology.numbers.flatMap((number) =>
          (['===', '<', '>'] as const).map((operator) =>
            comparison(operand, operator, `${number}`, 1.3),
          ),
        ),
      );
  }

  /** Facts about the indices of hosts. */
  #ofPlaces(hosts: readonly HostVariable[], operands: readonly Operand[]): readonly Atom[] {
    if (this.#system.compiled.roles) return [];
    const [a, b, c] = hosts.map(({ name }) => `${name}Index`);
    const { isRing, usesIndices } = this.#topology;
    const between = (x = '', y = '', z = '') =>
      truth(`(${x} < ${z} ? ${x} < ${y} && ${y} < ${z} : ${x} < ${y} || ${y} < ${z})`, []);
    if (isRing && c) return [between(b, c, a), between(c, b, a)];
    // Hosts often own the numbers that leave their index as a remainder.
    const owned = operands.filter(
      ({ sort, fields, text }) => sort === 'number' && fields.length > 0 && !text.startsWith('('),
    );
    return (usesIndices && a && !b ? owned : []).flatMap(({ text, fields }) =>
      [text, `(${text} - 1)`].map((each) =>
        comparison({ text: `${each} % hosts.length`, fields }, '===', a as string, 1.3),
      ),
    );
  }
}

const mentionsNames = (type: Type): boolean =>
  partsOf(type).some(
    (part) => isNameType(part) || ('element' in part && mentionsNames(part.key ?? part.element)),
  );

export const scopesOf = (system: ParameterizedSystem, topology: Topology): readonly Scope[] =>
  new Scopes(system, topology).all;
