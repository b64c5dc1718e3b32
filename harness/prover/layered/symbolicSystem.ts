/**
 * # Arbitrary histories, hosts and packets of a protocol, and its steps on them
 *
 * The obligations are stated about these. A field that some step changes is a *variable*, and gets any value of its
 * inferred type. Other fields keep their initial values. `typeInference.ts` calls `step` until no type grows.
 */

import { and, type Bool, lt, or, type Term } from '../smt/terms.ts';
import { type Execution, execute, inProof, reject } from '../symbolic/context.ts';
import { iterate, mapItems, split, unsupported } from '../symbolic/control.ts';
import { havoc } from '../symbolic/encoding.ts';
import { interpret } from '../symbolic/heap.ts';
import { getProperty } from '../symbolic/members.ts';
import { type CollectionType, formatType, type Type } from '../symbolic/types.ts';
import { fresh } from '../symbolic/unknowns.ts';
import { Collection, kindOf, NO_VALUE, RecordValue, type Value } from '../symbolic/values.ts';
import { joinTypes, partsOf } from '../symbolic/valueTypes.ts';
import type { Annotations } from './annotations.ts';
import { premiseOf } from './checks.ts';
import { anyFacts } from './factSets.ts';
import { withConstantsOf } from './hostSettings.ts';
import type { Hosts } from './hosts.ts';
import type { InferredTypes } from './inferredTypes.ts';
import type { LayeredSubject } from './subject.ts';
import {
  recordOf,
  type SymbolicAction,
  SymbolicProtocol,
  type SymbolicStep,
} from './symbolicProtocol.ts';
import { typeOfMessages } from './wireTypes.ts';

export interface MessageType {
  /** The value of its field `type`. */
  readonly name: string;
  readonly type: Type;
  /** True if it may exceed `maxLengths`, which only the packets of strangers can. */
  readonly isOversized: boolean;
}

export interface SymbolicHost {
  readonly name: Term;
  readonly state: RecordValue;
}

export interface RecordedStep extends SymbolicStep {
  readonly action: SymbolicAction;
  readonly message: MessageType | undefined;
  readonly packet: RecordValue | undefined;
  /** The argument of `record`, and its result. */
  readonly hostStep: Value;
  readonly next: Value;
  /** The functions with contracts that it calls. */
  readonly calls: readonly string[];
}

/** An arbitrary history and an arbitrary host, with all its steps. */
export interface Situation {
  readonly history: RecordValue;
  readonly me: SymbolicHost;
  readonly steps: readonly Execution<RecordedStep>[];
}

/** One type for each value of the field `type`. */
function byName(messages: Type, isOversized: boolean): readonly MessageType[] {
  return partsOf(messages).flatMap((part) => {
    const fields = part.kind === 'record' ? part.fields : [];
    const [, names] =
      fields.find(([field]) => field === 'type')
      ?? reject('a message without `type`', 'Give it one.');
    return partsOf(names).map((name) => ({
      name: name.kind === 'constant' ? String(name.value) : 'any',
      type: {
        kind: 'record',
        fields: fields.map(([field, type]) => [field, field === 'type' ? name : type]),
      },
      isOversized,
    }));
  });
}

export class SymbolicSystem {
  readonly hosts: Hosts;
  readonly protocol: SymbolicProtocol;
  /** Holds in every part of the proof. */
  readonly premises: Bool;
  readonly #subject: LayeredSubject;
  readonly types: InferredTypes;
  readonly annotations: Annotations;
  readonly #oversized: readonly MessageType[];

  constructor(subject: LayeredSubject, hosts: Hosts, annotations: Annotations) {
    this.hosts = hosts;
    this.protocol = new SymbolicProtocol(subject, annotations, hosts.names, havoc);
    this.premises = and(lt(0, hosts.count), this.protocol.premises);
    this.#subject = subject;
    this.types = annotations.types;
    this.annotations = annotations;
    const wire = joinTypes(subject.wire.map(typeOfMessages));
    this.types.widen('message', this.#withMaxLengths(wire, ''));
    this.#oversized = byName(wire, true).filter(
      ({ type }) => JSON.stringify(this.#withMaxLengths(type, '')) !== JSON.stringify(type),
    );
  }

  #withMaxLengths(type: Type, field: string): Type {
    if (type.kind === 'record')
      return {
        ...type,
        fields: type.fields.map(([name, part]) => [name, this.#withMaxLengths(part, name)]),
      };
    if ('parts' in type)
      return { ...type, parts: type.parts.map((part) => this.#withMaxLengths(part, field)) };
    if (!('element' in type)) return type;
    const upTo = type.kind === 'array' ? this.types.maxLengthAt(field) : undefined;
    return { ...type, element: this.#withMaxLengths(type.element, ''), upTo };
  }

  /** What the wire format has, and what hosts send. */
  get messages(): readonly MessageType[] {
    return byName(this.types.typeOf('message'), false);
  }

  get receivable(): readonly MessageType[] {
    return [...this.messages, ...this.#oversized];
  }

  /** The fields of the state or the history that some step changes, with their types. */
  variablesOf(root: 'state' | 'history'): ReadonlyMap<string, Type> {
    const prefix = `${root}.`;
    return new Map(
      [...this.types.slots].flatMap(([slot, type]) =>
        slot.startsWith(prefix) ? [[slot.slice(prefix.length), type]] : [],
      ),
    );
  }

  get variables() {
    return { state: this.variablesOf('state'), history: this.variablesOf('history') };
  }

  get formattedTypes(): readonly string[] {
    return [...this.types.slots]
      .filter(([slot]) => !slot.includes(' '))
      .map(([slot, type]) => `${slot}: ${formatType(type)}`);
  }

  anyHistory(label: string): RecordValue {
    const variables = this.variablesOf('history');
    return this.protocol.initialHistory.map((constant, name) => {
      const type = variables.get(name);
      if (type === undefined) return constant;
      return type.kind === 'array'
        ? new Collection('array', anyFacts((type as CollectionType).element, label + name))
        : havoc(type, label + name);
    });
  }

  /**
   * Runs the constructor or `init` again. Their failures are ruled out once, with the initial state. Their loop
   * invariants are not checked here, and a false one would skip the body of its loop.
   */
  #rerun<Result>(run: () => Result): Result {
    return this.annotations.withoutLoopInvariants(run).result;
  }

  anyState(name: Value, label: string): RecordValue {
    const initial = this.#rerun(() => this.protocol.initOfAny(name, label));
    return this.#withAnyVariables(initial, label);
  }

  #withAnyVariables(initial: RecordValue, label: string): RecordValue {
    const variables = this.variablesOf('state');
    return initial.map((constant, field) =>
      variables.has(field) ? havoc(variables.get(field) as Type, `${label}.${field}`) : constant,
    );
  }

  anyHost(label: string): SymbolicHost {
    const name = fresh(label, 'string');
    return { name, state: execute(() => this.anyState(name, label)).result };
  }

  /** Any host with the settings for which `protocol` has the actions. */
  actingHost(): SymbolicHost {
    const name = fresh('me', 'string');
    const { result: initial } = execute(() => this.#rerun(() => this.protocol.init(name)));
    return { name, state: this.#withAnyVariables(initial, 'me') };
  }

  anyPacket({ type }: MessageType, dst: Value = fresh('dst', 'string')): RecordValue {
    return new RecordValue({ src: fresh('src', 'string'), dst, msg: havoc(type, 'msg') });
  }

  /**
   * Runs code that is part of the claim, so that its calls must satisfy the preconditions. In other conditions such a call
   * has an unspecified result, which serves the induction as well as the real one.
   */
  inClaim<Result>(run: () => Result): Result {
    return this.annotations.contracts.runAs('protocol', run);
  }

  /** What some wire format guarantees of a packet. */
  wasDecoded({ fields }: RecordValue): Bool {
    if (this.#subject.wire.length === 0)
      reject('a protocol without a wire format', 'List the formats that strangers may send.');
    return or(
      ...this.#subject.wire.map(({ guarantees }) =>
        this.inClaim(() => premiseOf(guarantees && { guarantees }, fields['msg'])),
      ),
    );
  }

  /** A field whose value differs from that in `before` is no constant. */
  #observe(root: 'state' | 'history', before: RecordValue, value: Value): void {
    if (value === NO_VALUE) return;
    const after = recordOf(value, `a ${root}`);
    if (kindOf(after) !== kindOf(before))
      reject(
        `a step that adds or removes a field of the ${root}`,
        'Give it a value from the start.',
      );
    for (const [name, field] of Object.entries(after.fields))
      if (field !== before.fields[name]) this.types.observe(`${root}.${name}`, field);
  }

  #observeSent(packet: Value): void {
    this.types.observe('message', getProperty(packet, 'msg'));
    split(packet, (single) => {
      if (single instanceof RecordValue && Object.keys(single.fields).length === 3)
        return undefined;
      return unsupported(
        'a packet with other fields than `src`, `dst` and `msg`',
        'Put them in `msg`.',
      );
    });
  }

  /** The initial state of a host. The types cover it, and the initial history. */
  init(me: Term): Execution<RecordValue> {
    return execute(() => {
      const state = this.protocol.init(me);
      const roots = [
        ['state', state],
        ['history', this.protocol.initialHistory],
      ] as const;
      for (const [root, { fields }] of roots)
        for (const name of this.variablesOf(root).keys())
          this.types.observe(`${root}.${name}`, fields[name]);
      return state;
    });
  }

  /** Takes an action from an arbitrary state, records it in the history, and widens the types to cover the result. */
  step(
    { history, me }: Omit<Situation, 'steps'>,
    action: SymbolicAction,
    message?: MessageType,
  ): Execution<RecordedStep> {
    const packet = message && this.anyPacket(message, me.name);
    let hostStep: Value = NO_VALUE;
    let next: Value = NO_VALUE;
    const { calledInStep } = this.annotations.contracts;
    calledInStep.clear();
    this.annotations.history = history;
    // A restart may change the settings. The constants are then those of this new initial state.
    const retuned = this.#rerun(() => this.protocol.initAfter(action, me.name));
    const state = withConstantsOf(retuned, me.state);
    const { result, failures } = this.protocol.take(action, state, packet, (step) => {
      // An oversized message must be ignored, so the history treats it as lost.
      if (step === NO_VALUE || message?.isOversized) return;
      this.#observe('state', retuned ?? state, getProperty(step, 'state'));
      mapItems(iterate(getProperty(step, 'sends')), ({ value }) => void this.#observeSent(value));
      hostStep = new RecordValue({ action: action.name, before: me.state, packet, step });
      const { record } = this.#subject.proof;
      next = this.inClaim(() => inProof(() => interpret(record, history, hostStep)));
      this.#observe('history', history, next);
    });
    return {
      result: { ...result, action, message, packet, hostStep, next, calls: [...calledInStep] },
      failures,
    };
  }

  /** The types of the messages that an action may receive, or `undefined` for one that receives none. */
  inputsOf({ takesPacket }: SymbolicAction): readonly (MessageType | undefined)[] {
    return takesPacket ? this.receivable : [undefined];
  }
}
