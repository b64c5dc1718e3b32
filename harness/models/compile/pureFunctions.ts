/**
 * # A description whose functions cannot change their arguments, and are checked to be pure
 *
 * Handlers are called by the `HandlerRunner`, which freezes what they get. All other functions are wrapped here. Their
 * arguments are frozen, too, except for the outer lists of a snapshot: each call gets its own copy of those, because V8
 * is slow with frozen arrays.
 */

import type { CallObserver } from '../../../impl/framework/runningHost.ts';
import type {
  HandlerOptions,
  HandlerOutcome,
} from '../../../protocol/framework/described/handlerRunner.ts';
import type { Chooser } from '../../../protocol/framework/described/handlers.ts';
import {
  type AnySnapshot,
  snapshotOf,
  withLive,
} from '../../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { deepCopy } from '../../simulator/mutation/contents.ts';
import type { CompiledSystem, HostProgram } from './compiledSystem.ts';
import type { PurityCheck } from './purityCheck.ts';
import { mapValues } from './tables.ts';

/** Makes an argument safe to pass: freezes it, or returns a copy. */
type Protect = (argument: never) => unknown;

const freeze: Protect = deepFreeze;

const copySnapshot: Protect = (original: AnySnapshot) =>
  snapshotOf(
    original as never,
    original.hosts.map(({ name, state }) => ({ name, state })),
    original.time,
    original.ghost,
  );

const copyLiveSnapshot: Protect = (original: AnySnapshot) =>
  withLive(
    copySnapshot(original as never) as AnySnapshot,
    (name) => original.live?.some((host) => host.name === name) ?? true,
  );

const copyHost = ({ name, state }: AnySnapshot['hosts'][number]) => ({ name, state });

const copyHosts: Protect = (hosts: AnySnapshot['hosts']) => hosts.map(copyHost);

const copyPacket = ({ src, dst, msg }: Packet<unknown>) => ({ src, dst, msg: deepFreeze(msg) });

/** The explorer has frozen the packets themselves. */
const copyPackets: Protect = (list: readonly Packet<unknown>[]) => list.slice();

/** The parts that are a predicate or a table of them, with the protection of each argument. */
const PREDICATES = {
  initially: [copySnapshot],
  invariants: [copySnapshot],
  packetInvariants: [copyPacket, copySnapshot],
  pairInvariants: [copyPacket, copyPacket, copySnapshot],
  sometimes: [copySnapshot],
  eventually: [copyLiveSnapshot, copyLiveSnapshot],
  eventuallyAlways: [copyLiveSnapshot, copyLiveSnapshot],
  exploreWhile: [copySnapshot, copyPackets],
};

/** Without `purity`, arguments are protected and no call is repeated. */
export function withPureFunctions(system: CompiledSystem, purity?: PurityCheck): CompiledSystem {
  const { spec, clients, ghost, faults } = system;
  const wrap = <Part>(name: string, part: Part, ...protect: readonly Protect[]): Part =>
    checkedFunction(purity, `\`${name}\``, part, protect);
  /** Wraps a table of functions, or a single function. */
  const wrapAll = <Part>(name: string, part: Part, ...protect: readonly Protect[]): Part =>
    typeof part === 'object' && part !== null
      ? checkedTable(purity, name, part, protect)
      : wrap(name, part, ...protect);
  const parts = {
    clocks: wrap('clocks', system.clocks),
    network: wrap('network', system.network),
    durable: wrap('durable', system.durable),
    impossible: wrap('impossible', system.impossible),
    initial: checkedChooser(purity, '`initial`', system.initial),
    ...mapValues(PREDICATES, (protect, name) =>
      wrapAll(name, Reflect.get(system, name), ...protect),
    ),
    faults: {
      ...faults,
      mayCrash: wrapAll('faults.mayCrash', faults.mayCrash, copyHost, copySnapshot),
      staysDown: wrap('faults.staysDown', faults.staysDown, copyHosts, copySnapshot),
    },
    ghost: ghost && {
      initial: wrap('ghost.initial', ghost.initial),
      changed: wrap('ghost.changed', ghost.changed),
      sent: wrap('ghost.sent', ghost.sent, freeze, copyPacket),
    },
    leadsTo: mapValues(system.leadsTo, (pair, name) =>
      wrapAll(`leadsTo["${name}"]`, pair, copyLiveSnapshot),
    ),
    spec: spec && {
      ...spec,
      view: wrap('spec.view', spec.view, copySnapshot),
      initial: wrapAll('spec.initial', spec.initial),
      next: wrapAll('spec.next', spec.next),
      packets: wrapAll('spec.packets', spec.packets, copyPacket),
      invariants: wrapAll('spec.invariants', spec.invariants, freeze, copySnapshot),
      show: wrap('spec.show', spec.show),
    },
    clients: clients && {
      ...clients,
      request: checkedChooser(purity, '`clients.request`', clients.request),
      answers: wrap('clients.answers', clients.answers),
      machine: {
        ...clients.machine,
        handle: wrap('clients.machine.handle', clients.machine.handle),
      },
    },
  };
  return { ...system, ...parts } as CompiledSystem;
}

/** Reports each call of a handler, and of `initial`, to `watch`. */
export function withWatchedHandlers(system: CompiledSystem, watch: CallObserver): CompiledSystem {
  const watched =
    <Turn, Result>(handler: (turn: Turn) => Result) =>
    (turn: Turn): Result => {
      watch.begin();
      try {
        return handler(turn);
      } finally {
        watch.end();
      }
    };
  const program: Omit<HostProgram, 'collects'> = {
    initial: watched(system.initial),
    actions: mapValues(system.actions, (action) =>
      typeof action === 'function'
        ? watched(action)
        : { after: action.after, do: watched((turn) => action.do(turn)) },
    ),
    timers: mapValues(system.timers, watched),
    on: mapValues(system.on, (handler) => handler && watched(handler)),
  };
  return { ...system, ...program };
}

/** Wraps each function of a table. By default its arguments are frozen. */
export function checkedTable<Table extends object>(
  purity: PurityCheck | undefined,
  name: string,
  table: Table,
  protect: readonly Protect[] = [],
): Table {
  const entries = Object.entries(table).map(([key, original]) => [
    key,
    checkedFunction(purity, `"${key}" of \`${name}\``, original, protect),
  ]);
  return Object.fromEntries(entries);
}

/** Returns non-functions unchanged. No function of a description has more than three parameters. */
function checkedFunction<Part>(
  purity: PurityCheck | undefined,
  name: string,
  original: Part,
  [first = freeze, second = freeze, third = freeze]: readonly Protect[],
): Part {
  if (typeof original !== 'function') return original;
  const call = (a: never, b: never, c: never): unknown => original(first(a), second(b), third(c));
  const sample = purity?.samplerOf(name);
  const checked = (a: never, b: never, c: never): unknown => {
    const result = call(a, b, c);
    const callNumber = sample?.();
    if (callNumber) {
      const input = [a, b, c].filter((argument) => argument !== undefined);
      purity?.check(callNumber, {
        name,
        input,
        result,
        repeat: () => call(a, b, c),
        repeatWithStates: (copy) => call(...copy([a, b, c] as const)),
      });
    }
    return result;
  };
  // The arity shows whether `view` uses the previous view, and whether `exploreWhile` reads packets.
  return Object.defineProperty(checked, 'length', { value: original.length }) as Part;
}

/** Wraps a function that may call `choose`. A repeated call makes the same choices, and sets no timers. */
function checkedChooser<Argument extends Chooser, Result>(
  purity: PurityCheck | undefined,
  name: string,
  original: (argument: Argument) => Result,
): (argument: Argument) => Result {
  if (purity === undefined) return original;
  const sample = purity.samplerOf(name);
  return (argument) => {
    const callNumber = sample();
    if (callNumber === 0) return original(argument);
    const indices: number[] = [];
    const record: Chooser['choose'] = (options) => {
      const option = argument.choose(options);
      indices.push(options.findIndex((each) => Object.is(each, option)));
      return option;
    };
    const result = original(Object.freeze({ ...argument, choose: record }));
    const repeat = (): Result => {
      const remaining = [...indices];
      const choose: Chooser['choose'] = (options) => options[remaining.shift() ?? 0] as never;
      const timers = 'set' in argument && { set() {}, cancel() {} };
      return original(Object.freeze({ ...argument, ...timers, choose }));
    };
    const data = Object.entries(argument).filter(([, value]) => typeof value !== 'function');
    purity.check(callNumber, { name, input: Object.fromEntries(data), result, repeat });
    return result;
  };
}

/** Returns a hook that submits handler calls to the purity check. */
export const checkHandlers =
  (purity: PurityCheck): NonNullable<HandlerOptions['onRun']> =>
  ({ action, host: { me, state }, packet }, outcome, rerun) => {
    const callNumber = purity.samplerOf(action)();
    if (callNumber === 0 || outcome.error !== undefined) return;
    purity.check(callNumber, {
      name: `the handler \`${action}\``,
      input: packet ? { me, state, from: packet.src, message: packet.msg } : { me, state },
      result: effectOf(outcome),
      repeat: () => effectOf(rerun(packet)),
      repeatWithStates: (copy) => effectOf(rerun(packet, deepFreeze(copy(state)))),
      repeatWithCopy: packet && (() => effectOf(rerun({ ...packet, msg: deepCopy(packet.msg) }))),
    });
  };

const effectOf = ({ isBlocked, error, state, sends, timers, timeouts, options }: HandlerOutcome) =>
  isBlocked ? 'the step is not possible' : (error ?? { state, sends, timers, timeouts, options });
