/**
 * # Tables of invariants
 *
 * An invariant has a number, such as `R7`, and consists of *statements*: predicates on a packet, a host, a step or the
 * system (see `quantifiers.ts`). Each statement lists its dependencies: message types, or *parts* of a host, which are
 * the top-level fields of its state. This module groups the statements into the *tables* of a `SystemRefinement`, which
 * map numbers to checks. `ghost.last` is the step just taken. A statement is evaluated only if that step changed or
 * sent one of its dependencies; without such a step, every statement is evaluated.
 *
 * A statement that fails after a step held before it. So if a violation has no details of its own, it lists the step's
 * changes to the parts that the statement depends on.
 */

import { formatChanges } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { forAll, type Violation, withDetails } from '../../spec/framework/verdict.ts';
import { type InvariantCheck, type NamedInvariants, withCheck } from './invariantCheck.ts';
import { type Invariants, type QuantifiedStatement, SENT } from './quantifiers.ts';
import type { SystemRefinement, SystemStep } from './systemRefinement.ts';

/** A set of dependencies as a bit mask. Parts of a host and message types are numbered separately by `bitsOf`. */
type Bits = number;
const EVERYTHING: Bits = -1;

/** One statement of an invariant, with a packet, host, step or system predicate. */
interface TableEntry<Predicate, DependsOn = Bits> {
  /** The number of its invariant, such as `R7`. */
  readonly number: string;
  readonly dependsOn: DependsOn;
  /** The names of its dependencies. */
  readonly names: readonly string[];
  readonly holds: Predicate;
}

/** Returns the statements that depend on these changes. */
type Selector<Predicate> = (changes: Bits) => readonly TableEntry<Predicate>[];

const MAX_SHOWN_CHANGES = 4;

/** The arguments of {@link invariantTables}. */
interface Definition<State, Message, Ghost> {
  readonly senderOf: (packet: Packet<Message>, ghost: Ghost) => number | undefined;
  readonly modules: readonly Invariants<State, Message, Ghost>[];
}

const DEFINITIONS = new WeakMap<object, unknown>();

/**
 * Builds the tables for all invariants in the modules. `senderOf` returns the index of the host that sent a packet, or
 * `undefined` if the sender is not a host or has sent the same message before.
 */
export function invariantTables<
  State extends object,
  Message extends { readonly type: string },
  Ghost extends { readonly last?: SystemStep<State, Message> | undefined },
>(
  senderOf: (packet: Packet<Message>, ghost: Ghost) => number | undefined,
  modules: readonly Invariants<State, Message, Ghost>[],
) {
  const packetEntries = entriesOf(modules, 'ofPacket');
  const hostEntries = entriesOf(modules, 'ofHost');
  const stepEntries = entriesOf(modules, 'ofStep');
  const systemEntries = entriesOf(modules, 'ofSystem');
  const types = bitsOf(packetEntries.flatMap(({ dependsOn }) => dependsOn));
  const parts = bitsOf([
    SENT,
    ...[...hostEntries, ...stepEntries, ...systemEntries].flatMap(({ dependsOn }) => dependsOn),
  ]);
  const changed = changeDetector<State>(parts);
  // `SENT` is the first name in `parts`, so its mask is 1. It counts as changed if the step sends any packet.
  const changedBy = ({ last }: Ghost): Bits =>
    last === undefined
      ? EVERYTHING
      : changed(last.before, last.step.state) | (last.step.sends.length > 0 ? 1 : 0);
  const tables = {
    packetInvariants: buildTable(packetEntries, types, (affected) => (packet, { ghost }) => {
      const sender = senderOf(packet, ghost);
      if (sender === undefined) return undefined;
      for (const entry of affected(types.get(packet.msg.type) ?? 0)) {
        const violation = entry.holds(packet, ghost, sender);
        if (violation !== undefined) return violationOf(entry, violation);
      }
      return undefined;
    }),
    hostInvariants: buildTable(hostEntries, parts, (affected) => (host, { ghost }, index) => {
      const { last } = ghost;
      if (last !== undefined && last.host !== index) return undefined;
      for (const entry of affected(changedBy(ghost))) {
        const violation = entry.holds(host, ghost, index, last?.before);
        if (violation !== undefined) return violationOf(entry, violation, statesOf(last));
      }
      return undefined;
    }),
    stepInvariants: buildTable(stepEntries, parts, (affected) => (before, after) => {
      for (const entry of affected(changed(before, after))) {
        const violation = entry.holds(before, after);
        if (violation !== undefined) return violationOf(entry, violation, [before, after]);
      }
      return undefined;
    }),
    systemInvariants: buildTable(systemEntries, parts, (affected) => ({ states, ghost }) => {
      for (const entry of affected(changedBy(ghost))) {
        const violation = entry.holds(states, ghost);
        if (violation !== undefined) return violationOf(entry, violation, statesOf(ghost.last));
      }
      return undefined;
    }),
    // The periodic full check: every host statement for every host, whatever the last step changed.
    sampledInvariants: buildTable(
      hostEntries,
      parts,
      (affected) =>
        ({ states, ghost }) =>
          forAll(states.entries(), ([index, host]) =>
            forAll(affected(EVERYTHING), (entry) => {
              const violation = entry.holds(host, ghost, index, undefined);
              return violation && violationOf(entry, violation);
            }),
          ),
    ),
  } satisfies Partial<SystemRefinement<State, Message, Ghost, unknown>>;
  DEFINITIONS.set(tables, { senderOf, modules });
  return tables;
}

/** Returns the statements from which {@link invariantTables} built these tables, so that a proof can evaluate them. */
export function statementsOf<State, Message, Ghost>(
  tables: Pick<SystemRefinement<State, Message, Ghost, unknown>, 'packetInvariants'>,
) {
  const definition = DEFINITIONS.get(tables) as Definition<State, Message, Ghost> | undefined;
  if (definition === undefined) throw new TypeError('these tables are not from invariantTables');
  const { senderOf, modules } = definition;
  return {
    senderOf,
    ofPacket: entriesOf(modules, 'ofPacket'),
    ofHost: entriesOf(modules, 'ofHost'),
    ofStep: entriesOf(modules, 'ofStep'),
    ofSystem: entriesOf(modules, 'ofSystem'),
  };
}

/** Collects the statements that have the predicate `form`, such as `ofHost`. */
const entriesOf = <
  State,
  Message,
  Ghost,
  Form extends keyof QuantifiedStatement<State, Message, Ghost>,
>(
  modules: readonly Invariants<State, Message, Ghost>[],
  form: Form,
) =>
  modules
    .flatMap((module) => Object.entries(module))
    .flatMap(([number, statements]) =>
      [statements].flat().map((statement) => ({ number, ...statement })),
    )
    .flatMap(({ number, dependsOn, [form]: holds }) =>
      holds ? [{ number, dependsOn, names: dependsOn, holds }] : [],
    );

/** Builds a table with a fast combined check. Each invariant can also be evaluated separately by its number. */
function buildTable<Predicate, Subject extends readonly unknown[]>(
  statements: readonly TableEntry<Predicate, readonly string[]>[],
  bits: ReadonlyMap<string, Bits>,
  checkOf: (affected: Selector<Predicate>) => InvariantCheck<Subject>,
): NamedInvariants<Subject> {
  const entries = statements.map(({ number, names, holds }) => ({
    number,
    dependsOn: names.reduce((all, name) => all | (bits.get(name) ?? 0), 0),
    names,
    holds,
  }));
  const invariants = entries.map(({ number }) => {
    const check = checkOf(selectorOf(entries.filter((entry) => entry.number === number)));
    return [number, (...subject: Subject) => check(...subject)?.because?.[0]] as const;
  });
  return withCheck(Object.fromEntries(invariants), checkOf(selectorOf(entries)));
}

/** Caches its results, because the steps of a protocol make few different sets of changes. */
function selectorOf<Predicate>(entries: readonly TableEntry<Predicate>[]): Selector<Predicate> {
  const selections = new Map<Bits, readonly TableEntry<Predicate>[]>();
  return (changes) => {
    let selected = selections.get(changes);
    if (selected === undefined) {
      selected = entries.filter(({ dependsOn }) => (dependsOn & changes) !== 0);
      selections.set(changes, selected);
    }
    return selected;
  };
}

const statesOf = <State>(last: SystemStep<State, unknown> | undefined) =>
  last && [last.before, last.step.state];

/** The violation of a statement's invariant. `states` are those before and after the step, if there is one. */
const violationOf = (
  { number, names }: TableEntry<unknown>,
  violation: Violation,
  states?: readonly unknown[],
): Violation => ({
  failed: number,
  because: [states && !violation.details ? withChanges(violation, names, states) : violation],
});

const withChanges = (violation: Violation, parts: readonly string[], states: readonly unknown[]) =>
  withDetails(violation, () => {
    const [before, after] = states.map(Object);
    const changes = parts.flatMap((part) => [...formatChanges(before[part], after[part], part)]);
    const more =
      changes.length > MAX_SHOWN_CHANGES ? [`and ${changes.length - MAX_SHOWN_CHANGES} more`] : [];
    return [...changes.slice(0, MAX_SHOWN_CHANGES), ...more].map((change) => `changed   ${change}`);
  });

/** A bit for each name; the first has bit 0. */
function bitsOf(names: readonly string[]): ReadonlyMap<string, Bits> {
  const distinct = [...new Set(names)];
  if (distinct.length > 31) throw new RangeError('invariants depend on more than 31 names');
  return new Map(distinct.map((name, index) => [name, 1 << index]));
}

/**
 * Returns a function that finds the parts that differ between two states. It caches its last result, because all
 * invariants check the same step.
 */
function changeDetector<State extends object>(parts: ReadonlyMap<string, Bits>) {
  const bits = [...parts];
  let latest: { readonly before: State; readonly after: State; readonly changes: Bits } | undefined;
  return (before: State, after: State): Bits => {
    if (latest?.before === before && latest.after === after) return latest.changes;
    let changes: Bits = 0;
    for (const [part, bit] of bits) {
      if (before[part as keyof State] !== after[part as keyof State]) changes |= bit;
    }
    latest = { before, after, changes };
    return changes;
  };
}
