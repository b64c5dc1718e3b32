/**
 * # What candidate invariants are about
 *
 * A *scope* is a list of variables, such as a packet and its sender. A candidate is a clause of facts about them, which
 * must hold for all their values. The first search uses the usual scopes and facts, and the second a *wide* choice.
 */

import type { Type } from '../../symbolic/types.ts';
import { partsOf } from '../../symbolic/valueTypes.ts';
import type { Role } from '../hosts.ts';
import type { ParameterizedSystem } from '../system.ts';
import { isNameType } from '../types.ts';
import {
  type Atom,
  access,
  atomsOf,
  comparison,
  lookupsOf,
  type Operand,
  operandsOf,
  orderOf,
  quote,
  truth,
  type Vocabulary,
  WEIGHTS,
} from './atoms.ts';
import type { Traits } from './traits.ts';

export interface HostVariable {
  readonly kind: 'host';
  readonly name: string;
  readonly role: Role;
  /** The expression of its name, if it is the sender or the receiver of a packet. */
  readonly end?: 'src' | 'dst' | 'otherDst';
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
  /** True if each clause has only one fact. */
  readonly hasOnlyUnits?: boolean;
}

/** The source of the fields of the first and second packet. */
export const PACKETS = [
  { src: 'src', dst: 'dst', msg: 'msg' },
  { src: 'otherSrc', dst: 'otherDst', msg: 'otherMsg' },
] as const;

/** Scopes with more facts are left out. */
const MAX_ATOMS = 400;
const NATURAL: Type = { kind: 'natural' };

const asKeys = (operands: readonly Operand[]): readonly Operand[] =>
  operands.map((each) => ({ ...each, isKey: true }));

const pairs = (firsts: readonly Variable[], seconds: readonly Variable[]) =>
  firsts.flatMap((first) => seconds.map((second) => [first, second]));

export const listSource = ({ name }: Role): string =>
  name === undefined
    ? 'hosts'
    : /^\w+$/.test(name)
      ? `roles.${name}`
      : `roles[${JSON.stringify(name)}]`;

class Scopes {
  readonly #system: ParameterizedSystem;
  readonly #traits: Traits;
  readonly #isWide: boolean;
  readonly #vocabulary: Vocabulary;

  constructor(system: ParameterizedSystem, traits: Traits, isWide: boolean) {
    const { roles } = system.hosts;
    this.#system = system;
    this.#traits = traits;
    // A counter that travels around a ring relates both ends of a packet, and their neighbours.
    this.#isWide = isWide || traits.countsHops;
    this.#vocabulary = {
      totalOf: ([only, other]) =>
        `${other === undefined ? listSource(roles[only as number] as Role) : 'hosts'}.length`,
      mayBeIndex: ({ reads }) => reads.every(({ field }) => !traits.beyondIndices.has(field)),
      unnamed: new Set(isWide ? [] : [...traits.interchangeable].map(quote)),
      hasSuccessors: this.#isWide,
    };
  }

  get all(): readonly Scope[] {
    const types = [...this.#system.network.keys()];
    const { channels, compiled } = this.#system;
    const hasPairs = channels === undefined || compiled.collects.length === 0;
    const typePairs = types.flatMap((first, index) =>
      (channels?.isInOrder ? types : types.slice(index)).map((second) => [first, second]),
    );
    return [
      ...this.#ofHosts().flatMap((variables) => this.#scopes([], variables)),
      ...types.flatMap((type) =>
        this.#ofPacket(type).flatMap((variables) => this.#scopes([type], variables)),
      ),
      ...(hasPairs ? typePairs : []).flatMap((pair) =>
        this.#ofPair(pair).flatMap((variables) => this.#scopes(pair, variables)),
      ),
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
    const { isRing } = this.#traits;
    return [
      [],
      ...ghost.map((entry) => [entry]),
      ...this.#hosts('host').flatMap((host) => {
        const operands = this.#operandsOf(host, 0);
        const own = this.#entries('entry', operands);
        const others = this.#hosts('other').filter(
          ({ role }) => role !== host.role || role.count !== 1,
        );
        const later = others.filter(({ role }) => role.index >= host.role.index);
        const relates = operands.some(({ reads, type }) => reads.length > 0 && mentionsNames(type));
        const thirds = this.#hosts('third', { isStateless: !(isRing || this.#isWide) });
        const seconds = this.#isWide ? this.#entries('otherEntry', operands) : [];
        return [
          [host],
          ...later.map((other) => [host, other]),
          ...(relates || isRing ? later : []).flatMap((other) =>
            thirds.map((third) => [host, other, third]),
          ),
          ...own.flatMap((entry) => seconds.map((second) => [host, entry, second])),
          ...[...own, ...ghost].flatMap((entry) => [
            [host, entry],
            ...others.flatMap((other) => [
              [host, entry, other],
              ...this.#entries('otherEntry', this.#operandsOf(other, 1)).map((second) => [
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

  /** The hosts that may be at one end of the first or second packet. */
  #ends(
    type: string,
    name: string,
    end: NonNullable<HostVariable['end']>,
  ): readonly HostVariable[] {
    const operands = this.#packetOperands(type, end === 'otherDst' ? 1 : 0);
    const names = operands.find(({ text }) => text === end)?.type;
    return this.#hosts(name, { end }).filter(
      ({ role }) => !(names && isNameType(names)) || names.roles.includes(role.index),
    );
  }

  /** The state of a receiver often decides whether an old packet still counts. */
  #ofPair([first = '', second = '']: readonly string[]): readonly (readonly Variable[])[] {
    if (!this.#isWide) return [[]];
    const receivers = this.#ends(first, 'receiver', 'dst');
    const others = this.#ends(second, 'otherReceiver', 'otherDst');
    const isSymmetric = first === second && !this.#system.channels?.isInOrder;
    return [
      [],
      ...[...receivers, ...(isSymmetric ? [] : others)].map((each) => [each]),
      ...(first === second ? pairs(receivers, others) : []),
    ];
  }

  #ofPacket(type: string): readonly (readonly Variable[])[] {
    const operands = this.#packetOperands(type, 0);
    const senders = this.#ends(type, 'sender', 'src');
    const receivers = this.#ends(type, 'receiver', 'dst');
    const hosts = this.#hosts('host');
    const entries = this.#entries('entry', operands);
    const onRing = pairs(hosts, this.#hosts('other')).flatMap((two) =>
      receivers.map((receiver) => [{ ...receiver, isStateless: true }, ...two]),
    );
    const withEntries = (host: HostVariable) =>
      pairs([host], this.#entries('entry', this.#operandsOf(host, 1)));
    const wide = [
      ...pairs([...senders, ...receivers], hosts),
      ...pairs(hosts, this.#hosts('other')),
      ...[...senders, ...receivers].flatMap(withEntries),
    ];
    return [
      [],
      ...[...senders, ...receivers, ...hosts, ...entries].map((each) => [each]),
      ...pairs(entries, hosts),
      ...hosts.flatMap(withEntries),
      ...(this.#traits.isRing ? onRing : []),
      ...(this.#isWide ? [...pairs(senders, receivers), ...wide] : []),
    ];
  }

  #packetOperands(type: string, owner: number): readonly Operand[] {
    const names = PACKETS[owner] as (typeof PACKETS)[number];
    const [packet] = partsOf(this.#system.types.packets.get(type) as Type);
    const fields = packet?.kind === 'record' ? packet.fields : [];
    const ofField = ([field, part]: readonly [string, Type]): readonly Operand[] =>
      field === 'msg'
        ? ofRecord(names.msg, part, owner)
        : operandsOf(names[field as 'src'], part, [{ owner, field }]);
    return asKeys(fields.flatMap(ofField));
  }

  #operandsOf(variable: Variable, owner: number | undefined): readonly Operand[] {
    const { name } = variable;
    if (variable.kind === 'entry') {
      const { type, reads } = variable.collection;
      if (!('element' in type)) return [];
      const key =
        type.kind === 'set' || type.distinctBy?.length
          ? []
          : operandsOf(`${name}Key`, type.key ?? NATURAL, reads);
      return asKeys([...key, ...operandsOf(name, type.element, reads)]);
    }
    const { role, end, isStateless } = variable;
    const own = { kind: 'string', roles: [role.index], words: [] } as Type;
    const hasIndex = this.#traits.usesIndices && role.name === undefined;
    const indices = hasIndex ? operandsOf(`${name}Index`, NATURAL) : [];
    const state = this.#system.types.hosts[role.index] as Type;
    return [
      ...asKeys(end ? [] : operandsOf(`${name}.name`, own)),
      ...asKeys(indices.map((each) => ({ ...each, isIndex: true }))),
      ...(isStateless ? [] : ofRecord(`${name}.state`, state, owner)),
    ];
  }

  #globals(): readonly Operand[] {
    return operandsOf('ghost', this.#system.types.ghost);
  }

  /** The first host often has a task of its own. */
  #ofFirstHost(hasState: boolean): readonly Operand[] {
    const [role] = this.#system.hosts.roles as [Role];
    if (!this.#traits.singlesOutFirst || role.name !== undefined) return [];
    const first = { kind: 'host', name: 'hosts[0]', role, isStateless: !hasState } as const;
    return this.#operandsOf(first, undefined).filter(({ isIndex }) => !isIndex);
  }

  #scopes(types: readonly string[], variables: readonly Variable[]): readonly Scope[] {
    const hosts = variables.filter((each) => each.kind === 'host');
    const ownerOf = (each: Variable): number => types.length + hosts.indexOf(each as HostVariable);
    const direct = [
      ...types.flatMap((type, index) => this.#packetOperands(type, index)),
      ...variables.flatMap((each) => this.#operandsOf(each, ownerOf(each))),
      ...(types.length < 2 ? [...this.#ofFirstHost(hosts.length < 2), ...this.#globals()] : []),
    ];
    const operands = [...direct, ...lookupsOf(direct)];
    const numbers = operands.filter(({ sort, isIndex }) => sort === 'number' && !isIndex);
    const atoms = [
      ...atomsOf(operands, this.#vocabulary),
      ...this.#ofRing(hosts),
      ...numbers.flatMap((number) =>
        this.#traits.numbers.flatMap((each) => orderOf(number, `${each}`, WEIGHTS.unusual)),
      ),
    ];
    const units = hosts.length === 1 ? ofIndex(operands, numbers) : [];
    return [
      { types, variables, atoms },
      ...(units.length > 0 ? [{ types, variables, atoms: units, hasOnlyUnits: true }] : []),
    ];
  }

  #ofRing(hosts: readonly HostVariable[]): readonly Atom[] {
    const { isRing, countsHops } = this.#traits;
    const [a, b, c] = hosts.map(({ name }) => `${name}Index`);
    if (this.#system.compiled.roles || !isRing || b === undefined) return [];
    const follows = (x = '', text = '') =>
      comparison(
        { text, reads: [] },
        '===',
        `(${x} + 1 < hosts.length ? ${x} + 1 : 0)`,
        WEIGHTS.names,
      );
    const between = (x = '', y = '', z = '') =>
      truth(`(${x} < ${z} ? ${x} < ${y} && ${y} < ${z} : ${x} < ${y} || ${y} < ${z})`, []);
    return [
      ...(countsHops ? [follows(a, b), follows(b, a)] : []),
      ...(c === undefined ? [] : [between(b, c, a), between(c, b, a)]),
    ];
  }
}

/** The operands in the fields of a host's state, or of a message. */
function ofRecord(text: string, type: Type, owner: number | undefined): readonly Operand[] {
  const operands = operandsOf(text, type);
  const fields = partsOf(type).flatMap((part) => ('fields' in part ? part.fields : []));
  // The longest name comes first, since another may be its prefix.
  const names = fields.map(([name]) => name).sort((a, b) => b.length - a.length);
  return operands.map((operand) => {
    const field = names.find((name) => operand.text.includes(access(text, name, false)));
    return { ...operand, reads: field === undefined ? [] : [{ owner, field }] };
  });
}

/** Hosts often own the numbers that leave their index as a remainder. */
function ofIndex(operands: readonly Operand[], numbers: readonly Operand[]): readonly Atom[] {
  const index = operands.find(({ isIndex }) => isIndex);
  if (index === undefined) return [];
  return numbers
    .filter(({ isOptional }) => !isOptional)
    .flatMap(({ text, reads }) => [
      ...[text, `(${text} - 1)`].map((each) =>
        comparison({ text: `${each} % hosts.length`, reads }, '===', index, WEIGHTS.constant),
      ),
      comparison({ text, reads }, '>', index, WEIGHTS.unusual),
    ]);
}

const mentionsNames = (type: Type): boolean =>
  partsOf(type).some(
    (part) => isNameType(part) || ('element' in part && mentionsNames(part.key ?? part.element)),
  );

export const scopesOf = (...args: ConstructorParameters<typeof Scopes>): readonly Scope[] =>
  new Scopes(...args).all;
