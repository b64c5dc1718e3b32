/**
 * # The callers of a behaviour
 *
 * The programs that use the service through its client library, the record of their calls, and their liveness property:
 * once the network has healed, each request completes in time, with a reply or an error.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { BoundedLiveness, HealedConditions, LivenessCheck } from '../liveness.ts';
import type { SimulatedCaller } from './caller.ts';
import type { AnnouncedMembers } from './connections.ts';
import type { ExecutedRequest, ReportedCalls } from './reportedCalls.ts';

export interface Callers<State, Spec = unknown> {
  readonly all: readonly SimulatedCaller[];
  readonly reported: ReportedCalls;
  /** Returns the requests that have taken effect in this state of the specification, skipping the first `from`. */
  effects(spec: Spec, from: number): Iterable<ExecutedRequest>;
  /** Returns the membership that a host in this state announces to clients. Absent if membership is fixed. */
  membersBy?(state: State): AnnouncedMembers | undefined;
  /** Derives the liveness property with callers from the one without them. */
  expect(base: BoundedLiveness<Uint8Array>, states: readonly State[]): BoundedLiveness<Uint8Array>;
  /** Which coverage goals have been met so far. */
  sometimes(): Readonly<Record<string, boolean>>;
}

/** The assumptions and time bound for completing a request. */
interface RequestBounds {
  readonly hosts: readonly EndPoint[];
  /** How many hosts may stay silent. */
  readonly silent: number;
  /** The time limit for one request, in milliseconds. `healed` describes only the hosts, not the callers. */
  boundOf(healed: HealedConditions): number;
}

/** The liveness property that all requests complete: those in flight, and then a final one from each caller. */
export function expectRequestsComplete(
  callers: readonly SimulatedCaller[],
  bounds: RequestBounds,
): BoundedLiveness<never> {
  const { hosts, silent, boundOf } = bounds;
  const begin = ({ live, clocks, ...healed }: HealedConditions): LivenessCheck<never> => {
    const waiting = callers.filter((_, index) => live.includes(hosts.length + index));
    const liveHosts = live.filter((index) => index < hosts.length);
    return {
      property:
        'once the network delivers, every request that a client library was given ends in time',
      // The final request starts only after the pending ones complete.
      bound: 2 * boundOf({ ...healed, live: liveHosts, clocks: clocks.slice(0, hosts.length) }),
      observe: () => {},
      waitsFor: () => waiting.filter(({ isDone }) => !isDone).map(({ name }) => name),
      details: () => waiting.find(({ isDone }) => !isDone)?.formatPending() ?? [],
    };
  };
  return { silent, begin };
}

/** The errors common to all client libraries, each with the fate it reports for the request. */
const ERRORS = [
  'RequestTimeoutError, never sent',
  'RequestTimeoutError, unknown',
  'AbortError, never sent',
  'AbortError, unknown',
  'ClientClosedError, never sent',
  'ClientClosedError, unknown',
  'ClientRefusedError, never sent',
];

/** The coverage goals of a client library. `errors` lists the errors specific to it. */
export const callerGoals = (
  callers: readonly SimulatedCaller[],
  reported: ReportedCalls,
  errors: readonly string[],
): Readonly<Record<string, boolean>> => ({
  'a client library sent a request again over a new connection': callers.some(
    ({ hasResent }) => hasResent,
  ),
  ...reported.sometimes([...ERRORS, ...errors]),
});
