/**
 * # What a theorem of liveness says
 *
 * Take any infinite behaviour of the protocol, and call any of its hosts *live*. Packets may be lost for ever, and
 * nothing is assumed of the other hosts. Every theorem assumes this of the live ones:
 *
 * - *Hosts.* If a fair group of actions is enabled from some time on, the host takes its actions again and again.
 * - *Network.* If one host sends messages of some kind to another again and again, that one receives such messages again
 *   and again. A kind is any condition on a message that a proof can state.
 * - *Clocks.* From some time on a clock is not set back, and it passes every time.
 *
 * A theorem adds its own assumptions, and concludes that its goal is reached. It speaks only of the states and steps of
 * hosts. So no proof can change its meaning, and campaigns can evaluate it on real hosts.
 */
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { HostStep } from '../proof/layeredProof.ts';

/** The constants that every theorem has. */
export interface World<Setting> {
  readonly setting: Setting;
  readonly hosts: readonly EndPoint[];
  isLive(host: EndPoint): boolean;
  isLiveAt(index: number): boolean;
  everyLive(holds: (host: EndPoint) => boolean): boolean;
  readonly isMajorityLive: boolean;
}

/** The types of one service. Its constants extend `World`. */
export interface Types {
  readonly host: unknown;
  readonly message: unknown;
  readonly constants: unknown;
}

/** The name of a constant. */
export type Name<T extends Types> = keyof T['constants'] & string;

/** A `host` is a live one, a `number` is an integer, and `numbers` is a list of integers. */
export type Sort = 'host' | 'number' | 'numbers' | 'bigint' | 'string' | Sorts;
export type Sorts = { readonly [name: string]: Sort };

export type OfStep<T extends Types> = (
  step: HostStep<T['host'], T['message']> & { readonly choice?: unknown },
  c: T['constants'],
) => boolean;
export type OfPacket<T extends Types> = (
  packet: Packet<T['message']>,
  c: T['constants'],
) => boolean;

interface AboutHosts<T extends Types> {
  /** The hosts that it is about: the named one, or the live ones. Default: all. */
  readonly at?: Name<T> | 'live';
  readonly state?: (host: T['host'], c: T['constants']) => boolean;
  readonly step?: OfStep<T>;
}

/** `state` and `step` hold from some time on, or `always`. */
export interface Assumption<T extends Types> extends AboutHosts<T> {
  readonly always?: boolean;
  /** The servers must ensure `state`, `step` and `takesTurns`, and campaigns check that. It does not affect the theorem. */
  readonly isDuty?: boolean;
  readonly constants?: (c: T['constants']) => boolean;
  /** The host receives such packets again and again. */
  readonly receives?: OfPacket<T>;
  /** If the host takes the action again and again while a live peer is eligible, it chooses that peer again and again. */
  readonly takesTurns?: {
    readonly action: string;
    isEligible(host: T['host'], peer: EndPoint): boolean;
    chooses(choice: never, peer: EndPoint): boolean;
  };
}

/** `state` or `step` is true of one of the hosts: again and again, or at least `once`. */
export interface Goal<T extends Types> extends AboutHosts<T> {
  readonly once?: boolean;
}

export interface Theorem<T extends Types> {
  /** The theorem holds for all values of these constants. */
  readonly given: Sorts;
  readonly assumes: Readonly<Record<string, Assumption<T>>>;
  readonly goal: Goal<T>;
}

/** Actions that receive no packet. The group is enabled if `when` holds, and the guard of one of them. */
export interface FairGroup<Host> {
  readonly actions: readonly string[];
  /** Lets an implementation wait on purpose. */
  readonly when?: (host: Host, world: World<unknown>) => boolean;
  /** A theorem assumes it only of the host that it gives this name. Default: of all live hosts. */
  readonly at?: string;
}

/** Each entry stands under a sentence that states it. */
export interface Liveness<T extends Types> {
  readonly fairness: Readonly<Record<string, FairGroup<T['host']>>>;
  readonly theorems: Readonly<Record<string, Theorem<T>>>;
}
