/**
 * # Proof obligations
 *
 * One for the initial states, and one for each transition: from any state in which the invariants hold, the step keeps
 * them. The network is not part of that state. Instead the step receives any packet that satisfies the packet
 * invariants, and these must hold afterwards for the packets that it sends, and for any other that satisfied them before.
 */
import { and, type Bool, cached, exists, forall, implies, not, or } from '../smt/terms.ts';
import { type Failure, reject } from '../symbolic/context.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import { type Items, isBounded, samePrimitive } from '../symbolic/items.ts';
import { atSite } from '../symbolic/tooLarge.ts';
import type { Type } from '../symbolic/types.ts';
import { type Item, itemOf, RecordValue, renamed, type Value } from '../symbolic/values.ts';
import {
  type Condition,
  FORGE,
  INITIAL_STATE,
  NO_EXCEPTION,
  type Subject,
  type SymbolicState,
  type SymbolicStep,
  type Transition,
} from '../systems/subject.ts';
import { isOneOf } from '../systems/turn.ts';
import { haveTypes, type SystemTypes } from './samples.ts';

export const WELL_TYPED = 'states and packets keep their types';

/** Without a transition, an obligation is that of the initial states. */
export const actionOf = (transition: Transition | undefined): string =>
  transition?.action ?? INITIAL_STATE;

export function labelOf({ hosts, externalSender }: Subject, transition: Transition | undefined) {
  if (transition === undefined) return INITIAL_STATE;
  const sender = transition.isExternal ? `, from a ${externalSender}` : '';
  return `\`${transition.action}\` at ${hosts[transition.host]}${sender}`;
}

/** Overflows are ruled out separately, in `ranges.ts`. */
export const anyFailure = (failures: readonly Failure[], kind?: Failure['kind']): Bool =>
  or(
    ...failures
      .filter((each) => (kind ?? each.kind) === each.kind && each.kind !== 'overflow')
      .map(({ condition }) => condition),
  );

/** Implies that the real predicate returns true. */
export const sufficient = ({ result, failures }: Condition): Bool =>
  and(not(anyFailure(failures)), result);

/** Follows if the real predicate returns true. Code outside the subset might return anything. */
export const necessary = ({ result, failures }: Condition): Bool =>
  or(anyFailure(failures, 'unsupported'), and(not(anyFailure(failures, 'throws')), result));

/** The condition, for each element of an item. */
const forEach =
  ({ guard, variables }: Item) =>
  ({ name, result, failures }: Condition): Condition => ({
    name,
    result: forall(variables, implies(guard, result)),
    failures: failures.map((failure) => ({
      ...failure,
      condition: exists(variables, and(guard, failure.condition)),
    })),
  });
const when = (guard: Bool) => forEach(itemOf(undefined, guard));

export interface Goal {
  readonly name: string;
  /** That the step is enabled, and what is known of `others`. */
  readonly premise: Bool;
  readonly conclusion: Bool;
  /** The other packets in flight that it is about, oldest first. */
  readonly others: readonly Value[];
  readonly failures: readonly Failure[];
}

const stutter = (after: SymbolicState): SymbolicStep => ({
  isEnabled: true,
  after,
  sends: [],
  choices: [],
  failures: [],
  conditions: () => [],
});

/** Any state of the given types, in which the invariants hold. */
export class Hypothesis {
  readonly subject: Subject;
  readonly types: SystemTypes;
  readonly state: SymbolicState;
  readonly invariants: readonly Condition[];
  readonly now = arbitrary({ kind: 'integer' }, 'now');
  readonly #maxSize: number | undefined;
  readonly #packets = new Map<string, RecordValue>();
  readonly #validity = new Map<Value, readonly Condition[]>();
  readonly #obligations = new Map<Transition | undefined, Obligation>();
  readonly #bounded = new Map<number, Hypothesis>();

  constructor(subject: Subject, types: SystemTypes, maxSize?: number) {
    this.subject = subject;
    this.types = types;
    this.#maxSize = maxSize;
    this.state = {
      hosts: types.hosts.map(
        (type, host) => arbitrary(type, `host${host}`, maxSize) as RecordValue,
      ),
      ghost: arbitrary(types.ghost, 'ghost', maxSize),
      view: arbitrary(types.view, 'view', maxSize),
    };
    this.invariants = subject.symbolic.invariants(this.state);
  }

  /** The same with small collections, for counterexamples. */
  bounded(maxSize: number): Hypothesis {
    return cached(this.#bounded, maxSize, () => new Hypothesis(this.subject, this.types, maxSize));
  }

  /** Without a transition, the obligation of the initial states. */
  obligation(transition: Transition | undefined): Obligation {
    return cached(this.#obligations, transition, () =>
      atSite({ step: labelOf(this.subject, transition) }, () => new Obligation(this, transition)),
    );
  }

  readonly anyPacket = (type: string, input: string): RecordValue | undefined => {
    const packetType = this.types.packets.get(type);
    return (
      packetType
      && cached(
        this.#packets,
        JSON.stringify([type, input]),
        () => arbitrary(packetType, input, this.#maxSize) as RecordValue,
      )
    );
  };

  anyForgedPacket(type: string): RecordValue {
    const fields = {
      src: { kind: 'string' },
      dst: { kind: 'string' },
      msg: this.types.forgeable.get(type) as Type,
    } as const;
    return arbitrary(
      { kind: 'record', fields: Object.entries(fields) },
      'received',
      this.#maxSize,
    ) as RecordValue;
  }

  /** What is required of a packet in flight. On a lossy network it forms a pair with its duplicate. */
  ofPacket(packet: Value, state: SymbolicState): readonly Condition[] {
    const { symbolic, channels } = this.subject;
    const evaluate = () => [
      ...symbolic.packetInvariants(packet, state),
      ...(channels ? [] : (symbolic.pairInvariants?.(packet, packet, state) ?? [])),
    ];
    return state === this.state ? cached(this.#validity, packet, evaluate) : evaluate();
  }

  /** What is required of two packets in flight. If they share an in-order channel, `first` is the earlier. */
  ofPair(first: Value, second: Value, state: SymbolicState): readonly Condition[] {
    const { pairInvariants } = this.subject.symbolic;
    if (pairInvariants === undefined) return [];
    return [
      ...pairInvariants(first, second, state),
      ...pairInvariants(second, first, state).map(when(not(this.areOrdered(first, second)))),
    ];
  }

  /** Whether two packets share an in-order channel. */
  areOrdered(first: Value, second: Value): Bool {
    const { channels } = this.subject;
    const a = first as RecordValue;
    const b = second as RecordValue;
    return (
      channels?.isInOrder === true
      && and(...['src', 'dst'].map((end) => samePrimitive(a.fields[end], b.fields[end])))
    );
  }
}

export class Obligation {
  readonly hypothesis: Hypothesis;
  readonly transition: Transition | undefined;
  readonly packet: RecordValue | undefined;
  readonly step: SymbolicStep;
  /** The packets of hosts that the step receives or has collected. */
  readonly used: Items;
  readonly assumptions: readonly Condition[];
  #goals: readonly Goal[] | undefined;

  constructor(hypothesis: Hypothesis, transition: Transition | undefined) {
    const { subject, state, now, anyPacket } = hypothesis;
    this.hypothesis = hypothesis;
    this.transition = transition;
    const { packet, isPossible } = this.#receive();
    this.packet = packet;
    if (transition === undefined) this.step = subject.symbolic.initial();
    else if (isPossible === false || transition.action === FORGE)
      this.step = { ...stutter(state), isEnabled: isPossible };
    else this.step = subject.symbolic.step(state, transition, { packet, now, anyPacket });
    this.used = [
      ...(packet && !transition?.isExternal ? [itemOf(packet)] : []),
      ...this.step.choices.flatMap(({ quorum = [] }) => quorum),
    ];
    this.assumptions = [
      { name: WELL_TYPED, result: isPossible, failures: [] },
      ...(transition ? hypothesis.invariants : []),
      ...this.used.flatMap((item, index) =>
        this.#inFlight(item.value, this.used.slice(0, index), state).map(forEach(item)),
      ),
    ];
  }

  get label(): string {
    return labelOf(this.hypothesis.subject, this.transition);
  }

  get facts(): Bool {
    return and(...this.assumptions.map(necessary));
  }

  /** It is proved first, because wider types change all formulas. */
  get typeGoal(): Goal {
    const { after, sends, failures } = this.step;
    return this.#goal({
      name: WELL_TYPED,
      result: or(anyFailure(failures), haveTypes(this.hypothesis.types, after, sends)),
      failures: [],
    });
  }

  get goals(): readonly Goal[] {
    const { isEnabled, failures } = this.step;
    this.#goals ??= atSite({ step: this.label }, () => [
      { ...this.#goal({ name: NO_EXCEPTION, result: true, failures }), premise: true },
      ...(isEnabled === false
        ? []
        : [...this.#ownConditions().map((each) => this.#goal(each)), ...this.#goalsOfOthers()]),
    ]);
    return this.#goals;
  }

  #receive(): { readonly packet?: RecordValue; readonly isPossible: Bool } {
    if (this.transition?.type === undefined) return { isPossible: true };
    const {
      hypothesis,
      transition: { host, type, isExternal },
    } = this;
    const { hosts } = hypothesis.subject;
    const fields = (
      isExternal ? hypothesis.anyForgedPacket(type) : hypothesis.anyPacket(type, 'received')
    )?.fields;
    if (fields === undefined) return { isPossible: false };
    return {
      packet: new RecordValue({ ...fields, dst: hosts[host] }),
      isPossible: isExternal
        ? not(isOneOf(fields['src'], hosts))
        : samePrimitive(fields['dst'], hosts[host]) !== false,
    };
  }

  /** The invariants of a packet, and of its pairs with earlier ones. */
  #inFlight(packet: Value, earlier: Items, state: SymbolicState): readonly Condition[] {
    return [
      ...this.hypothesis.ofPacket(packet, state),
      ...earlier.flatMap((item) =>
        this.hypothesis.ofPair(item.value, packet, state).map(forEach(item)),
      ),
    ];
  }

  #goal(goal: Condition, known: readonly Condition[] = [], others: readonly Value[] = []): Goal {
    const failures = [this.step, goal, ...known, ...this.assumptions].flatMap(
      (each) => each.failures,
    );
    return {
      name: goal.name,
      premise: and(this.step.isEnabled, ...known.map(necessary)),
      conclusion: sufficient(goal),
      others,
      failures,
    };
  }

  /** The conditions on the step, the next state, and the packets that are sent. */
  #ownConditions(): readonly Condition[] {
    const {
      subject: { symbolic },
      state,
      invariants,
    } = this.hypothesis;
    const { after, sends, conditions } = this.step;
    if (this.transition?.action === FORGE)
      return [
        ...symbolic.correspondence(this.packet, after),
        ...symbolic.packetInvariants(this.packet, after),
      ];
    if (symbolic.pairInvariants && !isBounded(sends))
      reject(
        '`pairInvariants` with an unbounded number of packets in one step',
        'Send one packet in each step.',
      );
    return [
      ...(after === state ? invariants : symbolic.invariants(after)),
      ...conditions(),
      ...sends
        .map(renamed)
        .flatMap((item, index) =>
          [
            ...symbolic.correspondence(item.value, after),
            ...this.#inFlight(item.value, sends.slice(0, index), after),
          ].map(forEach(item)),
        ),
    ];
  }

  /** The goals for the packets that stay in flight. On an in-order channel they are younger than the received one. */
  #goalsOfOthers(): readonly Goal[] {
    const {
      hypothesis,
      transition,
      used,
      step: { after, sends },
    } = this;
    if (transition === undefined || transition.action === FORGE) return [];
    const { state, types, subject } = hypothesis;
    const anyPackets = (input: string) =>
      Array.from(types.packets.keys(), (type) => hypothesis.anyPacket(type, input));
    return anyPackets('first').flatMap((first) => {
      const known = this.#inFlight(first, used, state);
      const withSent = sends.flatMap((item) =>
        hypothesis.ofPair(first, item.value, after).map(forEach(item)),
      );
      return [
        ...[...hypothesis.ofPacket(first, after), ...withSent].map((goal) =>
          this.#goal(goal, known, [first]),
        ),
        ...(subject.symbolic.pairInvariants ? anyPackets('second') : []).flatMap((second) => {
          const both = [...known, ...this.#inFlight(second, [...used, itemOf(first)], state)];
          return hypothesis
            .ofPair(first, second, after)
            .map((goal) => this.#goal(goal, both, [first, second]));
        }),
      ];
    });
  }
}
