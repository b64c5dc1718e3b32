/**
 * # Simulated clients
 *
 * Clients use the service; they are neither hosts nor strangers. They exchange packets with hosts over the same
 * network, but keep their own time, and their steps are not checked.
 */
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';

export interface SimulatedClient<Payload> {
  readonly name: EndPoint;
  /** The time at which `act` should next be called. Either method may change it. */
  readonly wakeAt: number;
  /** Called at `wakeAt`. Returns the packets to send. */
  act(now: number): readonly Packet<Payload>[];
  /** Called with each packet that arrives from a host. */
  hear(packet: Packet<Payload>, now: number): void;
  /** Makes the id of the next request at least `id`. */
  skipTo?(id: number): void;
}
