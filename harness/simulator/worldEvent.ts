/**
 * # The events of a world, and the packets in them
 *
 * The simulator generates these events, a world applies them, and a schedule records them for replay.
 */
import type { Packet } from '../../spec/framework/environment.ts';
import type { HostFault, LinkFault } from './faults/faults.ts';
import type { MachineFault } from './hosts/machine.ts';

/** A packet in the simulated network. Its payload is a message or its encoding. */
export interface SimPacket<Payload> extends Packet<Payload> {
  /** The number of earlier packets from `src` to `dst`. */
  readonly index: number;
}

/** A packet of bytes in the simulated network. */
export interface FramedPacket extends SimPacket<Uint8Array> {
  /** The bytes as they travel on a stream. */
  readonly frame: Uint8Array;
}

/** The next action of a host that does not select its own. */
export interface ActionChoice {
  readonly action: string;
  /** The chosen value, if the action is nondeterministic. */
  readonly choice?: unknown;
}

/** A leap has raised a message's `field` `to` a number near `limit`: see `faults/leaps.ts`. */
export interface Raise {
  readonly field: string;
  readonly to: number;
  readonly limit: number;
}

/** An input to a world. A behaviour is a sequence of these events. */
export type WorldEvent<P> =
  | {
      readonly type: 'step';
      readonly host: number;
      /** The packet that wakes the host, or `undefined` if its deadline does. */
      readonly packet: P | undefined;
      readonly clock: number;
      /** Undefined if the host selects its own action. */
      readonly move: ActionChoice | undefined;
    }
  | {
      /** A client or stranger sends a packet. */
      readonly type: 'send';
      readonly packet: P;
      /** The original packet, if this is a replay. */
      readonly repeats: P | undefined;
      /** With this, the sender may also be a host. */
      readonly raise?: Raise | undefined;
    }
  | {
      readonly type: 'restart';
      readonly host: number;
      /** The machine fault, if the host has a machine. */
      readonly fault?: MachineFault | undefined;
    }
  /** A host's disk completes a flush or writes a chunk of a snapshot. */
  | { readonly type: 'disk'; readonly host: number }
  /** Ends the machine and connection faults of implementation hosts. */
  | { readonly type: 'heal' };

/** A fault that is reported to listeners but is not a {@link WorldEvent}. `until` is in virtual time. */
export type FaultEvent<P> =
  | { readonly type: 'packet lost' | 'packet cut off'; readonly packet: P }
  | {
      readonly type: LinkFault;
      readonly from: number;
      readonly to: number;
      readonly until: number;
    }
  | {
      readonly type: HostFault;
      readonly host: number;
      readonly until: number;
    }
  | { readonly type: 'clock set'; readonly host: number };
