/**
 * # Views of a host
 *
 * Each action is passed the entire host, but its parameter type lists only what it needs: one of these views, plus the
 * state that it works on. So each module can be read alone.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io } from '../framework/io.ts';
import type { Constants } from './configuration.ts';
import type { Content } from './messages.ts';
import type { Peer } from './peer.ts';

/** The state that every action may read. */
export interface ShtHostView {
  readonly constants: Constants;
  /** In the order of first contact. */
  readonly peers: ReadonlyMap<EndPoint, Peer>;
}

/** The view for actions that send sequenced messages. */
export interface SendingHost extends ShtHostView {
  /** True if a sequence number is left for a message to this peer. */
  mayTell(id: EndPoint): boolean;
  /** Sends `content` with the next sequence number, and keeps it until it is acknowledged. */
  tell(io: Io, dst: EndPoint, content: Content): void;
}
