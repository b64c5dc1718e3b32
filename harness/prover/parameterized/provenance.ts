/**
 * # Provenance: what the handlers alone say about the past
 *
 * - Each packet was sent by some step.
 * - Fields of a host's state have their first values, or those that the last step to change one of them has left.
 * - An element of a Set or of a list about hosts, or an entry of a Map, was there at first, or some step has put it there.
 *
 * Such a step is an *event*. It was enabled, and on a lossy network the packets that it has read are still in flight. So
 * invariants about packets apply to them, and they have a provenance of their own.
 *
 * This needs no proof. It is true of every behaviour whose earlier steps have kept the types and have not failed, which the
 * induction may assume.
 */
import { codeOf } from '../smt/erasure.ts';
import {
  and,
  type Bool,
  exists,
  forall,
  type Int,
  implies,
  not,
  or,
  substitution,
  subterms,
  type Term,
  variable,
} from '../smt/terms.ts';
import { all, equalValues, hasKey, hasLength, type Items, valueAt } from '../symbolic/items.ts';
import { nestingOf, type Type } from '../symbolic/types.ts';
import {
  Collection,
  isString,
  NO_VALUE,
  type RecordValue,
  substitute,
  termsOf,
  type Value,
} from '../symbolic/values.ts';
import { type Choice, FORGE, type Transition } from '../systems/subject.ts';
import { listOf, type Role } from './hosts.ts';
import { fieldOf, typeOfPacket } from './invariants.ts';
import type { Hypothesis } from './obligations.ts';
import { anyFunction, type StepScope, within } from './system.ts';
import { hasNames } from './types.ts';

/** The input that lists the state of the acting host before each event. */
export const pastStatesOf = (role: number): string => `past${role}`;

/** A transition, for the event with one number and one actor. */
interface Event {
  readonly role: Role;
  readonly happened: Bool;
  /** Whether it reads packets. The past of other events is of little use. */
  readonly reads: boolean;
  readonly before: RecordValue;
  readonly after: RecordValue;
  readonly sends: Items;
}

/** The past of some fields of one host or of all. */
interface History {
  readonly fields: readonly Value[];
  readonly formula: Bool;
}

export class Provenance {
  readonly #choices = new Map<Transition | undefined, readonly Choice[]>();
  readonly #hypothesis: Hypothesis;
  readonly #variables = [variable('number'), variable('number')] as const;
  readonly #events: readonly Event[];
  /** The initial state, and the past of all packets. */
  readonly #ofPackets: Bool;
  readonly #ofFields: readonly History[];

  constructor(hypothesis: Hypothesis) {
    const { system } = hypothesis;
    const variables = this.#variables;
    const [number, actor] = variables;
    const pasts = system.types.hosts.map((type, role) =>
      anyFunction(type, pastStatesOf(role))(number),
    );
    this.#hypothesis = hypothesis;
    this.#events = system.transitions
      .filter(({ action }) => action !== FORGE)
      .map((transition) => {
        const { role } = transition;
        const before = pasts[role.index] as RecordValue;
        const act = () => system.act(transition, actor, before, this.scope);
        const { premise, turn, after, sends } = within(variables, act).result;
        this.#choices.set(transition, turn.choices);
        const isTyped = hasNames(
          before,
          system.types.hosts[role.index] as Type,
          system.hosts.roles,
        );
        const reads = transition.type !== undefined || turn.choices.some(({ quorum }) => quorum);
        return {
          role,
          reads,
          happened: and(premise, turn.isEnabled, isTyped),
          before,
          after,
          sends,
        };
      });
    this.#ofFields = system.hosts.roles.flatMap((role) => this.#ofHosts(role));
    this.#ofPackets = and(
      hypothesis.obligations[0].step.isEnabled,
      all(hypothesis.network.old, (packet) => this.#ofPacket(packet)),
    );
  }

  get formula(): Bool {
    return and(this.#ofPackets, ...this.#ofFields.map(({ formula }) => formula));
  }

  /** The part about packets, and about the fields that a goal mentions. */
  about(goal: Bool): Bool {
    const mentioned = new Set(subterms(goal).map(({ unknown }) => unknown));
    const isMentioned = ({ unknown }: Term): boolean =>
      unknown?.read !== undefined && mentioned.has(unknown);
    const histories = this.#ofFields.filter(({ fields }) =>
      fields.flatMap(termsOf).some(isMentioned),
    );
    return and(this.#ofPackets, ...histories.map(({ formula }) => formula));
  }

  get scope(): StepScope {
    return { kind: 'event', variables: this.#variables };
  }

  choicesOf(transition: Transition | undefined): readonly Choice[] {
    return this.#choices.get(transition) ?? [];
  }

  #ofHosts(role: Role): readonly History[] {
    const { state } = this.#hypothesis;
    return listOf(role, (id) => id).flatMap(({ variables, guard, value: id }) =>
      this.#ofState(role, id as Int, state.stateOf(role, id as Int)).map(({ fields, formula }) => ({
        fields,
        formula: forall(variables, implies(guard, formula)),
      })),
    );
  }

  /** That one of the events has happened at a host, and satisfies a condition. May be true even if not. */
  #some(events: readonly Event[], actor: Int, holds: (event: Event) => Bool): Bool {
    if (events.length > 0 && !events.some(({ reads }) => reads)) return true;
    const number = variable('number');
    const replace = substitution(this.#variables, [number, actor]);
    const cases = events.map(({ role, reads, happened, before, after, sends }) => {
      const event = {
        role,
        reads,
        happened: replace(happened),
        before: substitute(before, replace) as RecordValue,
        after: substitute(after, replace) as RecordValue,
        sends: (substitute(new Collection('array', sends), replace) as Collection).items,
      };
      return and(event.happened, holds(event));
    });
    return exists([number], or(...cases));
  }

  #ofPacket(packet: Items[number]): Bool {
    const type = typeOfPacket(packet);
    const isOfType = (item: Items[number]): boolean => typeOfPacket(item) === type;
    const sender = fieldOf(packet, 'src');
    if (!isString(sender)) return true;
    const actor = codeOf(sender);
    const senders = this.#events.filter(({ sends }) => sends.some(isOfType));
    return this.#some(senders, actor, ({ role, before, sends }) => {
      const own = sends.filter(isOfType);
      const isSent = not(all(own, ({ value }) => not(equalValues(value, packet.value))));
      // The fields that the message reports have a past of their own.
      const reported = new Set(own.flatMap((item) => termsOf(fieldOf(item, 'msg'))));
      const isReported = (name: string): boolean =>
        termsOf(before.fields[name]).some((term) => term.unknown && reported.has(term));
      const histories = this.#ofState(role, actor, before, isReported);
      return and(isSent, ...histories.map(({ formula }) => formula));
    });
  }

  #ofState(
    role: Role,
    host: Int,
    state: RecordValue,
    isWanted = (_: string): boolean => true,
  ): readonly History[] {
    const { system, obligations } = this.#hypothesis;
    const first = obligations[0].step.after.stateOf(role, host);
    const type = system.types.hosts[role.index] as Extract<Type, { kind: 'record' }>;
    const writersOf = (name: string): readonly Event[] =>
      this.#events.filter(
        (each) => each.role === role && each.after.fields[name] !== each.before.fields[name],
      );
    const scalars = type.fields.flatMap(([name, field]) => (nestingOf(field) === 0 ? name : []));
    // Fields that the same transitions change have one last change.
    const groups = Map.groupBy(
      scalars,
      (name) => `${writersOf(name).map((each) => this.#events.indexOf(each))}`,
    );
    const ofGroup = (names: readonly string[]): Bool => {
      const agree = (a: RecordValue, b: RecordValue): Bool =>
        and(...names.map((name) => equalValues(a.fields[name], b.fields[name])));
      const isLast = ({ before, after }: Event): Bool =>
        and(not(agree(before, after)), agree(after, state));
      return or(agree(first, state), this.#some(writersOf(names[0] as string), host, isLast));
    };
    const ofEntries = (name: string): Bool => {
      const collection = state.fields[name];
      if (!(collection instanceof Collection && hasMembers(collection))) return true;
      return all(collection.items, ({ key, value }) => {
        const has = ({ fields }: RecordValue): Bool | undefined =>
          hasEntry(fields[name], key, value);
        const writers = writersOf(name);
        if ([first, ...writers.map(({ after }) => after)].some((each) => has(each) === undefined))
          return true;
        const adds = ({ before, after }: Event): Bool =>
          and(not(has(before) ?? false), has(after) ?? true);
        return or(has(first) ?? true, this.#some(writers, host, adds));
      });
    };
    const keyed = type.fields.flatMap(([name, field]) => (nestingOf(field) === 1 ? name : []));
    const historyOf = (names: readonly string[], formula: Bool): History => ({
      fields: names.map((name) => state.fields[name]),
      formula,
    });
    return [
      ...[...groups.values()]
        .filter((names) => names.some(isWanted))
        .map((names) => historyOf(names, ofGroup(names))),
      ...keyed.filter(isWanted).map((name) => historyOf([name], ofEntries(name))),
    ];
  }
}

/** The past of the elements of other lists, such as logs, is seldom of use. */
const hasMembers = ({ isKeyed, items }: Collection): boolean =>
  isKeyed || !hasLength(items) || items.every(({ value }) => isString(value));

/** Returns `undefined` unless the value is a collection. */
function hasEntry(collection: Value, key: Value, value: Value): Bool | undefined {
  if (!(collection instanceof Collection)) return undefined;
  const { kind, items, isKeyed } = collection;
  if (!isKeyed) return not(all(items, (each) => not(equalValues(each.value, value))));
  return and(
    hasKey(items, key),
    kind === 'set' || equalValues(valueAt(items, key, NO_VALUE), value),
  );
}
