/**
 * # The premises that an obligation may assume of an arbitrary history
 *
 * A proof keeps its queries small by citing conditions, each by some words of its name. With `uses: { agree: ['one
 * vote'] }`, the condition with "agree" in its name assumes, of the invariants, only itself and the one with "one
 * vote".
 */
import { and, apply, type Bool, eq, forall, isBelow, type Term, variable } from '../smt/terms.ts';
import { execute, inRegion } from '../symbolic/context.ts';
import { lift } from '../symbolic/heap.ts';
import { all } from '../symbolic/items.ts';
import {
  Collection,
  type FunctionValue,
  type Item,
  instantiate,
  type RecordValue,
  type Value,
} from '../symbolic/values.ts';
import { asPremise, every, isTrue, premiseOf } from './checks.ts';
import { forAllMembers, majoritiesIntersect } from './majorities.ts';
import type { AnyProof } from './subject.ts';
import type { Situation, SymbolicSystem } from './symbolicSystem.ts';

type Table = Readonly<Record<string, object>>;

export const srcOf = (packet: RecordValue): Term => packet.fields['src'] as Term;

/** Stands for any number of elements, each built from its index. The predicate `label` holds for those indices. */
function anyElements(label: string, build: (index: Term) => Value): Item {
  const index = variable('number');
  const maySend = false;
  return {
    variables: [index],
    guard: apply({ name: label, sort: 'boolean', isTrigger: true }, [index]),
    // In the region, each fresh unknown is a function of the index, so the elements may differ.
    value: execute(() => inRegion([index], maySend, () => build(index))).result,
  };
}

const citationsOf = (uses: AnyProof['uses'], name: string): readonly string[] | undefined =>
  Object.entries(uses ?? {}).find(([words]) => name.includes(words))?.[1];

export class Premises {
  readonly history: RecordValue;
  /** The settings are valid, and the lemmas hold. */
  readonly lemmas: Bool;
  /** Any step of a host that follows the rules. */
  readonly anyStep: { readonly next: RecordValue; readonly premises: Bool };
  readonly #proof: AnyProof;
  readonly #system: SymbolicSystem;
  readonly #me: Term;

  constructor(proof: AnyProof, system: SymbolicSystem, { history, me }: Situation) {
    this.#proof = proof;
    this.#system = system;
    this.#me = me.name;
    this.history = history;
    this.lemmas = and(system.premises, premiseOf(proof.lemmas, history));
    const next = system.anyHistory('next.');
    const isStep = and(system.hosts.has(me.name), premiseOf(proof.rules, history, next, me.name));
    this.anyStep = { next, premises: and(this.lemmas, isStep) };
  }

  /** The conditions of a table that `name` cites, and itself. Without citations, it uses all. */
  usedBy(name: string, table: Table = {}, uses = this.#proof.uses): Table {
    const used = citationsOf(uses, name);
    const entries = Object.entries(table).filter(
      ([other]) => other === name || (used?.some((words) => other.includes(words)) ?? true),
    );
    return Object.fromEntries(entries);
  }

  /** Like `usedBy`, but a condition without an entry uses none. */
  namedBy(name: string, table: Table): Table {
    return citationsOf(this.#proof.uses, name) ? this.usedBy(name, table) : {};
  }

  /** The used conditions that precede the condition in its own table. */
  earlierUsedBy(name: string, table: Table = {}): Table {
    const used = Object.entries(this.usedBy(name, table));
    const index = used.findIndex(([other]) => other === name);
    return Object.fromEntries(used.slice(0, index));
  }

  invariantsFor(name: string): Bool {
    return and(this.lemmas, this.#usedInvariants(name));
  }

  #usedInvariants(name: string): Bool {
    const used = this.usedBy(name, this.#proof.invariants);
    return and(majoritiesIntersect(), premiseOf(used, this.history));
  }

  /** The premises for showing that `anyStep` preserves `name`: the cited rules, corollaries and invariants. */
  stepFor(name: string): Bool {
    const { next } = this.anyStep;
    const corollaries = this.usedBy(name, this.#proof.corollaries);
    return and(
      this.#rulesFor(name),
      premiseOf(corollaries, this.history, next),
      this.#usedInvariants(name),
    );
  }

  #rulesFor(name: string): Bool {
    const { next, premises } = this.anyStep;
    const { rules, lemmas, usesRules } = this.#proof;
    if (citationsOf(usesRules, name) === undefined) return premises;
    return and(
      this.#system.premises,
      this.#system.hosts.has(this.#me),
      premiseOf(this.usedBy(name, lemmas, usesRules), this.history),
      premiseOf(this.usedBy(name, rules, usesRules), this.history, next, this.#me),
    );
  }

  /** Arbitrary arguments for a theorem `(history, hosts, sent) => …`, and the invariants of those that it reads. */
  systemFor(theorem: object): { hosts: Collection; sent: Collection; premises: Bool } {
    const system = this.#system;
    const { hosts } = system;
    const { arity } = lift(theorem) as FunctionValue;
    const readsHosts = arity > 1;
    const readsPackets = arity > 2;
    const host = anyElements('isHost', (index) => system.anyState(hosts.nameOf(index), 'host'));
    const packets = system.messages.map((message) =>
      anyElements('isSent', () => system.anyPacket(message)),
    );
    const states = new Collection('array', [{ ...host, count: hosts.count }]);
    const sent = new Collection('array', packets);
    const index = host.variables[0] as Term;
    // The trigger `isHost(i)` means that i is the index of a host.
    const definesHost = (each: Term): Bool =>
      eq(instantiate(host, [each]).guard, isBelow(each, hosts.count));
    const premises = and(
      forall([index], definesHost(index)),
      // The same fact, which the solver instantiates for the members of majorities.
      forAllMembers(definesHost),
      !readsHosts || this.#holdFor(states, this.#proof.hostInvariants),
      !readsPackets || all(packets, ({ value }) => hosts.has(srcOf(value as RecordValue))),
      !readsPackets || this.#holdFor(sent, this.#proof.packetInvariants),
    );
    return { hosts: states, sent, premises };
  }

  #holdFor(elements: Collection, table: Table): Bool {
    const holds = Object.values(table).map((condition) =>
      asPremise(execute(() => every(elements, (each) => isTrue(condition, this.history, each)))),
    );
    return and(...holds);
  }
}
