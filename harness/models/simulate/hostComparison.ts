/**
 * # Comparing a user's implementation with its description
 *
 * Maps a host's state to the description's, and says what the host may do to packets. Campaigns and traces share this.
 */
import { findNonPlainField } from '../../../impl/framework/json.ts';
import type { StateFields } from '../../../impl/framework/storedFields.ts';
import {
  formatThrown,
  type HandlerHostState,
} from '../../../protocol/framework/described/handlerRunner.ts';
import { entryOf } from '../../../protocol/framework/described/names.ts';
import { distance } from '../../../refinement/framework/distance.ts';
import type { GuaranteesOf } from '../../../refinement/framework/heldPackets.ts';
import type { HostRefinement } from '../../../refinement/framework/hostStep.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import { difference } from '../../../spec/framework/difference.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { DescribedProtocol } from '../compile/describedProtocol.ts';

/** `observe` returns the result of `implementation.state`, or `undefined` if the host has crashed in mid-step. */
export function hostComparison<Impl>(
  protocol: DescribedProtocol,
  observe: (impl: Impl) => { readonly state: unknown } | undefined,
  abstraction = protocol.system.implementation?.toModel,
): Required<Pick<HostRefinement<Impl, HandlerHostState, AnyMessage>, 'compare' | 'tolerance'>> {
  const toModel = (state: unknown, before: HandlerHostState): StateFields => {
    try {
      if (abstraction === undefined) return state as StateFields;
      return abstraction(state as never, before.state);
    } catch (thrown) {
      throw new Error(`\`toModel\`: ${formatThrown(thrown)}`);
    }
  };
  return {
    // A state that cannot be compared counts as different.
    compare(impl, protocolState, _, before = protocolState) {
      const expected = protocolState.state;
      let state: StateFields | undefined;
      try {
        const host = observe(impl);
        state = host && toModel(host.state, before);
        return host && difference(expected, state);
      } catch (error) {
        const name = state && findNonPlainField(state);
        const actual = error instanceof Error ? error.message : String(error);
        return name === undefined
          ? { path: '', expected, actual }
          : { path: `.${name}`, expected: expected[name], actual };
      }
    },
    tolerance: {
      guaranteesOf: guaranteesIn(protocol),
      hasEffect: (before, after) =>
        before.state !== after.state || before.collected !== after.collected,
      undoTimers(state, before, after) {
        const timers = Object.keys({ ...state.timers, ...before.timers }).flatMap((name) => {
          const isInForce = entryOf(state.timers, name) === entryOf(after.timers, name);
          const timer = entryOf(isInForce ? before.timers : state.timers, name);
          return timer ? [[name, timer] as const] : [];
        });
        return { ...state, timers: Object.fromEntries(timers) };
      },
      distanceTo(impl, before) {
        const target = attempt(() => toModel(observe(impl)?.state, before));
        return ({ state }) => attempt(() => distance(state, target)) ?? Number.POSITIVE_INFINITY;
      },
      distanceBetween: (from, to) => distance(from.state, to.state),
      withHidden: ({ state }, other) => ({ ...other, state }),
      typeOf: ({ type }) => type,
    },
  };
}

/** Ignores an error, which `compare` reports afterwards. */
function attempt<Result>(call: () => Result): Result | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}

/** A message type in `exact` is treated as if the network were reliable. */
function guaranteesIn({
  system: { exact },
  configuration: { hosts },
  channels,
}: DescribedProtocol): GuaranteesOf<AnyMessage> {
  return ({ src, dst, msg }) => {
    const declared = channels && hosts.includes(src) && hosts.includes(dst) ? channels : undefined;
    return exact.includes(msg.type)
      ? { isReliable: true, isInOrder: declared?.isInOrder === true }
      : declared;
  };
}

export const sendsGoal = (type: string): string => `the implementation sends ${type}`;
export const handlesGoal = (type: string): string => `the implementation handles ${type}`;

/**
 * A host that always drops a type of message passes, unless a liveness property needs that type. So a type that it has
 * dropped becomes a coverage goal.
 */
export class UsedMessages {
  readonly #sends = new Map<string, boolean>();
  readonly #handles = new Map<string, boolean>();

  step({ before, step, packet, unsent, handled }: SystemStep<HandlerHostState, unknown>): void {
    const typeOf = ({ msg }: { readonly msg: unknown }): string => (msg as AnyMessage).type;
    for (const type of unsent?.map(typeOf) ?? []) this.#sends.set(type, !!this.#sends.get(type));
    for (const sent of step.sends) this.#sends.set(typeOf(sent), true);
    if (packet && handled?.includes(packet) === false)
      this.#handles.set(typeOf(packet), !!this.#handles.get(typeOf(packet)));
    if (before.state === step.state.state && step.sends.length === 0) return;
    for (const each of handled ?? (packet ? [packet] : [])) this.#handles.set(typeOf(each), true);
  }

  goals(): Readonly<Record<string, boolean>> {
    return Object.fromEntries([
      ...[...this.#sends].map(([type, isMet]) => [sendsGoal(type), isMet]),
      ...[...this.#handles].map(([type, isMet]) => [handlesGoal(type), isMet]),
    ]);
  }
}
