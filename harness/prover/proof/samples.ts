/** # Random behaviours, and the types that their states and packets have */

import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { forgedMessage } from '../../models/compile/forgedMessage.ts';
import { Random } from '../../simulator/random.ts';
import { FOREIGN_STRING } from '../smt/script.ts';
import { and, type Bool } from '../smt/terms.ts';
import { usesJson } from '../symbolic/captures.ts';
import { lift } from '../symbolic/heap.ts';
import { all, type Items } from '../symbolic/items.ts';
import {
  collectionsIn,
  constant,
  formatType,
  hasType,
  inferType,
  type Type,
  union,
  withSmallCollections,
} from '../symbolic/types.ts';
import { MAX_UNROLLED } from '../symbolic/unknowns.ts';
import { isExpression, type Value } from '../symbolic/values.ts';
import type {
  AnyPacket,
  ConcreteState,
  Subject,
  SymbolicState,
  Transition,
} from '../systems/subject.ts';
import { type RealStep, realSteps, type Situation, unlessHanging } from './concrete.ts';

const BEHAVIOURS = 40;
const ATTEMPTS_PER_HOST = 80;
const MAX_PACKETS = 60;
const CLIENTS = 2;
/** Restarts and external packets are tried less often than other steps, so that hosts make progress. */
const FAULT_RATE = 0.1;
const RECENT_PACKET_RATE = 0.7;

export interface Sample extends Situation {
  readonly step: RealStep;
}

export const initialStates = ({ concrete }: Subject): readonly ConcreteState[] =>
  concrete.initial.map((each) => ({ ...concrete.project(each), packets: [] }));

export const statesOf = (subject: Subject, samples: readonly Sample[]): ConcreteState[] => [
  ...initialStates(subject),
  ...samples.flatMap(({ step }) => (step.hasThrown ? [] : step.after)),
];

export const pickOne =
  (random: Random) =>
  <T>(options: readonly T[]): readonly T[] =>
    options.length > 0 ? [random.pick(options)] : [];

export function randomPacket(
  subject: Subject,
  { packets }: ConcreteState,
  { host, type = '', isExternal }: Transition,
  random: Random,
): AnyPacket | undefined {
  const dst = subject.hosts[host] as string;
  if (isExternal) {
    const msg = forgedMessage(
      { [type]: subject.messages[type] ?? {} },
      random,
      packets.map((each) => each.msg),
    );
    return hasType(lift(msg), subject.forgeable.get(type) as Type)
      ? {
          src: `${FOREIGN_STRING}${subject.externalSender === 'client' ? random.below(CLIENTS) : ''}`,
          dst,
          msg,
        }
      : undefined;
  }
  const candidates = packets.filter((each) => each.dst === dst && each.msg.type === type);
  const preferred = subject.channels
    ? candidates.slice(0, 1)
    : candidates.slice(-subject.hosts.length);
  return pickOne(random)(random.happens(RECENT_PACKET_RATE) ? preferred : candidates)[0];
}

/** The steps of random behaviours, with all the freedom that the proof allows. The seed is fixed. */
export const sampleSteps = (subject: Subject, behaviours = BEHAVIOURS): readonly Sample[] =>
  sampleBehaviours(subject, behaviours).flat();

export function sampleBehaviours(
  subject: Subject,
  count: number,
  firstSeed = 1,
): readonly (readonly Sample[])[] {
  const initials = initialStates(subject);
  const isFault = ({ action, isExternal }: Transition): boolean =>
    action === RESTART || isExternal === true;
  const walk = (random: Random): readonly Sample[] => {
    const samples: Sample[] = [];
    let state = random.pick(initials);
    // Spontaneous actions are rare in some behaviours, because timeouts tend to abort what is in progress.
    const rates = new Map(
      subject.transitions.map(({ action, type }) => [action, type ? 1 : random.pick([0.1, 1])]),
    );
    const options = subject.transitions.flatMap(
      (each) =>
        Array(
          Math.round((isFault(each) ? FAULT_RATE : (rates.get(each.action) ?? 1)) / FAULT_RATE),
        ).fill(each) as Transition[],
    );
    for (
      let attempt = 0;
      attempt < ATTEMPTS_PER_HOST * subject.hosts.length && options.length > 0;
      attempt++
    ) {
      const transition = random.pick(options);
      const situation = {
        state,
        transition,
        now: random.below(10) - 1,
        packet: randomPacket(subject, state, transition, random),
      };
      const [step] =
        transition.type !== undefined && !situation.packet
          ? []
          : realSteps(subject, situation, pickOne(random));
      if (step === undefined) continue;
      samples.push({ ...situation, step });
      if (step.hasThrown) break;
      state = { ...step.after, packets: step.after.packets.slice(-MAX_PACKETS) };
    }
    return samples;
  };
  const walks: (readonly Sample[])[] = [];
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const samples = unlessHanging(() => walk(new Random(seed)));
    // After a hang, the interpreter finds and names the loop.
    if (samples === undefined) break;
    walks.push(samples);
  }
  return walks;
}

export interface SystemTypes {
  readonly hosts: readonly Type[];
  readonly ghost: Type;
  readonly view: Type;
  /** By the type of the message, for those that hosts send. */
  readonly packets: ReadonlyMap<string, Type>;
  /** By the type of the message, for those that clients or strangers send. */
  readonly forgeable: ReadonlyMap<string, Type>;
}

/**
 * Hosts of one role share the types of their fields, except for fields that a host never changes. With `bounds`,
 * collections get one of these as their greatest size if the states allow it.
 */
export function inferTypes(
  { hosts, roles, messages, forgeable, code }: Subject,
  states: readonly ConcreteState[],
  bounds?: readonly number[],
): SystemTypes {
  const orderedFrom = usesJson(code) ? 0 : Number.POSITIVE_INFINITY;
  const statesByHost = hosts.map((_, host) => [
    ...new Set(states.map((state) => state.hosts[host] ?? {})),
  ]);
  const valuesOf = (me: string, field: string) =>
    statesByHost[hosts.indexOf(me)]?.filter((state) => field in state).map((state) => state[field])
    ?? [];
  const fieldType = (me: string, field: string): Type => {
    const [first, ...others] = new Set(valuesOf(me, field) as Value[]);
    if (others.length === 0 && isExpression(first)) return constant(first);
    return inferType(
      roles.find((names) => names.includes(me))?.flatMap((peer) => valuesOf(peer, field)) ?? [],
      roles,
      field,
      orderedFrom,
      bounds,
    );
  };
  const packets = [...new Set(states.flatMap((state) => state.packets))];
  return {
    hosts: hosts.map((me, host) => ({
      kind: 'record',
      fields: Object.keys(statesByHost[host]?.[0] ?? {}).map((field) => [
        field,
        fieldType(me, field),
      ]),
    })),
    ghost: inferType(
      states.map(({ ghost }) => ghost),
      roles,
      'ghost',
      orderedFrom,
      bounds,
    ),
    view: inferType(
      states.map(({ view }) => view),
      roles,
      'spec.view',
      undefined,
      bounds,
    ),
    packets: new Map(
      Object.keys(messages).flatMap((type) => {
        const sent = packets.filter(({ msg }) => msg.type === type);
        // The fields of a packet and of its message have no order.
        return sent.length > 0
          ? [[type, inferType(sent, roles, type, orderedFrom + 2, bounds)]]
          : [];
      }),
    ),
    forgeable: new Map(
      Array.from(forgeable, ([name, type]) => [
        name,
        bounds ? withSmallCollections(type, bounds) : type,
      ]),
    ),
  };
}

/** The sizes that a collection may be bounded by: the numbers of hosts, and the `max` of the fields of messages. */
export function boundsOf({ hosts, roles, forgeable }: Subject): readonly number[] {
  const declared = [...forgeable.values()].flatMap(collectionsIn).flatMap(({ max }) => max ?? []);
  return [hosts.length, ...roles.map(({ length }) => length), ...declared].filter(
    (bound) => bound <= MAX_UNROLLED,
  );
}

/** The collections in states, and in the messages that can occur. */
export function collectionsOf({ externalSender }: Subject, types: SystemTypes) {
  const { hosts, ghost, view, packets, forgeable } = types;
  const external = externalSender ? forgeable.values() : [];
  return [...hosts, ghost, view, ...packets.values(), ...external].flatMap(collectionsIn);
}

export const haveTypes = (
  types: SystemTypes,
  { hosts, ghost, view }: Omit<SymbolicState, 'hosts'> & { readonly hosts: readonly Value[] },
  packets: Items,
): Bool =>
  and(
    ...types.hosts.map((type, host) => hasType(hosts[host], type)),
    hasType(ghost, types.ghost),
    hasType(view, types.view),
    all(packets, ({ value }) => hasType(value, union([...types.packets.values()]))),
  );

export const formatTypes = ({ hosts }: Subject, types: SystemTypes): readonly string[] => [
  ...types.hosts.map((type, host) => `host ${hosts[host]}: ${formatType(type)}`),
  ...(types.ghost.kind === 'constant' ? [] : [`ghost: ${formatType(types.ghost)}`]),
  ...(types.view.kind === 'constant' ? [] : [`view: ${formatType(types.view)}`]),
  ...Array.from(types.packets.values(), (type) => `packet: ${formatType(type)}`),
];
