/**
 * # A description whose functions cannot change their arguments, and are checked to be pure
 *
 * Handlers are called by the `HandlerRunner`, which freezes what they get. All other functions are wrapped here. Their
 * arguments are frozen, too, except for the outer lists of a snapshot: each call gets its own copy of those, because V8
 * is slow with frozen arrays.
 */
import type {
  HandlerOptions,
  HandlerOutcome,
} from '../../protocol/framework/described/handlerRunner.ts';
import type { Chooser } from '../../protocol/framework/described/handlers.ts';
import { type AnySnapshot, snapshotOf } from '../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { deepFreeze } from '../../spec/framework/support/deepFreeze.ts';
import { deepCopy } from '../simulation/contents.ts';
import type { AnyDescription } from './description.ts';
import type { PurityCheck } from './purityCheck.ts';

/** Makes an argument safe to pass: freezes it, or returns a copy. */
type Protect = (argument: never) => unknown;

const frozen: Protect = deepFreeze;

const snapshot: Protect = (original: AnySnapshot) =>
  snapshotOf(
    original as never,
    original.hosts.map(({ name, state }) => ({ name, state })),
    original.time,
  );

const packet = ({ src, dst, msg }: Packet<unknown>) => ({ src, dst, msg: deepFreeze(msg) });

/** The explorer has frozen the packets themselves. */
const packets: Protect = (list: readonly Packet<unknown>[]) => list.slice();

/** Without `purity`, arguments are protected and no call is repeated. */
export function withPureFunctions(system: AnyDescription, purity?: PurityCheck): AnyDescription {
  const { spec, clients } = system;
  const one = <Part>(name: string, part: Part, ...protect: readonly Protect[]): Part =>
    checkedFunction(purity, `\`${name}\``, part, protect);
  /** A table of functions, or a single function. */
  const each = <Part>(name: string, part: Part, ...protect: readonly Protect[]): Part =>
    typeof part === 'object' && part !== null
      ? checkedTable(purity, name, part, protect)
      : one(name, part, ...protect);
  const parts = {
    clocks: one('clocks', system.clocks),
    network: one('network', system.network),
    durable: one('durable', system.durable),
    impossible: one('impossible', system.impossible),
    initial: checkedChooser(purity, '`initial`', system.initial),
    initially: one('initially', system.initially, snapshot),
    invariants: each('invariants', system.invariants, snapshot),
    packetInvariants: each('packetInvariants', system.packetInvariants, packet, snapshot),
    sometimes: each('sometimes', system.sometimes, snapshot),
    eventually: each('eventually', system.eventually, snapshot, snapshot),
    exploreWhile: one('exploreWhile', system.exploreWhile, snapshot, packets),
    spec: spec && {
      ...spec,
      view: one('spec.view', spec.view, snapshot),
      initial: each('spec.initial', spec.initial),
      next: each('spec.next', spec.next),
      packets: each('spec.packets', spec.packets, packet),
      show: one('spec.show', spec.show),
    },
    clients: clients && {
      ...clients,
      request: checkedChooser(purity, '`clients.request`', clients.request),
      answers: one('clients.answers', clients.answers),
      machine: {
        ...clients.machine,
        handle: one('clients.machine.handle', clients.machine.handle),
      },
    },
  };
  return { ...system, ...parts } as AnyDescription;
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

/** Returns a part that is no function as it is. No function of a description has more than three parameters. */
function checkedFunction<Part>(
  purity: PurityCheck | undefined,
  name: string,
  original: Part,
  [first = frozen, second = frozen, third = frozen]: readonly Protect[],
): Part {
  if (typeof original !== 'function') return original;
  const call = (a: never, b: never, c: never): unknown => original(first(a), second(b), third(c));
  const sample = purity?.samplerOf(name);
  const checked = (a: never, b: never, c: never): unknown => {
    const result = call(a, b, c);
    const number = sample?.();
    if (number) {
      const input = [a, b, c].filter((argument) => argument !== undefined);
      const repeatUnshared = () => call(deepCopy(a), deepCopy(b), deepCopy(c));
      purity?.check(number, { name, input, result, repeat: () => call(a, b, c), repeatUnshared });
    }
    return result;
  };
  // The number of parameters shows whether `view` has a memory, and whether `exploreWhile` reads packets.
  return Object.defineProperty(checked, 'length', { value: original.length }) as Part;
}

/** A function that may call `choose`. A repeated call gets the same options, and sets no timer. */
function checkedChooser<Argument extends Chooser, Result>(
  purity: PurityCheck | undefined,
  name: string,
  original: (argument: Argument) => Result,
): (argument: Argument) => Result {
  if (purity === undefined) return original;
  const sample = purity.samplerOf(name);
  return (argument) => {
    const number = sample();
    if (number === 0) return original(argument);
    const indices: number[] = [];
    const record: Chooser['choose'] = (options) => {
      const option = argument.choose(options);
      indices.push(options.findIndex((each) => Object.is(each, option)));
      return option;
    };
    const result = original(Object.freeze({ ...argument, choose: record }));
    const repeat = (): Result => {
      const left = [...indices];
      const choose: Chooser['choose'] = (options) => options[left.shift() ?? 0] as never;
      const timers = 'set' in argument && { set() {}, cancel() {} };
      return original(Object.freeze({ ...argument, ...timers, choose }));
    };
    const data = Object.entries(argument).filter(([, value]) => typeof value !== 'function');
    purity.check(number, { name, input: Object.fromEntries(data), result, repeat });
    return result;
  };
}

/** Passes the runs of handlers to the check. */
export const checkHandlers =
  (purity: PurityCheck): NonNullable<HandlerOptions['onRun']> =>
  ({ action, host: { me, state }, packet }, outcome, rerun) => {
    const number = purity.samplerOf(action)();
    if (number === 0 || outcome.error !== undefined) return;
    purity.check(number, {
      name: `the handler \`${action}\``,
      input: packet ? { me, state, from: packet.src, message: packet.msg } : { me, state },
      result: effectOf(outcome),
      repeat: () => effectOf(rerun(packet)),
      repeatUnshared: () => effectOf(rerun(packet, deepFreeze(deepCopy(state)))),
      repeatWithCopy: packet && (() => effectOf(rerun({ ...packet, msg: deepCopy(packet.msg) }))),
    });
  };

const effectOf = ({ isBlocked, error, state, sends, timers, timeouts, options }: HandlerOutcome) =>
  isBlocked ? 'the step is not possible' : (error ?? { state, sends, timers, timeouts, options });
