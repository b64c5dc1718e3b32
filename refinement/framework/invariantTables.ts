/**
 * # Tables of invariants
 *
 * Turns invariants that begin with a quantifier into the tables of a `SystemRefinement`. After a step, a statement is
 * evaluated only if it depends on something that the step changed or sent. If the ghost state has no last step, every
 * statement is evaluated for everything.
 *
 * A statement that fails after a step held before it. So a refusal without values of its own says what the step
 * changed in the parts that the statement depends on.
 */

import { formatChanges } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { forAll, type Verdict, type Violation, withDetails } from '../../spec/framework/verdict.ts';
import { type InvariantCheck, type NamedInvariants, withCheck } from './invariantCheck.ts';
import { type Invariants, SENT, type Statement } from './quantifiers.ts';
import type { SystemRefinement, SystemStep } from './systemRefinement.ts';

/** One bit for each part of a host, or for each type of messages. */
type Bits = number;
const EVERYTHING: Bits = -1;

/** A statement of one form. */
interface Entry<Predicate, DependsOn = Bits> {
  /** Of its invariant. */
  readonly number: string;
  readonly dependsOn: DependsOn;
  /** The names of what it depends on. */
  readonly names: readonly string[];
  readonly holds: Predicate;
}

/** In place of a step, where the statement is given the states before and after it. */
const STEP = 'step';

/** How many changes a refusal shows. */
const SHOWN = 4;

/**
 * The tables of all invariants in some modules. `senderOf` gives the index of the host that sent a packet, and
 * `undefined` if no host did, or if the host has said the same before.
 */
export function invariantTables<
  State extends object,
  Message extends { readonly type: string },
  Ghost extends { readonly last?: SystemStep<State, Message> | undefined },
>(
  senderOf: (packet: Packet<Message>, ghost: Ghost) => number | undefined,
  modules: readonly Invariants<State, Message, Ghost>[],
) {
  const ofPacket = entriesOf(modules, 'ofPacket');
  const ofHost = entriesOf(modules, 'ofHost');
  const ofStep = entriesOf(modules, 'ofStep');
  const ofSystem = entriesOf(modules, 'ofSystem');
  const types = bitsOf(ofPacket.flatMap(({ dependsOn }) => dependsOn));
  const parts = bitsOf([
    SENT,
    ...[...ofHost, ...ofStep, ...ofSystem].flatMap(({ dependsOn }) => dependsOn),
  ]);
  const changed = changesOf<State>(parts);
  const changedBy = ({ last }: Ghost): Bits =>
    last === undefined
      ? EVERYTHING
      : changed(last.before, last.step.state) | (last.step.sends.length > 0 ? 1 : 0);
  return {
    packetInvariants: table(ofPacket, types, (entries) => (packet, { ghost }) => {
      const sender = senderOf(packet, ghost);
      return sender === undefined
        ? undefined
        : firstBroken(entries, types.get(packet.msg.type) ?? 0, undefined, packet, ghost, sender);
    }),
    hostInvariants: table(ofHost, parts, (entries) => (host, { ghost }, index) => {
      const { last } = ghost;
      return last !== undefined && last.host !== index
        ? undefined
        : firstBroken(entries, changedBy(ghost), last, host, ghost, index, last?.before);
    }),
    stepInvariants: table(
      ofStep,
      parts,
      (entries) => (before, after) =>
        firstBroken(entries, changed(before, after), STEP, before, after),
    ),
    systemInvariants: table(
      ofSystem,
      parts,
      (entries) =>
        ({ states, ghost }) =>
          firstBroken(entries, changedBy(ghost), ghost.last, states, ghost),
    ),
    sampledInvariants: table(
      ofHost,
      parts,
      (entries) =>
        ({ states, ghost }) =>
          forAll(states.entries(), ([index, host]) =>
            firstBroken(entries, EVERYTHING, undefined, host, ghost, index, undefined),
          ),
    ),
  } satisfies Partial<SystemRefinement<State, Message, Ghost, unknown>>;
}

/** All statements of one form. */
const entriesOf = <State, Message, Ghost, Form extends keyof Statement<State, Message, Ghost>>(
  modules: readonly Invariants<State, Message, Ghost>[],
  form: Form,
) =>
  modules
    .flatMap((module) => Object.entries(module))
    .flatMap(([number, stated]) => [stated].flat().map((one) => ({ number, ...one })))
    .flatMap(({ number, dependsOn, [form]: holds }) =>
      holds ? [{ number, dependsOn, names: dependsOn, holds }] : [],
    );

/** A table that is checked quickly, and in which each invariant can also be evaluated by its number. */
function table<Predicate, Subject extends readonly unknown[]>(
  statements: readonly Entry<Predicate, readonly string[]>[],
  bits: ReadonlyMap<string, Bits>,
  checkOf: (entries: readonly Entry<Predicate>[]) => InvariantCheck<Subject>,
): NamedInvariants<Subject> {
  const entries = statements.map((statement) => ({
    ...statement,
    dependsOn: statement.dependsOn.reduce((all, name) => all | (bits.get(name) ?? 0), 0),
  }));
  const invariants = entries.map(({ number }) => {
    const check = checkOf(entries.filter((entry) => entry.number === number));
    return [number, (...subject: Subject) => check(...subject)?.because?.[0]] as const;
  });
  return withCheck(Object.fromEntries(invariants), checkOf(entries));
}

/** The first invariant with a statement that depends on one of these changes and does not hold. */
function firstBroken<Subject extends readonly unknown[]>(
  entries: readonly Entry<(...subject: Subject) => Verdict>[],
  changes: Bits,
  act: SystemStep<object, unknown> | typeof STEP | undefined,
  ...subject: Subject
): Violation | undefined {
  for (const { number, dependsOn, names, holds } of entries) {
    const refusal = (dependsOn & changes) === 0 ? undefined : holds(...subject);
    if (refusal === undefined) continue;
    if (act === undefined || refusal.details) return { failed: number, because: [refusal] };
    const states = act === STEP ? subject : [act.before, act.step.state];
    return { failed: number, because: [withChanges(refusal, names, states)] };
  }
  return undefined;
}

const withChanges = (refusal: Violation, parts: readonly string[], states: readonly unknown[]) =>
  withDetails(refusal, () => {
    const [before, after] = states.map(Object);
    const changes = parts.flatMap((part) => [...formatChanges(before[part], after[part], part)]);
    const more = changes.length > SHOWN ? [`and ${changes.length - SHOWN} more`] : [];
    return [...changes.slice(0, SHOWN), ...more].map((change) => `changed   ${change}`);
  });

/** A bit for each name; the first has bit 0. */
function bitsOf(names: readonly string[]): ReadonlyMap<string, Bits> {
  const different = [...new Set(names)];
  if (different.length > 31) throw new RangeError('invariants depend on more than 31 names');
  return new Map(different.map((name, place) => [name, 1 << place]));
}

/** Which parts differ between two states. All invariants ask about the same step, so the last answer is kept. */
function changesOf<State extends object>(parts: ReadonlyMap<string, Bits>) {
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
