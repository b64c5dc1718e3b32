/**
 * # States of a system, as the explorer holds them
 *
 * A state is a tuple of interned parts. Its fingerprint is the sum of theirs, so a step can update it incrementally.
 * Under a symmetry it is the smallest fingerprint of all images, which merges a state with its images.
 */

import type { Protocol } from '../../../protocol/framework/action.ts';
import {
  type GlobalState,
  RESTART,
  type SystemRefinement,
} from '../../../refinement/framework/systemRefinement.ts';
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { AnyRefinement } from '../../record/causes.ts';
import { Interner } from '../../simulator/interner.ts';
import type { HostsView } from '../engine/hostsView.ts';
import type { Packing } from '../engine/model.ts';
import type { GhostPart } from './ghostParts.ts';
import { OUTSIDE } from './hostSteps.ts';
import type { InternedPacketSet } from './packetSets.ts';
import type { HostPart, Transition } from './transition.ts';

/** A state of the system, made of parts that it shares with other states. */
export class SystemState<State, Message, Ghost> implements Fingerprint {
  readonly hosts: readonly HostPart<State, Message, Ghost>[];
  readonly sent: InternedPacketSet<Message, Ghost>;
  /** Undefined once a ghost that is not part of the state has been discarded. */
  ghost: GhostPart<Ghost> | undefined;
  /** The number of restarts left; may be infinite. */
  readonly restarts: number;
  readonly hi: number;
  readonly lo: number;

  /** Computes the fingerprint unless `hi` and `lo` are passed. */
  constructor(
    hosts: readonly HostPart<State, Message, Ghost>[],
    sent: InternedPacketSet<Message, Ghost>,
    ghost: GhostPart<Ghost> | undefined,
    restarts: number,
    hi?: number,
    lo?: number,
  ) {
    this.hosts = hosts;
    this.sent = sent;
    this.ghost = ghost;
    this.restarts = restarts;
    if (hi !== undefined && lo !== undefined) {
      this.hi = hi;
      this.lo = lo;
      return;
    }
    const { images } = sent;
    let minHigh = 0;
    let minLow = 0;
    for (let offset = 0; offset < images.length; offset += 2) {
      const high = this.#imageWord(offset);
      const low = this.#imageWord(offset + 1);
      if (offset === 0 || high < minHigh || (high === minHigh && low < minLow)) {
        minHigh = high;
        minLow = low;
      }
    }
    this.hi = (minHigh + (ghost?.hi ?? 0) + Math.imul(restarts, 0x9e3779b9)) | 0;
    this.lo = (minLow + (ghost?.lo ?? 0) + Math.imul(restarts, 0x85ebca6b)) | 0;
  }

  /** The hosts' states themselves, in the order of the configuration. */
  states(): readonly State[] {
    return this.hosts.map(({ value }) => value);
  }

  /** Counts its distinct images under the symmetry, including itself. */
  countImages(): number {
    const words = Array.from(this.sent.images, (_, offset) => this.#imageWord(offset));
    let distinct = 0;
    for (let offset = 0; offset < words.length; offset += 2) {
      let other = 0;
      while (words[other] !== words[offset] || words[other + 1] !== words[offset + 1]) other += 2;
      if (other === offset) distinct++;
    }
    return distinct;
  }

  /** Returns one word of an image's fingerprint: the sum over its parts. */
  #imageWord(offset: number): number {
    let word = this.sent.images[offset] as number;
    for (const host of this.hosts) word += host.images[offset] as number;
    return word | 0;
  }
}

/** Returns the state after a transition whose ghost has been computed. */
export function applyTransition<State, Message, Ghost>(
  s: SystemState<State, Message, Ghost>,
  { move, sent, to, hi, lo }: Transition<State, Message, Ghost>,
): SystemState<State, Message, Ghost> {
  let hosts = s.hosts;
  if (move.after !== move.before) {
    const moved = hosts.slice();
    moved[move.before.place] = move.after;
    hosts = moved;
  }
  const restarts = move.action === RESTART ? s.restarts - 1 : s.restarts;
  const ghost = s.ghost && to;
  // With a symmetry, or if the number of restarts changes, the fingerprint cannot be updated incrementally.
  if (sent.images.length > 2 || restarts !== s.restarts) {
    return new SystemState(hosts, sent, ghost, restarts);
  }
  const changeHi = ghost === undefined || s.ghost === undefined ? 0 : ghost.hi - s.ghost.hi;
  const changeLo = ghost === undefined || s.ghost === undefined ? 0 : ghost.lo - s.ghost.lo;
  return new SystemState(
    hosts,
    sent,
    ghost,
    restarts,
    (s.hi + hi + changeHi) | 0,
    (s.lo + lo + changeLo) | 0,
  );
}

/** Returns the state as invariants see it. */
export const globalStateOf = <State, Message, Ghost>(
  s: SystemState<State, Message, Ghost>,
): GlobalState<State, Ghost> => {
  if (s.ghost === undefined) throw new Error('the ghost of this state has been discarded');
  return { states: s.states(), ghost: s.ghost.value };
};

/** The words after the hosts: packet set, ghost, restarts, and two for the fingerprint. */
const EXTRA_WORDS = 5;
const UNLIMITED = -1;

/** Encodes system states as 32-bit words. */
export class SystemPacking<State, Message, Ghost>
  implements Packing<SystemState<State, Message, Ghost>>
{
  readonly length: number;
  readonly #hosts: readonly HostPart<State, Message, Ghost>[];
  readonly #sets = new Interner<InternedPacketSet<Message, Ghost>>();
  readonly #ghosts = new Interner<GhostPart<Ghost> | undefined>();

  /** `hosts` is the number of hosts; `hostStates` has all interned host states, indexed by id. */
  constructor(hosts: number, hostStates: readonly HostPart<State, Message, Ghost>[]) {
    this.length = hosts + EXTRA_WORDS;
    this.#hosts = hostStates;
  }

  pack(s: SystemState<State, Message, Ghost>, into: Int32Array, offset: number): void {
    let next = offset;
    for (const { id } of s.hosts) into[next++] = id;
    into[next++] = this.#sets.idOf(s.sent);
    into[next++] = this.#ghosts.idOf(s.ghost);
    into[next++] = Number.isFinite(s.restarts) ? s.restarts : UNLIMITED;
    into[next++] = s.hi;
    into[next] = s.lo;
  }

  unpack(from: Int32Array, offset: number): SystemState<State, Message, Ghost> {
    const extraOffset = offset + this.length - EXTRA_WORDS;
    const hosts: HostPart<State, Message, Ghost>[] = [];
    for (let next = offset; next < extraOffset; next++) {
      hosts.push(this.#hosts[from[next] as number] as HostPart<State, Message, Ghost>);
    }
    const sent = this.#sets.at(from[extraOffset] as number);
    const ghost = this.#ghosts.at(from[extraOffset + 1] as number);
    const restarts = from[extraOffset + 2] as number;
    return new SystemState(
      hosts,
      sent,
      ghost,
      restarts === UNLIMITED ? Number.POSITIVE_INFINITY : restarts,
      from[extraOffset + 3],
      from[extraOffset + 4],
    );
  }
}

export const hostsOf = <State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
): HostsView<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>> => ({
  // Behaviour records are untyped.
  protocol: refinement.protocol as unknown as Protocol<unknown, unknown>,
  refinement: refinement as unknown as AnyRefinement,
  statesOf: (s) => s.states(),
  specOf: ({ ghost }) => ghost && refinement.spec(ghost.value),
  stepOf: ({ move: { action, before, packet, now, choice, parts } }) => {
    const sends = parts.map(({ value }) => value);
    const host = before.place;
    const who = host === OUTSIDE ? sends[0]?.src : refinement.protocol.hosts[host];
    return { who: who ?? '', host, action, packet: packet?.value, now, choice, sends };
  },
});
