/**
 * # A model of a grounded goal, as the hosts and packets that it names
 *
 * It is only a guide for the search. It may have further hosts, and may violate instances that the query lacked.
 */

import { equal } from '../../../../spec/framework/equal.ts';
import { CODE, STRING } from '../../smt/erasure.ts';
import { isFunction, UNIVERSE } from '../../smt/grounder.ts';
import type { Key, Round } from '../../smt/instantiation.ts';
import { Model } from '../../smt/model.ts';
import { apply, type Constant, type Term, type Unknown } from '../../smt/terms.ts';
import { lower } from '../../symbolic/heap.ts';
import {
  alternativesOf,
  Collection,
  instantiate,
  type RecordValue,
  termsOf,
  type Value,
} from '../../symbolic/values.ts';
import type { AnyPacket, Fields } from '../../systems/subject.ts';
import { isInRole, type Role } from '../hosts.ts';
import type { Network } from '../invariants.ts';
import type { Prover } from '../prover.ts';
import type { State } from '../system.ts';
import type { World, WorldHost, WorldPacket } from './rows.ts';

const NAME_PREFIX = 'code ';

export class Counterexample {
  readonly #prover: Prover;
  readonly #round: Round;
  readonly #reasons: Round;
  /** For the terms of the system, whose strings are not erased. */
  readonly #model: Model;
  readonly #words = new Map<Constant, string>();
  /** By id, the key with the fewest origins. */
  readonly #hosts = new Map<number, Key>();
  #sizes: ReadonlyMap<string, number | undefined> | undefined;

  /** `reasons` explains only why the model violates the goal. */
  constructor(prover: Prover, round: Round, reasons: Round) {
    const { grounder, hypothesis } = prover;
    const { codes, twins } = grounder.erasure;
    const ground = round.model;
    this.#prover = prover;
    this.#round = round;
    this.#reasons = reasons;
    for (const [word, code] of codes) this.#words.set(ground.evaluate(code) ?? word, word);
    const encode = (value: Constant): Constant => {
      if (typeof value !== 'string') return value;
      const code = codes.get(value);
      return code ? (ground.evaluate(code) ?? value) : Number(value.slice(NAME_PREFIX.length));
    };
    const numbers = [...new Set([0, ...round.values])].sort((a, b) => a - b);
    this.#model = new Model(
      (unknown, args) => {
        if (unknown === CODE) return encode(args[0] as Constant);
        const value =
          unknown === STRING
            ? args[0]
            : ground.lookUp(twins.get(unknown) ?? unknown, args.map(encode));
        return unknown.sort === 'string' ? this.#textOf(value ?? 0) : value;
      },
      [...numbers, ...numbers.map((each) => this.#textOf(each))],
    );
    const fields = hypothesis.system.hosts.roles.flatMap((role) =>
      termsOf(hypothesis.state.stateOf(role, 0)),
    );
    const positions = fields
      .filter(isFunction)
      .map(({ unknown }) => grounder.positionOf(twins.get(unknown) ?? unknown, 0));
    for (const position of [UNIVERSE, ...positions]) {
      for (const [id, key] of round.keysAt(position)) {
        const known = this.#hosts.get(id as number)?.origins.length ?? Number.POSITIVE_INFINITY;
        if (typeof id === 'number' && key.origins.length < known) this.#hosts.set(id, key);
      }
    }
  }

  #textOf(code: Constant): string {
    return this.#words.get(code) ?? `${NAME_PREFIX}${code}`;
  }

  /** The packets come in the order in which they were sent. */
  read(state: State, { old, sent }: Network): World & { readonly packets: readonly WorldPacket[] } {
    const model = this.#model;
    const { hosts: all } = this.#prover.hypothesis.system;
    const kept = old.flatMap((item, index) => {
      const { guard } = this.#prover.hypothesis.network.old[index] ?? item;
      const position = this.#prover.grounder.positionOf((guard as Term).unknown as Unknown, 0);
      return [...this.#round.keysAt(position)].flatMap(([number, { origins }]) => {
        if (typeof number !== 'number') return [];
        const packet = instantiate(item, [number]);
        if (!model.holds(packet.guard)) return [];
        const { msg, ...ends } = (packet.value as RecordValue).fields;
        const fields = alternativesOf(msg).flatMap(({ value }) =>
          Object.entries((value as RecordValue).fields),
        );
        const relied = this.#reliedIn([...Object.entries(ends), ...fields], number);
        return {
          number,
          packet: { ...(lower(packet.value, model) as AnyPacket), origins, relied },
        };
      });
    });
    const packets = [
      ...kept.sort((a, b) => a.number - b.number).map(({ packet }) => packet),
      ...(lower(new Collection('array', sent), model) as readonly AnyPacket[]),
    ];
    const ends = packets
      .flatMap(({ src, dst }) => [src, dst])
      .map((name) => model.evaluate(apply(CODE, [name])) as number);
    const ids = [...new Set([...this.#hosts.keys(), ...ends, 0])];
    const hostOf = (role: Role, id: number): WorldHost => {
      const before = this.#prover.hypothesis.state.stateOf(role, id);
      const old = lower(before, model) as Fields;
      const own =
        state === this.#prover.hypothesis.state
          ? old
          : (lower(state.stateOf(role, id), model) as Fields);
      const changed = Object.keys(own).filter((name) => !equal(own[name], old[name]));
      return {
        name: this.#textOf(id),
        index: model.evaluate(all.positionOf(id)) as number,
        state: this.#withSizes(own),
        origins: this.#hosts.get(id)?.origins,
        isUnnamed: !this.#hosts.has(id),
        relied: this.#reliedIn(Object.entries(before.fields), id).union(new Set(changed)),
      };
    };
    const members = all.roles.map((role) =>
      ids.filter((id) => model.holds(isInRole(id, role))).map((id) => hostOf(role, id)),
    );
    const first = members.flat().find(({ index }) => index === 0) as WorldHost;
    return {
      hosts: { length: model.evaluate(all.total) as number, 0: first },
      roles: Object.fromEntries(
        all.roles.map(({ name, count }) => [name, { length: model.evaluate(count) as number }]),
      ),
      ghost: lower(state.ghost, model),
      members,
      packets,
    };
  }

  /** The fields of the host or packet with this key on which the violation relies. */
  #reliedIn(fields: readonly (readonly [string, Value])[], key: number): ReadonlySet<string> {
    const { twins } = this.#prover.grounder.erasure;
    const isRelied = ({ unknown }: Term): boolean =>
      unknown !== undefined && this.#reasons.reads(twins.get(unknown) ?? unknown, key);
    return new Set(fields.flatMap(([name, value]) => (termsOf(value).some(isRelied) ? name : [])));
  }

  /** A Set gets the size of the counted set that has the same named hosts, since it may have further ones. */
  #withSizes(state: Fields): Fields {
    const { sets, model } = this.#round;
    const hosts = [...this.#hosts];
    this.#sizes ??= new Map(
      sets.map(({ has, size }) => [
        `${hosts.map(([, { term }]) => model.evaluate(has(term)) === true)}`,
        model.evaluate(size) as number | undefined,
      ]),
    );
    for (const field of Object.values(state)) {
      if (!(field instanceof Set || field instanceof Map)) continue;
      const size = this.#sizes.get(`${hosts.map(([id]) => field.has(this.#textOf(id)))}`);
      if (size !== undefined) Object.defineProperty(field, 'size', { value: size });
    }
    return state;
  }
}
