/**
 * # The built-in lock as the subject of a proof
 *
 * `maxEpoch` and `retryPeriod` are part of the ghost state, so the proof covers all their values. The other constants are
 * left out of the state, and that they never change is one more condition.
 */
import type { Parameters } from '../../../protocol/lock/host.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { lockInvariants } from '../../../refinement/lock/invariants.ts';
import { lockSystem } from '../../../refinement/lock/service.ts';
import type { Messages } from '../../../spec/framework/support/messages.ts';
import { namesOf } from '../../simulation/names.ts';
import { and, type Bool, cached, not } from '../smt/terms.ts';
import { execute, reject } from '../symbolic/context.ts';
import { asBool, branch, call, iterate, stored, under, unsupported } from '../symbolic/control.ts';
import { interpret, lift } from '../symbolic/heap.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import { equalValues } from '../symbolic/items.ts';
import { callMethod, getProperty } from '../symbolic/members.ts';
import { strictEquals } from '../symbolic/operators.ts';
import { newArray, newRecord, RecordValue, tuple, type Value } from '../symbolic/values.ts';
import { messageTypes } from './messageTypes.ts';
import { covered, irrelevant, type PartTable, requireListed } from './parts.ts';
import {
  CORRESPONDS,
  type ConcreteSystem,
  type Condition,
  condition,
  FORGE,
  LOSSY_SCOPE,
  REFINES,
  restartScope,
  STRANGER_SCOPE,
  type Subject,
  type SymbolicInput,
  type SymbolicState,
  type SymbolicStep,
  type SymbolicSystem,
  type Transition,
  withStrangers,
} from './subject.ts';

type Mode = Pick<Parameters, 'compatible' | 'durable'>;
type Limits = Omit<Parameters, keyof Mode>;

const MESSAGES: Messages = {
  transfer: { epoch: 'number' },
  locked: { epoch: 'number' },
  invalid: {},
};
const DEFAULT_LIMITS: Limits = { maxEpoch: 1_000, retryPeriod: 3 };

const holds = (verdict: Value): Bool => strictEquals(verdict, undefined);
const fieldsOf = (value: Value): RecordValue['fields'] =>
  value instanceof RecordValue
    ? value.fields
    : reject('a state of the lock whose fields vary', 'Return one plain object.');

function requireSameConstants(states: readonly Value[], ghosts: readonly Value[]): Value {
  const [a, b] = states.map((state) => getProperty(state, 'constants'));
  const [x, y] = ghosts.map((ghost) => newArray(iterate(getProperty(ghost, 'hosts'))));
  return unsupported(
    'changing the configuration of the lock',
    'Keep `constants` and `hosts`.',
    not(and(strictEquals(a, b), equalValues(x, y))),
  );
}

/** The refinement's table of these caches its last arguments, so their statements are interpreted instead. */
const stepInvariants = (before: Value, after: Value): readonly Condition[] =>
  Object.entries(lockInvariants).flatMap(([number, statements]) =>
    [statements]
      .flat()
      .flatMap(({ ofStep }) =>
        ofStep ? [condition(number, () => holds(interpret(ofStep, before, after)))] : [],
      ),
  );

/** The refinement and a state of it, as `Embedded` but symbolic. */
interface Instance {
  readonly system: RecordValue['fields'];
  readonly limits: Value;
  readonly states: readonly Value[];
  readonly ghost: Value;
}

class SymbolicLock implements SymbolicSystem {
  readonly #ring: readonly string[];
  readonly #mode: Mode;
  readonly #byLimits = new Map<Value, Instance>();

  constructor(ring: readonly string[], mode: Mode) {
    this.#ring = ring;
    this.#mode = mode;
  }

  /** Interprets `lockSystem`, and its initial state. */
  #instantiate(limits: Value): Instance {
    const system = fieldsOf(
      interpret(lockSystem, this.#ring, { ...fieldsOf(limits), ...this.#mode }),
    );
    const states = this.#ring.map((me) => callMethod(system['protocol'], 'init', me));
    return { system, limits, states, ghost: call(system['begin']) };
  }

  #embed({ hosts, ghost }: SymbolicState): Instance {
    const { limits, ...service } = fieldsOf(ghost);
    // The obligation of the initial state rules out its failures, for all limits.
    const first = cached(
      this.#byLimits,
      limits,
      () => execute(() => this.#instantiate(limits)).result,
    );
    const states = hosts.map(({ fields }, host) =>
      newRecord({ ...fields, constants: getProperty(first.states[host], 'constants') }, false),
    );
    return {
      ...first,
      states,
      ghost: newRecord({ ...service, hosts: getProperty(first.ghost, 'hosts') }, false),
    };
  }

  #project(states: readonly Value[], ghost: Value, limits: Value): SymbolicState {
    const { hosts: _hosts, ...service } = fieldsOf(ghost);
    return {
      hosts: states
        .map(fieldsOf)
        .map(
          ({ constants: _constants, ...fields }) => stored(new RecordValue(fields)) as RecordValue,
        ),
      ghost: new RecordValue({ ...fieldsOf(stored(new RecordValue(service))), limits }),
    };
  }

  initial(): SymbolicStep {
    const limits = (lift(DEFAULT_LIMITS) as RecordValue).map((_, name) =>
      arbitrary({ kind: 'natural' }, name),
    );
    const { result, failures } = execute(() => {
      const { system, states, ghost } = this.#instantiate(limits);
      return {
        after: this.#project(states, ghost, limits),
        conditions: () => [
          condition(REFINES, () => holds(call(system['init'], call(system['spec'], ghost)))),
        ],
      };
    });
    return { ...result, failures, isEnabled: true, sends: [], choices: [] };
  }

  step(
    state: SymbolicState,
    { host, action: name }: Transition,
    { packet, now }: SymbolicInput,
  ): SymbolicStep {
    const { result, failures } = execute(() => {
      const { system, states, ghost, limits } = this.#embed(state);
      const { actions, restart } = fieldsOf(system['protocol']);
      const action = iterate(actions)
        .map(({ value }) => fieldsOf(value))
        .find((each) => each['name'] === name);
      const before = states[host];
      const input = new RecordValue({ packet, now, choice: undefined });
      const isEnabled = !action || holds(call(action['guard'], before, input));
      const stepTo = (next: Value): Value => new RecordValue({ state: next, sends: tuple() });
      const step =
        isEnabled === false
          ? stepTo(before)
          : under(isEnabled, () =>
              action ? call(action['step'], before, input) : stepTo(call(restart, before)),
            );
      const next = getProperty(step, 'state');
      const nextGhost = call(
        system['act'],
        ghost,
        new RecordValue({ host, action: name, before, packet, now, step }),
      );
      under(isEnabled, () => requireSameConstants([before, next], [ghost, nextGhost]));
      const refines = (): Bool => {
        const [s, t] = [ghost, nextGhost].map((each) => call(system['spec'], each));
        return asBool(
          branch(
            strictEquals(s, t),
            () => true,
            () => holds(call(system['next'], s, t)),
          ),
        );
      };
      const isStutter = next === before && nextGhost === ghost;
      const after = isStutter ? state : this.#project(states.with(host, next), nextGhost, limits);
      return {
        isEnabled,
        after,
        sends: iterate(stored(getProperty(step, 'sends'))),
        conditions: () => [
          condition(REFINES, refines),
          ...(action ? stepInvariants(before, next) : []),
        ],
      };
    });
    return { ...result, failures, choices: [] };
  }

  /** Evaluates a table of the refinement, with each list of arguments. */
  #evaluate(
    state: SymbolicState,
    table: string,
    argumentsOf: (global: Value, states: readonly Value[]) => readonly Value[][],
  ): readonly Condition[] {
    const { system, states, ghost } = execute(() => this.#embed(state)).result;
    return Object.entries(fieldsOf(system[table])).map(([name, check]) =>
      condition(name, () =>
        and(
          ...argumentsOf(lift({ states, ghost }), states).map((args) =>
            holds(call(check, ...args)),
          ),
        ),
      ),
    );
  }

  invariants(state: SymbolicState): readonly Condition[] {
    return [
      ...this.#evaluate(state, 'hostInvariants', (global, states) =>
        states.map((host, index) => [host, global, index]),
      ),
      ...this.#evaluate(state, 'systemInvariants', (global) => [[global]]),
    ];
  }

  packetInvariants(packet: Value, state: SymbolicState): readonly Condition[] {
    return this.#evaluate(state, 'packetInvariants', (global) => [[packet, global]]);
  }

  correspondence(packet: Value, state: SymbolicState): readonly Condition[] {
    const { system, ghost } = execute(() => this.#embed(state)).result;
    return [condition(CORRESPONDS, () => holds(call(system['correspondence'], packet, ghost)))];
  }
}

function concreteLock(ring: readonly string[], mode: Mode): ConcreteSystem {
  const instantiate = (limits: Limits) => {
    const refinement = lockSystem(ring, { ...limits, ...mode });
    return {
      refinement,
      states: ring.map((me) => refinement.protocol.init(me)),
      ghost: refinement.begin(),
    };
  };
  return {
    initial: [DEFAULT_LIMITS, { maxEpoch: 4, retryPeriod: 0 }].map(instantiate),
    embed({ hosts, ghost }) {
      const { limits, ...service } = ghost as { limits: Limits };
      const first = instantiate(limits);
      return {
        ...first,
        states: first.states.map(({ constants }, host) => ({ constants, ...hosts[host] })),
        ghost: { hosts: first.ghost.hosts, ...service },
      };
    },
    project({ states, ghost: { hosts: _hosts, ...service } }) {
      const { maxEpoch, retryPeriod } = states[0].constants.parameters;
      return {
        hosts: states.map(({ constants: _constants, ...fields }) => fields),
        ghost: { ...service, limits: { maxEpoch, retryPeriod } },
      };
    },
    restarts: ({ refinement, states }, host) => [
      { state: refinement.protocol.restart?.(states[host]) },
    ],
  };
}

type LockSystem = ReturnType<typeof lockSystem>;

const UNCOVERED = 'Extend harness/prover/systems/lock.ts.';
const REFINEMENT_PARTS: PartTable<LockSystem> = {
  ...covered('protocol', 'begin', 'act', 'spec', 'init', 'next', 'correspondence'),
  ...covered('packetInvariants', 'hostInvariants', 'stepInvariants', 'systemInvariants'),
  // The lock has no clients, so `hear` has nothing to record.
  ...irrelevant('copy', 'hear', 'correspondsAgain', 'promised'),
  forget: UNCOVERED,
  pairInvariants: UNCOVERED,
  restartInvariants: UNCOVERED,
  sampledInvariants: UNCOVERED,
  unchecked: UNCOVERED,
};
const PROTOCOL_PARTS: PartTable<LockSystem['protocol']> = {
  ...covered('hosts', 'actions', 'init', 'restart'),
  ...irrelevant('name', 'describe', 'mayRestart'),
};
const ACTION_PARTS: PartTable<LockSystem['protocol']['actions'][number]> = {
  ...covered('name', 'takes', 'guard', 'step'),
  ...irrelevant('readsClock', 'persists', 'mayWait', 'optional'),
  choices: UNCOVERED,
};

export function requireUnderstood(system: LockSystem): void {
  const { protocol } = system;
  // An empty table of invariants needs no proof.
  const parts = Object.entries(system).filter(
    ([, part]) => typeof part !== 'object' || Object.keys(part).length > 0,
  );
  requireListed('a refinement of the lock', Object.fromEntries(parts), REFINEMENT_PARTS);
  requireListed('a lock protocol', protocol, PROTOCOL_PARTS);
  const names = new Set([RESTART, FORGE]);
  for (const action of protocol.actions) {
    requireListed('an action of the lock', action, ACTION_PARTS);
    if (names.has(action.name)) reject(`a second action named \`${action.name}\``, 'Rename it.');
    names.add(action.name);
  }
}

export function lockSubject(size: number, mode: Mode): Subject {
  const hosts = namesOf(size);
  const system = lockSystem(hosts, { ...DEFAULT_LIMITS, ...mode });
  requireUnderstood(system);
  const { actions, restart } = system.protocol;
  const transitions = hosts.flatMap((_, host) => [
    ...actions.flatMap(({ name: action, takes }): Transition[] =>
      takes === 'packet'
        ? Object.keys(MESSAGES).map((type) => ({ host, action, type }))
        : [{ host, action }],
    ),
    ...(restart ? [{ host, action: RESTART }] : []),
  ]);
  return {
    hosts,
    scope: [
      LOSSY_SCOPE,
      restartScope(restart !== undefined),
      STRANGER_SCOPE,
      'Clocks, `maxEpoch` and `retryPeriod` are arbitrary.',
    ],
    roles: [hosts],
    messages: MESSAGES,
    // The wire format has only counts.
    forgeable: messageTypes(MESSAGES, { kind: 'natural' }),
    channels: undefined,
    collects: [],
    transitions: withStrangers(transitions, hosts, MESSAGES),
    concrete: concreteLock(hosts, mode),
    symbolic: new SymbolicLock(hosts, mode),
  };
}
