/**
 * # What the simulated network is to a host, besides its packets
 *
 * Which clients a simulated host does not read from now. Their packets wait and are delivered once
 * the host releases them, as the network of a server does it. Two things are asked of a host: that
 * it holds only clients that it has just heard or answered, and that it releases them in time.
 *
 * Packets that a host wants to be delivered once more are on their way again, as all others.
 *
 * And whether a host is connected with others, whether it takes them for dead, and whether it is to stop soon. This
 * follows from its clock alone, so that a behaviour that is replayed, or has fewer steps, has the same answers.
 */
import type { FlowControl, ReceivedPacket } from '../../impl/framework/io.ts';
import type { ObservedIo } from '../../refinement/framework/hostStep.ts';
import { HostViolation, type StepLocation } from '../../refinement/framework/violation.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Expect, Expectation, Healed } from './expectation.ts';

/**
 * A host has no connections for so many milliseconds of its clock, and then has them for longer; and
 * from some time on it has them always.
 */
const DISCONNECTED = 300;
const PERIODS = 3;
const STEADY = 3 * PERIODS * DISCONNECTED;

/** As long as packets are lost, a host takes all others for dead at the end of each such period of its clock. */
const GONE_EVERY = 1_009;
const GONE_FOR = 15;
/** Of so many periods of so many milliseconds, the others are of an earlier release in one. */
const EARLIER_FOR = 700;
const EARLIER_EVERY = 3;
/** And it is told to stop at the end of each of these. */
const STOP_EVERY = 503;
const STOP_FOR = 4;

export class SimulatedFlow implements FlowControl {
  /** The clients that are held, each with what the host's clock read when it was. */
  readonly held = new Map<EndPoint, number>();
  /** What is to be delivered once more. */
  again: ReceivedPacket[] = [];
  /** Those that were held since the last look. */
  #new: EndPoint[] = [];
  /** What the host's clock reads in its latest step. */
  #clock = 0;
  #isHealed = false;

  /** A step of the host begins; the network may work from now on. */
  begin(clock: number, isHealed = false): void {
    this.#clock = clock;
    this.#isHealed = isHealed;
  }

  isGone(): boolean {
    return this.#isAtEnd(GONE_EVERY, GONE_FOR);
  }

  /** Whether the host is told now that it will stop. */
  get isToStop(): boolean {
    return this.#isAtEnd(STOP_EVERY, STOP_FOR);
  }

  /** Whether a period of the clock is about to end, and the network does not work yet. */
  #isAtEnd(period: number, milliseconds: number): boolean {
    return !this.#isHealed && this.#clock % period >= period - milliseconds;
  }

  /** Now and then the others seem to be of an earlier release. */
  takesChosen(): boolean {
    return Math.floor(this.#clock / EARLIER_FOR) % EARLIER_EVERY !== 0;
  }

  connect(): boolean {
    return (
      this.#clock >= STEADY || Math.floor(this.#clock / DISCONNECTED) % PERIODS !== PERIODS - 1
    );
  }

  hold(src: EndPoint): void {
    this.held.set(src, Number.NEGATIVE_INFINITY);
    this.#new.push(src);
  }

  release(src: EndPoint): void {
    this.held.delete(src);
  }

  deliverAgain(packet: ReceivedPacket): void {
    this.again.push(packet);
  }

  /** Whether the host has held anybody since the last check. */
  get hasHeld(): boolean {
    return this.#new.length > 0;
  }

  /** Checks whom the host has held in a step in which it did this; `hosts` are never held. */
  check(
    place: StepLocation,
    clock: number,
    hosts: readonly EndPoint[],
    done: readonly ObservedIo[],
  ): void {
    for (const client of this.#new) {
      this.held.set(client, clock);
      const isClient = !hosts.includes(client);
      if (isClient && done.some((operation) => peerOf(operation) === client)) continue;
      const because = [{ failed: `it holds ${client}` }];
      const failed = 'a host holds only clients that it hears or answers in the same step';
      throw new HostViolation(place, { failed, because });
    }
    this.#new = [];
  }
}

const peerOf = (operation: ObservedIo): EndPoint | undefined => {
  if (operation.type === 'receive') return operation.src;
  return operation.type === 'send' ? operation.dst : undefined;
};

/** The longest time for which a host may hold a client, in milliseconds. */
const LONGEST_HOLD = 2_000;

/** The same promise, after which every client that a live host holds is released in time. */
export function thenReleases(
  { silent, begin }: Expect<Uint8Array>,
  names: readonly EndPoint[],
  flows: readonly SimulatedFlow[],
): Expect<Uint8Array> {
  const release = ({ live, clocks, reaction }: Healed): Expectation<Uint8Array> => {
    // A host whose clock was set back waits until it reads the same again.
    const setBack = live.flatMap((host) =>
      [...(flows[host]?.held.values() ?? [])].map((since) => since - (clocks[host] ?? 0)),
    );
    return {
      law: 'once the network delivers, a host releases the clients that it holds in time',
      bound: Math.max(0, ...setBack) + LONGEST_HOLD + 2 * reaction,
      observe: () => {},
      waitsFor: () =>
        live.flatMap((host) =>
          [...(flows[host]?.held.keys() ?? [])].map(
            (client) => `${client}, held by ${names[host]}`,
          ),
        ),
    };
  };
  const extended = (promise: Expectation<Uint8Array>): Expectation<Uint8Array> => {
    const { after } = promise;
    return { ...promise, after: after ? (healed) => extended(after(healed)) : release };
  };
  return { silent, begin: (healed) => extended(begin(healed)) };
}

/** The same promise, with time for every host to have its connections. */
export const onceConnected = <Said>({ silent, begin }: Expect<Said>): Expect<Said> => ({
  silent,
  begin: (healed) => {
    const promise = begin(healed);
    const missing = healed.clocks.map((clock) => STEADY - clock);
    return { ...promise, bound: promise.bound + Math.max(0, ...missing) };
  },
});
