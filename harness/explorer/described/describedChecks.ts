/**
 * # Checks of a described system in the explorer
 *
 * Checks see each host's `state` and the checker's memory: the view, the description's `ghost`, the clients' calls, and
 * the time. They see neither timers nor packets in flight, so many system states look the same to them.
 * Recent results are therefore cached.
 */

import type { HandlerHostState } from '../../../protocol/framework/described/handlerRunner.ts';
import type { Configuration } from '../../../protocol/framework/described/handlers.ts';
import { isUndecided } from '../../../refinement/framework/clientCalls.ts';
import { invariantCheck } from '../../../refinement/framework/invariantCheck.ts';
import type {
  GlobalState,
  SystemRefinement,
} from '../../../refinement/framework/systemRefinement.ts';
import { snapshotOf, type ViewGhost } from '../../../refinement/framework/viewRefinement.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import { forAll, type Verdict } from '../../../spec/framework/verdict.ts';
import { GoalTracker } from '../../simulator/goals/goalTracker.ts';
import { atBoundary, B3, B4, checkInvariants, checkSpecStep } from '../hosts/boundaryChecks.ts';
import { OUTSIDE } from '../hosts/hostSteps.ts';
import type {
  DescribedMove,
  DescribedMoves,
  InternedHost,
  InternedPacket,
} from './describedMoves.ts';
import { FingerprintMap, mix } from './fingerprinter.ts';

export type DescribedRefinement = SystemRefinement<
  HandlerHostState,
  AnyMessage,
  ViewGhost,
  unknown
>;
export type DescribedGlobalState = GlobalState<HandlerHostState, ViewGhost>;

/** The ghost state, without the snapshot of the hosts. */
export interface CheckerMemory extends Fingerprint {
  readonly value: Omit<ViewGhost, 'snapshot'>;
  /** The description's `ghost`, if it has one. */
  readonly history?: unknown;
  /** The requests that clients may send; computed lazily. */
  requests: readonly DescribedMove[] | undefined;
}

/** The part of a system state that checks can see. */
export interface CheckedState {
  readonly hosts: readonly InternedHost[];
  readonly memory: CheckerMemory;
}

export const TOO_MANY_HISTORIES =
  'answers to `clients` after which too many histories were possible';

/** The capacity of each cache, and the maximum number of interned memories. */
const CACHE_SIZE = 2 ** 16;

/** A direct-mapped cache: a new entry evicts the one in its slot, so the cache never grows. */
class FingerprintCache<Value> {
  readonly #fingerprints = new Int32Array(2 * CACHE_SIZE);
  readonly #values = new Array<Value | undefined>(CACHE_SIZE);

  get(hi: number, lo: number): Value | undefined {
    const slot = lo & (CACHE_SIZE - 1);
    const isHit = this.#fingerprints[2 * slot] === hi && this.#fingerprints[2 * slot + 1] === lo;
    return isHit ? this.#values[slot] : undefined;
  }

  set(hi: number, lo: number, value: Value): void {
    const slot = lo & (CACHE_SIZE - 1);
    this.#fingerprints[2 * slot] = hi;
    this.#fingerprints[2 * slot + 1] = lo;
    this.#values[slot] = value;
  }
}

export class DescribedChecks {
  /** The violation of the specification, if any, in the last call of {@link memoryAfter}. */
  violation: Verdict;
  hasViewChanged = false;
  /** The number of packets in flight, and of their pairs, that have been checked. */
  packetChecks = 0;
  /** What could not be checked, each as a noun phrase. */
  readonly gaps = new Set<string>();
  readonly goals: GoalTracker<[globalState: DescribedGlobalState]>;
  /** True if sent packets have to be checked. */
  readonly checksPackets: boolean;
  readonly #refinement: DescribedRefinement;
  readonly #configuration: Configuration<unknown>;
  readonly #moves: Pick<DescribedMoves, 'prints' | 'orderOf'>;
  readonly #hostInvariants;
  readonly #packetInvariants;
  readonly #hasPacketInvariants: boolean;
  readonly #pairInvariants;
  readonly #systemInvariants;
  readonly #memories = new FingerprintMap<CheckerMemory>();
  readonly #nextMemories = new FingerprintCache<CheckerMemory>();
  readonly #validStates = new FingerprintCache<true>();
  /** The state for which `#globalState` was built. */
  #latest: CheckedState | undefined;
  #globalState: DescribedGlobalState | undefined;

  constructor(
    refinement: DescribedRefinement,
    configuration: Configuration<unknown>,
    moves: Pick<DescribedMoves, 'prints' | 'orderOf'>,
    sometimes: Readonly<Record<string, (globalState: DescribedGlobalState) => boolean>>,
  ) {
    this.#refinement = refinement;
    this.#configuration = configuration;
    this.#moves = moves;
    this.#hostInvariants = invariantCheck(refinement.hostInvariants);
    this.#packetInvariants = invariantCheck(refinement.packetInvariants);
    this.#systemInvariants = invariantCheck(refinement.systemInvariants);
    const { pairInvariants = {} } = refinement;
    this.#pairInvariants =
      Object.keys(pairInvariants).length > 0 ? invariantCheck(pairInvariants) : undefined;
    this.goals = new GoalTracker(sometimes);
    this.#hasPacketInvariants = Object.keys(refinement.packetInvariants).length > 0;
    this.checksPackets = refinement.correspondsAgain === true || this.#hasPacketInvariants;
  }

  internMemory({
    snapshot: { ghost: history },
    view,
    calls,
    world,
    error,
    callsError,
  }: ViewGhost): CheckerMemory {
    const { prints } = this.#moves;
    if (isUndecided(calls)) this.gaps.add(TOO_MANY_HISTORIES);
    const order = this.#moves.orderOf('view', [
      view ?? null,
      calls?.explanations?.map(({ state }) => state ?? null) ?? null,
    ]);
    const parts = [view, calls, world, error, callsError];
    if (history !== undefined) parts.push(history, this.#moves.orderOf('ghost', history));
    const cached = this.#memories.get(prints.ofOrdered(parts, order));
    if (cached !== undefined) return cached;
    if (this.#memories.size >= CACHE_SIZE) this.#memories.clear();
    const { hi, lo } = prints;
    const value = {
      view,
      calls,
      world,
      ...(error && { error }),
      ...(callsError && { callsError }),
    };
    prints.remember(value);
    return this.#memories.add({ hi, lo, value, history, requests: undefined });
  }

  globalStateOf(s: CheckedState): DescribedGlobalState {
    if (s !== this.#latest) {
      this.#globalState = this.#buildGlobalState(s);
      this.#latest = s;
    }
    return this.#globalState as DescribedGlobalState;
  }

  #buildGlobalState({ hosts, memory: { value, history } }: CheckedState): DescribedGlobalState {
    const seen = hosts.map((host) => host.seen);
    const snapshot = snapshotOf(this.#configuration, seen, value.world.time, history);
    const { view, calls, world, error, callsError } = value;
    const ghost = { snapshot, view, calls, world, error, callsError } as ViewGhost;
    return { states: hosts.map((host) => host.value), ghost };
  }

  /** Returns the checker's memory after a move, and sets `violation`. */
  memoryAfter(s: CheckedState, move: DescribedMove): CheckerMemory {
    const { before, after, observedHi, observedLo } = move;
    const { hosts, memory } = s;
    this.violation = undefined;
    const looksSame = before.seenLo === after.seenLo && before.seenHi === after.seenHi;
    const hasHistory = memory.history !== undefined && before.place !== OUTSIDE;
    const isObserved = (observedHi | observedLo) !== 0 || (hasHistory && move.sends.length > 0);
    if (looksSame && !isObserved) return memory;
    // The cache key covers all that determines the next memory: this memory, the observed effects, and the new states.
    let hi = (mix(memory.hi) + observedHi) | 0;
    let lo = (mix(memory.lo) + observedLo + Number(looksSame)) | 0;
    for (const host of hosts) {
      hi = (hi + (host === before ? after : host).seenHi) | 0;
      lo = (lo + (host === before ? after : host).seenLo) | 0;
    }
    if (hasHistory) {
      // The description's `ghost` also depends on the host's previous state, and on the packets in their order.
      hi = (mix(hi) + before.seenHi) | 0;
      lo = (mix(lo) + before.seenLo) | 0;
      for (const packet of move.sends) {
        hi = (mix(hi) + packet.hi) | 0;
        lo = (mix(lo) + packet.lo) | 0;
      }
    }
    const cached = this.#nextMemories.get(hi, lo);
    if (cached !== undefined) return cached;
    const next = this.#applyMove(s, move);
    if (this.violation === undefined) this.#nextMemories.set(hi, lo, next);
    return next;
  }

  #applyMove(
    s: CheckedState,
    { action, before, after, packet, sends }: DescribedMove,
  ): CheckerMemory {
    const refinement = this.#refinement;
    const { ghost } = this.globalStateOf(s);
    const step = { state: after.value, sends: sends.map(({ value }) => value) };
    const { place: host, value } = before;
    const next =
      host === OUTSIDE
        ? step.sends.reduce(refinement.hear, ghost)
        : refinement.act(ghost, { host, action, before: value, packet: packet?.value, step });
    this.violation = checkSpecStep(refinement, refinement.spec(ghost), refinement.spec(next));
    this.hasViewChanged ||= !equal(next.view, ghost.view);
    const isSame =
      next.view === ghost.view
      && next.snapshot.ghost === ghost.snapshot.ghost
      && next.calls === ghost.calls
      && next.world === ghost.world
      && next.error === undefined
      && next.callsError === undefined;
    return isSame ? s.memory : this.internMemory(next);
  }

  /** Checks the packets that a step into `s` sends or resends. */
  checkPackets(s: CheckedState, packets: readonly InternedPacket[]): Verdict {
    // The packets would be judged by an outdated memory. `checkState` reports the error.
    if (s.memory.value.error !== undefined) return undefined;
    const globalState = this.#buildGlobalState(s);
    return forAll(
      packets,
      ({ value }) =>
        atBoundary(B4, this.#refinement.correspondence(value, globalState.ghost))
        ?? checkInvariants(this.#packetInvariants, value, globalState),
    );
  }

  /** Checks that the packet invariants still hold for the packets in flight. */
  checkInFlight(s: CheckedState, packets: readonly InternedPacket[]): Verdict {
    if (!this.#hasPacketInvariants) return undefined;
    this.packetChecks += packets.length;
    const globalState = this.#buildGlobalState(s);
    return forAll(packets, ({ value }) =>
      checkInvariants(this.#packetInvariants, value, globalState),
    );
  }

  /** Checks the pair invariants. The packets of each channel must be in the order in which they were sent. */
  checkPairs(s: CheckedState, packets: readonly InternedPacket[]): Verdict {
    const invariants = this.#pairInvariants;
    if (invariants === undefined) return undefined;
    const { hosts, describe } = this.#refinement.protocol;
    const globalState = this.#buildGlobalState(s);
    const sent = packets.filter(({ value }) => hosts.includes(value.src));
    this.packetChecks += sent.length ** 2;
    for (const [i, first] of sent.entries()) {
      for (const [j, second] of sent.entries()) {
        const isPair = i === j ? first.stays : i < j || first.channel !== second.channel;
        const violation = isPair && invariants(first.value, second.value, globalState);
        if (!violation) continue;
        const pair = [first, second].map(
          ({ value: { src, dst, msg } }) => `${src}>${dst}:${describe(msg)}`,
        );
        const because = violation.because ?? [{ failed: pair.join(' and ') }];
        return atBoundary(B3, { ...violation, because });
      }
    }
    return undefined;
  }

  checkState(s: CheckedState): Verdict {
    let { hi, lo } = s.memory;
    for (const { seenHi, seenLo } of s.hosts) {
      hi = (hi + seenHi) | 0;
      lo = (lo + seenLo) | 0;
    }
    if (this.#validStates.get(hi, lo)) return undefined;
    const globalState = this.#buildGlobalState(s);
    this.goals.evaluate(globalState);
    for (const { value, place: hostIndex } of s.hosts) {
      const violation = checkInvariants(this.#hostInvariants, value, globalState, hostIndex);
      if (violation !== undefined) return violation;
    }
    const violation = checkInvariants(this.#systemInvariants, globalState);
    if (violation === undefined) this.#validStates.set(hi, lo, true);
    return violation;
  }
}
