/** # The parts of a description must fit together */
import { findNonPlainField } from '../../../impl/framework/json.ts';
import { encode as encodeTable } from '../../../impl/framework/messageBytes.ts';
import {
  formatThrown,
  hostContextOf,
} from '../../../protocol/framework/described/handlerRunner.ts';
import {
  type ClockBounds,
  clockBounds,
  durableFields,
} from '../../../protocol/framework/described/handlers.ts';
import { entryOf } from '../../../protocol/framework/described/names.ts';
import { channelsOf, NETWORK_KINDS } from '../../../protocol/framework/described/network.ts';
import { GENERAL_INVARIANTS } from '../../../refinement/framework/viewRefinement.ts';
import { show } from '../../../spec/framework/difference.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import { STRANGERS } from '../../simulator/faults/strangers.ts';
import { Random } from '../../simulator/random.ts';
import { checkNumbers } from '../validate/numbers.ts';
import { CLOCKS, checkForm } from '../validate/parts.ts';
import {
  didYouMean,
  firstProblem,
  mustBe,
  type Problem,
  throwIfProblem,
} from '../validate/problems.ts';
import { type CompiledSystem, hasChecks, receivedTypesOf } from './compiledSystem.ts';
import { forgedMessage } from './forgedMessage.ts';
import { type AnyConfiguration, configurationOf, hostNames, programOf } from './roles.ts';
import { mapValues } from './tables.ts';

/** Throws a TypeError if they do not. */
export function requireConsistent(system: CompiledSystem): void {
  throwIfProblem(
    system.name,
    checkInvariantNames(system)
      ?? checkFaults(system)
      ?? checkNames(system)
      ?? checkImplementation(system)
      ?? (system.roles && checkHostNames(system))
      ?? checkConfigurations(system)
      ?? checkInitialStates(system),
  );
}

/** Checkers keep all invariants in one table, where one would replace another of the same name. */
function checkInvariantNames({ spec, invariants }: CompiledSystem): Problem {
  const general = GENERAL_INVARIANTS.find((name) => Object.hasOwn(invariants, name));
  if (general) return `every system has an invariant "${general}"; give yours another name`;
  const taken = Object.keys(spec?.invariants ?? {}).find(
    (name) => Object.hasOwn(invariants, name) || GENERAL_INVARIANTS.includes(name),
  );
  return taken && `two invariants are called "${taken}"; rename the one in \`spec.invariants\``;
}

const checkFaults = ({ faults: { mayCrash, restarts }, durable }: CompiledSystem): Problem =>
  durable === undefined && (hasChecks(mayCrash) || restarts !== undefined)
    ? '`faults` restricts crashes, but only hosts with `durable` crash; for hosts without a disk, write `durable: []`'
    : undefined;

/** Finds undeclared message types, and names that are used twice. */
function checkNames(system: CompiledSystem): Problem {
  const { messages, actions, on, timers, collects, externalTypes } = system;
  const tables = [messages, ...Object.values(messages), actions, timers, system.roles];
  if (tables.some((table) => Object.hasOwn(table ?? {}, '__proto__')))
    return '`__proto__` cannot be a name, because JavaScript gives it a meaning; choose another';
  const types = Object.keys(messages);
  const users = { on: Object.keys(on), collects, 'clients.sends': externalTypes };
  for (const [part, used] of Object.entries(users)) {
    const unknown = used.find((type) => !types.includes(type));
    if (unknown !== undefined)
      return `\`${part}\` has \`${unknown}\`, which \`messages\` does not list${didYouMean(unknown, types)}`;
  }
  const handled = collects.find((type) => Object.hasOwn(on, type));
  if (handled) return `\`${handled}\` is collected, so \`on\` can have no handler for it`;
  const taken = new Set(receivedTypesOf(system));
  for (const [part, names] of Object.entries({ actions, timers })) {
    for (const name of Object.keys(names)) {
      if (taken.has(name))
        return `give \`${part}.${name}\` another name, because a message, an action or a timer has this one`;
      taken.add(name);
    }
  }
  return undefined;
}

function checkImplementation(system: CompiledSystem): Problem {
  const { implementation, messages, timers, actions } = system;
  if (implementation === undefined) return undefined;
  const { durable = [], encode, decode } = implementation;
  if (durable.length > 0 && system.durable === undefined)
    return '`implementation.durable` needs `durable` in the description, which says what survives a crash';
  if (implementation.toModel && system.durable && !implementation.durable)
    return 'with `toModel`, `implementation.durable` must list the fields of `state` that a host stores';
  const names = Object.keys({ ...messages, ...timers, ...actions });
  const unknown = [...system.exact, ...system.inexact].find((name) => !names.includes(name));
  if (unknown !== undefined)
    return `\`implementation.exact\` has ${show(unknown, 40)}, which is no message type, timer or action; there are ${names.join(', ')}`;
  if (encode) return decode ? undefined : '`implementation.encode` needs `decode`';
  return decode && rejectsTableFormat(system)
    ? '`implementation.decode` cannot read the default wire format; for your own, add `implementation.encode`'
    : undefined;
}

const SAMPLE_MESSAGES = 50;

function rejectsTableFormat({ messages, implementation }: CompiledSystem): boolean {
  const random = new Random(0);
  for (let count = 0; count < SAMPLE_MESSAGES; count++) {
    if (Object.keys(messages).length === 0) return false;
    const bytes = encodeTable(messages, forgedMessage(messages, random, []) as never);
    try {
      if (implementation?.decode?.(bytes)) return false;
    } catch {
      // A parser for another format may throw.
    }
  }
  return true;
}

/** Names must be unique, because reports identify hosts and clients by name. */
function checkHostNames(system: CompiledSystem): Problem {
  const names = hostNames(system, Math.max(...system.sizes));
  const invalid = names.find((name) => !/^[A-Za-z][\w-]*$/.test(name));
  if (invalid !== undefined) return `the name of a role must be one word, not "${invalid}"`;
  const stranger = system.strangers && names.find((name) => STRANGERS.includes(name));
  if (stranger) return `campaigns have a stranger called ${stranger}; rename that role`;
  const duplicate = names.find(
    (name, index) => names.indexOf(name) < index || (system.clients && /^client\d+$/.test(name)),
  );
  return duplicate && `two hosts or clients would be called ${duplicate}; rename a role`;
}

/** Evaluates the parts that are functions of the configuration: for each size, and for each value of each setting. */
function checkConfigurations(system: CompiledSystem): Problem {
  const defaults = mapValues(system.settings, ([first]) => first);
  const variants = Object.entries(system.settings).flatMap(([name, [, ...others]]) =>
    others.map((value) => configurationOf(system, system.sizes[0], { ...defaults, [name]: value })),
  );
  const sized = system.sizes.map((hosts) => configurationOf(system, hosts, defaults));
  return firstProblem(
    [...sized, ...variants],
    (each) => checkFunctions(system, each) ?? checkEnvironment(system, each),
  );
}

/** Checks the results of `clocks` and `impossible`, if they are functions. */
function checkFunctions(
  { clocks, impossible }: CompiledSystem,
  configuration: AnyConfiguration,
): Problem {
  try {
    if (typeof clocks === 'function') {
      const bounds: unknown = clocks(configuration);
      if (kindOf(bounds) !== 'record') {
        return `\`clocks\` must return the clock error bounds, such as { drift: 0.01 }, not ${show(bounds, 40)}`;
      }
      const problem =
        checkForm('clocks', bounds, CLOCKS) ?? checkNumbers({ clocks: bounds as ClockBounds });
      if (problem !== undefined) return problem;
    }
    const actions: unknown = impossible?.(configuration) ?? [];
    return Array.isArray(actions)
      ? undefined
      : `\`impossible\` must return a list of actions, not ${show(actions, 40)}`;
  } catch (thrown) {
    return `\`clocks\` or \`impossible\`: ${formatThrown(thrown)}`;
  }
}

/** Checks `network`, and rejects assumptions that an implementation cannot meet. */
function checkEnvironment(system: CompiledSystem, configuration: AnyConfiguration): Problem {
  const { network: declared, implementation, durable } = system;
  const network = typeof declared === 'function' ? declared(configuration) : declared;
  const guarantees = Array.isArray(network) && [...network].sort().join();
  if (guarantees !== 'in order,reliable' && !NETWORK_KINDS.some((word) => word === network)) {
    return `\`network\` must be 'lossy', 'reliable', 'in order' or ['reliable', 'in order'], not ${show(network, 40)}`;
  }
  if (implementation === undefined) return undefined;
  if (durable !== undefined && channelsOf(network)?.isReliable) {
    return "real hosts lose messages when they crash, so with `implementation` and `durable` the `network` cannot be reliable; 'in order' allows for that";
  }
  return clockBounds(system, configuration)?.wall === undefined
    ? undefined
    : 'real hosts have no wall clock, so a description with `clocks.wall` cannot have an `implementation`';
}

/** Runs `initial` for the smallest configuration, and checks the states, timers and durable fields. */
function checkInitialStates(system: CompiledSystem): Problem {
  const { initial } = system;
  const settings = mapValues(system.settings, ([first]) => first);
  const configuration = configurationOf(system, Math.min(...system.sizes), settings);
  const contexts = configuration.hosts.map((me) => hostContextOf(configuration, me));
  let durable: readonly (readonly string[])[];
  let states: readonly Readonly<Record<string, unknown>>[];
  let unhandledTimer: string | undefined;
  try {
    durable = contexts.map((context) => durableFields(system, context));
    states = contexts.map((context) => {
      const set = (timer: string): undefined => {
        if (entryOf(programOf(system, context).timers, timer) === undefined)
          unhandledTimer ??= timer;
      };
      return initial({ ...context, set, cancel: set, choose: ([first]) => first as never });
    });
  } catch {
    return undefined; // A campaign reports the exception, with its location.
  }
  for (const state of states) {
    if (kindOf(state) !== 'record') {
      return `\`initial\` must return the state of a host, such as { term: 0 }, not ${show(state, 40)}`;
    }
    const field = findNonPlainField(state);
    if (field !== undefined) {
      return `\`initial\` returns the field \`${field}\`, which is not plain data: numbers, strings, records, lists, sets, maps and bytes`;
    }
  }
  if (unhandledTimer !== undefined) {
    return `\`initial\` sets the timer \`${unhandledTimer}\`, which \`timers\` does not handle`;
  }
  // Without roles, hosts may differ in their fields, and all have the same `durable`.
  return firstProblem([...durable.entries()], ([host, fields]) =>
    checkDurable(
      fields,
      (system.roles ? states.slice(host, host + 1) : states).flatMap(Object.keys),
    ),
  );
}

function checkDurable(durable: readonly string[], fields: readonly string[]): Problem {
  if (!Array.isArray(durable)) return mustBe('durable', 'a list of fields', durable);
  const unknown = durable.find((field) => !fields.includes(field));
  if (unknown === undefined) return undefined;
  return `\`durable\` has \`${unknown}\`, which \`initial\` does not define${didYouMean(unknown, fields)}`;
}
