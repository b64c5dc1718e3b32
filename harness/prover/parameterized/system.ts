/**
 * # A description with any number of hosts, on symbolic values
 *
 * The state of a host is a function of its id, and a packet is a function of its *number*: its position among all packets
 * that were sent. One step stands for that step of every host of a role. The handlers get the same `Turn` as in a proof
 * for a fixed number.
 */
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import {
  type ChannelGuarantees,
  channelsOf,
  type NetworkModel,
} from '../../../protocol/framework/described/network.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import type { SystemTypes } from '../proof/samples.ts';
import { countWhere } from '../smt/counting.ts';
import { codeOf, stringAt } from '../smt/erasure.ts';
import { Model } from '../smt/model.ts';
import {
  and,
  apply,
  type Bool,
  cached,
  eq,
  forall,
  type Int,
  implies,
  not,
  subtract,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { conformed } from '../symbolic/conformance.ts';
import { context, type Execution, execute, reject, withField } from '../symbolic/context.ts';
import { interpret, lower } from '../symbolic/heap.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import { all, equalValues, type Items, samePrimitive } from '../symbolic/items.ts';
import { getProperty } from '../symbolic/members.ts';
import type { Type } from '../symbolic/types.ts';
import {
  Collection,
  type Item,
  instantiate,
  merge,
  RecordValue,
  termsOf,
  type Value,
} from '../symbolic/values.ts';
import { messageTypes } from '../systems/messageTypes.ts';
import {
  type AnyPacket,
  FORGE,
  type Subject,
  type SymbolicState,
  type Transition,
} from '../systems/subject.ts';
import { restartedState, runHandler, startState } from '../systems/symbolicProgram.ts';
import { Turn, type UnboundedRules } from '../systems/turn.ts';
import { type Hosts, isInRole, listOf, type Role } from './hosts.ts';
import { hasNames } from './types.ts';

/** `hosts` has a record for each role, whose only field lists the states. */
export interface State extends SymbolicState {
  stateOf(role: Role, id: Int): RecordValue;
}

/** The `host` of a transition is the index of its role. */
export interface RoleTransition extends Transition {
  readonly role: Role;
  readonly label: string;
}

/** What a host does in a step. */
export interface Act {
  readonly turn: Turn;
  /** That the host has the role, and that the packet which it receives may arrive. */
  readonly premise: Bool;
  readonly packet: RecordValue | undefined;
  /** The number of that packet, if a host has sent it. */
  readonly received: Int | undefined;
  readonly after: RecordValue;
  readonly sends: Items;
  /** Runs the handler again. */
  repeat(turn: Turn): unknown;
}

/** The names of the inputs, by which formulas are evaluated on real values. */
export const INPUTS = {
  me: 'me',
  received: 'received',
  forged: 'forged',
  states: (role: number) => `states${role}`,
  packets: (type: string) => `packet.${type}`,
  /** The inputs of a past step, or of a host's first start. */
  scope: (kind: 'event' | 'start', key: unknown) => `${kind} ${key}`,
};

/** The variables on which the inputs of a step depend. The first is the key of their scope. */
export interface StepScope {
  readonly kind: 'event' | 'start';
  readonly variables: readonly Term[];
}

/** The hosts of a snapshot can be compared with `===`. Other records have positive identities, and no id is this low. */
const FIRST_IDENTITY = -1_000;

/** Any function from integers to values of a type. Its input is an array. */
export function anyFunction(type: Type, name: string): (at: Int) => RecordValue {
  const [item] = (arbitrary({ kind: 'array', element: type }, name) as Collection).items;
  return (at) => instantiate(item as Item, [at]).value as RecordValue;
}

/** Runs code for all values of the variables, which stay free in its result and its failures. */
export const within = <Result>(variables: readonly Term[], run: () => Result): Execution<Result> =>
  execute(() => withField(context, 'region', { variables, maySend: true }, run));

/** The result of a function of the configuration that must be the same for all hosts and their numbers. */
function constantOf(part: string, value: unknown, argument: Value): unknown {
  if (typeof value !== 'function') return value;
  const { result, failures } = execute(() => interpret(value, argument));
  if (failures.length > 0 || termsOf(result).length > 0)
    reject(`a \`${part}\` that depends on the hosts`, 'Let it depend only on the settings.');
  return lower(result, new Model(() => undefined));
}

export class ParameterizedSystem {
  readonly compiled: CompiledSystem;
  readonly hosts: Hosts;
  readonly types: SystemTypes;
  readonly channels: ChannelGuarantees | undefined;
  readonly state: State;
  /** By the type of the message, the packets of hosts that may still arrive or were collected. */
  readonly network = new Map<string, Item>();
  readonly transitions: readonly RoleTransition[];
  readonly #snapshots = new Map<SymbolicState['hosts'], Map<Value, RecordValue>>();

  constructor(compiled: CompiledSystem, hosts: Hosts, types: SystemTypes, sampled: Subject) {
    this.compiled = compiled;
    this.hosts = hosts;
    this.types = types;
    const network = constantOf('network', compiled.network, hosts.configuration);
    this.channels = channelsOf(network as NetworkModel);
    if (JSON.stringify(this.channels) !== JSON.stringify(sampled.channels))
      reject('a `network` that depends on the hosts', 'Let it depend only on the settings.');
    if (types.hosts.some(({ kind }) => kind !== 'record'))
      reject('hosts of one role with different fields', 'Give them different roles.');
    for (const [type, packetType] of types.packets) {
      const number = variable('number');
      const input = INPUTS.packets(type);
      const read: Unknown['read'] = (inputs, [at]) =>
        (inputs.get(input) as readonly AnyPacket[] | undefined)?.[at as number] !== undefined;
      const guard = apply({ name: `inFlight.${type}`, sort: 'boolean', read }, [number]);
      const value = anyFunction(packetType, input)(number);
      this.network.set(type, { variables: [number], guard, value });
    }
    const states = types.hosts.map((type, role) => anyFunction(type, INPUTS.states(role)));
    this.state = this.stateWith((role, id) => states[role.index]?.(id) as RecordValue, {
      ghost: arbitrary(types.ghost, 'ghost'),
      view: arbitrary(types.view, 'view'),
    });
    this.transitions = hosts.roles.flatMap((role) => this.#transitionsOf(role, sampled));
  }

  stateWith(stateOf: State['stateOf'], rest: Pick<State, 'ghost' | 'view'>): State {
    const listed = (role: Role) =>
      new Collection(
        'array',
        listOf(role, (id) => stateOf(role, id)),
      );
    const hosts = this.hosts.roles.map((role) => new RecordValue({ states: listed(role) }));
    return { ...rest, ghost: conformed(rest.ghost, this.types.ghost), hosts, stateOf };
  }

  /** The states of all hosts, after one of them has changed its own. */
  stateAfter(actor: Role, me: Int, before: RecordValue, after: RecordValue): State['stateOf'] {
    return (role, id) => {
      const old = this.state.stateOf(role, id);
      if (role !== actor) return old;
      return old.map((field, name) =>
        after.fields[name] === before.fields[name]
          ? field
          : merge(eq(id, me), after.fields[name], field),
      );
    };
  }

  /** The state as invariants and the view receive it. Its time is 0. */
  snapshot(state: SymbolicState): RecordValue {
    const { hosts, ghost, stateOf } = state as State;
    const byGhost = cached(this.#snapshots, hosts, () => new Map<Value, RecordValue>());
    return cached(byGhost, ghost, () => {
      const { roles, configuration } = this.hosts;
      const itemsOf = (role: Role): Items =>
        listOf(
          role,
          (id) =>
            new RecordValue(
              { name: stringAt(id), state: stateOf(role, id) },
              { identity: subtract(FIRST_IDENTITY, id) },
            ),
        );
      const byRole = roles.map((role) => [role.name, new Collection('array', itemsOf(role))]);
      return new RecordValue({
        hosts: new Collection('array', roles.flatMap(itemsOf)),
        settings: configuration.fields['settings'],
        time: 0,
        ...(this.compiled.roles && { roles: new RecordValue(Object.fromEntries(byRole)) }),
        ...(ghost !== undefined && { ghost }),
      });
    });
  }

  /** What the types say of the state and the network, beyond what holds of any `arbitrary` value. */
  get typeFacts(): Bool {
    const { state, types, network, hosts } = this;
    const { roles } = hosts;
    return and(
      ...roles.map((role) =>
        all(
          listOf(role, (id) => state.stateOf(role, id)),
          ({ value }) => hasNames(value, types.hosts[role.index] as Type, roles),
        ),
      ),
      hasNames(state.ghost, types.ghost, roles),
      hasNames(state.view, types.view, roles),
      ...Array.from(network, ([type, item]) =>
        all([item], ({ value }) => hasNames(value, types.packets.get(type) as Type, roles)),
      ),
    );
  }

  /** The first state of a host, whose choices depend on its id. It must run within that variable. */
  start(role: Role, id: Term): { readonly turn: Turn; readonly state: RecordValue } {
    const turn = this.#turn(role, id, `start${role.index}`, { kind: 'start', variables: [id] });
    return { turn, state: this.#conformed(role, startState(role.program, turn)) };
  }

  #conformed({ index }: Role, state: RecordValue): RecordValue {
    return conformed(state, this.types.hosts[index] as Type) as RecordValue;
  }

  /** Runs a handler or a restart. With a scope, it must run within its variables. */
  act(transition: RoleTransition, me: Int, before: RecordValue, scope?: StepScope): Act {
    const { role, action, label } = transition;
    const { packet, received, mayArrive } = this.#receive(transition, me, scope);
    const turn = this.#turn(role, me, label, scope);
    const repeat = (each: Turn): RecordValue => {
      if (action === FORGE) return before;
      if (action !== RESTART)
        return runHandler(role.program, transition, before, each, {
          packet,
          now: 0,
          anyPacket: () => undefined,
        });
      const durable = constantOf('durable', role.program.durable, this.hosts.contextOf(me, role));
      return restartedState(role.program, durable as readonly string[], before, each);
    };
    const after = this.#conformed(role, repeat(turn));
    const sends = turn.sends.map((item) => ({
      ...item,
      variables: item.variables.filter((each) => !scope?.variables.includes(each)),
    }));
    return {
      turn,
      premise: and(isInRole(me, role), mayArrive),
      packet,
      received,
      after,
      sends,
      repeat,
    };
  }

  #receive({ type, isExternal, label }: RoleTransition, me: Int, scope: StepScope | undefined) {
    if (type === undefined) return { packet: undefined, received: undefined, mayArrive: true };
    const dst = stringAt(me);
    const number = input(
      {
        name: `${label}.received`,
        sort: 'number',
        isDetermined: true,
        read: (inputs) => inputs.get(INPUTS.received),
      },
      scope,
    );
    if (isExternal) {
      const fields = [
        ['src', { kind: 'string' }],
        ['msg', this.types.forgeable.get(type) as Type],
      ] as const;
      const { src, msg } = anyFunction(
        { kind: 'record', fields },
        `${INPUTS.forged}.${type}`,
      )(number).fields;
      const packet = new RecordValue({ src, dst, msg });
      return { packet, received: undefined, mayArrive: not(this.hosts.isHost(src)) };
    }
    const { guard, value } = instantiate(this.network.get(type) as Item, [number]);
    const { fields } = value as RecordValue;
    const mayArrive = and(guard, samePrimitive(fields['dst'], dst));
    return { packet: new RecordValue({ ...fields, dst }), received: number, mayArrive };
  }

  #turn(role: Role, me: Int, label: string, scope: StepScope | undefined): Turn {
    const { messages, collects, strangers, clients } = this.compiled;
    const inputs = new Map<string, Term>();
    // A blocked turn runs again, with the same quorums.
    const inputOnce = (unknown: Unknown, ...args: readonly Term[]): Term => {
      const first = cached(inputs, unknown.name, () => input(unknown, scope, ...args));
      return apply(first.unknown as Unknown, [...(scope?.variables ?? []), ...args]);
    };
    return new Turn({
      constants: { me: label, hosts: [] },
      messages: messageTypes(messages, { kind: 'integer' }),
      timers: Object.keys(role.program.timers),
      collects,
      hasExternalSenders: Boolean(strangers || clients),
      unbounded: {
        context: this.hosts.contextOf(me, role),
        isHost: this.hosts.isHost,
        input: (unknown) => input(unknown, scope),
        quorum: (size, pattern, name) => this.#quorum(me, size, pattern, name, inputOnce),
      },
    });
  }

  /** The input of a quorum is a Map from each sender to the number of its packet. */
  #quorum(
    me: Int,
    size: Int,
    pattern: RecordValue,
    name: string,
    inputOf: (unknown: Unknown, sender: Term) => Term,
  ): ReturnType<UnboundedRules['quorum']> {
    const sent = this.network.get(pattern.fields['type'] as string);
    if (sent === undefined) return { packets: [], isFound: false };
    const sender = variable('string');
    const numberOf: NonNullable<Unknown['read']> = (inputs, [from]) =>
      (inputs.get(name) as ReadonlyMap<unknown, number> | undefined)?.get(from);
    const isMember = inputOf(
      { name: `${name}.has`, sort: 'boolean', read: (...args) => numberOf(...args) !== undefined },
      sender,
    );
    const number = inputOf({ name, sort: 'number', isDetermined: true, read: numberOf }, sender);
    const { guard, value } = instantiate(sent, [number]);
    const { src, dst, msg } = (value as RecordValue).fields;
    const isValid = and(
      guard,
      this.hosts.has(codeOf(sender)),
      samePrimitive(src, sender),
      samePrimitive(dst, stringAt(me)),
      ...Object.entries(pattern.fields).map(([field, wanted]) =>
        equalValues(getProperty(msg, field), wanted),
      ),
    );
    const packet = new RecordValue({ src: sender, dst: stringAt(me), msg });
    return {
      packets: [{ variables: [sender], guard: isMember, value: packet }],
      isFound: and(
        eq(countWhere(sender, isMember), size),
        forall([sender], implies(isMember, isValid)),
      ),
    };
  }

  #transitionsOf(role: Role, { externalSender }: Subject): readonly RoleTransition[] {
    const { actions, timers, on, durable } = role.program;
    const { externalTypes } = this.compiled;
    const handled = Object.keys(on).map((type) => ({ action: actionOfHandler(type), type }));
    const external = [
      ...externalTypes.map((type) => ({ action: FORGE, type })),
      ...handled.filter(({ type }) => externalTypes.includes(type)),
    ];
    const own: readonly Omit<Transition, 'host'>[] = [
      ...Object.keys({ ...actions, ...timers }).map((name) => ({ action: actionOfHandler(name) })),
      ...handled.filter(({ type }) => this.network.has(type)),
      ...(durable ? [{ action: RESTART }] : []),
      ...external.map((each) => ({ ...each, isExternal: true })),
    ];
    return own.map((each) => {
      const action = each.action === FORGE ? `${FORGE} \`${each.type}\`` : `\`${each.action}\``;
      const suffix = role.name === undefined ? '' : ` at ${role.name}`;
      const sender = each.isExternal && each.action !== FORGE ? `, from a ${externalSender}` : '';
      return { ...each, host: role.index, role, label: `${action}${suffix}${sender}` };
    });
  }
}

/** An input of a step. In a scope, it is a function of the scope's variables. */
function input(unknown: Unknown, scope: StepScope | undefined, ...args: readonly Term[]): Term {
  if (scope === undefined) return apply(unknown, args);
  const { kind, variables } = scope;
  const read: Unknown['read'] = (inputs, values, model) => {
    const own = inputs.get(INPUTS.scope(kind, values[0])) as typeof inputs | undefined;
    return (
      own && unknown.read?.(own, values.slice(variables.length), model.where(variables, values))
    );
  };
  return apply({ ...unknown, read }, [...variables, ...args]);
}
